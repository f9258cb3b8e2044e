import { readNode } from "../../../src/core/server/recovery/node-contents.ts";
import { followSurvivor, rebuildFrom } from "../../../src/core/server/recovery/quorum-rebuild.ts";
import type { RetainedCopy } from "../../../src/core/storage/retained/retained-copy.ts";
import { StoryCluster } from "../story/cluster.ts";
import type { StoryOptions } from "../story/options.ts";

/** Returns a running cluster that checks retention every second. */
export function incidentCluster({ properties, ...options }: StoryOptions = {}): StoryCluster {
  const own = { "min.insync.replicas": "2", "log.retention.check.interval.ms": "1000" };
  return new StoryCluster({ ...options, properties: { ...own, ...properties } }).boot();
}

export function untilIsr(cluster: StoryCluster, size: number): void {
  const hasSize = (id: number): boolean => cluster.partitions("t", id)[0]?.isr.length === size;
  cluster.until(() => cluster.running().every(hasSize), 60_000, `the ISR has ${size} replicas`);
  cluster.run(3000);
}

/** Does what `holdfast recover quorum` does without a store. All nodes must be stopped. */
export function rebuildQuorum(cluster: StoryCluster, survivor: number): void {
  for (const id of cluster.ids) {
    const files = { id, directories: ["/data"], metadataDirectory: "/data", config: null };
    cluster.prepare(id, (ports) =>
      id === survivor ? rebuildFrom(ports, readNode(ports, files)) : followSurvivor(ports, files),
    );
  }
}

/** Returns the records of the topic `t` that a node has set aside. */
export function setAsideOn(cluster: StoryCluster, id: number): RetainedCopy[] {
  return (cluster.node(id).logs?.setAsideData ?? []).filter(({ topic }) => topic === "t");
}
