// Holdfast's extensions of DescribeCluster, for `holdfast backup create`, `holdfast retention` and `holdfast status --clients`.
// Apache Kafka ignores unknown tags.

import { array, bool, bytes, float64, int16, int32, int64, string, struct, uuid } from "./schema.ts";
import { UNDO_REQUEST_FIELDS, UNDO_RESPONSE_FIELDS } from "./undo-fields.ts";

/** Selects the groups or transactional ids of one partition of their topic. */
const IDLE_FILTER = {
  partition: int32("2+"),
  prefix: string("2+"),
  /** Time for which they must have been unused; with 0, they must only be unused now. */
  idleMs: int64("2+"),
};

export const OWN_REQUEST_FIELDS = {
  ...UNDO_REQUEST_FIELDS,
  backup: struct("2+", { nullable: "2+", default: null, tag: 10_000 }).of({
    /** Whether the broker delays the commits of transactions until the next request, or a timeout. */
    holdCommits: bool("2+"),
    includeMetadata: bool("2+"),
    /** Whether only the coordinators' partitions are wanted, which shortens the delay. */
    onlyInternal: bool("2+", { tag: 0 }),
  }),
  includeClients: bool("2+", { tag: 10_001 }),
  /** Id of the clients whose pushed metrics are wanted. Of other clients, only their number is returned. */
  metricsOf: string("2+", { nullable: "2+", default: null, tag: 10_002 }),
  includeRetention: bool("2+", { tag: 10_003 }),
  /** Topics with the limits of a change of retention. Infinity means no limit. */
  retainedWith: struct("2+", { nullable: "2+", default: null, tag: 10_152 }).of({
    topics: array("2+").of({ topic: string("2+"), retentionMs: float64("2+"), retentionBytes: float64("2+") }),
  }),
  includeAccess: bool("2+", { tag: 10_040 }),
  /** Two topics, of which the second would get records of the first. */
  newReaderOf: struct("2+", { nullable: "2+", default: null, tag: 10_047 }).of({
    source: string("2+"),
    copy: string("2+"),
  }),
  /** A group that this broker coordinates. */
  hiddenOffsetsOf: struct("2+", { nullable: "2+", default: null, tag: 10_048 }).of({ groupId: string("2+") }),
  /** Whether the node times a write, a sync and a read in each of its directories. */
  probeDisks: bool("2+", { tag: 10_010 }),
  listIdleGroups: struct("2+", { nullable: "2+", default: null, tag: 10_070 }).of(IDLE_FILTER),
  listIdleTransactions: struct("2+", { nullable: "2+", default: null, tag: 10_071 }).of(IDLE_FILTER),
  pruneTransactions: struct("2+", { nullable: "2+", default: null, tag: 10_072 }).of(IDLE_FILTER),
  includeApplications: bool("2+", { tag: 10_090 }),
  /** Like `includeApplications`, but with the recent failures that have not lasted. */
  includeBriefFailures: bool("2+", { tag: 10_095 }),
  /** The partitions whose bounds a group coordinator needs from their leader. */
  boundsOf: struct("2+", { nullable: "2+", default: null, tag: 10_092 }).of({
    topics: array("2+").of({
      topic: string("2+"),
      partitions: array("2+").of({ partition: int32("2+"), isLate: bool("2+") }),
    }),
  }),
  includeHttpPort: bool("2+", { tag: 10_091 }),
};

export const OWN_RESPONSE_FIELDS = {
  ...UNDO_RESPONSE_FIELDS,
  /** A client that may read the copy, but not its source. The name is null if there is none. */
  newReader: struct("2+", { nullable: "2+", default: null, tag: 10_047 }).of({
    name: string("2+", { nullable: "2+", default: null }),
  }),
  /** Whether the group has offsets in topics that the client may not describe. */
  hiddenOffsets: struct("2+", { nullable: "2+", default: null, tag: 10_048 }).of({ exist: bool("2+") }),
  /** The ids that an idle filter has selected, and the number of partitions of their topic. */
  idle: struct("2+", { nullable: "2+", default: null, tag: 10_070 }).of({
    partitionCount: int32("2+"),
    /** Leader of the partition. Other brokers return no ids. */
    coordinator: int32("2+"),
    ids: array("2+").of("string"),
  }),
  /** The result of `probeDisks`; −1 if the probe failed. */
  diskLatencyMs: int32("2+", { default: -1, tag: 10_010 }),
  backup: struct("2+", { nullable: "2+", default: null, tag: 10_000 }).of({
    metadataOffset: int64("2+"),
    /** The metadata, as a batch of metadata records; empty unless it was requested. */
    metadata: bytes("2+"),
    /** Whether `metadata` lacks credentials that the client may not see. */
    lacksUsers: bool("2+"),
    /** Number of transactions that this broker has committed since it started. */
    commits: int64("2+"),
    /** Whether a committed transaction may still lack a marker. */
    isCommitting: bool("2+"),
    /** The broker's wall clock; −1 if it does not report it. */
    timeMs: int64("2+", { tag: 0, default: -1 }),
    /** The partitions that this broker leads, and whose high watermark it knows. */
    partitions: array("2+").of({
      topicId: uuid("2+"),
      partition: int32("2+"),
      leaderEpoch: int32("2+"),
      logStartOffset: int64("2+"),
      highWatermark: int64("2+"),
      cleanedOffset: int64("2+"),
      deleteRetentionMs: int64("2+"),
      sizeBytes: int64("2+"),
      /** The limits by which the leader deletes records; −1 for none, and −2 if the broker does not report them. */
      retentionMs: int64("2+", { tag: 0, default: -2 }),
      retentionBytes: int64("2+", { tag: 1, default: -2 }),
      /** See `LogGaps`; 0 if the broker does not report them. */
      cleanBelow: int64("2+", { tag: 2 }),
      forgottenBelow: int64("2+", { tag: 3 }),
      refills: int32("2+", { tag: 4 }),
    }),
  }),
  /** The access that this broker's file grants, and that no request can remove. */
  access: struct("2+", { nullable: "2+", default: null, tag: 10_040 }).of({
    /** The users of PLAIN, by the config that lists them. */
    logins: array("2+").of({ config: string("2+"), users: array("2+").of("string") }),
    superUsers: array("2+").of("string"),
    hasGroupsClaim: bool("2+"),
  }),
  /** What would expire now by this broker's clock and configs, without a hold. */
  retention: struct("2+", { nullable: "2+", default: null, tag: 10_003 }).of({
    isHeld: bool("2+"),
    /** Whether there are topics that the client may not describe. */
    hidesTopics: bool("2+"),
    replicas: array("2+").of({
      topic: string("2+"),
      partition: int32("2+"),
      isLeader: bool("2+"),
      logStartOffset: int64("2+"),
      localLogStartOffset: int64("2+"),
      highWatermark: int64("2+"),
      /** First offset that would stay; −1 if the broker does not know yet. */
      retainedOffset: int64("2+"),
      /** First offset that compaction has not processed; −1 unless the topic is compacted. */
      cleanedOffset: int64("2+", { tag: 0, default: -1 }),
      /** The brokers for which expired tombstones or markers wait. Only the leader reports them. */
      awaitedBrokers: array("2+", { tag: 1 }).of("int32"),
    }),
    isLoadingGroups: bool("2+"),
    /** The groups that would lose committed offsets, with the number of these. */
    groups: array("2+").of({ groupId: string("2+"), offsets: int32("2+") }),
  }),
  /** The first offset that would stay with the limits of `retainedWith`, in each partition that this broker leads. */
  retained: array("2+", { tag: 10_152 }).of({
    topic: string("2+"),
    partition: int32("2+"),
    retainedOffset: int64("2+"),
    /** Whether nothing may expire at present. */
    isPaused: bool("2+"),
  }),
  /** Port of `http.listeners`; 0 if there is no fixed one, or the client may not describe everything. */
  httpPort: int32("2+", { tag: 10_091 }),
  /** The `LogBounds` of each partition of `boundsOf`, in the same order. */
  bounds: array("2+", { tag: 10_092 }).of({ start: int64("2+"), end: int64("2+"), expiring: int64("2+") }),
  applications: struct("2+", { nullable: "2+", default: null, tag: 10_090 }).of({
    /** See `ClientFailure`. What the caller may not see is "". */
    failures: array("2+").of({
      cause: string("2+"),
      user: string("2+"),
      host: string("2+"),
      clientId: string("2+"),
      resourceType: int16("2+"),
      resource: string("2+"),
      subject: string("2+"),
      detail: string("2+"),
      count: int64("2+"),
      lastedMs: int64("2+"),
    }),
    /** See `GroupVerdict`. A group may have two. Earlier releases send no cause, and only groups that stand still. */
    groups: array("2+").of({
      groupId: string("2+"),
      partitions: array("2+").of({
        topic: string("2+"),
        partition: int32("2+"),
        committed: int64("2+"),
        waitedMs: int64("2+"),
        patienceMs: int32("2+"),
        mayRead: bool("2+"),
        offsets: int64("2+", { tag: 0 }),
      }),
      cause: string("2+", { tag: 0 }),
      lastedMs: int64("2+", { tag: 1 }),
      times: int32("2+", { tag: 2 }),
      pollIntervalMs: int32("2+", { tag: 3 }),
      isPresumed: bool("2+", { tag: 4 }),
    }),
    omitsGroups: bool("2+"),
  }),
  clients: struct("2+", { nullable: "2+", default: null, tag: 10_001 }).of({
    /** The fields after `user` are those of `ObservedSettings`. */
    connections: array("2+").of({
      clientId: string("2+"),
      software: string("2+"),
      host: string("2+"),
      user: string("2+"),
      hasProduced: bool("2+"),
      acks: int16("2+"),
      isIdempotent: bool("2+"),
      isTransactional: bool("2+"),
      hasFetched: bool("2+"),
      readsUncommitted: bool("2+"),
      groupId: string("2+"),
      sessionTimeoutMs: int32("2+"),
      commitsDirectly: bool("2+"),
      commitsInTransactions: bool("2+"),
      omitsGeneration: bool("2+"),
    }),
    /** The connected clients that have pushed metrics. */
    instances: array("2+", { tag: 0 }).of({
      clientId: string("2+"),
      software: string("2+"),
      host: string("2+"),
      user: string("2+"),
      instanceId: uuid("2+"),
      metricCount: int32("2+"),
      metrics: array("2+").of({ name: string("2+"), labels: string("2+"), value: float64("2+") }),
    }),
  }),
};
