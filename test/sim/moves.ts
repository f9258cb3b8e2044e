import { isReassigning } from "../../src/core/metadata/partition.ts";
import { StoryCluster } from "./story/cluster.ts";
import { produceRequest } from "./story/records.ts";

export const ONE_IN_SYNC = { "min.insync.replicas": "1" };

/** Returns a running cluster of controller 1 and brokers 2 to 5. */
export function movesCluster(): StoryCluster {
  return new StoryCluster({ nodes: 5, controllers: 1 }).boot();
}

export function isMoving(cluster: StoryCluster, topic: string): boolean {
  return cluster.partitions(topic).some(isReassigning);
}

/** Writes `count` batches to each partition with acks=all. Returns their total size. */
export function fillPartitions(cluster: StoryCluster, name: string, count: number, valueBytes: number): number {
  const value = new Uint8Array(valueBytes);
  for (const { index } of cluster.partitions(name))
    for (let i = 0; i < count; i++) cluster.write(value, { topic: name, partition: index });
  return produceRequest(value).topicData[0].partitionData[0].records.length * count * cluster.partitions(name).length;
}

/** Returns how many records of a topic a broker has. */
export function recordsOn(cluster: StoryCluster, id: number, topic: string): number {
  return cluster
    .node(id)
    .partitions()
    .reduce((sum, each) => sum + (each.topic === topic ? (each.log?.logEndOffset ?? 0) : 0), 0);
}
