import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode, errorName } from "../../src/core/protocol/errors.ts";
import { startCluster } from "./silence-stories.ts";
import type { StoryCluster } from "./story/cluster.ts";
import { coordinatorOf } from "./story/transactions.ts";

const groupId = "shop";
const memberId = "bWVtYmVyLW9mLXRoZS1zaG9w";

/** Joins the group on a broker, and returns a function that sends the member's next heartbeat there. */
type Join = (cluster: StoryCluster, broker: number) => () => number;

function modernMember(send: (memberEpoch: number) => { errorCode: number; memberEpoch: number }): () => number {
  let epoch = 0;
  return () => {
    const { errorCode, memberEpoch } = send(epoch);
    if (errorCode === ErrorCode.NONE) epoch = memberEpoch;
    return errorCode;
  };
}

const MEMBERS: Record<string, Join> = {
  classic(cluster, broker) {
    const protocols = [{ name: "range", metadata: new Uint8Array(0) }];
    const request = { groupId, sessionTimeoutMs: 45_000, rebalanceTimeoutMs: 45_000, protocolType: "test", protocols };
    const { memberId, generationId } = cluster.request(broker, Apis.JoinGroup, 3, request);
    const member = { groupId, memberId, generationId };
    cluster.request(broker, Apis.SyncGroup, 3, member);
    return () => cluster.request(broker, Apis.Heartbeat, 4, member).errorCode;
  },
  consumer: (cluster, broker) =>
    modernMember((memberEpoch) => {
      const joining = { rebalanceTimeoutMs: 45_000, subscribedTopicNames: ["orders"], topicPartitions: [] };
      const request = { groupId, memberId, memberEpoch, ...(memberEpoch === 0 ? joining : {}) };
      return cluster.request(broker, Apis.ConsumerGroupHeartbeat, 1, request);
    }),
  share: (cluster, broker) =>
    modernMember((memberEpoch) => {
      const request = { groupId, memberId, memberEpoch, subscribedTopicNames: ["orders"] };
      return cluster.request(broker, Apis.ShareGroupHeartbeat, 1, request);
    }),
  streams: (cluster, broker) =>
    modernMember((memberEpoch) => {
      const topology = { subtopologies: [{ subtopologyId: "0", sourceTopics: ["orders"] }] };
      const tasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] };
      const joining = { rebalanceTimeoutMs: 45_000, processId: "process", topology, ...tasks };
      const request = { groupId, memberId, memberEpoch, ...(memberEpoch === 0 ? joining : {}) };
      return cluster.request(broker, Apis.StreamsGroupHeartbeat, 0, request);
    }),
};

function coordinatorSeenBy(cluster: StoryCluster, broker: number): number {
  return cluster.request(broker, Apis.FindCoordinator, 4, { coordinatorKeys: [groupId] }).coordinators[0].nodeId;
}

/** Starts a cluster with a member whose heartbeats no longer change the group. */
function startMember(join: Join, options = {}) {
  const cluster = startCluster(options);
  const coordinator = coordinatorOf(cluster, groupId);
  cluster.run(1000);
  const heartbeat = join(cluster, coordinator);
  for (let i = 0; i < 6; i++) {
    assert.equal(errorName(heartbeat()), "NONE");
    cluster.run(1000);
  }
  return { cluster, coordinator, heartbeat };
}

for (const [type, join] of Object.entries(MEMBERS)) {
  test(`a coordinator that was replaced while isolated redirects a member of a ${type} group`, () => {
    const { cluster, coordinator, heartbeat } = startMember(join);
    const others = cluster.ids.filter((id) => id !== coordinator);
    cluster.isolate(coordinator);
    const isReplaced = () => others.includes(coordinatorSeenBy(cluster, others[0]));
    cluster.until(isReplaced, 5000, "another broker coordinates");
    assert.equal(errorName(heartbeat()), "NOT_COORDINATOR");
  });
}

/** Pauses the coordinator until it is replaced. Returns the other brokers. */
function pauseUntilReplaced(cluster: StoryCluster, coordinator: number): number[] {
  const others = cluster.ids.filter((id) => id !== coordinator);
  cluster.pause(coordinator);
  cluster.run(3000);
  assert.ok(others.includes(coordinatorSeenBy(cluster, others[0])));
  return others;
}

test("a coordinator that resumes after a pause confirms no member before it has learned of its successor", () => {
  const { cluster, coordinator, heartbeat } = startMember(MEMBERS.consumer);
  pauseUntilReplaced(cluster, coordinator);
  cluster.resume(coordinator);
  for (const endMs = cluster.nowMs + 2000; cluster.nowMs < endMs;)
    assert.equal(errorName(heartbeat()), "NOT_COORDINATOR");
});

test("a coordinator that was replaced during a pause does not take a voter's later death as reassurance", () => {
  const { cluster, coordinator, heartbeat } = startMember(MEMBERS.consumer);
  const [dead, unreachable] = pauseUntilReplaced(cluster, coordinator);
  cluster.kill(dead);
  cluster.cut(coordinator, unreachable);
  cluster.cut(unreachable, coordinator);
  cluster.resume(coordinator);
  cluster.run(3000);
  assert.equal(errorName(heartbeat()), "NOT_COORDINATOR");
});

test("fetches that queued up on several connections during a pause do not count as contact", () => {
  const { cluster, coordinator, heartbeat } = startMember(MEMBERS.consumer);
  const others = pauseUntilReplaced(cluster, coordinator);
  for (const other of others) cluster.cut(other, coordinator);
  for (const clientId of ["first attempt", "second attempt"])
    cluster.call(coordinator, Apis.Fetch, 12, { replicaId: others[0], topics: [] }, () => {}, clientId);
  cluster.run(100);
  cluster.resume(coordinator);
  cluster.run(100);
  assert.equal(errorName(heartbeat()), "NOT_COORDINATOR");
});

test("a coordinator answers heartbeats after all other brokers have died", () => {
  const { cluster, coordinator, heartbeat } = startMember(MEMBERS.consumer);
  for (const id of cluster.ids) if (id !== coordinator) cluster.kill(id);
  for (let i = 0; i < 20; i++) {
    cluster.run(1000);
    assert.equal(errorName(heartbeat()), "NONE");
  }
});

test("a coordinator that reaches its followers answers heartbeats while all controllers are down", () => {
  const { cluster, heartbeat } = startMember(MEMBERS.consumer, { nodes: 6, controllers: 3 });
  for (const id of [1, 2, 3]) cluster.kill(id);
  cluster.run(5000);
  assert.equal(errorName(heartbeat()), "NONE");
});

test("an isolated coordinator returns no offsets once it has a successor", () => {
  const { cluster, coordinator } = startMember(MEMBERS.classic);
  const others = cluster.ids.filter((id) => id !== coordinator);
  cluster.isolate(coordinator);
  cluster.until(() => others.includes(coordinatorSeenBy(cluster, others[0])), 5000, "another broker coordinates");
  const { groups } = cluster.request(coordinator, Apis.OffsetFetch, 8, { groups: [{ groupId, topics: null }] });
  assert.equal(errorName(groups[0].errorCode), "NOT_COORDINATOR");
});
