import assert from "node:assert/strict";
import { test } from "node:test";
import { clusterStatus } from "../../src/admin/status.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import type { Finding } from "../../src/core/server/health/findings.ts";
import { batchOf } from "../../src/core/storage/testing/batches.ts";
import { BROKER_PORT, CONTROLLER_PORT } from "../../src/sim/broker-program.ts";
import { SteadyLoad } from "../support/steady-load.ts";
import { startCluster } from "./silence-stories.ts";
import type { StoryCluster } from "./story/cluster.ts";
import type { StoryOptions } from "./story/options.ts";
import { topicCreation } from "./story/topics.ts";

/** Simulated time within which every partition must accept acks=all again, in ms. It leaves clients 2 of 10 s. */
const BOUND_MS = 8000;
const PARTITIONS = 3;
const SEPARATE = { nodes: 6, controllers: 3 };

/** A cluster under load. */
class Scene {
  readonly cluster: StoryCluster;
  readonly active: number;
  /** The brokers, with the active controller last. */
  readonly brokers: readonly number[];
  private readonly load: SteadyLoad;

  constructor(options: StoryOptions = {}, responseTimeoutMs = 500, valueBytes = 2000) {
    this.cluster = startCluster(options, PARTITIONS);
    this.active = this.cluster.node(1).raft?.leaderId as number;
    this.brokers = this.cluster.brokerIds.sort((a, b) => Number(a === this.active) - Number(b === this.active));
    const value = new Uint8Array(valueBytes);
    this.load = new SteadyLoad(this.cluster.createClient(), "orders", PARTITIONS, { value, responseTimeoutMs });
    this.cluster.run(3000);
  }

  /** Runs for `ms`, in which no partition may go without an acknowledgement for more than `boundMs`. */
  expectWrites(ms: number, boundMs = BOUND_MS): void {
    const startMs = this.cluster.nowMs;
    this.cluster.run(ms);
    const gapMs = this.load.longestGapMs(startMs);
    assert.ok(gapMs <= boundMs, `${gapMs} ms without a record\n${this.cluster.transcript()}`);
  }

  async problems(): Promise<Finding[]> {
    return (await this.cluster.admin(clusterStatus)).findings.filter(({ level }) => level === "problem");
  }

  async expectRecovery(lifts: readonly (() => void)[]): Promise<void> {
    for (const lift of lifts) lift();
    this.cluster.run(6000);
    assert.deepEqual(await this.problems(), []);
  }
}

function blamed(findings: readonly Finding[]): number[] {
  return [...new Set(findings.flatMap(({ node }) => node ?? []))];
}

function linksIn(findings: readonly Finding[]): string[] {
  return findings.flatMap(({ cause, message }) => (cause === "link-broken" ? message : []));
}

type Fault = (cluster: StoryCluster, victim: number, peer: number) => (() => void)[];

/** Faults between the victim and each other broker, with the end of the finding that describes them. */
const FAULTS: Readonly<Record<string, readonly [Fault, string]>> = {
  "has a replication port that drops": [(c, id, peer) => [c.block(peer, id, "drop", BROKER_PORT)], "no response."],
  "has a replication port that resets": [(c, id, peer) => [c.block(peer, id, "reset", BROKER_PORT)], "are refused."],
  "reaches no replication port": [(c, id, peer) => [c.block(id, peer, "drop", BROKER_PORT)], "no response."],
  "is refused by every replication port": [(c, id, peer) => [c.block(id, peer, "reset", BROKER_PORT)], "are refused."],
  "replicates in neither direction": [
    (c, id, peer) => [c.block(id, peer, "drop", BROKER_PORT), c.block(peer, id, "drop", BROKER_PORT)],
    "no response.",
  ],
  "accepts no connection from other brokers": [(c, id, peer) => [c.block(peer, id, "drop")], "no response."],
  "loses large packets": [
    (c, id, peer) => [c.limit(id, peer, { maxBytes: 1400 }), c.limit(peer, id, { maxBytes: 1400 })],
    "(check the MTU).",
  ],
};

for (const [name, [fault, how]] of Object.entries(FAULTS))
  for (const [role, options, place] of [
    ["a voter", {}, 0],
    ["the active controller", {}, 2],
    ["a separate broker", SEPARATE, 0],
  ] as const)
    test(`the other two take over from ${role} that ${name}, and only it is blamed`, async () => {
      const scene = new Scene(options);
      const victim = scene.brokers[place];
      const peers = scene.cluster.brokerIds.filter((id) => id !== victim);
      const lifts = peers.flatMap((peer) => fault(scene.cluster, victim, peer));
      scene.expectWrites(12_000);
      for (const { leader, isr } of scene.cluster.partitions("orders", peers[0]))
        assert.ok(leader !== victim && peers.every((id) => isr.includes(id)), `leader ${leader}, ISR ${isr}`);
      const problems = await scene.problems();
      assert.deepEqual(blamed(problems), [victim]);
      assert.ok(linksIn(problems).filter((text) => text.endsWith(how)).length >= 2, JSON.stringify(problems));
      await scene.expectRecovery(lifts);
    });

test("a single link that fails in one direction costs one follower, and status names it without blame", async () => {
  const scene = new Scene();
  const [from, to] = scene.brokers;
  const lift = scene.cluster.block(from, to, "drop", BROKER_PORT);
  scene.expectWrites(10_000);
  for (const { leader, leaderEpoch, isr } of scene.cluster.partitions("orders", to))
    assert.deepEqual([leaderEpoch, isr.length], [0, leader === to ? 2 : 3]);
  const message = `Node ${from} cannot reach the replication port of node ${to} at 10.0.0.${to}:9092: there is no response.`;
  const links = (await scene.problems()).filter(({ cause }) => cause === "link-broken");
  assert.deepEqual(links, [{ cause: "link-broken", level: "problem", node: null, message }]);
  await scene.expectRecovery([lift]);
});

test("a broker that nobody can fetch from returns as a follower when another one dies", () => {
  const scene = new Scene();
  const [victim, other, active] = scene.brokers;
  for (const peer of [other, active]) scene.cluster.block(peer, victim, "drop", BROKER_PORT);
  scene.expectWrites(9000);
  scene.cluster.kill(other);
  scene.expectWrites(9000);
});

/** Blocks the controller port of a voter that follows. */
function blockVoter({ cluster, active }: Scene, action: "drop" | "reset", place: number) {
  const voters = [1, 2, 3].filter((id) => id !== active);
  const [blocked, third] = [voters[place], voters[1 - place]];
  const lifts = cluster.ids
    .filter((id) => id !== blocked)
    .map((id) => cluster.block(id, blocked, action, CONTROLLER_PORT));
  return { blocked, third, lifts };
}

for (const [shape, options] of Object.entries({ combined: {}, separate: SEPARATE })) {
  test(`the unused, blocked port of a ${shape} voter is reported, and only that voter may stop`, async () => {
    const scene = new Scene(options);
    const { blocked, third, lifts } = blockVoter(scene, "drop", 0);
    scene.expectWrites(14_000, 100);
    const problems = await scene.problems();
    const link = `Node ${third} cannot reach the controller port of node ${blocked} at 10.0.0.${blocked}:9093: there is no response.`;
    assert.deepEqual([blamed(problems), linksIn(problems).includes(link)], [[blocked], true]);
    assert.ok(scene.cluster.stopObstacles(scene.active).includes(link));
    assert.equal(scene.cluster.stopObstacles(blocked), "");
    await scene.expectRecovery(lifts);
  });

  for (const [action, place, earlierMs] of [
    ["drop", 0, 0],
    ["reset", 1, 0],
    ["drop", 1, 10_000],
  ] as const)
    test(`${shape} voter ${place} behind a ${action} rule of ${earlierMs} ms lets the third succeed a dead leader`, () => {
      const scene = new Scene(options);
      const { cluster } = scene;
      const { third } = blockVoter(scene, action, place);
      cluster.run(earlierMs);
      cluster.kill(scene.active);
      scene.expectWrites(9000);
      const epoch = cluster.node(third).raft?.epoch;
      scene.expectWrites(4000, 100);
      assert.deepEqual([cluster.node(third).status.isActiveController, cluster.node(third).raft?.epoch], [true, epoch]);
    });
}

test("an unreachable voter passes on the committed metadata that only it has", () => {
  const scene = new Scene();
  const { cluster, active } = scene;
  const { third } = blockVoter(scene, "drop", 0);
  cluster.kill(third);
  cluster.run(500);
  const creation = topicCreation("late", { partitions: 1, replicationFactor: 2 });
  assert.equal(cluster.request(active, Apis.CreateTopics, 7, creation).topics[0].errorCode, 0);
  cluster.kill(active);
  cluster.start(third);
  cluster.until(() => cluster.node(third).status.isActiveController, 10_000, "the reachable voter leads");
  assert.ok(cluster.node(third).image?.topics.byName.has("late"));
});

test("a node that pauses or restarts has no broken link at any time", () => {
  const { cluster, brokers } = new Scene();
  const watch = (ms: number): void => {
    for (let passedMs = 0; passedMs < ms; passedMs += 100) {
      cluster.run(100);
      for (const id of cluster.running()) assert.deepEqual(cluster.node(id).parts?.links.broken, []);
    }
  };
  for (const downMs of [2500, 7000]) {
    cluster.pause(brokers[0]);
    watch(downMs);
    cluster.resume(brokers[0]);
    watch(3000);
    cluster.kill(brokers[0], downMs > 5000);
    watch(downMs);
    cluster.start(brokers[0]);
    watch(4000);
  }
});

const CONTROLS: Readonly<Record<string, (cluster: StoryCluster) => void>> = {
  "a round trip of 200 ms": (cluster) => {
    Object.assign(cluster.network.behaviour, { latencyMinUs: 100_000 });
    cluster.run(70_000);
  },
  "a full link": (cluster) => {
    for (const from of cluster.ids) for (const to of cluster.ids) cluster.limit(from, to, { bytesPerMs: 10 });
    cluster.run(70_000);
  },
  "a machine that gets a tenth of its time": (cluster) => {
    for (let i = 0; i < 140; i++) {
      cluster.pause(1);
      cluster.run(450);
      cluster.resume(1);
      cluster.run(50);
    }
  },
};

for (const [name, control] of Object.entries(CONTROLS))
  test(`${name} replaces no leader, and breaks no link`, () => {
    const scene = new Scene({}, 30_000);
    control(scene.cluster);
    assert.deepEqual(
      scene.cluster.partitions("orders", 2).map(({ partitionEpoch }) => partitionEpoch),
      [0, 0, 0],
    );
    assert.equal(scene.cluster.node(2).raft?.leaderId, scene.active);
    assert.doesNotMatch(scene.cluster.transcript(), /are broken/);
  });

for (const [name, partitions, batchBytes, maxBytes] of [
  ["large batches", 2, 900_000, 10_485_760],
  ["many partitions", 100, 5000, 20_000],
] as const)
  test(`a rebuild of ${name} over a narrow link does not hold up a topic that is in sync again`, () => {
    const scene = new Scene({ properties: { "replica.fetch.response.max.bytes": String(maxBytes) } }, 30_000, 1);
    const { cluster } = scene;
    const [rebuilt, other, leader] = scene.brokers;
    const replicas = Array.from({ length: partitions }, () => [leader, other, rebuilt]);
    cluster.createTopic("big", replicas);
    const partitionData = replicas.map((_, index) => ({ index, records: batchOf(["x".repeat(batchBytes)]) }));
    const topicData = [{ name: "big", partitionData }];
    for (let i = 0; i < 4; i++) cluster.request(leader, Apis.Produce, 9, { acks: -1, timeoutMs: 5000, topicData });
    cluster.kill(rebuilt);
    cluster.run(500);
    cluster.disk(rebuilt).wipe();
    cluster.limit(leader, rebuilt, { bytesPerMs: 1000 });
    cluster.start(rebuilt);
    const isInSync = (name: string): boolean =>
      cluster.topic(name, leader)?.partitions.every(({ isr }) => isr.length === 3) === true;
    cluster.until(() => isInSync("orders"), 30_000, "the small topic is in sync");
    scene.expectWrites(700, 100);
    assert.equal(isInSync("big"), false);
    cluster.until(() => isInSync("big"), 20_000, "the large topic is in sync");
  });
