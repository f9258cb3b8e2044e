import { boolean, double, ignored, int, LONG_MAX, list, long, text } from "../definition.ts";

/** Configs for log directories, segments, retention and compaction, including topic defaults. */
export const brokerLog = [
  list("log.dirs", null, "high", "Log directories, comma-separated. Default: log.dir.", {
    nonEmpty: true,
  }),
  list(
    "log.dir",
    "/tmp/kafka-logs",
    "high",
    "Log directory, if log.dirs is not set. A new durable node must set one of the two.",
    {
      nonEmpty: true,
    },
  ),
  list("cordoned.log.dirs", "", "medium", "Log directories that get no new partitions; * means all.", {
    updateMode: "per-broker",
  }),
  long(
    "log.dir.failure.timeout.ms",
    30000,
    "low",
    "Time after which a broker stops if it cannot report a failed log directory to the controller. Unless this is set, the broker keeps trying.",
    { min: 1 },
  ),
  int("log.segment.bytes", 1073741824, "high", "Segment size at which a new segment is rolled.", {
    min: 1048576,
    updateMode: "cluster-wide",
  }),
  long("log.roll.ms", null, "high", "Age at which a new segment is rolled. Default: log.roll.hours.", {
    updateMode: "cluster-wide",
  }),
  int("log.roll.hours", 168, "high", "Age at which a new segment is rolled, in hours, if log.roll.ms is not set.", {
    min: 1,
  }),
  long(
    "log.roll.jitter.ms",
    null,
    "high",
    "Maximum random jitter subtracted from a segment's roll time, so that segments do not all roll at the same time.",
    { updateMode: "cluster-wide" },
  ),
  int(
    "log.roll.jitter.hours",
    0,
    "high",
    "Maximum random jitter subtracted from a segment's roll time, in hours, if log.roll.jitter.ms is not set.",
    { min: 0 },
  ),
  long(
    "log.retention.ms",
    null,
    "high",
    "How long records are kept; -1 means forever. Default: log.retention.minutes.",
    {
      updateMode: "cluster-wide",
    },
  ),
  int("log.retention.minutes", null, "high", "How long records are kept, in minutes, if log.retention.ms is not set."),
  int(
    "log.retention.hours",
    168,
    "high",
    "How long records are kept, in hours, if neither log.retention.ms nor log.retention.minutes is set.",
  ),
  long(
    "log.retention.bytes",
    -1,
    "high",
    "Maximum size of a partition before its oldest segments are deleted; -1 means no limit.",
    { updateMode: "cluster-wide" },
  ),
  long("log.retention.check.interval.ms", 300000, "medium", "How often segments are checked for deletion.", { min: 1 }),
  list(
    "log.cleanup.policy",
    "delete",
    "medium",
    "What to do with old segments: delete, compact or both. If empty, they are kept.",
    { oneOf: ["compact", "delete"], updateMode: "cluster-wide" },
  ),
  long("log.segment.delete.delay.ms", 60000, "high", "How long the files of a deleted segment stay on disk.", {
    min: 0,
    updateMode: "cluster-wide",
  }),
  int("log.index.size.max.bytes", 10485760, "medium", "Offset index size at which a new segment is rolled.", {
    min: 4,
    updateMode: "cluster-wide",
  }),
  int("log.index.interval.bytes", 4096, "medium", "Bytes of records between entries of the offset index.", {
    min: 0,
    updateMode: "cluster-wide",
  }),
  long(
    "log.flush.interval.messages",
    LONG_MAX,
    "high",
    "Number of records after which a log is flushed to disk. With holdfast.ack.after=fsync, every write is flushed.",
    { min: 1, updateMode: "cluster-wide" },
  ),
  long(
    "log.flush.interval.ms",
    null,
    "high",
    "Maximum time until a record is flushed. Default: log.flush.scheduler.interval.ms.",
    { updateMode: "cluster-wide" },
  ),
  long("log.flush.scheduler.interval.ms", LONG_MAX, "high", "How often logs are checked for unflushed records."),
  ignored(
    int(
      "log.flush.offset.checkpoint.interval.ms",
      60000,
      "high",
      "How often the recovery points of the logs are saved.",
      {
        min: 0,
      },
    ),
  ),
  ignored(
    int(
      "log.flush.start.offset.checkpoint.interval.ms",
      60000,
      "high",
      "How often the start offsets of the logs are saved.",
      {
        min: 0,
      },
    ),
  ),
  long("log.initial.task.delay.ms", 30000, "low", "Delay before the first retention check after startup.", {
    min: 0,
    isInternal: true,
  }),
  ignored(
    boolean(
      "log.preallocate",
      false,
      "medium",
      "Whether to allocate log files in advance. Holdfast's log files grow as they are written.",
      {
        updateMode: "cluster-wide",
      },
    ),
  ),
  text(
    "log.message.timestamp.type",
    "CreateTime",
    "medium",
    "Which timestamp records carry: the producer's (CreateTime) or the broker's (LogAppendTime).",
    { oneOf: ["CreateTime", "LogAppendTime"], updateMode: "cluster-wide" },
  ),
  long(
    "log.message.timestamp.before.max.ms",
    LONG_MAX,
    "medium",
    "Maximum time that a record's timestamp may be behind the broker's clock.",
    { min: 0, updateMode: "cluster-wide" },
  ),
  long(
    "log.message.timestamp.after.max.ms",
    3600000,
    "medium",
    "Maximum time that a record's timestamp may be ahead of the broker's clock.",
    { min: 0, updateMode: "cluster-wide" },
  ),
  int("message.max.bytes", 1048588, "high", "Maximum size of a record batch, including its header.", {
    min: 0,
    updateMode: "cluster-wide",
  }),
  int(
    "max.decompressed.message.bytes",
    2147483639,
    "medium",
    "Maximum decompressed size of a record in a compressed batch that a producer sends.",
    { min: 1, max: 2147483639, updateMode: "cluster-wide" },
  ),
  text(
    "compression.type",
    "producer",
    "high",
    "How batches are stored: with one codec, uncompressed, or as the producer sent them.",
    { oneOf: ["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"], updateMode: "cluster-wide" },
  ),
  int("compression.gzip.level", -1, "medium", "Compression level for gzip; -1 means the codec's default.", {
    min: 1,
    max: 9,
    alsoAllowed: -1,
    updateMode: "cluster-wide",
  }),
  int(
    "compression.lz4.level",
    9,
    "medium",
    "Compression level for lz4. Level 9 selects the fast mode. All other levels compress better, and higher levels are slower.",
    {
      min: 1,
      max: 17,
      updateMode: "cluster-wide",
    },
  ),
  int("compression.zstd.level", 3, "medium", "Compression level for zstd.", {
    min: -131072,
    max: 22,
    updateMode: "cluster-wide",
  }),
  ignored(
    int(
      "num.recovery.threads.per.data.dir",
      2,
      "high",
      "Number of recovery threads per log directory. Holdfast recovers logs in one thread, with concurrent reads.",
      {
        min: 1,
        updateMode: "cluster-wide",
      },
    ),
  ),
  ignored(
    int(
      "num.replica.alter.log.dirs.threads",
      null,
      "high",
      "Number of threads that move replicas between log directories. Holdfast uses one thread.",
    ),
  ),
  boolean("log.cleaner.enable", true, "medium", "Whether topics with cleanup.policy=compact are compacted."),
  ignored(
    int("log.cleaner.threads", 1, "medium", "Number of compaction threads. Holdfast uses one.", {
      min: 0,
      updateMode: "cluster-wide",
    }),
  ),
  double(
    "log.cleaner.io.max.bytes.per.second",
    "1.7976931348623157E308",
    "medium",
    "Maximum bytes per second that compaction reads and writes.",
    { updateMode: "cluster-wide" },
  ),
  long(
    "log.cleaner.dedupe.buffer.size",
    134217728,
    "medium",
    "Memory for deduplicating keys during compaction, at 24 bytes per key. It is allocated when a log first has many keys, and then kept. Smaller tables take up to a sixteenth more. A low `holdfast.memory.limit.bytes` lowers the default.",
    {
      updateMode: "cluster-wide",
    },
  ),
  int("log.cleaner.io.buffer.size", 524288, "medium", "Maximum memory for I/O buffers during compaction.", {
    min: 0,
    updateMode: "cluster-wide",
  }),
  double(
    "log.cleaner.io.buffer.load.factor",
    0.9,
    "medium",
    "Maximum load factor of the hash table that deduplicates keys during compaction. Values above 0.9 count as 0.9.",
    {
      updateMode: "cluster-wide",
    },
  ),
  long("log.cleaner.backoff.ms", 15000, "medium", "How long compaction pauses if there is nothing to do.", {
    min: 0,
    updateMode: "cluster-wide",
  }),
  double(
    "log.cleaner.min.cleanable.ratio",
    0.5,
    "medium",
    "Minimum fraction of uncompacted bytes that makes a log eligible for compaction.",
    { min: 0, max: 1, updateMode: "cluster-wide" },
  ),
  long("log.cleaner.delete.retention.ms", 86400000, "medium", "How long a compacted topic keeps its tombstones.", {
    min: 0,
    updateMode: "cluster-wide",
  }),
  long("log.cleaner.min.compaction.lag.ms", 0, "medium", "Minimum time before a record is compacted.", {
    min: 0,
    updateMode: "cluster-wide",
  }),
  long(
    "log.cleaner.max.compaction.lag.ms",
    LONG_MAX,
    "medium",
    "Maximum time before a record is eligible for compaction.",
    {
      min: 1,
      updateMode: "cluster-wide",
    },
  ),
] as const;
