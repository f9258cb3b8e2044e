import type { MetadataImage } from "../../metadata/image.ts";
import type { GroupConfigs } from "../group-configs.ts";

/** The effective configs of a streams group. Times are in ms. */
export interface StreamsGroupConfig {
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  readonly assignmentIntervalMs: number;
  readonly initialDelayMs: number;
  readonly standbyReplicas: number;
  readonly maxSize: number;
  /** Client tags that each member should have. */
  readonly tags: readonly string[];
  readonly taskOffsetIntervalMs: number;
  /** Lag, in records, up to which a member considers a task caught up. */
  readonly acceptableRecoveryLag: number;
}

export function streamsGroupConfig(configs: GroupConfigs, groupId: string, image: MetadataImage): StreamsGroupConfig {
  const { values, limited } = configs.of(groupId, image);
  return {
    sessionTimeoutMs: limited(
      "streams.session.timeout.ms",
      "group.streams.min.session.timeout.ms",
      "group.streams.max.session.timeout.ms",
    ),
    heartbeatIntervalMs: limited(
      "streams.heartbeat.interval.ms",
      "group.streams.min.heartbeat.interval.ms",
      "group.streams.max.heartbeat.interval.ms",
    ),
    assignmentIntervalMs: limited(
      "streams.assignment.interval.ms",
      "group.streams.min.assignment.interval.ms",
      "group.streams.max.assignment.interval.ms",
    ),
    initialDelayMs: values.number("streams.initial.rebalance.delay.ms"),
    standbyReplicas: Math.min(
      values.number("streams.num.standby.replicas"),
      configs.node.number("group.streams.max.standby.replicas"),
    ),
    maxSize: configs.node.number("group.streams.max.size"),
    tags: values.list("streams.rack.aware.assignment.tags"),
    taskOffsetIntervalMs: Math.max(
      values.number("streams.task.offset.interval.ms"),
      configs.node.number("group.streams.min.task.offset.interval.ms"),
    ),
    acceptableRecoveryLag: values.number("streams.acceptable.recovery.lag"),
  };
}
