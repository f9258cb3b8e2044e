import { ConfigResource, type MetadataImage } from "../../metadata/image.js";
import type { Ports } from "../../ports/index.js";
import type { LogManager } from "../../storage/log-manager.js";

// Loading a log raises its start offset to the first local segment. A tiered topic of Apache Kafka
// would lose its remote records that way, so the broker refuses it before any log is loaded.

/** Apache Kafka creates this folder in a log directory when it runs with tiered storage. */
const INDEX_CACHE = "remote-log-index-cache";
const MAX_NAMED_TOPICS = 10;

/** Returns the path of the folder which shows that these logs may have remote segments, or null. */
export function findRemoteIndexCache({ disk }: Ports, logs: LogManager): string | null {
  const paths = logs.directories().flatMap(({ online, path }) => (online ? [`${path}/${INDEX_CACHE}`] : []));
  return paths.find((path) => disk.exists(path)) ?? null;
}

/** Returns why a broker that has `indexCache` must not load its logs, or null if no topic is tiered. */
export function tieredTopicsProblem(image: MetadataImage, indexCache: string): string | null {
  const isTiered = (topic: string): boolean =>
    image.configs.of(ConfigResource.topic, topic).get("remote.storage.enable")?.trim().toLowerCase() === "true";
  const topics = [...image.topics.byName.values()]
    .map(({ name }) => name)
    .filter(isTiered)
    .sort();
  if (topics.length === 0) return null;
  const more = topics.length > MAX_NAMED_TOPICS ? ` and ${topics.length - MAX_NAMED_TOPICS} more` : "";
  return (
    `These topics have remote.storage.enable=true, but Holdfast cannot read tiered storage: ${topics.slice(0, MAX_NAMED_TOPICS).join(", ")}${more}. ` +
    "Their logs are unchanged. Run this node on Apache Kafka, and delete these topics or disable their tiered storage there. " +
    `To start with only the local records and lose the remote ones, remove ${indexCache}.`
  );
}
