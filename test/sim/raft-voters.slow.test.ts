import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import { sampleSize } from "../support/variants.ts";
import { Chaos } from "./raft-chaos.ts";
import { CLUSTER_ID, type RaftSimNode, RaftWorld } from "./raft-world.ts";

function startWorld(seed: number, controllers: number, initialVoters: number): RaftWorld {
  const world = new RaftWorld(seed, { voters: controllers, initialVoters });
  for (const node of world.nodes) world.start(node);
  world.runUntil(() => world.leader() !== null, 5000);
  return world;
}

function leaderOf(world: RaftWorld): RaftSimNode {
  const leader = world.leader();
  assert.ok(leader?.raft != null);
  return leader;
}

function addVoter(world: RaftWorld, joiner: RaftSimNode) {
  const listeners = [{ name: "CONTROLLER", host: joiner.machine.address, port: 9093 }];
  const body = {
    clusterId: CLUSTER_ID,
    timeoutMs: 5000,
    voterId: joiner.id,
    voterDirectoryId: joiner.directoryId,
    listeners,
  };
  return world.send(leaderOf(world), Apis.AddRaftVoter, 1, body);
}

function removeVoter(world: RaftWorld, voter: RaftSimNode) {
  const body = { clusterId: CLUSTER_ID, voterId: voter.id, voterDirectoryId: voter.directoryId };
  return world.send(leaderOf(world), Apis.RemoveRaftVoter, 0, body);
}

test("a dynamic quorum keeps committing records after adding a voter, removing another and removing its leader", () => {
  const world = startWorld(1, 4, 3);
  const leader = leaderOf(world);
  assert.deepEqual(leader.raft?.voterIds(), [1, 2, 3]);
  assert.equal(leader.raft?.kraftVersion, 1);
  assert.ok(leader.events.includes("kraft.version 1"));
  const joiner = world.nodes[3];
  world.runUntil(() => joiner.raft !== null && joiner.raft.highWatermark > 0, 5000);
  world.run(1000);

  const addition = addVoter(world, joiner);
  world.runUntil(() => addition.response !== null, 5000);
  assert.equal(addition.response?.errorCode ?? 0, ErrorCode.NONE, addition.response?.errorMessage ?? "");
  world.runUntil(() => world.nodes.every((node) => node.raft?.voterIds().length === 4), 2000);
  const again = addVoter(world, joiner);
  assert.equal(again.response?.errorCode, ErrorCode.DUPLICATE_VOTER);

  const other = world.nodes.find((node) => node !== joiner && node !== leader) as RaftSimNode;
  const removal = removeVoter(world, other);
  world.runUntil(() => removal.response !== null, 5000);
  assert.equal(removal.response?.errorCode ?? 0, ErrorCode.NONE);

  const leaderRemoval = removeVoter(world, leader);
  world.runUntil(() => leaderRemoval.response !== null, 5000);
  assert.equal(leaderRemoval.response?.errorCode ?? 0, ErrorCode.NONE);
  world.runUntil(() => world.leader() !== null && world.leader() !== leader, 10_000);
  assert.deepEqual(leaderOf(world).raft?.voterIds(), [joiner.id, 10 - leader.id - other.id - joiner.id].sort());
  assert.ok(world.propose() !== null);
  world.run(500);
  assert.equal(leaderOf(world).raft?.highWatermark, leaderOf(world).raft?.logEndOffset);
});

test("two voters elect a leader again if theirs fails before the other has learned of its removal", () => {
  const world = startWorld(3, 2, 2);
  world.run(1000);
  const leader = leaderOf(world);
  const other = world.nodes.find((node) => node !== leader) as RaftSimNode;
  world.stop(other, false);
  removeVoter(world, leader);
  world.run(200);
  assert.deepEqual(leader.raft?.voterIds(), [other.id]);
  world.stop(leader, false);
  for (const node of world.nodes) world.start(node);
  world.runUntil(() => world.leader() === other, 10_000);
  assert.ok(world.propose() !== null);
  world.run(2000);
  for (const { raft } of world.nodes)
    assert.deepEqual([raft?.voterIds(), raft?.highWatermark], [[other.id], raft?.logEndOffset]);
});

test("three of four voters elect a leader if theirs fails when only the removed one has learned of its removal", () => {
  const world = startWorld(3, 4, 4);
  world.run(1000);
  const leader = leaderOf(world);
  const [removed, ...others] = world.nodes.filter((node) => node !== leader);
  for (const node of others) world.stop(node, false);
  removeVoter(world, removed);
  world.runUntil(() => removed.raft?.voterIds().length === 3, 1000);
  world.stop(leader, false);
  for (const node of others) world.start(node);
  world.runUntil(() => others.some((node) => node === world.leader()), 10_000);
  assert.ok(!leaderOf(world).raft?.voterIds().includes(removed.id));
});

test("a leader that has long been the only voter keeps leading when another controller joins", () => {
  const world = startWorld(8, 2, 1);
  const leader = leaderOf(world);
  world.run(60_000);
  leader.events.length = 0;
  const addition = addVoter(world, world.nodes[1]);
  world.runUntil(() => addition.response !== null, 5000);
  assert.equal(addition.response?.errorCode ?? 0, ErrorCode.NONE);
  world.run(5000);
  assert.deepEqual(leader.events, []);
});

test("a second voter never has a change of the voters that the first one loses in a power failure", () => {
  // The syncs of this seed take 30 ms.
  const world = startWorld(7, 2, 1);
  const [first, second] = world.nodes;
  world.run(3000);
  addVoter(world, second);
  world.runUntil(() => second.raft?.voterIds().length === 2, 5000);
  world.stop(first, true);
  world.start(first);
  world.runUntil(() => first.raft?.isRunning === true, 5000);
  assert.deepEqual(first.raft?.voterIds(), [1, 2]);
});

test("the voter set survives a restart, whether it is read from the log or from a snapshot", () => {
  const world = startWorld(2, 4, 3);
  const joiner = world.nodes[3];
  world.run(1000);
  const addition = addVoter(world, joiner);
  world.runUntil(() => addition.response !== null, 5000);
  for (let i = 0; i < 20; i++) {
    world.propose(5);
    world.run(20);
  }
  for (const node of world.nodes) {
    const { raft, process } = node;
    assert.ok(raft !== null && process !== null);
    const epoch = raft.log.epochs.epochForOffset(node.next - 1);
    world.simulation.runAs(process, () => assert.ok(raft.writeSnapshot([], node.next, epoch, 0)));
  }
  world.run(1000);
  for (const node of world.nodes) world.stop(node, true);
  for (const node of world.nodes) world.start(node);
  world.runUntil(() => world.leader() !== null, 5000);
  for (const node of world.nodes) assert.deepEqual(node.raft?.voterIds(), [1, 2, 3, 4]);
});

test("with auto-join, a controller becomes a voter automatically, even after losing its directory", () => {
  const properties = { "controller.quorum.auto.join.enable": "true" };
  const world = new RaftWorld(6, { voters: 4, initialVoters: 3, properties });
  for (const node of world.nodes) world.start(node);
  world.runUntil(() => world.leader()?.raft?.voterIds().length === 4, 20_000);
  world.run(1000);
  const lost = world.nodes.find((node) => node !== world.leader()) as RaftSimNode;
  world.stop(lost, false);
  world.wipe(lost);
  world.start(lost);
  const isBack = (): boolean => world.leader()?.raft?.history.voters.find(lost.id)?.directoryId === lost.directoryId;
  world.runUntil(isBack, 30_000);
});

/**
 * Raises kraft.version as the controller does. Returns why the upgrade was rejected, or null if it
 * was accepted.
 */
function upgrade(leader: RaftSimNode, validateOnly = false): string | null {
  const { raft, process, world } = leader;
  assert.ok(raft !== null && process !== null);
  let reason: string | null = "not called";
  world.simulation.runAs(process, () => {
    reason = raft.voterChanges.upgrade(1, validateOnly);
  });
  return reason;
}

test("a running static quorum can be upgraded to a dynamic one whose voter changes survive a restart", () => {
  const world = new RaftWorld(7, { voters: 3 });
  for (const node of world.nodes) world.start(node);
  world.runUntil(() => world.leader() !== null, 5000);
  const leader = leaderOf(world);
  assert.match(String(upgrade(leader)), /has not registered its directory/);
  world.runUntil(() => upgrade(leader, true) === null, 20_000);
  assert.equal(leader.raft?.kraftVersion, 0);
  assert.equal(upgrade(leader), null);
  assert.equal(upgrade(leader), null, "a second upgrade changes nothing");
  const end = leader.raft?.logEndOffset ?? 0;
  world.runUntil(() => world.nodes.every((node) => (node.raft?.highWatermark ?? 0) >= end), 3000);
  const known = () =>
    world.nodes.map(({ raft }) => raft?.history.voters.voters.map(({ id, directoryId }) => `${id} ${directoryId}`));
  const expected = world.nodes.map(({ id, directoryId }) => `${id} ${directoryId}`);
  for (const node of world.nodes) assert.ok(node.events.includes("kraft.version 1"));
  assert.deepEqual(known(), [expected, expected, expected]);

  const other = world.nodes.find((node) => node !== leader) as RaftSimNode;
  const removal = removeVoter(world, other);
  world.runUntil(() => removal.response !== null, 5000);
  assert.equal(removal.response?.errorCode ?? 0, ErrorCode.NONE);
  world.run(2000);
  for (const node of world.nodes) world.stop(node, true);
  for (const node of world.nodes) world.start(node);
  world.runUntil(() => world.leader() !== null, 10_000);
  assert.deepEqual(
    leaderOf(world).raft?.voterIds(),
    world.nodes.filter((node) => node !== other).map(({ id }) => id),
  );
  world.run(2000);
  const back = addVoter(world, other);
  world.runUntil(() => back.response !== null, 5000);
  assert.equal(back.response?.errorCode ?? 0, ErrorCode.NONE, back.response?.errorMessage ?? "");
});

test("no committed record is lost while a quorum becomes dynamic and changes its voters under faults", () => {
  let upgrades = 0;
  let changes = 0;
  for (let seed = 1; seed <= 15; seed++) {
    const world = new RaftWorld(seed, { voters: 3 });
    for (const node of world.nodes) world.start(node);
    const chaos = new Chaos(world, 20_000);
    const change = (): void => {
      if (world.simulation.nowUs > 18_000_000) return;
      world.later(300 + world.random.below(1000), change);
      const leader = world.leader();
      if (leader?.raft == null || leader.process?.stalled) return;
      if (leader.raft.kraftVersion === 0) {
        if (upgrade(leader) === null) upgrades++;
        return;
      }
      const ids = leader.raft.voterIds();
      const node = world.random.pick(world.nodes);
      if (!ids.includes(node.id)) addVoter(world, node);
      else if (ids.length > 2) removeVoter(world, node);
      if (leader.raft.voterIds() !== ids) changes++;
    };
    world.later(1000, change);
    try {
      chaos.run();
    } catch (error) {
      throw new Error(`seed ${seed}: ${error instanceof Error ? error.stack : error}\n${world.transcript()}`);
    }
  }
  assert.ok(upgrades >= 5, `${upgrades} upgrades`);
  assert.ok(changes >= 10, `${changes} changes`);
});

test("invalid voter changes are rejected with Kafka's error codes", () => {
  const staticWorld = new RaftWorld(3, { voters: 3 });
  for (const node of staticWorld.nodes) staticWorld.start(node);
  staticWorld.runUntil(() => staticWorld.leader() !== null, 5000);
  assert.equal(addVoter(staticWorld, staticWorld.nodes[0]).response?.errorCode, ErrorCode.UNSUPPORTED_VERSION);
  assert.equal(removeVoter(staticWorld, staticWorld.nodes[0]).response?.errorCode, ErrorCode.UNSUPPORTED_VERSION);

  const world = startWorld(4, 4, 3);
  const leader = leaderOf(world);
  const follower = world.nodes.find((node) => node !== leader) as RaftSimNode;
  const body = { clusterId: CLUSTER_ID, voterId: 1, voterDirectoryId: world.nodes[0].directoryId };
  const elsewhere = world.send(follower, Apis.RemoveRaftVoter, 0, body);
  assert.equal(elsewhere.response?.errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  const foreign = world.send(leader, Apis.RemoveRaftVoter, 0, { ...body, clusterId: "another" });
  assert.equal(foreign.response?.errorCode, ErrorCode.INCONSISTENT_CLUSTER_ID);
  const unknown = world.send(leader, Apis.RemoveRaftVoter, 0, { ...body, voterId: 9 });
  assert.equal(unknown.response?.errorCode, ErrorCode.VOTER_NOT_FOUND);
  // This controller has never fetched, so it does not count as caught up.
  const neverFetched = { ...world.nodes[3], directoryId: "AAAAAAAAAAAAAAAAAAAB9w" } as RaftSimNode;
  const lagging = addVoter(world, neverFetched);
  world.runUntil(() => lagging.response !== null, 5000);
  assert.equal(lagging.response?.errorCode, ErrorCode.REQUEST_TIMED_OUT);
});

test("no committed record is lost while voters join and leave under faults", () => {
  let changes = 0;
  const seeds = sampleSize(10, 25);
  for (let seed = 1; seed <= seeds; seed++) {
    const world = new RaftWorld(seed, { voters: 5, initialVoters: 3 });
    for (const node of world.nodes) world.start(node);
    const chaos = new Chaos(world, 20_000);
    const change = (): void => {
      if (world.simulation.nowUs > 18_000_000) return;
      world.later(300 + world.random.below(1500), change);
      const leader = world.leader();
      if (leader?.raft == null || leader.process?.stalled) return;
      const ids = leader.raft.voterIds();
      const node = world.random.pick(world.nodes);
      if (ids.includes(node.id) && ids.length > 2) removeVoter(world, node);
      else if (!ids.includes(node.id)) addVoter(world, node);
      if (leader.raft.voterIds() !== ids) changes++;
    };
    world.later(1000, change);
    try {
      chaos.run();
    } catch (error) {
      throw new Error(`seed ${seed}: ${error instanceof Error ? error.stack : error}\n${world.transcript()}`);
    }
  }
  assert.ok(changes > seeds, `${changes} changes`);
});
