import type { CallHandler } from "../../core/client/peer-link.ts";
import type { NodeConfig } from "../../core/config/node-config.ts";
import type { MetadataImage } from "../../core/metadata/image.ts";
import type { Ports } from "../../core/ports/index.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { portsToBrokers } from "../../core/security/login/peer-ports.ts";
import { BrokerLinks } from "../../core/transactions/broker-links.ts";

/** Maximum time to wait for a leader's response during a scrape, in ms. */
const RESPONSE_TIMEOUT_MS = 1_000;
const LATEST = -1;

export interface PartitionKey {
  readonly topic: string;
  readonly partition: number;
}

/**
 * Returns the leaders' high watermarks by `topic-partition`. Partitions whose leader does not
 * respond are omitted.
 */
export async function endOffsetsAtLeaders(
  ports: Ports,
  config: NodeConfig,
  image: MetadataImage,
  places: Iterable<PartitionKey>,
): Promise<Map<string, number>> {
  const byLeader = new Map<number, Map<string, Set<number>>>();
  for (const { topic, partition } of places) {
    const leader = image.topics.byName.get(topic)?.partitions[partition]?.leader ?? -1;
    if (leader < 0) continue;
    const topics = byLeader.get(leader) ?? new Map<string, Set<number>>();
    byLeader.set(leader, topics);
    topics.set(topic, (topics.get(topic) ?? new Set()).add(partition));
  }
  const ends = new Map<string, number>();
  const links = new BrokerLinks(portsToBrokers(ports, config), {
    clientId: `broker-${config.nodeId}-metrics`,
    listener: config.interBrokerListenerName,
    requestTimeoutMs: RESPONSE_TIMEOUT_MS,
  });
  const query = (leader: number, topics: ReadonlyMap<string, ReadonlySet<number>>): Promise<void> =>
    new Promise((resolve) => {
      const request = {
        replicaId: -1,
        isolationLevel: 0,
        topics: [...topics].map(([name, partitions]) => ({
          name,
          partitions: [...partitions].map((partitionIndex) => ({ partitionIndex, timestamp: LATEST })),
        })),
      };
      const handler: CallHandler<typeof Apis.ListOffsets> = {
        onResponse: (response) => {
          for (const { name, partitions } of response.topics)
            for (const { partitionIndex, errorCode, offset } of partitions)
              if (errorCode === ErrorCode.NONE) ends.set(`${name}-${partitionIndex}`, offset);
          resolve();
        },
        onNoResponse: () => resolve(),
      };
      links.call(leader, image, Apis.ListOffsets, request, handler);
    });
  await Promise.all([...byLeader].map(([leader, topics]) => query(leader, topics)));
  links.close();
  return ends;
}
