import type { NodeConfig } from "../config/node-config.ts";

/** The broker's configs for groups. Times are in ms. */
export interface GroupSettings {
  readonly offsetsTopicPartitions: number;
  readonly minSessionTimeoutMs: number;
  readonly maxSessionTimeoutMs: number;
  readonly initialRebalanceDelayMs: number;
  readonly maxSize: number;
  /** Maximum length of the metadata in a committed offset, in characters. */
  readonly maxOffsetMetadataLength: number;
  readonly offsetRecordVersion: number;
  readonly offsetsRetentionMs: number;
  readonly offsetsRetentionCheckMs: number;
  readonly commitTimeoutMs: number;
  readonly offsetsCodec: 0 | 1 | 2 | 3 | 4;
  /** Maximum number of members in a consumer group. */
  readonly consumerMaxSize: number;
  /** Names of the assignors that members can choose. The first one is the default. */
  readonly consumerAssignors: readonly string[];
  /**
   * Directions in which non-empty groups can migrate between the classic and consumer protocols
   * (`group.consumer.migration.policy`).
   */
  readonly migrationPolicy: "disabled" | "upgrade" | "downgrade" | "bidirectional";
  /** Interval at which regular expressions are matched against topic names again, in ms. */
  readonly regexRefreshMs: number;
}

/**
 * Maximum time that a new member may wait for a rebalance to complete, in ms. The member sends no
 * heartbeats while it waits.
 */
export const NEW_MEMBER_JOIN_TIMEOUT_MS = 5 * 60 * 1000;

export function coordinatorSettings(config: NodeConfig): GroupSettings {
  return {
    offsetsTopicPartitions: config.number("offsets.topic.num.partitions"),
    minSessionTimeoutMs: config.number("group.min.session.timeout.ms"),
    maxSessionTimeoutMs: config.number("group.max.session.timeout.ms"),
    initialRebalanceDelayMs: config.number("group.initial.rebalance.delay.ms"),
    maxSize: config.number("group.max.size"),
    maxOffsetMetadataLength: config.number("offset.metadata.max.bytes"),
    offsetRecordVersion: config.number("holdfast.offsets.record.version"),
    offsetsRetentionMs: config.number("offsets.retention.minutes") * 60_000,
    offsetsRetentionCheckMs: config.number("offsets.retention.check.interval.ms"),
    commitTimeoutMs: config.number("offsets.commit.timeout.ms"),
    offsetsCodec: config.number("offsets.topic.compression.codec") as GroupSettings["offsetsCodec"],
    consumerMaxSize: config.number("group.consumer.max.size"),
    consumerAssignors: assignorNames(config.list("group.consumer.assignors")),
    migrationPolicy: config.text("group.consumer.migration.policy").toLowerCase() as GroupSettings["migrationPolicy"],
    regexRefreshMs: config.number("group.consumer.regex.refresh.interval.ms"),
  };
}

const ASSIGNORS = ["uniform", "range"];
const KAFKA_CLASS = /^org\.apache\.kafka\.coordinator\.group\.assignor\.(Uniform|Range)Assignor$/;

/**
 * Returns the names of the configured assignors. The config may also contain the class names of
 * Apache Kafka's assignors. Other Java classes are ignored, because they cannot run here.
 */
function assignorNames(values: readonly string[]): readonly string[] {
  const names = values.map((value) => KAFKA_CLASS.exec(value)?.[1].toLowerCase() ?? value);
  const supported = names.filter((name) => ASSIGNORS.includes(name));
  return supported.length > 0 ? supported : ASSIGNORS;
}
