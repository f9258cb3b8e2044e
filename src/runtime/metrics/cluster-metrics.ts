import { hostPortText } from "../../core/base/network-address.ts";
import type { MetadataImage } from "../../core/metadata/image.ts";
import type { Ports } from "../../core/ports/index.ts";
import type { ReplicaManager } from "../../core/replication/replica-manager.ts";
import type { HoldfastNode } from "../../core/server/node.ts";
import type { Tiers } from "../../core/tiers/tiers.ts";
import type { MetricName } from "./catalogue.ts";
import type { Exposition } from "./exposition.ts";
import { chooseGroups } from "./group-choice.ts";
import { exposeMembers, exposeOffsets, fetchCommittedOffsets, findEnds } from "./group-metrics.ts";
import { describeShareGroups, exposeShares } from "./share-metrics.ts";
import { exposeTiers } from "./tier-metrics.ts";

// Metric names match those of kafka_exporter. Each broker reports only the partitions that it leads
// and the groups that it coordinates, so summing over all brokers counts nothing twice.

/**
 * Adds this node's metrics about the cluster's topics and groups. `expose` spreads the work over
 * several event loop turns, because the work grows with the number of partitions.
 */
export async function exposeCluster(
  node: HoldfastNode,
  ports: Ports,
  into: Exposition,
  expose: (steps: Iterable<void>) => Promise<void>,
): Promise<void> {
  const { image, replicas, groups, shares } = node;
  if (image === null || replicas === null) return;
  const { chosen, omitted } = await chooseGroups(groups?.shards() ?? [], node.config.memory);
  // Read committed offsets before end offsets, so that a committed offset never exceeds its end
  // offset.
  const fetched = groups === null ? [] : await fetchCommittedOffsets(groups, chosen, ports.timers);
  exposeBrokers(image, into);
  await expose(exposePartitions(image, replicas, into));
  if (replicas.tiers !== null) await expose(exposeTiers(replicas.tiers as Tiers, into));
  if (groups === null || shares === null) return;
  await expose(exposeOffsets(fetched, await findEnds(replicas, node.config, ports, fetched), into));
  await expose(exposeMembers(groups, fetched, into));
  const { described, skipped } = await describeShareGroups(shares, chosen, ports.timers);
  into.single("holdfast_metrics_omitted_groups", omitted + skipped);
  await expose(exposeShares(shares, described, node.config.memory, into));
}

function exposeBrokers(image: MetadataImage, into: Exposition): void {
  const brokers = [...image.cluster.brokers.values()].filter((broker) => !broker.fenced);
  into.single("kafka_brokers", brokers.length);
  into.family("kafka_broker_info");
  for (const { id, listeners } of brokers) {
    const [endpoint] = listeners.values();
    into.sample(1, { id, address: endpoint === undefined ? "" : hostPortText(endpoint.host, endpoint.port) });
  }
  into.family("kafka_topic_partitions");
  for (const { name, partitions } of image.topics.byName.values()) into.sample(partitions.length, { topic: name });
}

function* exposePartitions(image: MetadataImage, replicas: ReplicaManager, into: Exposition): Iterable<void> {
  const led = replicas.partitions().filter((partition) => partition.isLeader && partition.log !== null);
  for (const [metric, read] of [
    ["kafka_topic_partition_current_offset", (each) => each.highWatermark],
    ["kafka_topic_partition_oldest_offset", (each) => each.log?.logStartOffset ?? 0],
    ["kafka_topic_partition_leader", (each) => each.leaderId],
    ["kafka_topic_partition_leader_is_preferred", (each) => (each.image.replicas[0] === each.leaderId ? 1 : 0)],
    ["kafka_topic_partition_replicas", (each) => each.image.replicas.length],
    ["kafka_topic_partition_in_sync_replica", (each) => each.isr.length],
    [
      "kafka_topic_partition_under_replicated_partition",
      (each) => (each.isr.length < each.image.replicas.length ? 1 : 0),
    ],
  ] as readonly [MetricName, (each: (typeof led)[number]) => number][]) {
    into.family(metric);
    for (const each of led) into.partition(read(each), each.topic, each.index);
    if (metric === "kafka_topic_partition_leader")
      for (const labels of leaderlessPartitions(image, replicas.nodeId)) into.sample(-1, labels);
    yield;
  }
}

/**
 * Yields leaderless partitions. Each is reported by its first replica, because it has no leader to
 * report it.
 */
function* leaderlessPartitions(image: MetadataImage, nodeId: number): Iterable<{ topic: string; partition: number }> {
  for (const { name, partitions } of image.topics.byName.values()) {
    for (const { index, leader, replicas } of partitions) {
      if (leader < 0 && replicas[0] === nodeId) yield { topic: name, partition: index };
    }
  }
}
