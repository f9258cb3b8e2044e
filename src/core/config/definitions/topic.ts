import { boolean, double, ignored, int, LONG_MAX, list, long, text } from "../definition.ts";

/** Topic-level configs. Their defaults come from the broker configs in `synonyms`. */
export const topicConfigs = [
  int("segment.bytes", 1073741824, "medium", "Segment size at which a new segment is rolled.", {
    min: 1048576,
    synonyms: ["log.segment.bytes"],
  }),
  long("segment.ms", 604800000, "medium", "Age at which a segment is rolled, even if it is not full.", {
    min: 1,
    synonyms: ["log.roll.ms", "log.roll.hours"],
  }),
  long(
    "segment.jitter.ms",
    0,
    "medium",
    "Maximum random jitter subtracted from a segment's roll time, so that segments do not all roll at the same time.",
    { min: 0, synonyms: ["log.roll.jitter.ms", "log.roll.jitter.hours"] },
  ),
  int("segment.index.bytes", 10485760, "medium", "Offset index size at which a new segment is rolled.", {
    min: 4,
    synonyms: ["log.index.size.max.bytes"],
  }),
  int("index.interval.bytes", 4096, "medium", "Bytes of records between entries of the offset index.", {
    min: 0,
    synonyms: ["log.index.interval.bytes"],
  }),
  long("retention.ms", 604800000, "medium", "How long records are kept; -1 means forever.", {
    min: -1,
    synonyms: ["log.retention.ms", "log.retention.minutes", "log.retention.hours"],
  }),
  long(
    "retention.bytes",
    -1,
    "medium",
    "Maximum size of a partition before its oldest segments are deleted; -1 means no limit.",
    { synonyms: ["log.retention.bytes"] },
  ),
  list(
    "cleanup.policy",
    "delete",
    "medium",
    "What to do with old segments: delete, compact or both. If empty, they are kept.",
    { oneOf: ["compact", "delete"], synonyms: ["log.cleanup.policy"] },
  ),
  long("file.delete.delay.ms", 60000, "medium", "How long the files of a deleted segment stay on disk.", {
    min: 0,
    synonyms: ["log.segment.delete.delay.ms"],
  }),
  long(
    "flush.messages",
    LONG_MAX,
    "medium",
    "Number of records after which a log is flushed to disk. With holdfast.ack.after=fsync, every write is flushed.",
    { min: 1, synonyms: ["log.flush.interval.messages"] },
  ),
  long("flush.ms", LONG_MAX, "medium", "Maximum time before a record is flushed.", {
    min: 0,
    synonyms: ["log.flush.interval.ms", "log.flush.scheduler.interval.ms"],
  }),
  int("max.message.bytes", 1048588, "medium", "Maximum size of a record batch, including its header.", {
    min: 0,
    synonyms: ["message.max.bytes"],
  }),
  int(
    "max.decompressed.message.bytes",
    2147483639,
    "medium",
    "Maximum decompressed size of a record in a compressed batch that a producer sends.",
    { min: 1, max: 2147483639, synonyms: ["max.decompressed.message.bytes"] },
  ),
  int(
    "min.insync.replicas",
    null,
    "medium",
    "Minimum number of in-sync replicas for writes with acks=all, capped at the topic's number of replicas.",
    { min: 1, synonyms: ["min.insync.replicas"] },
  ),
  boolean(
    "unclean.leader.election.enable",
    false,
    "medium",
    "Whether a replica that lacks records may become leader if no other replica is left. The missing records are lost.",
    { synonyms: ["unclean.leader.election.enable"] },
  ),
  text(
    "compression.type",
    "producer",
    "medium",
    "How batches are stored: with a specific codec, uncompressed, or as the producer sent them.",
    { oneOf: ["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"], synonyms: ["compression.type"] },
  ),
  int("compression.gzip.level", -1, "medium", "Compression level for gzip; -1 means the codec's default.", {
    min: 1,
    max: 9,
    alsoAllowed: -1,
    synonyms: ["compression.gzip.level"],
  }),
  int(
    "compression.lz4.level",
    9,
    "medium",
    "Compression level for lz4. Level 9 selects the fast mode. All other levels compress better, and higher levels are slower.",
    {
      min: 1,
      max: 17,
      synonyms: ["compression.lz4.level"],
    },
  ),
  int("compression.zstd.level", 3, "medium", "Compression level for zstd.", {
    min: -131072,
    max: 22,
    synonyms: ["compression.zstd.level"],
  }),
  text(
    "message.timestamp.type",
    "CreateTime",
    "medium",
    "Which timestamp records carry: the producer's (CreateTime) or the broker's (LogAppendTime).",
    { oneOf: ["CreateTime", "LogAppendTime"], synonyms: ["log.message.timestamp.type"] },
  ),
  long(
    "message.timestamp.before.max.ms",
    LONG_MAX,
    "medium",
    "Maximum time that a record's timestamp may be behind the broker's clock.",
    { min: 0, synonyms: ["log.message.timestamp.before.max.ms"] },
  ),
  long(
    "message.timestamp.after.max.ms",
    3600000,
    "medium",
    "Maximum time that a record's timestamp may be ahead of the broker's clock.",
    { min: 0, synonyms: ["log.message.timestamp.after.max.ms"] },
  ),
  long("delete.retention.ms", 86400000, "medium", "How long a compacted topic keeps its tombstones.", {
    min: 0,
    synonyms: ["log.cleaner.delete.retention.ms"],
  }),
  double(
    "min.cleanable.dirty.ratio",
    0.5,
    "medium",
    "Minimum fraction of a log's bytes that must be uncompacted before compaction runs.",
    {
      min: 0,
      max: 1,
      synonyms: ["log.cleaner.min.cleanable.ratio"],
    },
  ),
  long("min.compaction.lag.ms", 0, "medium", "Minimum time before a record is compacted.", {
    min: 0,
    synonyms: ["log.cleaner.min.compaction.lag.ms"],
  }),
  long("max.compaction.lag.ms", LONG_MAX, "medium", "Maximum time before a record is eligible for compaction.", {
    min: 1,
    synonyms: ["log.cleaner.max.compaction.lag.ms"],
  }),
  ignored(
    boolean(
      "preallocate",
      false,
      "medium",
      "Whether to allocate log files in advance. Holdfast's log files grow as they are written.",
      {
        synonyms: ["log.preallocate"],
      },
    ),
  ),
  list(
    "leader.replication.throttled.replicas",
    "",
    "medium",
    "Replicas whose replication is throttled on the leader side: PARTITION:BROKER, comma-separated, or *.",
    { pattern: /^(\d+:\d+|\*)$/, exclusiveItem: "*", patternDescription: "PARTITION:BROKER, or * alone" },
  ),
  list(
    "follower.replication.throttled.replicas",
    "",
    "medium",
    "Replicas whose replication is throttled on the follower side: PARTITION:BROKER, comma-separated, or *.",
    { pattern: /^(\d+:\d+|\*)$/, exclusiveItem: "*", patternDescription: "PARTITION:BROKER, or * alone" },
  ),
  boolean("remote.storage.enable", false, "medium", "Enables tiered storage for this topic."),
  boolean("remote.log.copy.disable", false, "medium", "Stops copying to tiered storage; copied records stay readable."),
  boolean(
    "remote.log.delete.on.disable",
    false,
    "medium",
    "Allows disabling tiered storage, which deletes the remote records.",
  ),
  long(
    "local.retention.ms",
    -2,
    "medium",
    "How long records stay on the broker's local disk; -2 means the value of retention.ms.",
    {
      min: -2,
      synonyms: ["log.local.retention.ms"],
    },
  ),
  long(
    "local.retention.bytes",
    -2,
    "medium",
    "Maximum bytes per partition kept on the broker's local disk; -2 means the value of retention.bytes.",
    { min: -2, synonyms: ["log.local.retention.bytes"] },
  ),
  // Apache Kafka does not have this config, so DescribeConfigs lists it only if it is set.
  boolean(
    "holdfast.protected",
    false,
    "medium",
    "Rejects every request to delete the topic or its records, or to shorten its retention.",
    { isInternal: true },
  ),
  int("internal.segment.bytes", null, "medium", "Segment size without the usual lower limit. For testing only.", {
    isInternal: true,
  }),
  ...validationConfigs("key"),
  ...validationConfigs("value"),
] as const;

/** Apache Kafka does not have these configs, so DescribeConfigs lists them only if they are set. */
function validationConfigs<Part extends string>(part: Part) {
  const hidden = { isInternal: true } as const;
  const oneOf = ["Topic", "Record", "TopicRecord"].map(
    (each) => `io.confluent.kafka.serializers.subject.${each}NameStrategy`,
  );
  return [
    boolean(
      `confluent.${part}.schema.validation`,
      false,
      "low",
      `Rejects a ${part} without a registered schema id.`,
      hidden,
    ),
    boolean(
      `holdfast.${part}.payload.validation`,
      false,
      "low",
      `Rejects a ${part} that does not match its schema.`,
      hidden,
    ),
    text(`confluent.${part}.subject.name.strategy`, oneOf[0], "low", "Selects the subject for validation.", {
      ...hidden,
      oneOf,
    }),
    boolean(
      "errors.deadletterqueue.group.enable",
      false,
      "medium",
      "Whether share groups may use this topic as their dead-letter topic.",
    ),
    ignored(
      long("remote.copy.lag.ms", 0, "medium", "Age from which a closed segment is copied to remote storage.", {
        min: -1,
        synonyms: ["log.remote.copy.lag.ms"],
      }),
    ),
    ignored(
      long(
        "remote.copy.lag.bytes",
        -1,
        "medium",
        "Size of the newer segments from which a closed segment is copied to remote storage.",
        { min: -1, synonyms: ["log.remote.copy.lag.bytes"] },
      ),
    ),
  ] as const;
}
