import type { ConfigValues, NodeConfig } from "../config/node-config.ts";
import { topicSettings } from "../config/settings.ts";
import { MAX_LOAD_FACTOR } from "../storage/compaction/offset-map.ts";
import {
  DEFAULT_LOG_CONFIG,
  DEFAULT_STORAGE_CONFIG,
  type DynamicStorageConfig,
  type LogConfig,
  type StorageConfig,
} from "../storage/log-config.ts";

const NONE: ReadonlyMap<string, string> = new Map();

/** Extracts the storage settings from a node's configuration. */
export function storageConfig(config: NodeConfig, clusterId: string | null): StorageConfig {
  return {
    ...DEFAULT_STORAGE_CONFIG,
    nodeId: config.nodeId,
    clusterId,
    logConfig: topicSettings(NONE, { cluster: NONE, broker: NONE }, config).log,
    // The cluster's setting is not known yet, so only a node whose data is temporary may start without syncs.
    flushAfterWrite: config.boolean("holdfast.sync") || config.ackAfter === "fsync",
    journalBytes: config.number("holdfast.journal.bytes"),
    memoryTailBytes: config.memory.shares.tails,
    readBufferBytes: config.memory.shares.responses,
    indexCacheBytes: config.memory.shares.indexes,
    highWatermarkCheckpointMs: config.number("replica.high.watermark.checkpoint.interval.ms"),
    retentionCheckMs: config.number("log.retention.check.interval.ms"),
    producerCheckMs: config.number("producer.id.expiration.check.interval.ms"),
    firstRetentionCheckMs: firstRetentionCheckMs(config),
    ...dynamicStorageConfig(config, config),
    scrubBytesPerSecond: config.number("holdfast.scrub.bytes.per.second"),
    scrubIntervalMs: config.number("holdfast.scrub.interval.ms"),
    setAsideMs: config.number("holdfast.set.aside.retention.ms"),
    setAsideBytes: config.number("holdfast.set.aside.retention.bytes"),
    decompressedBatchBytes: config.number("holdfast.decompressed.batch.max.bytes"),
  };
}

/**
 * Returns the delay before the first retention check. By default, the delay is at most the interval
 * between checks.
 */
function firstRetentionCheckMs(config: NodeConfig): number {
  const delayMs = config.number("log.initial.task.delay.ms");
  if (config.properties.has("log.initial.task.delay.ms")) return delayMs;
  return Math.min(delayMs, config.number("log.retention.check.interval.ms"));
}

/** Returns the storage settings that can change while the node runs. */
export function dynamicStorageConfig(values: ConfigValues, config: NodeConfig): DynamicStorageConfig {
  return {
    cleaner: {
      isEnabled: values.boolean("log.cleaner.enable"),
      backoffMs: values.number("log.cleaner.backoff.ms"),
      bytesPerSecond: values.number("log.cleaner.io.max.bytes.per.second"),
      // Half of the configured size is for reading, the other half for writing.
      bufferBytes: Math.max(1, Math.floor(values.number("log.cleaner.io.buffer.size") / 2)),
      keyBytes:
        values.number("log.cleaner.dedupe.buffer.size") *
        Math.min(values.number("log.cleaner.io.buffer.load.factor"), MAX_LOAD_FACTOR),
    },
    diskReserveBytes: values.number("holdfast.disk.reserve.bytes"),
    producerIdExpirationMs: values.number("producer.id.expiration.ms"),
    cordonedDirectories: cordonedDirectories(values.list("cordoned.log.dirs"), config),
  };
}

/**
 * Returns the paths of the cordoned directories. The config may contain resolved paths, or paths as
 * they are written in the configuration file.
 */
function cordonedDirectories(names: readonly string[], config: NodeConfig): readonly string[] {
  if (names.includes("*")) return config.logDirs;
  const asWritten = config.list(config.properties.has("log.dirs") ? "log.dirs" : "log.dir");
  return config.logDirs.filter((path, index) => names.includes(path) || names.includes(asWritten[index]));
}

/**
 * Returns the config of the metadata log. Retention is disabled, because only Raft decides what to
 * delete.
 */
export function metadataLogConfig(config: NodeConfig): LogConfig {
  return {
    ...DEFAULT_LOG_CONFIG,
    segmentBytes: config.number("metadata.log.segment.bytes"),
    segmentMs: config.number("metadata.log.segment.ms"),
    retentionMs: -1,
    retentionBytes: -1,
    maxMessageBytes: 16777216,
  };
}
