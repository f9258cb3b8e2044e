import { type TopicNames, topicDefinitions } from "./catalogue.js";
import type { ConfigDefinition } from "./definition.js";
import type { ConfigValues } from "./node-config.js";
import { type ConfigValue, DefinedValues, parseValue } from "./values.js";

/** The configs that a topic's logs use. Durations are in milliseconds, sizes in bytes, and −1 means no limit. */
export type LogConfig = Readonly<ReturnType<typeof logConfigOf>>;

type CompressionType = "producer" | "uncompressed" | "gzip" | "snappy" | "lz4" | "zstd";

export function logConfigOf(values: ConfigValues<TopicNames>) {
  const policy = values.list("cleanup.policy");
  const compressionType = values.text("compression.type") as CompressionType;
  return {
    segmentBytes: values.optionalNumber("internal.segment.bytes") ?? values.number("segment.bytes"),
    segmentMs: values.number("segment.ms"),
    segmentJitterMs: values.number("segment.jitter.ms"),
    segmentIndexBytes: values.number("segment.index.bytes"),
    indexIntervalBytes: values.number("index.interval.bytes"),
    retentionMs: values.number("retention.ms"),
    retentionBytes: values.number("retention.bytes"),
    fileDeleteDelayMs: values.number("file.delete.delay.ms"),
    flushMessages: values.number("flush.messages"),
    flushMs: values.number("flush.ms"),
    /** Applies to a whole batch, including its header. */
    maxMessageBytes: values.number("max.message.bytes"),
    maxRecordBytes: values.number("max.decompressed.message.bytes"),
    compact: policy.includes("compact"),
    delete: policy.includes("delete"),
    compressionType,
    compressionLevel: compressionLevel(values, compressionType),
    deleteRetentionMs: values.number("delete.retention.ms"),
    minCleanableDirtyRatio: values.number("min.cleanable.dirty.ratio"),
    minCompactionLagMs: values.number("min.compaction.lag.ms"),
    maxCompactionLagMs: values.number("max.compaction.lag.ms"),
    messageTimestampType: values.text("message.timestamp.type") as "CreateTime" | "LogAppendTime",
    messageTimestampBeforeMaxMs: values.number("message.timestamp.before.max.ms"),
    messageTimestampAfterMaxMs: values.number("message.timestamp.after.max.ms"),
  };
}

const LZ4_FAST = 9;

/**
 * Returns the compression level, or null for a codec that has no levels or uses its own default.
 */
function compressionLevel(values: ConfigValues<TopicNames>, type: CompressionType): number | null {
  if (type === "zstd") return values.number("compression.zstd.level");
  if (type === "lz4") {
    // As in Apache Kafka, the default of 9 selects LZ4's fast mode, not level 9 of its
    // high-compression mode.
    const level = values.number("compression.lz4.level");
    return level === LZ4_FAST ? null : level;
  }
  if (type !== "gzip") return null;
  const level = values.number("compression.gzip.level");
  return level === -1 ? null : level;
}

class TopicDefaults extends DefinedValues<TopicNames> {
  protected override value(definition: ConfigDefinition): ConfigValue {
    return definition.defaultValue === null ? null : parseValue(definition, definition.defaultValue).value;
  }
}

/** Apache Kafka's defaults for topics. */
export const DEFAULT_LOG_CONFIG: LogConfig = logConfigOf(new TopicDefaults(topicDefinitions));
