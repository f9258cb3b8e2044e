import { boolean, ignored, int, list, short, text } from "../definition.ts";

/** Configs for share groups and their state. */
export const brokerShareGroups = [
  int(
    "group.share.session.timeout.ms",
    45000,
    "medium",
    "Time without a heartbeat after which a member of a share group is removed.",
    { min: 1 },
  ),
  int("group.share.min.session.timeout.ms", 45000, "medium", "Minimum session timeout of a share group.", {
    min: 1,
  }),
  int("group.share.max.session.timeout.ms", 60000, "medium", "Maximum session timeout of a share group.", {
    min: 1,
  }),
  int("group.share.heartbeat.interval.ms", 5000, "medium", "How often members of share groups send heartbeats.", {
    min: 1,
  }),
  int("group.share.min.heartbeat.interval.ms", 5000, "medium", "Minimum heartbeat interval of a share group.", {
    min: 1,
  }),
  int("group.share.max.heartbeat.interval.ms", 15000, "medium", "Maximum heartbeat interval of a share group.", {
    min: 1,
  }),
  int(
    "group.share.assignment.interval.ms",
    1000,
    "medium",
    "Minimum time between assignment updates for a share group.",
    { min: 0, updateMode: "cluster-wide" },
  ),
  int("group.share.min.assignment.interval.ms", 0, "medium", "Minimum assignment interval of a share group.", {
    min: 0,
  }),
  int("group.share.max.assignment.interval.ms", 15000, "medium", "Maximum assignment interval of a share group.", {
    min: 0,
  }),
  int("group.share.max.size", 200, "medium", "Maximum number of members in a share group.", { min: 1, max: 1000 }),
  int("group.share.max.share.sessions", 2000, "medium", "Maximum number of share sessions per broker.", { min: 1 }),
  ignored(list("group.share.assignors", "simple", "medium", "Assignors for share groups.", { nonEmpty: true })),
  int("group.share.delivery.count.limit", 5, "medium", "Maximum number of times that a record is delivered.", {
    min: 2,
    max: 10,
  }),
  int("group.share.min.delivery.count.limit", 2, "medium", "Minimum delivery limit of a share group.", {
    min: 2,
    max: 5,
  }),
  int("group.share.max.delivery.count.limit", 10, "medium", "Maximum delivery limit of a share group.", {
    min: 5,
    max: 25,
  }),
  int(
    "group.share.record.lock.duration.ms",
    30000,
    "medium",
    "How long an acquired record stays locked for its consumer.",
    { min: 1000, max: 3600000 },
  ),
  int("group.share.min.record.lock.duration.ms", 15000, "medium", "Minimum lock duration of a share group.", {
    min: 1000,
    max: 30000,
  }),
  int("group.share.max.record.lock.duration.ms", 60000, "medium", "Maximum lock duration of a share group.", {
    min: 30000,
    max: 3600000,
  }),
  int(
    "group.share.partition.max.record.locks",
    2000,
    "medium",
    "Maximum number of records per partition that a share group has in flight.",
    { min: 100, max: 10000 },
  ),
  int(
    "group.share.min.partition.max.record.locks",
    100,
    "medium",
    "Minimum value of share.partition.max.record.locks.",
    {
      min: 100,
      max: 2000,
    },
  ),
  int(
    "group.share.max.partition.max.record.locks",
    4000,
    "medium",
    "Maximum value of share.partition.max.record.locks.",
    {
      min: 2000,
      max: 10000,
    },
  ),
  ignored(
    int(
      "group.share.initialize.retry.interval.ms",
      30000,
      "low",
      "Delay before retrying the initialization of a share partition's state.",
      { min: 1, isInternal: true },
    ),
  ),
  ignored(
    text(
      "group.share.persister.class.name",
      "org.apache.kafka.server.share.persister.DefaultStatePersister",
      "medium",
      "A Java class that stores the state of share groups. Not supported.",
      { isInternal: true },
    ),
  ),
  ignored(
    int("share.coordinator.threads", 1, "medium", "Number of share coordinator threads. Holdfast uses one thread.", {
      min: 1,
    }),
  ),
  ignored(
    int(
      "share.coordinator.append.linger.ms",
      -1,
      "medium",
      "How long share state writes accumulate in a batch; -1 lets the coordinator decide.",
      { min: -1 },
    ),
  ),
  ignored(
    int(
      "share.coordinator.cached.buffer.max.bytes",
      1048588,
      "medium",
      "Maximum size of the buffer that the coordinator reuses for its writes.",
      { min: 524288, updateMode: "cluster-wide" },
    ),
  ),
  ignored(
    int(
      "share.coordinator.load.buffer.size",
      5242880,
      "high",
      "Bytes per read while the coordinator loads its partition.",
      { min: 1 },
    ),
  ),
  int("share.coordinator.write.timeout.ms", 5000, "high", "Timeout for replicating a share state write.", {
    min: 1,
  }),
  int(
    "share.coordinator.snapshot.update.records.per.snapshot",
    500,
    "medium",
    "Number of share state updates between snapshots.",
    { min: 0, max: 500 },
  ),
  int(
    "share.coordinator.cold.partition.snapshot.interval.ms",
    300000,
    "low",
    "How often inactive share partitions are snapshotted.",
    { min: 1, isInternal: true },
  ),
  int("share.coordinator.state.topic.num.partitions", 50, "high", "Number of partitions in the share state topic.", {
    min: 1,
  }),
  short("share.coordinator.state.topic.replication.factor", 3, "high", "Replication factor of the share state topic.", {
    min: 1,
  }),
  short("share.coordinator.state.topic.min.isr", 2, "high", "min.insync.replicas of the share state topic.", {
    min: 1,
  }),
  int("share.coordinator.state.topic.segment.bytes", 104857600, "high", "Segment size of the share state topic.", {
    min: 1,
  }),
  int(
    "share.coordinator.state.topic.compression.codec",
    0,
    "high",
    "Compression codec for the share state topic: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd.",
  ),
  int(
    "share.coordinator.state.topic.prune.interval.ms",
    300000,
    "low",
    "How often state superseded by snapshots is deleted.",
    { min: 1, isInternal: true },
  ),

  text(
    "errors.deadletterqueue.topic.name.prefix",
    "dlq.",
    "medium",
    "Prefix that the names of dead-letter topics must have; empty allows any name.",
    { updateMode: "cluster-wide" },
  ),
  boolean(
    "errors.deadletterqueue.auto.create.topics.enable",
    false,
    "medium",
    "Whether a broker creates a share group's dead-letter topic when it is first needed.",
    { updateMode: "cluster-wide" },
  ),
  ignored(
    text(
      "group.share.dlq.manager.class.name",
      "org.apache.kafka.server.share.dlq.DefaultShareGroupDLQManager",
      "medium",
      "Class that writes to dead-letter topics.",
      { isInternal: true },
    ),
  ),
  ignored(
    boolean(
      "group.share.assignor.offload.enable",
      true,
      "medium",
      "Whether assignments of share groups are computed in a background thread.",
      { isInternal: true, updateMode: "cluster-wide" },
    ),
  ),
] as const;
