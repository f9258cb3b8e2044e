import type { NodeConfig } from "../config/node-config.ts";
import { REMOTE_METADATA_TOPIC, remoteMetadataSpec } from "../config/tiered-storage.ts";
import type { MetadataImage } from "./image.ts";

/** Name, size and configs of an internal topic, for CreateTopics. */
export interface InternalTopicSpec {
  readonly name: string;
  readonly numPartitions: number;
  readonly replicationFactor: number;
  readonly configs: readonly { readonly name: string; readonly value: string }[];
}

/**
 * A type of coordinator. The leader of a partition of `topic` coordinates the keys that are stored
 * in that partition.
 */
export interface CoordinatorType {
  /** Id of the type in FindCoordinator (Kafka: CoordinatorType). */
  readonly keyType: number;
  readonly topic: string;
  topicSpec(config: NodeConfig): Omit<InternalTopicSpec, "name">;
  /** Returns the partition of `topic` that stores a key's state. */
  partitionOf(key: string, partitionCount: number): number;
}

export const GROUP_COORDINATOR: CoordinatorType = {
  keyType: 0,
  topic: "__consumer_offsets",
  topicSpec: (config) => ({
    numPartitions: config.number("offsets.topic.num.partitions"),
    replicationFactor: config.number("offsets.topic.replication.factor"),
    configs: [
      { name: "cleanup.policy", value: "compact" },
      { name: "compression.type", value: "producer" },
      { name: "segment.bytes", value: String(config.number("offsets.topic.segment.bytes")) },
    ],
  }),
  partitionOf: partitionByHash,
};

export const TRANSACTION_COORDINATOR: CoordinatorType = {
  keyType: 1,
  topic: "__transaction_state",
  topicSpec: (config) => ({
    numPartitions: config.number("transaction.state.log.num.partitions"),
    replicationFactor: config.number("transaction.state.log.replication.factor"),
    configs: [
      { name: "cleanup.policy", value: "compact" },
      { name: "compression.type", value: "uncompressed" },
      { name: "min.insync.replicas", value: String(config.number("transaction.state.log.min.isr")) },
      { name: "segment.bytes", value: String(config.number("transaction.state.log.segment.bytes")) },
      { name: "unclean.leader.election.enable", value: "false" },
    ],
  }),
  partitionOf: partitionByHash,
};

/** Coordinator of share groups. Its keys have the form "group:topic id:partition". */
export const SHARE_COORDINATOR: CoordinatorType = {
  keyType: 2,
  topic: "__share_group_state",
  topicSpec: (config) => ({
    numPartitions: config.number("share.coordinator.state.topic.num.partitions"),
    replicationFactor: config.number("share.coordinator.state.topic.replication.factor"),
    configs: [
      { name: "cleanup.policy", value: "delete" },
      { name: "compression.type", value: "producer" },
      { name: "min.insync.replicas", value: String(config.number("share.coordinator.state.topic.min.isr")) },
      { name: "retention.ms", value: "-1" },
      { name: "segment.bytes", value: String(config.number("share.coordinator.state.topic.segment.bytes")) },
    ],
  }),
  partitionOf: partitionByHash,
};

/**
 * All coordinator types. This list drives FindCoordinator, the creation of internal topics, and the
 * rule that clients cannot write to those topics.
 */
export const COORDINATOR_TYPES: readonly CoordinatorType[] = [
  GROUP_COORDINATOR,
  TRANSACTION_COORDINATOR,
  SHARE_COORDINATOR,
];

const BY_TOPIC: ReadonlyMap<string, CoordinatorType> = new Map(COORDINATOR_TYPES.map((type) => [type.topic, type]));

/**
 * Returns whether the topic is internal (Kafka: Topic.isInternal). Clients may read internal topics
 * but not write to them.
 */
export function isInternalTopic(name: string): boolean {
  return BY_TOPIC.has(name);
}

/** Returns the specification of an internal topic, or null if the topic is not internal. */
export function internalTopicSpec(name: string, config: NodeConfig): InternalTopicSpec | null {
  if (name === REMOTE_METADATA_TOPIC) return remoteMetadataSpec(config);
  const type = BY_TOPIC.get(name);
  return type === undefined ? null : { name, ...type.topicSpec(config) };
}

/** Returns the partition that stores a key's state. While the topic does not exist, it counts as having `plannedCount`. */
export function shardIndex(type: CoordinatorType, key: string, image: MetadataImage, plannedCount = 1): number {
  return type.partitionOf(key, image.topics.byName.get(type.topic)?.partitions.length ?? plannedCount);
}

/** Returns the absolute value of Java's String.hashCode modulo `partitionCount`. */
function partitionByHash(key: string, partitionCount: number): number {
  let hash = 0;
  for (let i = 0; i < key.length; i++) hash = (Math.imul(hash, 31) + key.charCodeAt(i)) | 0;
  return hash === -2147483648 ? 0 : Math.abs(hash) % partitionCount;
}
