import { boolean, ignored, int, list, long, text } from "../definition.ts";

/** Configs for the controller quorum and the metadata log. */
export const brokerQuorum = [
  list("controller.quorum.voters", "", "high", "The voters of a static quorum: ID@HOST:PORT, comma-separated.", {
    pattern: /^\d+@([0-9a-zA-Z\-%._]*:\/\/)?\[?[0-9a-zA-Z\-%._:]*\]?:\d+$/,
    patternDescription: "ID@HOST:PORT",
  }),
  list(
    "controller.quorum.bootstrap.servers",
    "",
    "high",
    "Controllers from which to discover the quorum: HOST:PORT, comma-separated. The voter set is stored in the metadata log.",
    { pattern: /^([0-9a-zA-Z\-%._]*:\/\/)?\[?[0-9a-zA-Z\-%._:]*\]?:\d+$/, patternDescription: "HOST:PORT" },
  ),
  boolean("controller.quorum.auto.join.enable", false, "low", "Whether a controller joins the voters automatically."),
  int(
    "controller.quorum.election.timeout.ms",
    1000,
    "high",
    "How long a candidate waits for votes before it starts another election.",
    { min: 0 },
  ),
  int("controller.quorum.election.backoff.max.ms", 1000, "high", "Maximum random delay between elections.", { min: 0 }),
  int(
    "controller.quorum.fetch.timeout.ms",
    2000,
    "high",
    "Time after which a follower that cannot fetch from the leader starts an election. A leader resigns if it receives no fetches from a majority for 1.5 times this value. If not set, an election starts when a fetch gets no response within 0.75 s.",
    { min: 0 },
  ),
  int("controller.quorum.request.timeout.ms", 2000, "medium", "Timeout of requests between controllers.", {
    min: 0,
  }),
  int("controller.quorum.retry.backoff.ms", 20, "low", "Delay before a request between controllers is resent.", {
    min: 0,
  }),
  ignored(
    int(
      "controller.quorum.append.linger.ms",
      25,
      "medium",
      "How long the leader collects metadata records before it flushes them to disk.",
      { min: 0 },
    ),
  ),
  int("controller.quorum.fetch.max.bytes", 1048576, "low", "Maximum bytes in one fetch of the metadata log.", {
    min: 1,
  }),
  int("controller.quorum.fetch.snapshot.max.bytes", 1048576, "low", "Maximum bytes in one fetch of a snapshot.", {
    min: 1,
  }),
  ignored(int("controller.socket.timeout.ms", 30000, "medium", "Timeout of a request to the controller.")),
  ignored(
    long(
      "controller.performance.sample.period.ms",
      60000,
      "medium",
      "How often the controller reports its slowest events.",
      { min: 100, isInternal: true },
    ),
  ),
  ignored(
    long(
      "controller.performance.always.log.threshold.ms",
      2000,
      "medium",
      "Controller events slower than this are always reported.",
      { min: 0, isInternal: true },
    ),
  ),
  text("metadata.log.dir", null, "high", "Directory of the metadata log. Default: the first log directory."),
  int("metadata.log.segment.bytes", 1073741824, "high", "Size at which a new segment of the metadata log starts.", {
    min: 8388608,
  }),
  long("metadata.log.segment.ms", 604800000, "high", "Age at which a new segment of the metadata log starts."),
  long(
    "metadata.log.max.record.bytes.between.snapshots",
    20971520,
    "high",
    "Bytes of new metadata after which a snapshot is written.",
    { min: 1 },
  ),
  long(
    "metadata.log.max.snapshot.interval.ms",
    3600000,
    "high",
    "Maximum time between snapshots of changed metadata; 0 disables this rule.",
    { min: 0 },
  ),
  int(
    "metadata.max.idle.interval.ms",
    500,
    "low",
    "How often an idle controller writes a record to advance the high watermark; 0 disables it.",
    { min: 0 },
  ),
  long(
    "metadata.max.retention.bytes",
    104857600,
    "high",
    "Total size of the metadata log and snapshots above which old segments and snapshots are deleted.",
  ),
  long("metadata.max.retention.ms", 604800000, "high", "Age at which old metadata segments and snapshots are deleted."),
  ignored(
    int(
      "internal.metadata.log.segment.bytes",
      null,
      "low",
      "For tests: the size of metadata segments, without the usual lower limit.",
      { isInternal: true },
    ),
  ),
  ignored(
    int(
      "internal.metadata.max.batch.size.in.bytes",
      8388608,
      "low",
      "For tests: the maximum batch size in the metadata log.",
      { isInternal: true },
    ),
  ),
  ignored(
    long("internal.metadata.delete.delay.millis", 60000, "low", "For tests: delay before metadata files are deleted.", {
      isInternal: true,
    }),
  ),
] as const;
