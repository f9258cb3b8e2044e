import type { MetadataDelta } from "../../metadata/delta.ts";
import type { TopicsImage } from "../../metadata/image.ts";
import { cached } from "./topic-lists.ts";

/** Metadata hash of a group whose members subscribe to no topics. */
export const NO_METADATA = "0000000000000000";

/**
 * Returns a hash of the topics' ids and partition counts. If the hash changes, the group needs a
 * new target assignment. Apache Kafka computes a different hash for the same topics, so a group
 * loaded from an Apache Kafka log rebalances once.
 */
export function metadataHash(topics: Iterable<string>, image: TopicsImage): string {
  return hashesIn(image)(topics);
}

/** Collections of topics and images never change, so each pair is hashed only once. */
const hashesIn = cached((image: TopicsImage) => cached((topics: Iterable<string>) => computeHash(topics, image)));

function computeHash(topics: Iterable<string>, image: TopicsImage): string {
  const parts: string[] = [];
  for (const name of topics) {
    const topic = image.byName.get(name);
    if (topic !== undefined) parts.push(`${topic.id}:${topic.partitions.length}`);
  }
  return parts.length === 0 ? NO_METADATA : hash(parts.sort().join());
}

/** Returns the topics whose change affects a metadata hash, and whether any topic is new. */
export function topicChanges({ topics }: MetadataDelta): { changed: Set<string>; hasNewTopics: boolean } {
  const changed = new Set(topics.deleted.values());
  let hasNewTopics = false;
  for (const { name, topicId, isNew, changedPartitions } of topics.changed.values()) {
    hasNewTopics ||= isNew;
    const before = topics.image.byId.get(topicId)?.partitions.length ?? 0;
    for (const index of changedPartitions.keys()) if (index >= before) changed.add(name);
  }
  return { changed, hasNewTopics };
}

/** Returns a 64-bit hash that combines an FNV-1a hash with another 32-bit hash. */
function hash(text: string): string {
  let a = 0x811c9dc5;
  let b = 0x9e3779b9;
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    a = Math.imul(a ^ code, 0x01000193);
    b = Math.imul(b ^ code ^ (a >>> 15), 0x85ebca6b);
  }
  return toHex(a ^ (b >>> 13)) + toHex(b ^ (a >>> 16));
}

function toHex(word: number): string {
  return (word >>> 0).toString(16).padStart(8, "0");
}
