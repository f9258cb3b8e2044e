/**
 * DescribeLogDirs (key 35): returns the log directories of a broker, with the size of each replica.
 *
 * - 1: oldest version in Kafka 4
 * - 2: flexible
 * - 3: response adds errorCode
 * - 4: response adds totalBytes and usableBytes
 * - 5: response adds isCordoned
 *
 * `includeHealth` and `health` are Holdfast extensions. They report findings, damage, repairs and set-aside
 * data. `stopCheck` and `stopObstacles` are extensions too, and say whether any one node can stop.
 * Apache Kafka ignores unknown tags.
 */
import {
  array,
  bool,
  encodableArray,
  int16,
  int32,
  int64,
  message,
  string,
  struct,
  uuid,
  type Value,
} from "../schema.ts";

export const DescribeLogDirsRequest = message("DescribeLogDirsRequest", "1-5", "2+", () => ({
  topics: array("0+", { nullable: "0+" }).of({
    topic: string("0+"),
    partitions: array("0+").of("int32"),
  }),
  includeHealth: bool("2+", { tag: 10_000, ignorable: true }),
  stopCheck: struct("2+", { nullable: "2+", default: null, tag: 10_001, ignorable: true }).of({
    allowsDowntime: bool("2+"),
  }),
  /** Whether `health` also has the requested replicas' offsets in remote storage. */
  includeRemote: bool("2+", { tag: 10_002, ignorable: true }),
  /** Whether `health` also has the remote records of forgotten topics. */
  includeForgotten: bool("2+", { tag: 10_020, ignorable: true }),
  /** Whether `health.setAside` has the retained copies of every kind. */
  includeCopies: bool("2+", { tag: 10_021, ignorable: true }),
}));
export type DescribeLogDirsRequest = Value<typeof DescribeLogDirsRequest>;

export const DescribeLogDirsResponse = message("DescribeLogDirsResponse", "1-5", "2+", () => ({
  throttleTimeMs: int32("0+"),
  errorCode: int16("3+", { ignorable: true }),
  results: array("0+").of({
    errorCode: int16("0+"),
    logDir: string("0+"),
    topics: array("0+").of({
      name: string("0+"),
      partitions: array("0+").of({
        partitionIndex: int32("0+"),
        partitionSize: int64("0+"),
        offsetLag: int64("0+"),
        isFutureKey: bool("0+"),
      }),
    }),
    totalBytes: int64("4+", { default: -1, ignorable: true }),
    usableBytes: int64("4+", { default: -1, ignorable: true }),
    isCordoned: bool("5+", { ignorable: true }),
  }),
  health: struct("2+", { nullable: "2+", default: null, tag: 10_000 }).of({
    /** The requested replicas, and all that are damaged. */
    replicas: array("2+").of({
      topic: string("2+"),
      partition: int32("2+"),
      isOffline: bool("2+"),
      logStartOffset: int64("2+"),
      logEndOffset: int64("2+"),
      lastEpoch: int32("2+"),
      highWatermark: int64("2+"),
      isUnverified: bool("2+"),
      damage: struct("2+", { nullable: "2+", default: null }).of({
        offset: int64("2+"),
        expectedEnd: int64("2+"),
        detail: string("2+"),
      }),
      holes: array("2+").of({
        from: int64("2+"),
        to: int64("2+"),
        detail: string("2+"),
        isIrreparable: bool("2+"),
        isCorrectable: bool("2+", { tag: 0 }),
      }),
      remote: struct("2+", { nullable: "2+", default: null, tag: 0 }).of({
        from: int64("2+"),
        to: int64("2+"),
        lastEpoch: int32("2+"),
        problem: string("2+", { nullable: "2+", default: null }),
      }),
      /** The brokers to which a damaged replica's log was moved, according to metadata that is lost. */
      movedTo: array("2+", { tag: 20 }).of("int32"),
      /** What an election knows besides the offsets, as in `ReplicaFacts`; null while the partition has a leader. */
      candidacy: struct("2+", { nullable: "2+", default: null, tag: 21 }).of({
        role: string("2+"),
        lostEndOffset: int64("2+"),
      }),
    }),
    setAside: encodableArray("2+").of({
      path: string("2+"),
      topic: string("2+"),
      partition: int32("2+"),
      fromOffset: int64("2+"),
      toOffset: int64("2+"),
      bytes: int64("2+"),
      timeMs: int64("2+"),
      reason: string("2+"),
      /** A `CopyKind`. */
      kind: string("2+", { tag: 0 }),
      topicId: uuid("2+", { tag: 1 }),
      isUnreadable: bool("2+", { tag: 2 }),
      untilMs: int64("2+", { tag: 3, default: -1 }),
    }),
    /** Whether the broker has applied `includeCopies`. */
    hasAllCopies: bool("2+", { tag: 51 }),
    holesRepaired: int64("2+"),
    logsRefetched: int64("2+"),
    indexesRebuilt: int64("2+"),
    isClockTrusted: bool("2+"),
    /** State of the node's copy of the metadata log. */
    standing: string("2+"),
    voterIds: array("2+").of("int32"),
    metadataEndOffset: int64("2+"),
    metadataLastEpoch: int32("2+"),
    state: struct("2+", { nullable: "2+", default: null, tag: 0 }).of({
      brokerEpoch: int64("2+"),
      acksAfterSync: bool("2+"),
      /** Whether `holdfast.sync` is false. */
      isTemporary: bool("2+"),
      fullDirectories: array("2+").of("string"),
      /** Whether there are topics that the client may not describe. */
      hidesTopics: bool("2+", { tag: 0 }),
      isRetentionHeld: bool("2+", { tag: 1 }),
      /** Age of the last complete backup; −1 if none has been reported. */
      backupAgeMs: int64("2+", { tag: 20, default: -1 }),
    }),
    /** Why the broker may not change the remote store. */
    storeExclusion: struct("2+", { nullable: "2+", default: null, tag: 10 }).of({
      problem: string("2+"),
      takeoverToken: string("2+"),
      laterRecords: string("2+"),
    }),
    /** Location of the broker's remote store; empty if it has none. */
    store: string("2+", { tag: 11 }),
    /** What the broker knows to be wrong. `nodeId` is −1 if no single node is at fault. */
    findings: array("2+", { nullable: "2+", default: null, tag: 20 }).of({
      cause: string("2+"),
      level: string("2+"),
      nodeId: int32("2+"),
      message: string("2+"),
    }),
    /** Number of logs that are moving to another directory, and the bytes that remain to be copied. */
    movingLogs: int32("2+", { tag: 21 }),
    movingBytes: int64("2+", { tag: 22 }),
    /** Size of the data that the broker keeps for `holdfast undo`. */
    keptBytes: int64("2+", { tag: 50 }),
    /** The remote records of topics that the metadata lacks. */
    forgotten: array("2+", { tag: 30 }).of({
      topic: string("2+"),
      topicId: string("2+"),
      partition: int32("2+"),
      from: int64("2+"),
      to: int64("2+"),
    }),
    /** The logs that the broker keeps during a hold, although the metadata assigns them to others. */
    unassigned: array("2+", { tag: 31 }).of({
      topic: string("2+"),
      partition: int32("2+"),
      path: string("2+"),
      logStartOffset: int64("2+"),
      logEndOffset: int64("2+"),
      lastEpoch: int32("2+"),
      highWatermark: int64("2+"),
    }),
    /** The latest repairs, oldest first. */
    recentRepairs: array("2+", { tag: 40 }).of({
      topic: string("2+"),
      partition: int32("2+"),
      timeMs: int64("2+"),
      from: int64("2+"),
      to: int64("2+"),
      damage: string("2+"),
      remedy: string("2+"),
      lostOffsets: int64("2+"),
    }),
  }),
  stopObstacles: array("2+", { nullable: "2+", default: null, tag: 10_001 }).of("string"),
}));
export type DescribeLogDirsResponse = Value<typeof DescribeLogDirsResponse>;
