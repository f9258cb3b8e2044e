import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis, type RequestOf } from "../../../src/core/protocol/apis.ts";
import { encode } from "../../../src/core/protocol/codec.ts";
import { ConsumerProtocolSubscription } from "../../../src/core/protocol/consumer-protocol/subscription.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { commitOffset, compact, coordinatedCluster, moveTo, OFFSETS, offsetOf } from "./coordinators.ts";
import { StoryProducer } from "./story-producer.ts";

type Heartbeat = RequestOf<typeof Apis.ConsumerGroupHeartbeat>;

/** A member of a consumer group, which gives up a partition with the heartbeat after it was asked to. */
class Member {
  private readonly cluster: StoryCluster;
  private readonly identity: { groupId: string; memberId: string };
  private memberEpoch = 0;
  private topicPartitions: NonNullable<Heartbeat["topicPartitions"]> = [];

  constructor(cluster: StoryCluster, groupId: string, memberId: string, topics = ["t"]) {
    this.cluster = cluster;
    this.identity = { groupId, memberId };
    this.heartbeat({ rebalanceTimeoutMs: 60_000, subscribedTopicNames: topics });
  }

  get partitionCount(): number {
    return this.topicPartitions.flatMap(({ partitions }) => partitions).length;
  }

  heartbeat(changes: Partial<Heartbeat> = {}): void {
    const { cluster, identity, memberEpoch, topicPartitions } = this;
    const body = { ...identity, memberEpoch, topicPartitions, ...changes };
    const response = cluster.request(cluster.leaderOf(OFFSETS), Apis.ConsumerGroupHeartbeat, 1, body);
    assert.equal(response.errorCode, 0, response.errorMessage ?? "");
    this.memberEpoch = response.memberEpoch;
    this.topicPartitions = response.assignment?.topicPartitions ?? topicPartitions;
  }
}

function withTopic(properties: Record<string, string> = {}): StoryCluster {
  const cluster = coordinatedCluster(properties);
  cluster.createTopic("t", [1, 2, 3]);
  return cluster;
}

/** Makes the stopped node 3 the coordinator, with its own records followed by what compaction has left of the rest. */
function loadMixedLog(cluster: StoryCluster): void {
  compact(cluster, OFFSETS, () => commitOffset(cluster, "filler", 1));
  cluster.properties = { ...cluster.properties, "log.cleaner.enable": "false" };
  cluster.restart(3);
  moveTo(cluster, [3, 1, 2], OFFSETS);
}

/** Runs the steps for one group per pair of a last step and a step before which node 3 stops. Returns the groups. */
function runWithEveryOutage(cluster: StoryCluster, steps: readonly ((groupId: string) => void)[]): string[] {
  const cases = steps.flatMap((_, last) =>
    Array.from({ length: last + 1 }, (_, stop) => ({ groupId: `missed ${stop} to ${last}`, stop, last })),
  );
  for (const { groupId, stop } of cases) for (const step of steps.slice(0, stop)) step(groupId);
  cluster.shutdown(3);
  for (const { groupId, stop, last } of cases) for (const step of steps.slice(stop, last + 1)) step(groupId);
  return cases.map(({ groupId }) => groupId);
}

function deleteGroup(cluster: StoryCluster, groupId: string): void {
  assert.equal(cluster.request(1, Apis.DeleteGroups, 2, { groupsNames: [groupId] }).results[0].errorCode, 0);
}

test("a partition keeps its one owner if compaction has removed its release by an earlier one (KAFKA-19862)", () => {
  const cluster = withTopic();
  const first = new Member(cluster, "g", "first");
  assert.equal(first.partitionCount, 1);
  cluster.shutdown(3);
  first.heartbeat({ subscribedTopicNames: ["other"] });
  first.heartbeat();
  const second = new Member(cluster, "g", "second");
  assert.deepEqual([first.partitionCount, second.partitionCount], [0, 1]);
  first.heartbeat({ subscribedTopicNames: ["another"] });
  loadMixedLog(cluster);
  // The range assignor prefers the lower member id.
  first.heartbeat({ subscribedTopicNames: ["t"], serverAssignor: "range" });
  assert.equal(first.partitionCount, 0, "the second member still has the partition");
  for (const member of [second, second, first]) member.heartbeat();
  assert.deepEqual([first.partitionCount, second.partitionCount], [1, 0]);
});

test("a group that changes its type loads alike, whichever part of its history is compacted (KAFKA-21117, KAFKA-20254)", () => {
  const cluster = withTopic({ "log.cleaner.backoff.ms": "5000" });
  const metadata = Uint8Array.of(0, 0, ...encode(ConsumerProtocolSubscription, 0, { topics: ["t"] }));
  const timeouts = { sessionTimeoutMs: 60_000, rebalanceTimeoutMs: 60_000 };
  const joinClassic = (groupId: string): void => {
    const member = { groupId, groupInstanceId: "classic", protocolType: "consumer" };
    const joined = cluster.request(1, Apis.JoinGroup, 5, {
      ...member,
      ...timeouts,
      protocols: [{ name: "range", metadata }],
    });
    const { memberId, generationId } = joined;
    assert.equal(cluster.request(1, Apis.SyncGroup, 3, { ...member, memberId, generationId }).errorCode, 0);
  };
  const leaveClassic = (groupId: string): void => {
    const body = { groupId, members: [{ groupInstanceId: "classic" }] };
    assert.equal(cluster.request(1, Apis.LeaveGroup, 3, body).members[0].errorCode, 0);
  };
  const heartbeat = (type: "Consumer" | "Share" | "Streams", memberEpoch: number) => (groupId: string) => {
    const member = { groupId, memberId: "m", memberEpoch, rebalanceTimeoutMs: 60_000, subscribedTopicNames: ["t"] };
    const topology = memberEpoch === 0 ? { subtopologies: [{ subtopologyId: "0", sourceTopics: ["t"] }] } : null;
    const tasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] };
    const body = { ...member, ...tasks, topicPartitions: [], topology, processId: "p" };
    const response = cluster.request(1, Apis[`${type}GroupHeartbeat`], type === "Streams" ? 0 : 1, body);
    assert.equal(response.errorCode, 0, `${groupId}: ${response.errorMessage}`);
  };
  const groupIds = runWithEveryOutage(cluster, [
    (groupId) => commitOffset(cluster, groupId, 7),
    joinClassic,
    heartbeat("Consumer", 0),
    heartbeat("Consumer", -1),
    leaveClassic,
    heartbeat("Streams", 0),
    heartbeat("Streams", -1),
    joinClassic,
    leaveClassic,
    (groupId) => deleteGroup(cluster, groupId),
    heartbeat("Share", 0),
    heartbeat("Share", -1),
    (groupId) => deleteGroup(cluster, groupId),
    (groupId) => commitOffset(cluster, groupId, 8),
    heartbeat("Consumer", 0),
  ]);
  const observe = (): unknown[] => {
    const id = cluster.leaderOf(OFFSETS);
    const { groups } = cluster.request(id, Apis.ListGroups, 5, {});
    return groupIds.map((groupId) => [
      groupId,
      groups.find((each) => each.groupId === groupId)?.groupType,
      cluster.request(id, Apis.OffsetFetch, 7, { groupId, topics: null }),
      cluster
        .request(id, Apis.DescribeGroups, 5, { groups: [groupId] })
        .groups[0].members.map(({ memberId }) => memberId),
      cluster
        .request(id, Apis.ConsumerGroupDescribe, 0, { groupIds: [groupId] })
        .groups[0].members.toSorted((a, b) => a.memberId.localeCompare(b.memberId)),
    ]);
  };
  const before = observe();
  loadMixedLog(cluster);
  assert.deepEqual(observe(), before);
});

test("commits, transactions and deletions that race give the same offset after compaction (Redpanda 31483, 4900)", () => {
  const cluster = withTopic({ "log.cleaner.backoff.ms": "5000" });
  const producers = new Map<string, StoryProducer>();
  const producer = (id: string): StoryProducer => {
    const found = producers.get(id) ?? new StoryProducer(cluster, id);
    producers.set(id, found);
    return found;
  };
  const open = new Set<StoryProducer>();
  const send = (name: string, offset: number) => (groupId: string) => {
    producer(name + groupId).sendOffset(groupId, offset);
    open.add(producer(name + groupId));
  };
  const end = (name: string, committed: boolean) => (groupId: string) => {
    producer(name + groupId).end(committed);
    open.delete(producer(name + groupId));
  };
  const groupIds = runWithEveryOutage(cluster, [
    send("a", 1),
    (groupId) => commitOffset(cluster, groupId, 2),
    end("a", true),
    send("a", 3),
    send("b", 4),
    end("b", true),
    end("a", true),
    send("a", 5),
    end("a", false),
    send("a", 6),
    (groupId) => deleteGroup(cluster, groupId),
    send("b", 7),
    end("b", false),
  ]);
  for (const each of open) each.end(true);
  const expected = [1, 2, 2, 3, 4, 4, 4, 5, 4, 6, -1, 7, -1].flatMap((offset, last) => Array(last + 1).fill(offset));
  const offsets = (): number[] => groupIds.map((groupId) => offsetOf(cluster, groupId));
  assert.deepEqual(offsets(), expected);
  loadMixedLog(cluster);
  assert.deepEqual(offsets(), expected);
  moveTo(cluster, [2, 1, 3], OFFSETS);
  assert.deepEqual(offsets(), expected);
});

for (const windowMs of ["0", "3600000"])
  test(`a topic that is recreated during a failover inherits no offset, with an undo window of ${windowMs} ms (KAFKA-2000)`, () => {
    const cluster = withTopic({ "holdfast.undo.window.ms": windowMs });
    const coordinator = cluster.node(3).raft?.isLeader ? 2 : 3;
    moveTo(cluster, [coordinator, 1, 5 - coordinator], OFFSETS);
    commitOffset(cluster, "plain", 5);
    const producer = new StoryProducer(cluster, "x");
    producer.sendOffset("transactional", 5);
    cluster.pause(coordinator);
    const topics = [{ name: "t" }];
    cluster.call(1, Apis.DeleteTopics, 6, { timeoutMs: 5000, topics }, () => {});
    cluster.run(50);
    cluster.kill(coordinator);
    cluster.run(3000);
    const listed = (groupId: string): unknown =>
      cluster.request(1, Apis.OffsetFetch, 7, { groupId, topics: null }).topics;
    producer.end(true);
    cluster.createTopic("t", [1, 5 - coordinator]);
    for (const groupId of ["plain", "transactional"]) {
      assert.deepEqual([groupId, offsetOf(cluster, groupId), listed(groupId)], [groupId, -1, []]);
      commitOffset(cluster, groupId, 1);
      assert.equal(offsetOf(cluster, groupId), 1);
    }
  });
