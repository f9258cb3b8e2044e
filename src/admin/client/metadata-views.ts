import type { MetadataResponse } from "../../core/protocol/messages/03-metadata.ts";
import type { Address } from "./broker-link.ts";

/** The metadata that one broker returned. */
export interface MetadataView {
  readonly link: { readonly address: Address };
  readonly response: MetadataResponse;
}

type Partition = MetadataResponse["topics"][number]["partitions"][number];

/** Returns the unfenced brokers. If there are none, a response lists its sender, but no controller. */
export function unfencedBrokers({ brokers, controllerId }: MetadataResponse): MetadataResponse["brokers"] {
  return brokers.length === 1 && controllerId < 0 ? [] : brokers;
}

/**
 * Returns the newest of several brokers' metadata responses. An isolated broker keeps returning
 * outdated metadata that lists the other brokers, although they no longer list it. This function
 * therefore uses the response of the broker that is listed most often, or the first such response
 * in a tie. For each partition, the result contains the leader with the highest leader epoch.
 */
export function newestMetadata<V extends MetadataView>(views: readonly V[]): V {
  const brokers = views.flatMap(({ response }) => unfencedBrokers(response));
  let best = views[0];
  let bestCount = countListings(best, brokers);
  for (const view of views) {
    const count = countListings(view, brokers);
    if (count > bestCount) {
      best = view;
      bestCount = count;
    }
  }
  const newest = new Map<string, Partition>();
  for (const { response } of views) {
    for (const { name, topicId, partitions } of views.length === 1 ? [] : response.topics) {
      for (const partition of partitions) {
        const key = `${topicId} ${name} ${partition.partitionIndex}`;
        if (partition.leaderEpoch > (newest.get(key)?.leaderEpoch ?? -1)) newest.set(key, partition);
      }
    }
  }
  const topics = best.response.topics.map((topic) => ({
    ...topic,
    partitions: topic.partitions.map((each) => {
      const other = newest.get(`${topic.topicId} ${topic.name} ${each.partitionIndex}`);
      return other !== undefined && other.leaderEpoch > each.leaderEpoch ? other : each;
    }),
  }));
  return { ...best, response: { ...best.response, topics } };
}

/**
 * Returns how many metadata responses list the broker that sent this response; 0 if none does, or
 * if the broker is behind a proxy.
 */
function countListings({ link: { address } }: MetadataView, brokers: MetadataResponse["brokers"]): number {
  const brokersAtPort = brokers.filter(({ port }) => port === address.port);
  const ids = new Set(brokersAtPort.filter(({ host }) => host === address.host).map(({ nodeId }) => nodeId));
  // The broker may be listed under a different host name. A unique port still identifies it.
  if (ids.size === 0) for (const { nodeId } of brokersAtPort) ids.add(nodeId);
  return ids.size === 1 ? brokersAtPort.filter(({ nodeId }) => ids.has(nodeId)).length : 0;
}
