// Types of the responses that the console's server sends to its pages. This file imports only types
// from the server's code.

import type { SchemaChoice } from "../admin/registry/registry-reports.ts";
import type {
  BrokerVersions,
  ClusterStatus,
  ConfigEntry,
  TopicGroups as Groups,
  GroupLag as LagSum,
  PartitionReading,
  PartitionReport,
  TopicReport,
} from "../admin/reports.ts";
import type { UndoEntry, UndoList, UndoProgress } from "../admin/undo-reports.ts";

export type { ClientMetric, ClientsReport, ConnectedClient } from "../admin/clients/client-reports.ts";
export type * from "../admin/groups/share-deliveries-report.ts";
export type { StreamsReport, StreamsTask, Subtopology } from "../admin/groups/streams-report.ts";
export type * from "../admin/registry/registry-reports.ts";
export type {
  BrokerVersions,
  ConfigEntry,
  ElectionKind,
  ElectionPlan,
  HealthFinding,
  PartitionMove,
  QuotaChange,
  QuotaClient,
  QuotaReport,
  QuotasReport,
  Reassignment,
  RecordDeletion,
  RetentionPreview,
  TopicFigures,
  TopicReport as Topic,
  TransactionReport,
  TransactionsReport,
} from "../admin/reports.ts";

import type { ApplicationReport } from "../admin/applications/incident.ts";

export type { CopyList, ListedCopy, UndoProgress, UndoResult } from "../admin/undo-reports.ts";

export interface TopicThrottle {
  /** Lowest replication throttle of any broker, in bytes per second; null if the topic is not throttled. */
  readonly rate: number | null;
}

/** A value, and the time at which it was read, in ms since 1970. */
export interface Dated<T> {
  readonly at: number;
  readonly value: T;
}

export interface Status {
  /** The latest status, if no broker responds now. */
  readonly lastKnown?: Dated<ClusterStatus> | undefined;
  readonly status: ClusterStatus | null;
  readonly problem: string;
  readonly processes: readonly Process[];
  readonly bootstrapServers: string;
  /** Value of --command-config that commands need for this cluster; null if they need none. */
  readonly commandConfig: string | null;
  /** Whether the console was started through npm, so that its user runs commands with npx. */
  readonly usesNpx?: boolean;
  readonly source: "events" | "protocol";
  readonly noFaults: string | null;
  readonly readOnly: boolean;
  readonly engine: string | null;
  /** Whether the brokers run within the console's own process. */
  readonly inProcess: boolean;
  /** Address of the schema registry; null if none is configured. */
  readonly schemaRegistry: string | null;
  /** Address of Kafka Connect; null if it is not configured. */
  readonly connect: string | null;
  /** Options that curl needs to log in to each service, with placeholders for the credentials. */
  readonly curlLogins: Readonly<Record<"schemaRegistry" | "connect", readonly string[]>>;
  /** Names of the console's clusters; empty if it has no clusters file. */
  readonly clusters: readonly string[];
}

/** Path prefix of each cluster's pages and routes if the console shows several clusters. */
export const CLUSTERS_PATH = "/clusters";

export interface Process {
  readonly broker: number;
  readonly port: number;
  readonly pid: number | null;
  readonly state: string;
  readonly dataDir: string;
  readonly logFile: string;
}

/** The software that a broker runs, if known. */
export interface Software {
  readonly name: string | null;
  readonly release: string | null;
  /** Source of the release number; null if the release is unknown. */
  readonly from: string | null;
}

/** A broker in the cluster's metadata. */
export interface BrokerReport {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  readonly rack: string | null;
  readonly leaders: number;
  readonly replicas: number;
  /** Number of the broker's replicas that are not in the ISR. */
  readonly behind: number;
  /** Reason why the following fields are incomplete; null if they are complete. */
  readonly problem: string | null;
  readonly software: Software | null;
  readonly features: BrokerVersions["features"] | null;
  readonly dirs: readonly {
    readonly path: string;
    readonly errorCode: number;
    readonly bytes: number;
    /** Size of the file system in bytes; −1 if unknown. */
    readonly totalBytes: number;
    readonly usableBytes: number;
  }[];
}

/** A state change of a broker's process since the console started. */
export interface ProcessChange {
  /** Time of the change on the server's clock, in ms since 1970. */
  readonly at: number;
  readonly state: string;
  readonly pid: number | null;
  /** Reason why the process exited; "" if it did not exit. */
  readonly cause: string;
}

export interface TopicDetail extends TopicReport {
  readonly partitions: readonly (PartitionReport & {
    /** Log start offset; −1 if unknown. */
    readonly start: number;
    readonly end: number;
    /** Size of the leader's log in bytes; −1 if unknown. */
    readonly bytes: number;
    readonly elr: readonly number[];
  })[];
  readonly configs: readonly ConfigEntry[];
  /** Reason why `configs` is empty; null if the configs are known. */
  readonly configsProblem: Problem | null;
  /** Reason why sizes are missing; null if all leaders reported them. */
  readonly sizesProblem: Problem | null;
  /** Totals of all partitions, as in the topic list; −1 if unknown. */
  readonly records: number;
  readonly bytes: number;
}

/** The reason why a part of a response is missing, and what to do about it. */
export interface Problem {
  readonly error: string;
  readonly code: string;
  readonly advice: string;
}

/** A group's total lag. A partition without a committed offset counts with all its records. */
export interface GroupLag extends LagSum {
  /** Number of partitions that have records but no committed offset. */
  readonly uncommitted: number;
  readonly members: number;
  readonly topics: readonly string[];
}

/** A group's lag as the lists show it. */
export interface GroupStanding extends GroupLag {
  /** Age of the oldest record that the group reads next, in ms; 0 if none is waiting, and null if it is unknown. */
  readonly behindMs: number | null;
  /** Where the group is stuck, as a sentence; null if it is not known to be. */
  readonly stuck: string | null;
}

/** The lag of all groups, largest first. */
export interface ClusterLag {
  readonly applications: ApplicationReport;
  readonly groups: readonly GroupStanding[];
  /** Sentences about brokers whose groups are missing. */
  readonly unlisted: readonly string[];
  /** Number of groups that were not measured, because there are too many. */
  readonly omitted: number;
}

/** The groups that read a topic, with their lag in that topic. */
export interface TopicGroups extends Pick<Groups, "unread"> {
  readonly groups: readonly (GroupLag & { readonly state: string })[];
}

/** A group's progress in one partition. */
export interface Reading extends PartitionReading {
  /** Like `lag`, but the whole log if there is no committed offset. Pages show this figure. */
  readonly unread: number;
  /** Number of unfinished records, for a share group only. Its `committed` is then its start offset. */
  readonly unfinished?: number;
}

/** Period that charts and rates look back on, in ms. */
export const HISTORY_MS = 15 * 60_000;

/** A value at a time in ms since 1970. */
export type Point = readonly [at: number, value: number];

/** The rates at which records arrive in a partition and are read, per second. */
export interface Rates {
  readonly arrivalRate: number;
  readonly consumptionRate: number;
  readonly trend: "grows" | "shrinks" | "steady";
  /** Time without a commit while records were waiting, in ms. */
  readonly stuckMs: number;
  /** Whether all records that arrived more than a few seconds ago have been read. */
  readonly isKeepingUp: boolean;
}

/** The history of a group's lag. */
export interface GroupTrends {
  readonly totals: readonly Point[];
  /** Rates and lag history by partition name. `rates` is null until there is enough data. */
  readonly partitions: Readonly<Record<string, { readonly rates: Rates | null; readonly trail: readonly Point[] }>>;
}

export interface TopicEndOffsets {
  readonly name: string;
  readonly isInternal: boolean;
  /** Sum of the end offsets of the topic's partitions. */
  readonly ends: number;
  /** Number of partitions included in `ends`. */
  readonly counted: number;
}

/** Records per second: the history of all topics together, and the current rate of each. */
export interface Throughput {
  readonly points: readonly Point[];
  readonly topics: readonly { readonly name: string; readonly rate: number }[];
}

/** A record field formatted for display: text if it is valid UTF-8, otherwise hex. */
export interface Shown {
  readonly bytes: number;
  readonly text: string | null;
  readonly hex: string | null;
  readonly cut: boolean;
  /** Value decoded with its schema; null if it was not written by a schema registry serializer. */
  readonly decoded: Decoded | null;
}

/** `Decoded.type` of data that was read in a format that the user chose. */
export const CHOSEN_FORMAT = "CHOSEN";

/** The result of decoding a key or value with its schema. */
export interface Decoded {
  /**
   * Id of the schema, or its GUID if the reference is in a header; null if the reference is
   * invalid.
   */
  readonly id: number | string | null;
  /** Whether the schema reference is in a header rather than in the first bytes of the data. */
  readonly inHeader: boolean;
  readonly type: string;
  readonly name: string;
  /** Why the bytes may mean something else; absent if they cannot. */
  readonly doubt?: string;
  /** Decoded value; null if it could not be decoded (see `problem`). */
  readonly json: string | null;
  /** The times, decimals and UUIDs of an Avro value as text, for filters. */
  readonly logicalValues?: unknown;
  readonly cut: boolean;
  readonly problem: string | null;
}

export interface Message {
  readonly partition: number;
  readonly offset: number;
  readonly timestamp: number;
  /** Exact timestamp; present only if a JavaScript number cannot represent it. */
  readonly exactTimestamp?: string;
  readonly key: Shown | null;
  readonly value: Shown | null;
  /** `number` is the decimal form of a header that is known to be a binary integer. */
  readonly headers: readonly { readonly key: string; readonly value: Shown | null; readonly number?: string }[];
  /** CRC-32C of the value. */
  readonly crc: number;
  /** Present only if the record is in a transaction that is not known to be committed. */
  readonly transaction?: "aborted" | "undecided";
}

export interface Slice extends ReplicaNotes {
  /**
   * Id of the topic. A new id means that the topic was recreated and its offsets have restarted.
   */
  readonly topicId?: string;
  readonly records: readonly Message[];
  readonly highWatermark: number;
  readonly start: number;
  /** Offset at which the next request continues. */
  readonly next: number;
  readonly batchError: string | null;
}

/** The fields that a result gets if replicas were read in place of leaders. */
export interface ReplicaNotes {
  /** The partitions that may have newer records. */
  readonly incomplete?: readonly number[];
  readonly problems?: readonly string[];
}

/** Maximum number of records that a page sends in one request. */
export const MAX_SEND_RECORDS = 1000;

/** The records that a page wants to send. All fields except `topic` and `value` may be omitted. */
export interface ProduceRequest {
  readonly topic: string;
  /**
   * Partition to send to; null to choose the partition by key, or arbitrarily if there is no key.
   */
  readonly partition: number | null;
  readonly key: string | null;
  /** Value of the records; null for a tombstone, which requires a key. */
  readonly value: string | null;
  readonly headers: readonly { readonly key: string; readonly value: string }[];
  /** Timestamp in ms since 1970; null for the current time. */
  readonly timestamp: number | null;
  readonly compression: "none" | "gzip" | "snappy" | "lz4" | "zstd";
  /** Number of records to send. */
  readonly times: number;
  /** Format of the key; "text" if omitted. */
  readonly keyFormat?: InputFormat;
  /** Format of the value; "text" if omitted, and "base64" for the bytes of a file. */
  readonly valueFormat?: InputFormat | "base64";
}

/**
 * Format of a key or value that the user entered: plain text, JSON, or data that conforms to a
 * schema.
 */
export type InputFormat = "text" | "json" | SchemaChoice;

/** An offset in one partition. */
export type PartitionOffset = readonly [partition: number, offset: number];

/** Records from several partitions of a topic, merged by timestamp. */
export interface MergedSlice extends ReplicaNotes {
  /** Id of the topic, as in `Slice`. */
  readonly topicId: string;
  /** Merged records, oldest first. */
  readonly records: readonly Message[];
  /** Number of partitions in the topic. */
  readonly partitions: number;
  /** Number of partitions that have records in the requested range. */
  readonly holding: number;
  /** Number of partitions whose records were merged, at most `MAX_MERGED_PARTITIONS`. */
  readonly merged: number;
  /** First offset that this slice covers in each merged partition. */
  readonly low: readonly PartitionOffset[];
  /** Exclusive end offset of this slice in each merged partition. */
  readonly high: readonly PartitionOffset[];
  readonly hasOlder: boolean;
  readonly hasNewer: boolean;
  /** Total number of offsets in the logs of all partitions. */
  readonly held: number;
  /** Total number of offsets from `high` to the ends of the logs. */
  readonly ahead: number;
  /** Number of requested offsets whose records were deleted in the meantime. */
  readonly gone: number;
  /** Partitions that could not be read. */
  readonly unread: readonly number[];
  readonly problems: readonly string[];
}

/** The offsets that a search has to cover in each partition. `to` is exclusive. */
export interface SearchRange extends ReplicaNotes {
  readonly ranges: readonly (readonly [partition: number, from: number, to: number])[];
  readonly problems: readonly string[];
}

export type MergedFrom = "newest" | "oldest" | "time" | "before" | "after";

/** A page's request for a `MergedSlice` or a `SearchRange`. */
export interface MergedRequest {
  /** Text to search for. Records without it are omitted from the response. */
  readonly contains?: string;
  readonly topic: string;
  readonly from: MergedFrom;
  /** Time in ms since 1970, if `from` is "time". */
  readonly time?: number;
  /** Start offset in each partition, if `from` is "before" or "after". */
  readonly positions?: readonly PartitionOffset[];
  /**
   * Whether the request is for a live tail. If so, `MergedSlice.high` contains all partitions (only
   * the changed ones if `from` is "after"), and partitions missing from `positions` are read from
   * their log start offset.
   */
  readonly follow?: boolean;
  readonly limit: number;
  /** Whether to return up to a megabyte of each field, as filters require. */
  readonly whole?: boolean;
}

/**
 * Maximum number of records in one response to a search. Each response has a fixed cost, so small
 * ones would make a search of a million records slow.
 */
export const MAX_SEARCH_RECORDS = 5_000;

/** Maximum number of partitions that are merged in one response. */
export const MAX_MERGED_PARTITIONS = 200;

/** The operations that a person may perform, as bit masks. `topic` is null if the topic is not known. */
export interface PersonalRights {
  readonly cluster: number;
  readonly topic: number | null;
}

/**
 * POST routes that only read. They change nothing in the cluster and add nothing to the event feed.
 */
export const READ_ONLY_POSTS: ReadonlySet<string> = new Set([
  "/api/group-lags",
  "/api/messages",
  "/api/messages/decoded",
  "/api/messages/formats",
  "/api/messages/merged",
  "/api/messages/range",
  "/api/messages/search",
]);

/**
 * A Kafka Connect connector and its tasks. Some tasks may have failed even if the connector is
 * running.
 */
export interface Connector {
  readonly name: string;
  /** Type of the connector: "source" or "sink". */
  readonly type: string;
  readonly state: string;
  readonly worker: string;
  /** Stack trace if the connector or task has failed, otherwise "". */
  readonly trace: string;
  readonly tasks: readonly {
    readonly id: number;
    readonly state: string;
    readonly worker: string;
    readonly trace: string;
  }[];
}

export interface ConnectorDetail extends Connector {
  /** Config of the connector, with secrets hidden. */
  readonly config: Readonly<Record<string, string>>;
}

export interface ConnectorPlugin {
  readonly name: string;
  readonly type: string;
  readonly version: string;
}

/** An error that a Connect worker reports for one config. */
export interface ConfigProblem {
  readonly name: string;
  readonly message: string;
}

/** An access control entry. Its values are spelled as in Apache Kafka's tools. */
export interface Acl {
  readonly resourceType: string;
  readonly resourceName: string;
  readonly patternType: string;
  readonly principal: string;
  readonly host: string;
  readonly operation: string;
  readonly permission: string;
}

/** A user that logs in with SCRAM. */
export interface User {
  readonly user: string;
  readonly mechanisms: readonly { readonly mechanism: string; readonly iterations: number }[];
}

export interface KeptEntry extends UndoEntry {
  /** Name under which the entry is restored unless the user chooses another. */
  readonly defaultName: string;
  /** Progress of a restore that this console has started; null if there is none. */
  readonly progress: UndoProgress | null;
}

export interface UndoReport extends UndoList {
  readonly entries: readonly KeptEntry[];
}
