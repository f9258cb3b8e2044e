import type { Uuid } from "../../base/uuid.ts";
import type { TopicsImage } from "../../metadata/image.ts";
import { decode } from "../../protocol/codec.ts";
import { ConsumerProtocolAssignment } from "../../protocol/consumer-protocol/assignment.ts";
import { ConsumerProtocolSubscription } from "../../protocol/consumer-protocol/subscription.ts";
import { encodePrefixed } from "../../protocol/coordinator-record.ts";
import { ProtocolError } from "../../protocol/protocol-error.ts";
import type { Schema, Value } from "../../protocol/schema.ts";
import { listPartitions, type Partitions } from "../modern/partitions.ts";

/**
 * Encodes and decodes the messages that members of a classic group exchange with their leader. In a
 * consumer group, the coordinator takes the leader's place.
 */

/** Decodes a subscription. Returns null if the bytes are invalid. */
export function readSubscription(bytes: Uint8Array): ConsumerProtocolSubscription | null {
  return read(ConsumerProtocolSubscription, bytes);
}

/**
 * Decodes an assignment. Returns null if the bytes are invalid. A member without partitions may
 * have an empty assignment.
 */
export function readAssignment(bytes: Uint8Array): ConsumerProtocolAssignment | null {
  return bytes.length === 0 ? { assignedPartitions: [], userData: null } : read(ConsumerProtocolAssignment, bytes);
}

/** Encodes an assignment in the same version as the member's subscription. */
export function writeAssignment(assigned: Partitions, subscription: Uint8Array, { byId }: TopicsImage): Uint8Array {
  const assignedPartitions = listPartitions(assigned).flatMap(({ topicId, partitions }) => {
    const topic = byId.get(topicId)?.name;
    return topic === undefined ? [] : { topic, partitions };
  });
  const version = Math.min(readVersion(subscription), ConsumerProtocolAssignment.maxVersion);
  return encodePrefixed(version, ConsumerProtocolAssignment, version, { assignedPartitions });
}

/**
 * Returns the partitions keyed by topic id instead of topic name. Omits partitions that do not
 * exist.
 */
export function partitionsById(
  topics: readonly { readonly topic: string; readonly partitions: readonly number[] }[],
  { byName }: TopicsImage,
): ReadonlyMap<Uuid, ReadonlySet<number>> {
  const all = new Map<Uuid, Set<number>>();
  for (const { topic, partitions } of topics) {
    const topicImage = byName.get(topic);
    const existing = partitions.filter((index) => topicImage?.partitions[index] !== undefined);
    if (topicImage !== undefined && existing.length > 0) all.set(topicImage.id, new Set(existing));
  }
  return all;
}

function read<S extends Schema>(schema: S, bytes: Uint8Array): Value<S> | null {
  const version = readVersion(bytes);
  if (version < 0) return null;
  try {
    // Newer versions only add fields at the end.
    return decode(schema, Math.min(version, schema.maxVersion), bytes, 2);
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    return null;
  }
}

function readVersion(bytes: Uint8Array): number {
  return bytes.length < 2 ? -1 : ((bytes[0] << 24) >> 16) | bytes[1];
}
