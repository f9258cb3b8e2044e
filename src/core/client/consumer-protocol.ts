import { readUint16 } from "../base/bytes.ts";
import { groupPartitionsByTopic, type TopicPartition } from "../base/topic-partition.ts";
import { decode } from "../protocol/codec.ts";
import { ConsumerProtocolAssignment } from "../protocol/consumer-protocol/assignment.ts";
import { ConsumerProtocolSubscription } from "../protocol/consumer-protocol/subscription.ts";
import { encodePrefixed } from "../protocol/coordinator-record.ts";

/** First version that contains the member's owned partitions and their generation. */
const SUBSCRIPTION_VERSION = 2;
const ASSIGNMENT_VERSION = 0;

/** Metadata that a member sends to the group's leader when it joins. */
export interface Subscription {
  readonly topics: readonly string[];
  readonly owned: readonly TopicPartition[];
  /** Generation in which the member was assigned its owned partitions; −1 if it owns none. */
  readonly generation: number;
}

export function encodeSubscription({ topics, owned, generation }: Subscription): Uint8Array {
  return encodePrefixed(SUBSCRIPTION_VERSION, ConsumerProtocolSubscription, SUBSCRIPTION_VERSION, {
    topics: [...topics],
    ownedPartitions: byTopic(owned),
    generationId: generation,
  });
}

/**
 * Decodes a subscription of any version. Old clients do not list the partitions that they own.
 * Throws ProtocolError if the subscription is malformed.
 */
export function decodeSubscription(bytes: Uint8Array): Subscription {
  if (bytes.length < 2) return { topics: [], owned: [], generation: -1 };
  const version = Math.min(readUint16(bytes, 0), SUBSCRIPTION_VERSION);
  const { topics, ownedPartitions, generationId } = decode(ConsumerProtocolSubscription, version, bytes, 2);
  return { topics, owned: partitionsIn(ownedPartitions), generation: generationId };
}

/** Returns only the topics of a subscription, which all versions begin with. Throws ProtocolError if it is malformed. */
export function subscribedTopics(bytes: Uint8Array): readonly string[] {
  return decode(ConsumerProtocolSubscription, 0, bytes, 2).topics;
}

/** Encodes an assignment. `userData` can be any bytes, because members ignore it. */
export function encodeAssignment(partitions: Iterable<TopicPartition>, userData: Uint8Array | null = null): Uint8Array {
  return encodePrefixed(ASSIGNMENT_VERSION, ConsumerProtocolAssignment, ASSIGNMENT_VERSION, {
    assignedPartitions: byTopic(partitions),
    userData,
  });
}

/**
 * Returns the partitions in an assignment. A member without partitions may get an empty assignment.
 * Throws ProtocolError if the assignment is malformed.
 */
export function decodeAssignment(bytes: Uint8Array): TopicPartition[] {
  if (bytes.length < 2) return [];
  return partitionsIn(decode(ConsumerProtocolAssignment, ASSIGNMENT_VERSION, bytes, 2).assignedPartitions);
}

function byTopic(partitions: Iterable<TopicPartition>): { topic: string; partitions: number[] }[] {
  return Array.from(groupPartitionsByTopic(partitions), ([topic, indexes]) => ({ topic, partitions: indexes }));
}

function partitionsIn(
  topics: readonly { readonly topic: string; readonly partitions: readonly number[] }[],
): TopicPartition[] {
  return topics.flatMap(({ topic, partitions }) => partitions.map((partition) => ({ topic, partition })));
}
