import { boolean, ignored, int, list, long, text } from "../definition.ts";

/** Group-level configs. Their defaults come from the broker configs in `synonyms`. */
export const groupConfigs = [
  int(
    "consumer.session.timeout.ms",
    45000,
    "medium",
    "Time without a heartbeat after which a member of this consumer group is removed.",
    { min: 1, synonyms: ["group.consumer.session.timeout.ms"] },
  ),
  int("consumer.heartbeat.interval.ms", 5000, "medium", "How often members of this consumer group send heartbeats.", {
    min: 1,
    synonyms: ["group.consumer.heartbeat.interval.ms"],
  }),
  int(
    "consumer.assignment.interval.ms",
    1000,
    "medium",
    "Minimum time between assignment updates for this consumer group.",
    { min: 0, synonyms: ["group.consumer.assignment.interval.ms"] },
  ),
  int(
    "share.session.timeout.ms",
    45000,
    "medium",
    "Time without a heartbeat after which a member of this share group is removed.",
    { min: 1, synonyms: ["group.share.session.timeout.ms"] },
  ),
  int("share.heartbeat.interval.ms", 5000, "medium", "How often members of this share group send heartbeats.", {
    min: 1,
    synonyms: ["group.share.heartbeat.interval.ms"],
  }),
  int("share.assignment.interval.ms", 1000, "medium", "Minimum time between assignment updates for this share group.", {
    min: 0,
    synonyms: ["group.share.assignment.interval.ms"],
  }),
  text(
    "share.auto.offset.reset",
    "latest",
    "medium",
    "Where a share group starts in a new partition: earliest, latest, or by_duration: with an ISO 8601 duration.",
    {
      pattern: /^(latest|earliest|by_duration:[Pp](?!$)(\d+[Dd])?([Tt](?=\d)(\d+[Hh])?(\d+[Mm])?(\d+(\.\d+)?[Ss])?)?)$/,
      patternDescription: "latest, earliest or by_duration:PnDTnHnMn.nS",
    },
  ),
  text(
    "share.isolation.level",
    "read_uncommitted",
    "medium",
    "Whether a share group receives records of open and aborted transactions.",
    { oneOf: ["read_committed", "read_uncommitted"] },
  ),
  int("share.delivery.count.limit", 5, "medium", "Maximum number of times that a record is delivered.", {
    min: 2,
    synonyms: ["group.share.delivery.count.limit"],
  }),
  int("share.record.lock.duration.ms", 30000, "medium", "How long an acquired record stays locked for its consumer.", {
    min: 1000,
    synonyms: ["group.share.record.lock.duration.ms"],
  }),
  int(
    "share.partition.max.record.locks",
    2000,
    "medium",
    "Maximum number of records per partition that the group has in flight.",
    { min: 100, synonyms: ["group.share.partition.max.record.locks"] },
  ),
  boolean("share.renew.acknowledge.enable", true, "medium", "Whether consumers may renew the lock on a record."),
  int(
    "streams.session.timeout.ms",
    45000,
    "medium",
    "Time without a heartbeat after which a member of this streams group is removed.",
    { min: 1, synonyms: ["group.streams.session.timeout.ms"] },
  ),
  int("streams.heartbeat.interval.ms", 5000, "medium", "How often members of this streams group send heartbeats.", {
    min: 1,
    synonyms: ["group.streams.heartbeat.interval.ms"],
  }),
  int(
    "streams.assignment.interval.ms",
    1000,
    "medium",
    "Minimum time between assignment updates for this streams group.",
    { min: 0, synonyms: ["group.streams.assignment.interval.ms"] },
  ),
  int("streams.num.standby.replicas", 0, "medium", "Number of standby replicas per task.", {
    min: 0,
    synonyms: ["group.streams.num.standby.replicas"],
  }),
  int(
    "streams.initial.rebalance.delay.ms",
    3000,
    "medium",
    "How long this group, if empty, waits for more members before its first assignment.",
    { min: 0, synonyms: ["group.streams.initial.rebalance.delay.ms"] },
  ),

  text(
    "errors.deadletterqueue.topic.name",
    "",
    "medium",
    "Topic for the records that this share group rejects or delivers too often; empty for none. It requires `share.version` 2.",
  ),
  boolean(
    "errors.deadletterqueue.copy.record.enable",
    false,
    "medium",
    "Whether a dead letter has the key and value of its record, in addition to the headers that identify it.",
  ),
  list(
    "streams.rack.aware.assignment.tags",
    "",
    "low",
    "Client tags that each member of this streams group should have. A member without them gets a status. The assignor does not use them.",
    { synonyms: ["group.streams.rack.aware.assignment.tags"] },
  ),
  int(
    "streams.task.offset.interval.ms",
    60000,
    "medium",
    "How often members of this streams group report their tasks' offsets.",
    { min: 1, isInternal: true, synonyms: ["group.streams.task.offset.interval.ms"] },
  ),
  long(
    "streams.acceptable.recovery.lag",
    10000,
    "medium",
    "Lag, in records, up to which members of this streams group consider a task caught up.",
    { min: 0, isInternal: true, synonyms: ["group.streams.acceptable.recovery.lag"] },
  ),
  ignored(
    int("streams.num.warmup.replicas", 2, "medium", "Maximum number of warm-up tasks in this streams group.", {
      min: 0,
      isInternal: true,
      synonyms: ["group.streams.num.warmup.replicas"],
    }),
  ),
  ignored(
    text("streams.assignor.name", null, "medium", "Assignor of this streams group.", {
      synonyms: ["group.streams.assignors"],
    }),
  ),
  ignored(
    boolean(
      "consumer.assignor.offload.enable",
      true,
      "medium",
      "Whether this consumer group's assignment is computed in a background thread.",
      { isInternal: true, synonyms: ["group.consumer.assignor.offload.enable"] },
    ),
  ),
  ignored(
    boolean(
      "share.assignor.offload.enable",
      true,
      "medium",
      "Whether this share group's assignment is computed in a background thread.",
      { isInternal: true, synonyms: ["group.share.assignor.offload.enable"] },
    ),
  ),
  ignored(
    boolean(
      "streams.assignor.offload.enable",
      true,
      "medium",
      "Whether this streams group's assignment is computed in a background thread.",
      { isInternal: true, synonyms: ["group.streams.assignor.offload.enable"] },
    ),
  ),
] as const;
