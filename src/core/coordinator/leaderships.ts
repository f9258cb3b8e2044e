import type { MetadataImage } from "../metadata/image.ts";
import type { Leadership } from "../protocol/header/request-header.ts";

/** Returns the current leaderships of a topic's partitions, each once. Omits partitions that do not exist. */
export function leadershipsOf(image: MetadataImage, topic: string, partitions: Iterable<number>): Leadership[] {
  const found = image.topics.byName.get(topic);
  if (found === undefined) return [];
  return [...new Set(partitions)]
    .filter((partition) => partition in found.partitions)
    .map((partition) => ({ topicId: found.id, partition, leaderEpoch: found.partitions[partition].leaderEpoch }));
}

export function areCurrent(image: MetadataImage, leaderships: readonly Leadership[]): boolean {
  return leaderships.every(
    ({ topicId, partition, leaderEpoch }) =>
      image.topics.byId.get(topicId)?.partitions[partition]?.leaderEpoch === leaderEpoch,
  );
}
