/**
 * Fetch (key 1): reads record batches; consumers, followers and raft voters all use it.
 *
 * - 4: oldest version in Kafka 4
 * - 5: request and response add logStartOffset
 * - 6: may return KAFKA_STORAGE_ERROR
 * - 7: request adds sessionId, sessionEpoch and forgottenTopicsData; response adds errorCode and
 *   sessionId for fetch sessions (KIP-227)
 * - 8: the broker responds before it throttles (KIP-219)
 * - 9: request adds currentLeaderEpoch
 * - 10: may return zstd (KIP-110)
 * - 11: request adds rackId; response adds preferredReadReplica for reading from the nearest
 *   replica (KIP-392)
 * - 12: flexible; request adds clusterId (tagged) and lastFetchedEpoch; response adds
 *   divergingEpoch (tagged), currentLeader (tagged) and snapshotId (tagged) for truncation on fetch
 *   (KIP-595)
 * - 13: request and response replace topic with topicId (KIP-516)
 * - 14: may return OFFSET_MOVED_TO_TIERED_STORAGE (KIP-405)
 * - 15: request replaces replicaId with replicaState (tagged), which includes the follower's broker
 *   epoch (KIP-903)
 * - 16: response adds nodeEndpoints (tagged, KIP-951)
 * - 17: request adds replicaDirectoryId (tagged, KIP-853)
 * - 18: request adds highWatermark (tagged); followers report their high watermark (KIP-1166)
 *
 * `isRepair` is a Holdfast extension. With it, a replica fetches damaged batches again from any
 * other replica, and the fetch says nothing about its progress. Apache Kafka ignores unknown tags.
 * `isLowOnSpace` and `withoutRoom` are extensions too. They report that a follower's disk is nearly
 * full, and where it could not store the fetched records. With `mayLackTombstones`, a leader tells
 * a follower that compaction may have removed tombstones or transaction markers above its fetch offset.
 * With `cleaning` and `compaction`, the replicas agree on which of these may go (tombstone-agreement.ts).
 * With `kept`, a leader names the removed records that the follower must keep for `holdfast undo`.
 * With `producersFrom`, a leader of many producers names the offset from which it remembers them all.
 * A leader with `allowsFetchingAhead` lets the follower of that session fetch before its records are synced. The
 * follower then says in `durableOffset` how far they are, also in notices (decision 109).
 * With `wantsEmptyBatches`, a backup gets the batches without records that consumers are spared.
 * In the metadata quorum, `voterReport` has a voter's clock and configs, and `knownDirectoryId` and `voterView` are
 * as in Vote.
 */
import {
  array,
  bool,
  INT64_MAX,
  int8,
  int16,
  int32,
  int64,
  message,
  records,
  string,
  struct,
  uuid,
  type Value,
} from "../schema.ts";
import { VOTER_VIEW } from "../voter-view-field.ts";

export const FetchRequest = message("FetchRequest", "4-18", "12+", () => ({
  clusterId: string("12+", { nullable: "12+", default: null, tag: 0, ignorable: true }),
  replicaId: int32("0-14", { default: -1 }),
  replicaState: struct("15+", { tag: 1 }).of({
    replicaId: int32("15+", { default: -1 }),
    replicaEpoch: int64("15+", { default: -1 }),
  }),
  maxWaitMs: int32("0+"),
  minBytes: int32("0+"),
  maxBytes: int32("3+", { default: 0x7fffffff, ignorable: true }),
  isolationLevel: int8("4+", { ignorable: true }),
  sessionId: int32("7+", { ignorable: true }),
  sessionEpoch: int32("7+", { default: -1, ignorable: true }),
  topics: array("0+").of({
    topic: string("0-12", { ignorable: true }),
    topicId: uuid("13+", { ignorable: true }),
    partitions: array("0+").of({
      partition: int32("0+"),
      currentLeaderEpoch: int32("9+", { default: -1, ignorable: true }),
      fetchOffset: int64("0+"),
      lastFetchedEpoch: int32("12+", { default: -1 }),
      logStartOffset: int64("5+", { default: -1, ignorable: true }),
      partitionMaxBytes: int32("0+"),
      replicaDirectoryId: uuid("17+", { tag: 0, ignorable: true }),
      highWatermark: int64("18+", { default: INT64_MAX, tag: 1, ignorable: true }),
      cleaning: struct("12+", { nullable: "12+", default: null, tag: 10_000 }).of({
        cleanBelow: int64("12+"),
        expiredBelow: int64("12+"),
      }),
      durableOffset: int64("12+", { default: INT64_MAX, tag: 10_001 }),
    }),
  }),
  forgottenTopicsData: array("7+").of({
    topic: string("7-12", { ignorable: true }),
    topicId: uuid("13+", { ignorable: true }),
    partitions: array("7+").of("int32"),
  }),
  rackId: string("11+", { ignorable: true }),
  isRepair: bool("12+", { tag: 10_000 }),
  isLowOnSpace: bool("12+", { tag: 10_001 }),
  withoutRoom: array("12+", { tag: 10_002 }).of({
    topicId: uuid("12+"),
    partition: int32("12+"),
    offset: int64("12+"),
  }),
  voterReport: struct("12+", { nullable: "12+", default: null, tag: 10_003 }).of({
    timeMs: int64("12+"),
    allowsUncleanElections: bool("12+"),
    defaultReplicationFactor: int16("12+", { default: 3, tag: 0 }),
  }),
  wantsEmptyBatches: bool("12+", { tag: 10_004 }),
  voterView: struct("12+", { nullable: "12+", default: null, ignorable: true, tag: 10_005 }).of(VOTER_VIEW),
}));
export type FetchRequest = Value<typeof FetchRequest>;

export const FetchResponse = message("FetchResponse", "4-18", "12+", () => ({
  throttleTimeMs: int32("1+", { ignorable: true }),
  errorCode: int16("7+", { ignorable: true }),
  sessionId: int32("7+"),
  responses: array("0+").of({
    topic: string("0-12", { ignorable: true }),
    topicId: uuid("13+", { ignorable: true }),
    partitions: array("0+").of({
      partitionIndex: int32("0+"),
      errorCode: int16("0+"),
      highWatermark: int64("0+"),
      lastStableOffset: int64("4+", { default: -1, ignorable: true }),
      logStartOffset: int64("5+", { default: -1, ignorable: true }),
      divergingEpoch: struct("12+", { tag: 0 }).of({
        epoch: int32("12+", { default: -1 }),
        endOffset: int64("12+", { default: -1 }),
      }),
      currentLeader: struct("12+", { tag: 1 }).of({
        leaderId: int32("12+", { default: -1 }),
        leaderEpoch: int32("12+", { default: -1 }),
      }),
      snapshotId: struct("12+", { tag: 2 }).of({
        endOffset: int64("0+", { default: -1 }),
        epoch: int32("0+", { default: -1 }),
      }),
      abortedTransactions: array("4+", { nullable: "4+", ignorable: true }).of({
        producerId: int64("4+"),
        firstOffset: int64("4+"),
      }),
      preferredReadReplica: int32("11+", { default: -1 }),
      records: records("0+", { nullable: "0+" }),
      mayLackTombstones: bool("12+", { tag: 10_000 }),
      kept: struct("12+", { nullable: "12+", default: null, tag: 10_001 }).of({
        from: int64("12+"),
        to: int64("12+"),
        cause: string("12+"),
        by: string("12+"),
        timeMs: int64("12+"),
        purgedMs: int64("12+"),
      }),
      compaction: struct("12+", { nullable: "12+", default: null, tag: 10_002 }).of({
        cleanBelow: int64("12+"),
        forgottenBelow: int64("12+"),
        markersForgottenBelow: int64("12+"),
        refills: int32("12+"),
        releasedBelow: int64("12+"),
        expiredBelow: int64("12+"),
      }),
      producersFrom: int64("12+", { default: INT64_MAX, tag: 10_003 }),
    }),
  }),
  nodeEndpoints: array("16+", { tag: 0 }).of({
    nodeId: int32("16+"),
    host: string("16+"),
    port: int32("16+"),
    rack: string("16+", { nullable: "16+", default: null }),
  }),
  knownDirectoryId: uuid("12+", { tag: 10_000 }),
  allowsFetchingAhead: bool("12+", { tag: 10_001, ignorable: true }),
}));
export type FetchResponse = Value<typeof FetchResponse>;
