/**
 * BrokerHeartbeat (key 63): keeps a broker's registration alive. The broker can also request to be
 * fenced, unfenced or shut down.
 *
 * - 0: first version
 * - 1: request adds offlineLogDirs (tagged)
 * - 2: request adds cordonedLogDirs (tagged)
 *
 * The fields with tags from 10,000 are Holdfast extensions. Apache Kafka ignores unknown tags.
 *
 * - `silentBrokers`: the brokers that the sender needs to reach but that do not respond to it
 * - `replicaReports`: the replicas that the controller must compare before it elects one of them.
 *   `lostEndOffset` is −1 for an intact log, and otherwise the end that it had, or 0 if unknown.
 * - `timeMs` and `clockVerdict`: the broker's wall clock, and how it compares with the others
 * - `retentionDefaults`: the broker's configs by which records and offsets expire, unless a topic has its own
 * - `fileDefaults`: the same by the broker's file alone; null unless a dynamic config changes them
 * - `room`: the memory that the broker has left for state, and the state of its replicas, in bytes
 * - `witnesses` and `committedOffset`: the clocks and `retentionDefaults` of the other unfenced
 *   brokers, and the last committed offset of the metadata log
 * - `quorumTimeMs`: the median of the voters' clocks, or the later of two
 */
import { array, bool, int8, int16, int32, int64, message, struct, uuid, type Value } from "../schema.ts";

const RETENTION_DEFAULTS = {
  delete: bool("0+"),
  compact: bool("0+"),
  retentionMs: int64("0+"),
  retentionBytes: int64("0+"),
  minCompactionLagMs: int64("0+"),
  deleteRetentionMs: int64("0+"),
  offsetsRetentionMs: int64("0+"),
  transactionalIdExpirationMs: int64("0+"),
  /** 0 for CreateTime, 1 for LogAppendTime. */
  timestampType: int8("0+", { default: -1, tag: 0 }),
};

const STATE_BYTES = { heap: int64("0+"), aborted: int64("0+") };

export const BrokerHeartbeatRequest = message("BrokerHeartbeatRequest", "0-2", "0+", () => ({
  brokerId: int32("0+"),
  brokerEpoch: int64("0+", { default: -1 }),
  currentMetadataOffset: int64("0+"),
  wantFence: bool("0+"),
  wantShutDown: bool("0+"),
  offlineLogDirs: array("1+", { tag: 0 }).of("uuid"),
  cordonedLogDirs: array("2+", { nullable: "2+", default: null, tag: 1 }).of("uuid"),
  silentBrokers: array("0+", { tag: 10_000 }).of("int32"),
  replicaReports: array("0+", { nullable: "0+", default: null, tag: 10_001 }).of({
    topicId: uuid("0+"),
    partition: int32("0+"),
    leaderEpoch: int32("0+"),
    directoryId: uuid("0+"),
    lastEpoch: int32("0+"),
    endOffset: int64("0+"),
    highWatermark: int64("0+"),
    isUnverified: bool("0+"),
    lostEndOffset: int64("0+"),
  }),
  timeMs: int64("0+", { default: -1, tag: 10_002 }),
  retentionDefaults: struct("0+", { nullable: "0+", default: null, tag: 10_003 }).of(RETENTION_DEFAULTS),
  fileDefaults: struct("0+", { nullable: "0+", default: null, tag: 10_020 }).of(RETENTION_DEFAULTS),
  room: struct("0+", { nullable: "0+", default: null, tag: 10_021 }).of({
    /** Time of the count on the broker's monotonic clock, which tells a new report from a repeated one. */
    countedMs: int64("0+"),
    free: struct("0+").of({ ...STATE_BYTES, topics: int64("0+") }),
    largest: array("0+").of({ topicId: uuid("0+"), partition: int32("0+"), ...STATE_BYTES }),
    mean: struct("0+").of(STATE_BYTES),
  }),
}));
export type BrokerHeartbeatRequest = Value<typeof BrokerHeartbeatRequest>;
export type RoomReport = NonNullable<BrokerHeartbeatRequest["room"]>;
export type RetentionDefaults = NonNullable<BrokerHeartbeatRequest["retentionDefaults"]>;

export const BrokerHeartbeatResponse = message("BrokerHeartbeatResponse", "0-2", "0+", () => ({
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  isCaughtUp: bool("0+"),
  isFenced: bool("0+", { default: true }),
  shouldShutDown: bool("0+"),
  clockVerdict: int8("0+", { tag: 10_000 }),
  witnesses: array("0+", { nullable: "0+", default: null, tag: 10_001 }).of({
    brokerId: int32("0+"),
    timeMs: int64("0+"),
    /** Null for Apache Kafka and earlier releases. */
    defaults: struct("0+", { nullable: "0+", default: null }).of(RETENTION_DEFAULTS),
  }),
  committedOffset: int64("0+", { default: -1, tag: 10_002 }),
  quorumTimeMs: int64("0+", { default: -1, tag: 10_003 }),
}));
export type BrokerHeartbeatResponse = Value<typeof BrokerHeartbeatResponse>;
export type Witness = NonNullable<BrokerHeartbeatResponse["witnesses"]>[number];
