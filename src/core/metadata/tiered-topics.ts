import { ConfigResource, type MetadataImage } from "./image.ts";

const MAX_NAMED_TOPICS = 10;

export function isTieredTopic({ configs }: MetadataImage, topic: string): boolean {
  return configs.of(ConfigResource.topic, topic).get("remote.storage.enable")?.trim().toLowerCase() === "true";
}

/** Lists the topics with `remote.storage.enable=true` for a message. Returns null if there are none. */
export function describeTieredTopics(image: MetadataImage): string | null {
  const topics = [...image.topics.byName.values()]
    .map(({ name }) => name)
    .filter((topic) => isTieredTopic(image, topic))
    .sort();
  if (topics.length === 0) return null;
  const more = topics.length > MAX_NAMED_TOPICS ? ` and ${topics.length - MAX_NAMED_TOPICS} more` : "";
  return `${topics.slice(0, MAX_NAMED_TOPICS).join(", ")}${more}`;
}
