import { boolean, className, INT_MAX, ignored, int, list, long, short, text } from "../definition.ts";

/** Configs for classic groups, consumer groups, streams groups and the offsets topic. */
export const brokerGroups = [
  list(
    "group.coordinator.rebalance.protocols",
    "classic,consumer,streams",
    "medium",
    "Supported group protocols. Deprecated in Kafka.",
    { oneOf: ["consumer", "classic", "share", "streams"], nonEmpty: true },
  ),
  ignored(
    int(
      "group.coordinator.threads",
      4,
      "high",
      "Number of group coordinator threads. Holdfast uses one thread for all groups.",
      {
        min: 1,
      },
    ),
  ),
  ignored(
    int(
      "group.coordinator.background.threads",
      2,
      "high",
      "Number of threads that run assignors. Holdfast uses one thread.",
      {
        min: 1,
      },
    ),
  ),
  ignored(
    int(
      "group.coordinator.append.linger.ms",
      -1,
      "medium",
      "How long to collect writes of group state into one batch; -1 lets the coordinator decide.",
      { min: -1 },
    ),
  ),
  ignored(
    int(
      "group.coordinator.cached.buffer.max.bytes",
      1048588,
      "medium",
      "Maximum size of the buffer that a coordinator reuses for its writes.",
      { min: 524288, updateMode: "cluster-wide" },
    ),
  ),
  int(
    "group.initial.rebalance.delay.ms",
    3000,
    "medium",
    "How long an empty classic group waits for more members before its first rebalance.",
  ),
  int("group.min.session.timeout.ms", 6000, "medium", "Minimum session timeout for members of a classic group."),
  int("group.max.session.timeout.ms", 1800000, "medium", "Maximum session timeout for members of a classic group."),
  int("group.max.size", INT_MAX, "medium", "Maximum number of members of a classic group.", { min: 1 }),
  int("offset.metadata.max.bytes", 4096, "high", "Maximum size of the metadata of a committed offset."),
  int("offsets.commit.timeout.ms", 5000, "high", "How long a commit may wait for the replicas of the offsets topic.", {
    min: 1,
  }),
  ignored(
    int("offsets.load.buffer.size", 5242880, "high", "Bytes per read while a coordinator loads its partition.", {
      min: 1,
    }),
  ),
  int("offsets.retention.minutes", 10080, "high", "How long offsets of a group without members are kept.", { min: 1 }),
  long("offsets.retention.check.interval.ms", 600000, "high", "How often offsets are checked for expiry.", { min: 1 }),
  int(
    "offsets.topic.num.partitions",
    50,
    "high",
    "Number of partitions of the offsets topic. Do not change it once the topic exists.",
    { min: 1 },
  ),
  short(
    "offsets.topic.replication.factor",
    3,
    "high",
    "Replication factor of the offsets topic. The topic is created once there are enough brokers.",
    { min: 1 },
  ),
  int("offsets.topic.segment.bytes", 104857600, "high", "Segment size of the offsets topic.", { min: 1 }),
  int(
    "offsets.topic.compression.codec",
    0,
    "high",
    "Compression codec for the offsets topic: 0 (none), 1 (gzip), 2 (snappy), 3 (lz4) or 4 (zstd).",
  ),
  int(
    "group.consumer.session.timeout.ms",
    45000,
    "medium",
    "Time without a heartbeat after which a member of a consumer group is removed.",
    { min: 1 },
  ),
  int("group.consumer.min.session.timeout.ms", 45000, "medium", "Minimum session timeout of a consumer group.", {
    min: 1,
  }),
  int("group.consumer.max.session.timeout.ms", 60000, "medium", "Maximum session timeout of a consumer group.", {
    min: 1,
  }),
  int("group.consumer.heartbeat.interval.ms", 5000, "medium", "How often members of consumer groups send heartbeats.", {
    min: 1,
  }),
  int("group.consumer.min.heartbeat.interval.ms", 5000, "medium", "Minimum heartbeat interval of a consumer group.", {
    min: 1,
  }),
  int("group.consumer.max.heartbeat.interval.ms", 15000, "medium", "Maximum heartbeat interval of a consumer group.", {
    min: 1,
  }),
  int(
    "group.consumer.assignment.interval.ms",
    1000,
    "medium",
    "Minimum time between assignment updates for a consumer group.",
    { min: 0, updateMode: "cluster-wide" },
  ),
  int("group.consumer.min.assignment.interval.ms", 0, "medium", "Minimum assignment interval of a consumer group.", {
    min: 0,
  }),
  int(
    "group.consumer.max.assignment.interval.ms",
    15000,
    "medium",
    "Maximum assignment interval of a consumer group.",
    { min: 0 },
  ),
  int("group.consumer.max.size", INT_MAX, "medium", "Maximum number of members of a consumer group.", { min: 1 }),
  list(
    "group.consumer.assignors",
    "uniform,range",
    "medium",
    "Assignors for consumer groups; the first is the default. Holdfast supports `uniform` and `range` and ignores all others.",
    { nonEmpty: true },
  ),
  text(
    "group.consumer.migration.policy",
    "bidirectional",
    "medium",
    "Whether a group switches between the classic and the consumer protocol when its members do.",
    { oneOf: ["DISABLED", "DOWNGRADE", "UPGRADE", "BIDIRECTIONAL"], ignoreCase: true },
  ),
  int(
    "group.consumer.regex.refresh.interval.ms",
    600000,
    "medium",
    "How often regex subscriptions are re-evaluated against the topics.",
    { min: 10000, isInternal: true },
  ),
  int(
    "group.streams.session.timeout.ms",
    45000,
    "medium",
    "Time without a heartbeat after which a member of a streams group is removed.",
    { min: 1 },
  ),
  int("group.streams.min.session.timeout.ms", 45000, "medium", "Minimum session timeout of a streams group.", {
    min: 1,
  }),
  int("group.streams.max.session.timeout.ms", 60000, "medium", "Maximum session timeout of a streams group.", {
    min: 1,
  }),
  int("group.streams.heartbeat.interval.ms", 5000, "medium", "How often members of streams groups send heartbeats.", {
    min: 1,
  }),
  int("group.streams.min.heartbeat.interval.ms", 5000, "medium", "Minimum heartbeat interval of a streams group.", {
    min: 1,
  }),
  int("group.streams.max.heartbeat.interval.ms", 15000, "medium", "Maximum heartbeat interval of a streams group.", {
    min: 1,
  }),
  int(
    "group.streams.assignment.interval.ms",
    1000,
    "medium",
    "Minimum time between assignment updates for a streams group.",
    { min: 0, updateMode: "cluster-wide" },
  ),
  int("group.streams.min.assignment.interval.ms", 0, "medium", "Minimum assignment interval of a streams group.", {
    min: 0,
  }),
  int("group.streams.max.assignment.interval.ms", 15000, "medium", "Maximum assignment interval of a streams group.", {
    min: 0,
  }),
  int("group.streams.max.size", INT_MAX, "medium", "Maximum number of members of a streams group.", { min: 1 }),
  int("group.streams.num.standby.replicas", 0, "medium", "Number of standby replicas of a task's state.", {
    min: 0,
  }),
  int("group.streams.max.standby.replicas", 2, "medium", "Maximum number of standby replicas of a streams group.", {
    min: 0,
  }),
  int(
    "group.streams.initial.rebalance.delay.ms",
    3000,
    "medium",
    "How long an empty streams group waits for more members before its first assignment.",
    { min: 0 },
  ),

  list(
    "group.streams.rack.aware.assignment.tags",
    "",
    "low",
    "Client tags that each member of a streams group should have. A member without them gets a status. The assignor does not use them.",
  ),
  int(
    "group.streams.task.offset.interval.ms",
    60000,
    "medium",
    "How often members of streams groups report their tasks' offsets.",
    { min: 1, isInternal: true },
  ),
  int(
    "group.streams.min.task.offset.interval.ms",
    15000,
    "medium",
    "Minimum task offset interval of a streams group.",
    { min: 1, isInternal: true },
  ),
  long(
    "group.streams.acceptable.recovery.lag",
    10000,
    "medium",
    "Lag, in records, up to which members of streams groups consider a task caught up.",
    { min: 0, isInternal: true },
  ),
  ignored(
    int("group.streams.num.warmup.replicas", 2, "medium", "Maximum number of warm-up tasks in a streams group.", {
      min: 0,
      isInternal: true,
    }),
  ),
  ignored(
    int(
      "group.streams.max.warmup.replicas",
      20,
      "medium",
      "Highest `streams.num.warmup.replicas` that a group may set.",
      { min: 0, isInternal: true },
    ),
  ),
  ignored(
    list("group.streams.assignors", "sticky", "medium", "Assignors for streams groups; the first is the default.", {
      nonEmpty: true,
    }),
  ),
  ignored(
    className(
      "group.streams.topology.description.plugin.class",
      null,
      "medium",
      "Class that stores the descriptions of topologies.",
    ),
  ),
  ignored(
    boolean(
      "group.consumer.assignor.offload.enable",
      true,
      "medium",
      "Whether assignments of consumer groups are computed in a background thread.",
      { isInternal: true, updateMode: "cluster-wide" },
    ),
  ),
  ignored(
    boolean(
      "group.streams.assignor.offload.enable",
      true,
      "medium",
      "Whether assignments of streams groups are computed in a background thread.",
      { isInternal: true, updateMode: "cluster-wide" },
    ),
  ),
] as const;
