import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { errorName } from "../../src/core/protocol/errors.ts";
import { startCluster } from "./silence-stories.ts";
import type { StoryCluster } from "./story/cluster.ts";
import { topicCreation } from "./story/topics.ts";
import { coordinatorOf } from "./story/transactions.ts";

const groupId = "shop";
const PARTITIONS = [0, 1, 2];

/** Returns everything that a stall must not change. */
function leadership(cluster: StoryCluster): unknown {
  const partitions = cluster.partitions("orders", 1).map(({ leaderEpoch, isr }) => ({ leaderEpoch, isr }));
  return { quorumEpoch: cluster.node(1).raft?.epoch, partitions };
}

/** Joins a group. Returns a function that sends a request of each kind, and the errors of their responses. */
function startClients(cluster: StoryCluster) {
  const [first] = cluster.brokerIds;
  const coordinator = coordinatorOf(cluster, groupId);
  cluster.run(1000);
  const protocols = [{ name: "range", metadata: new Uint8Array(0) }];
  const join = { groupId, sessionTimeoutMs: 45_000, rebalanceTimeoutMs: 45_000, protocolType: "test", protocols };
  const { memberId, generationId } = cluster.request(coordinator, Apis.JoinGroup, 3, join);
  const member = { groupId, memberId, generationId };
  cluster.request(coordinator, Apis.SyncGroup, 3, member);
  const offsets = [{ name: "orders", partitions: [{ partitionIndex: 0, committedOffset: 1 }] }];
  const commit = { groupId, memberId, generationIdOrMemberEpoch: generationId, topics: offsets };
  const results = { sent: 0, errors: [] as string[] };
  const note = (what: string, errorCode: number) =>
    results.errors.push(errorCode === 0 ? "" : `${what}: ${errorName(errorCode)}`);
  const send = (): void => {
    const client = () => `client-${results.sent++}`;
    for (const partition of PARTITIONS) {
      for (const acks of [1, -1]) {
        const options = { topic: "orders", partition, acks, clientId: client() };
        cluster.beginWrite("x", options, ({ errorCode }) => note("Produce", errorCode));
      }
    }
    cluster.call(coordinator, Apis.Heartbeat, 4, member, (r) => note("Heartbeat", r.errorCode), client());
    cluster.call(
      coordinator,
      Apis.OffsetCommit,
      8,
      commit,
      (r) => note("OffsetCommit", r.topics[0].partitions[0].errorCode),
      client(),
    );
    const creation = topicCreation(`topic-${results.sent}`, { partitions: 1, replicationFactor: 1 });
    for (const id of cluster.brokerIds) {
      cluster.call(
        id,
        Apis.Metadata,
        12,
        { topics: [{ name: "orders" }] },
        (r) => note("Metadata", Math.max(...r.topics[0].partitions.map(({ errorCode }) => errorCode))),
        client(),
      );
    }
    cluster.call(first, Apis.CreateTopics, 7, creation, (r) => note("CreateTopics", r.topics[0].errorCode), client());
  };
  return { send, results };
}

for (const [layout, options] of Object.entries({ combined: {}, separate: { nodes: 6, controllers: 3 } })) {
  test(`a stall of all ${layout} nodes fails no request and changes no leader`, () => {
    const cluster = startCluster(options, PARTITIONS.length);
    const { send, results } = startClients(cluster);
    const before = leadership(cluster);
    for (const stallMs of [100, 800, 1300, 3000, 9000]) {
      for (const first of cluster.ids) {
        // The stall catches these requests at different stages.
        send();
        cluster.run(0.2 * first);
        for (const id of cluster.ids) cluster.pause(id);
        send();
        cluster.run(stallMs);
        cluster.resume(first);
        cluster.run(first % 2 === 0 ? 0 : 400);
        for (const id of cluster.ids) cluster.resume(id);
        // Even a short time between two stalls is enough to respond to everything.
        cluster.until(() => results.errors.length === results.sent, 100, `all responses after ${stallMs} ms`);
        assert.deepEqual(results.errors.filter(Boolean), [], `${stallMs} ms, ${first} first\n${cluster.transcript()}`);
      }
    }
    cluster.run(3000);
    assert.deepEqual(leadership(cluster), before, cluster.transcript());
  });
}

test("a laptop's sleep fails no request and changes no leader", () => {
  const cluster = startCluster({}, PARTITIONS.length);
  const { send, results } = startClients(cluster);
  const before = leadership(cluster);
  for (const sleepMs of [2000, 60_000, 8 * 3_600_000]) {
    send();
    cluster.run(0.4);
    cluster.sleep(sleepMs);
    send();
    cluster.run(3000);
  }
  assert.deepEqual(results.errors, new Array(results.sent).fill(""), cluster.transcript());
  assert.deepEqual(leadership(cluster), before);
});

/** Pauses a leader until it is replaced, and sends it a record with acks=1. Returns the errors of the responses. */
function produceToReplacedLeader(isController: boolean, beforeResume: (cluster: StoryCluster, id: number) => void) {
  const cluster = startCluster({}, PARTITIONS.length);
  cluster.run(1000);
  const controller = cluster.node(1).raft?.leaderId;
  const { leader, index } = cluster
    .partitions("orders", 1)
    .filter((each) => (each.leader === controller) === isController)[0];
  const errors: string[] = [];
  cluster.pause(leader);
  cluster.run(3000);
  assert.notEqual(cluster.partitions("orders", (leader % 3) + 1)[index].leader, leader);
  cluster.beginWrite("x", { topic: "orders", partition: index, broker: leader, acks: 1 }, ({ error }) =>
    errors.push(error),
  );
  cluster.run(10);
  beforeResume(cluster, leader);
  cluster.resume(leader);
  cluster.until(() => errors.length > 0, 3000, "the former leader responds");
  return errors;
}

for (const isController of [false, true]) {
  const who = isController ? "an active controller" : "a broker";

  test(`${who} that was paused alone rejects the records that waited for it`, () => {
    assert.deepEqual(
      produceToReplacedLeader(isController, () => {}),
      ["NOT_LEADER_OR_FOLLOWER"],
    );
  });

  test(`${who} that resumes in isolation holds records only for a while`, () => {
    const isolate = (cluster: StoryCluster, id: number): void => {
      for (const other of cluster.ids) if (other !== id) cluster.cut(id, other);
    };
    assert.deepEqual(produceToReplacedLeader(isController, isolate), ["NOT_LEADER_OR_FOLLOWER"]);
  });
}
