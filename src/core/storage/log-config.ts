import { DEFAULT_LOG_CONFIG, type LogConfig } from "../config/settings.ts";
import { MAX_DECOMPRESSED_BYTES } from "../protocol/records/compression.ts";

export { DEFAULT_LOG_CONFIG, type LogConfig };

export interface CleanerConfig {
  /** Value of `log.cleaner.enable`. */
  readonly isEnabled: boolean;
  /** Value of `log.cleaner.backoff.ms`. */
  readonly backoffMs: number;
  /** Value of `log.cleaner.io.max.bytes.per.second`, which covers both reads and writes. */
  readonly bytesPerSecond: number;
  /**
   * `log.cleaner.io.buffer.size`: number of bytes read, and roughly the number processed, in one
   * turn.
   */
  readonly bufferBytes: number;
  /** `log.cleaner.dedupe.buffer.size`: memory for the keys of one cleaning. */
  readonly keyBytes: number;
}

/** The part of a `StorageConfig` that can change while a broker runs. */
export type DynamicStorageConfig = Pick<
  StorageConfig,
  "cleaner" | "diskReserveBytes" | "producerIdExpirationMs" | "cordonedDirectories"
>;

/** Storage settings of a broker. */
export interface StorageConfig {
  readonly nodeId: number;
  /** Cluster id; null to use the id in the first directory that has one. */
  readonly clusterId: string | null;
  /**
   * Config for logs whose topic configs are not known yet. Their `Log.config` is replaced later.
   */
  readonly logConfig: LogConfig;
  /**
   * Whether every write is followed by an fdatasync, until `LogManager.setFlushAfterWrite` is called. Several writes
   * can share one sync.
   */
  readonly flushAfterWrite: boolean;
  /** Value of `holdfast.journal.bytes`. */
  readonly journalBytes: number;
  /** Maximum total size of the records that all logs keep in memory, in bytes. */
  readonly memoryTailBytes: number;
  /** Value of `replica.high.watermark.checkpoint.interval.ms`. */
  readonly highWatermarkCheckpointMs: number;
  /**
   * Interval at which recovery points are saved, in ms. After a restart, the data below a recovery
   * point does not need to be checked.
   */
  readonly recoveryPointCheckpointMs: number;
  /**
   * Maximum time that written data stays unsynced if no acknowledgement is waiting for a sync, in
   * ms.
   */
  readonly backgroundFlushMs: number;
  /** Maximum number of unsynced bytes in a log if no acknowledgement is waiting for a sync. */
  readonly backgroundFlushBytes: number;
  /** Value of `log.retention.check.interval.ms`. */
  readonly retentionCheckMs: number;
  /** Value of `producer.id.expiration.check.interval.ms`. */
  readonly producerCheckMs: number;
  /** `log.initial.task.delay.ms`: delay between startup and the first retention check. */
  readonly firstRetentionCheckMs: number;
  /** Settings for cleaning the logs of compacted topics. */
  readonly cleaner: CleanerConfig;
  /** Value of `holdfast.disk.reserve.bytes`. */
  readonly diskReserveBytes: number;
  /** Number of producers that a start brings back from the records of all logs before it drops the expired ones. */
  readonly maxReplayedProducers: number;
  /** Value of `producer.id.expiration.ms`. */
  readonly producerIdExpirationMs: number;
  /** `cordoned.log.dirs`: directories that get new logs only if no other directory is available. */
  readonly cordonedDirectories: readonly string[];
  /** Value of `holdfast.decompressed.batch.max.bytes`. */
  readonly decompressedBatchBytes: number;
  /** Memory for the data that is read for clients, in bytes. */
  readonly readBufferBytes: number;
  /**
   * Whether the CRCs of batches read from disk are verified, so that clients never get a corrupted
   * batch.
   */
  readonly verifyReads: boolean;
  /** Values of `holdfast.scrub.bytes.per.second` (0 disables it) and `holdfast.scrub.interval.ms`. */
  readonly scrubBytesPerSecond: number;
  readonly scrubIntervalMs: number;
  /** Values of `holdfast.set.aside.retention.ms` and `holdfast.set.aside.retention.bytes`. */
  readonly setAsideMs: number;
  readonly setAsideBytes: number;
  /** Maximum time to spend per turn while loading logs, in ms. */
  readonly loadSliceMs: number;
  /**
   * Maximum number of open files. If it is exceeded, the files of idle active segments are closed.
   */
  readonly maxOpenFiles: number;
  /** Maximum size of the cached pages of all offset and time indexes, in bytes. */
  readonly indexCacheBytes: number;
}

export const DEFAULT_STORAGE_CONFIG: StorageConfig = {
  nodeId: 0,
  clusterId: null,
  logConfig: DEFAULT_LOG_CONFIG,
  flushAfterWrite: false,
  journalBytes: 536870912,
  memoryTailBytes: 33554432,
  highWatermarkCheckpointMs: 5000,
  recoveryPointCheckpointMs: 2000,
  backgroundFlushMs: 30000,
  backgroundFlushBytes: 524288,
  retentionCheckMs: 300000,
  producerCheckMs: 600000,
  firstRetentionCheckMs: 30000,
  cleaner: {
    isEnabled: true,
    backoffMs: 15000,
    bytesPerSecond: Number.MAX_VALUE,
    bufferBytes: 262144,
    keyBytes: 134217728,
  },
  diskReserveBytes: -1,
  maxReplayedProducers: 20000,
  producerIdExpirationMs: 86400000,
  cordonedDirectories: [],
  decompressedBatchBytes: MAX_DECOMPRESSED_BYTES,
  readBufferBytes: 268435456,
  verifyReads: true,
  scrubBytesPerSecond: 4194304,
  scrubIntervalMs: 86400000,
  setAsideMs: 2592000000,
  setAsideBytes: 10737418240,
  loadSliceMs: 8,
  maxOpenFiles: 4096,
  indexCacheBytes: 8388608,
};
