// The settings that can change while a node runs, each with an effect that a user would notice.
import assert from "node:assert/strict";
import { Apis } from "../../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../../src/core/protocol/errors.ts";
import { codecOf, maxTimestamp } from "../../../src/core/protocol/records/batch.ts";
import type { StoryOptions } from "../story/options.ts";
import { produceRequest } from "../story/records.ts";
import { storedSegments } from "../story/tiers.ts";
import type { Row, Scene } from "./scene.ts";

const DAY_MS = 86_400_000;
/** Three records of `Scene.fill` fit into a segment. */
const SMALL = { "internal.segment.bytes": "3000" };
const COMPACTED = { ...SMALL, "cleanup.policy": "compact" };
const TIERED = { ...SMALL, "remote.storage.enable": "true" };
const WITH_TIERS: StoryOptions = { tiered: true };
const THREE_NODES: StoryOptions = { nodes: 3 };

function fillSegments(scene: Scene): void {
  scene.fill(7);
}

/** Writes new records, so that the result does not depend on what was removed before the change. */
function losesNewRecord(scene: Scene): boolean {
  const offset = scene.leaderLog.logEndOffset;
  fillSegments(scene);
  return scene.within(8000, () => !scene.has(offset));
}

function keepsNewRecord(scene: Scene): boolean {
  return !losesNewRecord(scene);
}

/** Writes new segments, and returns whether the first record leaves the disk of broker 1. */
function offloads(scene: Scene): boolean {
  const log = scene.leaderLog;
  const offset = log.logEndOffset;
  fillSegments(scene);
  return scene.within(8000, () => log.localLogStartOffset > offset);
}

/** Writes new segments, and returns whether the remote store gets one of them. */
function copies(scene: Scene): boolean {
  const { cluster, topic, leaderLog } = scene;
  const offset = leaderLog.logEndOffset;
  fillSegments(scene);
  return scene.within(8000, () =>
    storedSegments(cluster).some(({ info }) => info.topic === topic && info.startOffset > offset),
  );
}

/** Returns whether a record is safe from a power loss on broker 1, `waitMs` after it was acknowledged. */
function isSynced(scene: Scene, waitMs = 0): boolean {
  scene.fill(1);
  scene.cluster.run(waitMs);
  return scene.files(".log").every(({ unsynced }) => !unsynced);
}

/** Returns the error of a write while the topic's only follower, which then is broker 3, is down. */
function offerWithoutFollower(scene: Scene): string {
  const { cluster, topic } = scene;
  cluster.reassign([1, 3], topic);
  cluster.until(() => cluster.partition(topic).isr.join() === "1,3", 5000, "broker 3 replaces broker 2");
  cluster.shutdown(3);
  cluster.until(() => cluster.partition(topic).isr.length === 1, 5000, "broker 3 leaves the ISR");
  const error = scene.offer();
  cluster.restart(3);
  return error;
}

/** Returns whether broker 1 keeps a new replica from catching up. */
function throttlesNewReplica(scene: Scene): boolean {
  const { cluster, topic } = scene;
  scene.fill(3);
  cluster.reassign([1, 2, 3], topic);
  return !scene.within(3000, () => cluster.partition(topic).isr.includes(3));
}

const TOPIC_ROWS: readonly Omit<Row, "scope">[] = [
  {
    name: "segment.bytes",
    value: 1_048_576,
    isInEffect: (scene) => scene.rolls(() => [600_000, 600_000].map((bytes) => scene.offer(bytes))),
  },
  { name: "internal.segment.bytes", value: 3000, isInEffect: (scene) => scene.rolls(() => scene.fill(4)) },
  {
    name: "segment.ms",
    value: 30_000,
    isInEffect: (scene) => scene.rolls(() => scene.fill(1, { timestamp: scene.cluster.wallMs + 60_000 })),
  },
  {
    name: "segment.index.bytes",
    value: 36,
    configs: { "index.interval.bytes": "1" },
    isInEffect: (scene) => scene.rolls(() => scene.fill(6)),
  },
  {
    name: "index.interval.bytes",
    value: 1,
    configs: { "segment.index.bytes": "48" },
    isInEffect: (scene) => scene.rolls(() => Array.from({ length: 8 }, () => scene.offer(1))),
  },
  { name: "retention.ms", value: 1000, configs: SMALL, isInEffect: losesNewRecord },
  { name: "retention.bytes", value: 1, configs: SMALL, isInEffect: losesNewRecord },
  { name: "cleanup.policy", value: "compact", configs: SMALL, isInEffect: losesNewRecord },
  { name: "min.compaction.lag.ms", value: DAY_MS, configs: COMPACTED, isInEffect: keepsNewRecord },
  { name: "min.cleanable.dirty.ratio", value: 1, configs: COMPACTED, isInEffect: keepsNewRecord },
  {
    name: "max.compaction.lag.ms",
    value: 1000,
    configs: { ...COMPACTED, "min.cleanable.dirty.ratio": "1" },
    isInEffect: losesNewRecord,
  },
  { name: "max.message.bytes", value: 2000, isInEffect: (scene) => scene.offer(3000) === "MESSAGE_TOO_LARGE" },
  {
    name: "max.decompressed.message.bytes",
    value: 2000,
    isInEffect: (scene) => scene.offer(3000, { codec: 1 }) !== "NONE",
  },
  { name: "compression.type", value: "gzip", isInEffect: (scene) => codecOf(scene.roundTrip(), 0) === 1 },
  {
    name: "message.timestamp.type",
    value: "LogAppendTime",
    isInEffect: (scene) => maxTimestamp(scene.roundTrip({ timestamp: 5 }), 0) > 5,
  },
  {
    name: "message.timestamp.before.max.ms",
    value: 1000,
    isInEffect: (scene) => scene.offer(1, { timestamp: scene.cluster.wallMs - 60_000 }) === "INVALID_TIMESTAMP",
  },
  {
    name: "message.timestamp.after.max.ms",
    value: 1000,
    isInEffect: (scene) => scene.offer(1, { timestamp: scene.cluster.wallMs + 60_000 }) === "INVALID_TIMESTAMP",
  },
  {
    name: "min.insync.replicas",
    value: 2,
    otherValue: "1",
    cluster: THREE_NODES,
    isInEffect: (scene) => offerWithoutFollower(scene) === "NOT_ENOUGH_REPLICAS",
  },
  {
    name: "leader.replication.throttled.replicas",
    value: "0:1",
    cluster: THREE_NODES,
    clusterConfigs: { "leader.replication.throttled.rate": "0" },
    isInEffect: throttlesNewReplica,
  },
  ...["flush.messages", "flush.ms"].map((name) => ({
    name,
    value: 1,
    clusterConfigs: { "holdfast.ack.after": "write" },
    isInEffect: (scene: Scene) => isSynced(scene, 4500),
  })),
  {
    name: "holdfast.protected",
    value: "true",
    otherValue: "false",
    isInEffect: ({ cluster, topic }) => {
      const topics = [{ name: topic, partitions: [{ partitionIndex: 0, offset: 1 }] }];
      return (
        cluster.request(1, Apis.DeleteRecords, 2, { topics, timeoutMs: 5000 }).topics[0].partitions[0].errorCode !== 0
      );
    },
  },
  ...["confluent.key.schema", "confluent.value.schema", "holdfast.key.payload", "holdfast.value.payload"].map(
    (start) => ({
      name: `${start}.validation`,
      value: "true",
      prepare: (scene: Scene) => void scene.offer(),
      isInEffect: (scene: Scene) => scene.offer() === "INVALID_RECORD",
    }),
  ),
  ...[
    { name: "local.retention.bytes", value: 1 },
    { name: "local.retention.ms", value: 1000 },
  ].map((row) => ({ ...row, configs: TIERED, cluster: WITH_TIERS, isInEffect: offloads })),
  {
    name: "remote.storage.enable",
    value: "true",
    otherValue: "false",
    configs: { ...SMALL, "remote.log.delete.on.disable": "true" },
    cluster: WITH_TIERS,
    isInEffect: copies,
  },
  {
    name: "remote.log.copy.disable",
    value: "true",
    configs: TIERED,
    cluster: WITH_TIERS,
    isInEffect: (scene) => !copies(scene),
  },
];

const BROKER_ROWS: readonly Omit<Row, "scope">[] = [
  {
    name: "holdfast.ack.after",
    value: "write",
    // Without a journal, the segment itself must be synced.
    cluster: { properties: { "holdfast.journal.bytes": "0" } },
    isInEffect: (scene) => !isSynced(scene),
  },
  {
    name: "leader.replication.throttled.rate",
    value: 0,
    cluster: THREE_NODES,
    configs: { "leader.replication.throttled.replicas": "0:1" },
    isInEffect: throttlesNewReplica,
  },
  {
    name: "holdfast.retention.hold",
    value: "true",
    configs: { ...SMALL, "retention.bytes": "1" },
    isInEffect: keepsNewRecord,
  },
  {
    name: "holdfast.disk.reserve.bytes",
    value: 2 ** 41,
    isInEffect: (scene) => {
      const { behaviour } = scene.cluster.disk(1);
      const { capacityBytes } = behaviour;
      behaviour.capacityBytes = 2 ** 40;
      scene.cluster.run(1000);
      const isRejected = scene.offer() !== "NONE";
      behaviour.capacityBytes = capacityBytes;
      scene.cluster.run(1000);
      return isRejected;
    },
  },
  {
    name: "holdfast.undo.window.ms",
    value: 0,
    otherValue: String(DAY_MS),
    isInEffect: ({ cluster, topic }) => {
      cluster.deleteRecords(1, topic);
      cluster.run(100);
      return cluster.node(1).logs?.context.retained.list((copy) => copy.topic === topic).length === 0;
    },
  },
  {
    name: "producer.id.expiration.ms",
    value: 7 * DAY_MS,
    otherValue: "1",
    prepare: (scene) => {
      // A log drops expired producers during a load only if it has hundreds, and a newer record.
      for (let producerId = 0; producerId < 210; producerId++) {
        const timestamp = scene.cluster.wallMs - (producerId === 1 ? 0 : 2 * DAY_MS);
        scene.offer(1, { producerId, producerEpoch: 0, baseSequence: 0, timestamp, acks: 1 });
      }
      scene.fill(1);
    },
    isInEffect: ({ cluster, topic }) => {
      cluster.runOn(1, () => cluster.node(1).logs?.retention.applyNow());
      return cluster.write("retry", { topic, producerId: 0, producerEpoch: 0, baseSequence: 0 }) === 0;
    },
  },
  { name: "log.cleaner.backoff.ms", value: DAY_MS, configs: COMPACTED, isInEffect: keepsNewRecord },
  {
    name: "log.cleaner.io.max.bytes.per.second",
    value: 1,
    configs: COMPACTED,
    prepare: (scene) => void losesNewRecord(scene),
    isInEffect: keepsNewRecord,
  },
  {
    name: "remote.log.manager.copy.max.bytes.per.second",
    value: 1,
    configs: { ...TIERED, "local.retention.bytes": "1" },
    cluster: WITH_TIERS,
    prepare: (scene) => void offloads(scene),
    isInEffect: (scene) => !offloads(scene),
  },
  {
    name: "transaction.partition.verification.enable",
    value: "false",
    isInEffect: (scene) =>
      scene.offer(1, { transactionalId: "unknown", producerId: 7, producerEpoch: 0, baseSequence: 0 }) === "NONE",
  },
];

/** Joins the scene's group with a new member, once its coordinator has loaded, and returns the response. */
function join<R extends { errorCode: number }>({ cluster }: Scene, send: () => R): R {
  let response = send();
  const isLoaded = (): boolean => {
    if (response.errorCode === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS) response = send();
    return response.errorCode !== ErrorCode.COORDINATOR_LOAD_IN_PROGRESS;
  };
  cluster.until(isLoaded, 5000, "the coordinator has loaded");
  assert.equal(response.errorCode, 0);
  return response;
}

const HEARTBEATS = {
  consumer: ({ cluster, topic }: Scene) => {
    const member = { subscribedTopicNames: [topic], rebalanceTimeoutMs: 45_000, topicPartitions: [] };
    return cluster.request(1, Apis.ConsumerGroupHeartbeat, 1, { groupId: topic, memberId: "member", ...member });
  },
  share: ({ cluster, topic }: Scene) =>
    cluster.request(1, Apis.ShareGroupHeartbeat, 1, {
      groupId: topic,
      memberId: "member",
      subscribedTopicNames: [topic],
    }),
  streams: ({ cluster, topic }: Scene) => {
    const topology = { subtopologies: [{ subtopologyId: "0", sourceTopics: [topic] }] };
    const tasks = { activeTasks: [], standbyTasks: [], warmupTasks: [] };
    const member = { memberId: "member", processId: "process", rebalanceTimeoutMs: 45_000, topology, ...tasks };
    return cluster.request(1, Apis.StreamsGroupHeartbeat, 0, { groupId: topic, ...member });
  },
};

const GROUP_ROWS: readonly Omit<Row, "scope">[] = Object.entries(HEARTBEATS).map(([type, heartbeat]) => {
  const intervalOf = (scene: Scene): number =>
    join<{ errorCode: number; heartbeatIntervalMs: number }>(scene, () => heartbeat(scene)).heartbeatIntervalMs;
  return {
    name: `${type}.heartbeat.interval.ms`,
    value: 7000,
    prepare: (scene) => void intervalOf(scene),
    isInEffect: (scene) => intervalOf(scene) === 7000,
  };
});

export const ROWS: readonly Row[] = [
  ...TOPIC_ROWS.map((row): Row => ({ ...row, scope: "topic" })),
  ...BROKER_ROWS.map((row): Row => ({ ...row, scope: "broker" })),
  ...GROUP_ROWS.map((row): Row => ({ ...row, scope: "group" })),
  {
    name: "interval.ms",
    scope: "client-metrics",
    value: 7000,
    isInEffect: ({ cluster }) => cluster.request(1, Apis.GetTelemetrySubscriptions, 0, {}).pushIntervalMs === 7000,
  },
  {
    name: "producer_byte_rate",
    scope: "quota",
    value: 10_000,
    isInEffect: ({ cluster, topic }) => {
      const { throttleTimeMs } = cluster.request(1, Apis.Produce, 9, produceRequest("x".repeat(120_000), { topic }));
      // The next scene must not be throttled.
      cluster.run(15_000);
      return throttleTimeMs > 0;
    },
  },
];
