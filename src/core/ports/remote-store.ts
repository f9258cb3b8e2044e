/** Tiered storage. Its code is loaded only by the brokers that enable it. */
export interface TieredStorage {
  /** Opens the store, and calls `done` in a later turn with the `TierManager` for this `TierHost`. */
  open(host: object, done: (tiers: object) => void): void;
}

export interface RemotePartition {
  readonly topic: string;
  readonly topicId: string;
  readonly partition: number;
}

/** The fields that determine the names of a segment's objects. */
export interface RemoteSegmentName extends RemotePartition {
  readonly id: string;
  readonly startOffset: number;
}

/** A segment in remote storage (Kafka: RemoteLogSegmentMetadata). */
export interface RemoteSegmentInfo extends RemoteSegmentName {
  /** Last offset of the segment. */
  readonly endOffset: number;
  readonly sizeBytes: number;
  readonly maxTimestamp: number;
  /** Broker that copied the segment, and the time at which it began. */
  readonly brokerId: number;
  readonly eventTimestamp: number;
  readonly epochs: readonly { readonly epoch: number; readonly startOffset: number }[];
}

/** The files that accompany a segment's records. Apache Kafka has all except `producerWindows`. */
export const REMOTE_INDEXES = [
  "offset",
  "timestamp",
  "producerSnapshot",
  "leaderEpoch",
  "transaction",
  "producerWindows",
] as const;
export type RemoteIndex = (typeof REMOTE_INDEXES)[number];
/** Contents of a segment's indexes; null for one that the segment does not have. */
export type RemoteIndexes = Readonly<Record<RemoteIndex, Uint8Array | null>>;

/** Called once, in a later turn. An operation that has a problem may still take effect, even later. */
export type StoreCompletion<T = void> = (result: { readonly value: T } | StoreProblem) => void;

export interface StoreProblem {
  readonly problem: string;
  /** Whether the store has responded that an object is missing or invalid. */
  readonly isDamage?: boolean;
}

/** The place where all brokers keep remote segments (Kafka: RemoteStorageManager). */
export interface RemoteStore {
  /** The directory, or the bucket and the prefix, for messages. */
  readonly location: string;
  readonly objects: RemoteObjects;
  /** Returns why the configs cannot work, or null if they can. An outage is a problem, not a result. */
  check(done: StoreCompletion<string | null>): void;
  /** Starts to write a segment. Objects from an earlier attempt are replaced. */
  upload(segment: RemoteSegmentInfo): RemoteUpload;
  /** Reads records. Returns the number of bytes, which is less than requested only at the end. */
  readRecords(segment: RemoteSegmentInfo, position: number, into: Uint8Array, done: StoreCompletion<number>): void;
  /** Returns null if the index does not exist. */
  readIndex(segment: RemoteSegmentInfo, index: RemoteIndex, done: StoreCompletion<Uint8Array | null>): void;
  /** Removes those objects of a segment that exist. */
  remove(segment: RemoteSegmentName, done: StoreCompletion): void;
  /** Returns the segments that have at least one object. */
  list(partition: RemotePartition, done: StoreCompletion<readonly RemoteSegmentName[]>): void;
}

/** The objects next to the segments, which are written and read whole. Names are relative paths with slashes. */
export interface RemoteObjects {
  /** Returns the names of all objects below `folder`, relative to it. */
  list(folder: string, done: StoreCompletion<readonly string[]>): void;
  /** Returns null if the object does not exist. */
  get(name: string, done: StoreCompletion<Uint8Array | null>): void;
  /** Stores an object atomically and durably, and verifies that the store has these bytes. */
  put(name: string, bytes: Uint8Array, done: StoreCompletion): void;
  /** Like `put`, but leaves an existing object unchanged. */
  create(name: string, bytes: Uint8Array, done: StoreCompletion): void;
  remove(name: string, done: StoreCompletion): void;
}

/** An upload in progress. Each call must wait for the previous one. Any time may pass between two calls. */
export interface RemoteUpload {
  /** Appends records. They must not change until `done` is called. */
  write(records: Uint8Array, done: StoreCompletion): void;
  /** Adds the indexes. All objects are durable and verified when `done` is called without a problem. */
  finish(indexes: RemoteIndexes, done: StoreCompletion): void;
  /** Releases the upload's resources, whether or not it has finished. */
  close(): void;
}
