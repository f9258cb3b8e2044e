import assert from "node:assert/strict";
import { test } from "node:test";
import { clusterStatus } from "../../src/admin/status.ts";
import { PeerLink } from "../../src/core/client/peer-link.ts";
import { Apis, type ResponseOf } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import { METADATA_TOPIC } from "../../src/core/storage/files/file-names.ts";
import { CONTROLLER_PORT } from "../../src/sim/broker-program.ts";
import { FOREIGN_CLUSTER_ID, MovedAddresses } from "../../src/sim/network/moved-addresses.ts";
import { StoryCluster } from "./story/cluster.ts";
import type { StoryOptions } from "./story/options.ts";
import { topicCreation } from "./story/topics.ts";

const addressesOf = new WeakMap<StoryCluster, MovedAddresses>();

/** Returns a cluster whose runs throw if a node uses a connection to the wrong machine. */
function movingCluster(options?: StoryOptions): StoryCluster {
  const cluster = new StoryCluster(options);
  addressesOf.set(cluster, new MovedAddresses(cluster, ({ id }) => cluster.node(id).config));
  return cluster;
}

/** Returns the quorum's leader, followed by the other nodes. */
function ranksOf(cluster: StoryCluster): number[] {
  return [...new Set([cluster.node(1).raft?.leaderId as number, ...cluster.ids])];
}

function mislead(cluster: StoryCluster, from: number, meant: number, to: number | "foreign"): () => void {
  const addresses = addressesOf.get(cluster) as MovedAddresses;
  const node = cluster.nodes[meant - 1];
  const machine = to === "foreign" ? addresses.foreignTwinOf(node) : cluster.nodes[to - 1].machine;
  cluster.run(200);
  return addresses.mislead(cluster.nodes[from - 1], node, machine);
}

async function wrongAddresses(cluster: StoryCluster): Promise<string[]> {
  const { findings } = await cluster.admin(clusterStatus);
  return findings.flatMap(({ cause, message }) => (cause === "address-wrong" ? message : [])).sort();
}

async function assertWhole(cluster: StoryCluster): Promise<void> {
  cluster.run(12_000);
  assert.deepEqual(cluster.running(), cluster.ids);
  assert.equal(cluster.offer(10), "NONE");
  assert.deepEqual(await wrongAddresses(cluster), []);
  assert.equal((await cluster.admin(clusterStatus)).healthy, true);
}

for (const taker of ["a peer", "the node itself", "another cluster"])
  test(`status names an address that leads to ${taker}, and the corrected name heals the cluster`, async () => {
    const cluster = movingCluster().open();
    const [leader, misled, moved] = ranksOf(cluster);
    const to = taker === "a peer" ? leader : taker === "the node itself" ? misled : "foreign";
    const correct = mislead(cluster, misled, moved, to);
    cluster.reset(misled, moved);
    cluster.run(10_000);
    const found = to === "foreign" ? `node ${moved} of another cluster (${FOREIGN_CLUSTER_ID})` : `node ${to}`;
    assert.deepEqual(
      await wrongAddresses(cluster),
      [9092, 9093].map(
        (port) =>
          `Node ${misled} expects node ${moved} of its cluster at 10.0.0.${moved}:${port}, but ${found} responds there.`,
      ),
    );
    correct();
    await assertWhole(cluster);
  });

test("a broker sends neither heartbeats nor a client's change to another cluster at its controller's address", async () => {
  const cluster = movingCluster().open();
  const [leader, misled] = ranksOf(cluster);
  const correct = mislead(cluster, misled, leader, "foreign");
  cluster.reset(misled, leader);
  const creation = topicCreation("meant-for-us", { partitions: 1, replicationFactor: 1 }, {}, 9000);
  cluster.call(misled, Apis.CreateTopics, 7, creation, () => {});
  cluster.run(3000);
  correct();
  await assertWhole(cluster);
  assert.ok(cluster.node(leader).image?.topics.byName.has("meant-for-us"));
});

test("a dead broker is fenced before its session ends, although another node responds at its address", () => {
  const cluster = movingCluster().open();
  const [leader, dead, taker] = ranksOf(cluster);
  mislead(cluster, leader, dead, taker);
  cluster.kill(dead);
  cluster.until(() => !cluster.partition().isr.includes(dead), 2000, "the broker has left the ISR");
  assert.equal(cluster.node(leader).image?.cluster.brokers.get(dead)?.fenced, true);
});

test("a voter with a new disk does not count one peer's response for both", async () => {
  const cluster = movingCluster().open();
  const [leader, wiped, other] = ranksOf(cluster);
  const correct = mislead(cluster, wiped, other, leader);
  cluster.kill(wiped);
  cluster.disk(wiped).wipe();
  cluster.start(wiped);
  cluster.run(5000);
  assert.deepEqual(cluster.node(wiped).raft?.voterPoll.awaited, [other]);
  correct();
  await assertWhole(cluster);
});

for (const to of [1, "foreign"] as const)
  test(`a voter that may be a copy keeps running while its own name leads to another node: ${to}`, async () => {
    const cluster = movingCluster().open();
    const correct = mislead(cluster, 3, 3, to);
    cluster.kill(3);
    cluster.disk(3).wipe();
    // Without node 2, the new disk stays amnesiac until its second start.
    const lift = cluster.block(3, 2, "drop");
    cluster.start(3);
    cluster.run(4000);
    cluster.kill(3);
    lift();
    cluster.start(3);
    cluster.run(4000);
    assert.equal(cluster.node(3).raft?.isRunning, false);
    correct();
    await assertWhole(cluster);
  });

test("a Vote or poll for another voter, as an earlier release sends it, is rejected and changes nothing", () => {
  const cluster = movingCluster().open();
  const options = { host: "10.0.0.2", port: CONTROLLER_PORT, clientId: "earlier", requestTimeoutMs: 1000 };
  const link = new PeerLink(cluster.createClient().ports, options);
  const responses: ResponseOf<typeof Apis.Vote>[] = [];
  for (const lastOffset of [0, -1]) {
    const partitions = [{ replicaId: 1, replicaEpoch: cluster.node(2).raft?.epoch, lastOffset, preVote: true }];
    const topics = [{ topicName: METADATA_TOPIC, partitions }];
    const body = { voterId: 3, knownDirectoryId: cluster.node(3).raft?.standing.diskId, topics };
    link.call(Apis.Vote, 2, body, { onResponse: (response) => responses.push(response), onNoResponse: assert.fail });
  }
  cluster.run(100);
  assert.equal(responses[0].topics[0].partitions[0].errorCode, ErrorCode.INVALID_VOTER_KEY);
  assert.equal(responses[1].errorCode, ErrorCode.INVALID_VOTER_KEY);
  assert.doesNotMatch(cluster.transcript(), /has run with another disk/);
});

test("a broker joins although its list of voters has the wrong id", () => {
  const cluster = movingCluster({ nodes: 2, controllers: 1 });
  cluster.start(1);
  cluster.start(2, { "controller.quorum.voters": "7@10.0.0.1:9093" });
  cluster.untilReady();
  assert.equal(cluster.node(2).raft?.leaderId, 1);
});

test("a broker that finds only another cluster's controllers says so when it gives up", () => {
  const cluster = movingCluster();
  for (const id of [1, 2]) {
    cluster.start(id);
    mislead(cluster, 3, id, "foreign");
  }
  cluster.start(3);
  cluster.until(() => cluster.stopReason(3) !== null, 90_000, "the broker has stopped");
  const reason = cluster.stopReason(3) ?? "";
  assert.match(reason, /^Broker registration with the controller failed: /);
  assert.ok(reason.includes(`10.0.0.1:9093, but node 1 of another cluster (${FOREIGN_CLUSTER_ID}) responds`), reason);
});
