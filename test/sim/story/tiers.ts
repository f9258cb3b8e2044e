import type { SimStore, StoredSegment } from "../../../src/sim/tiers/sim-store.ts";
import { StoryCluster } from "./cluster.ts";
import type { Configs, StoryOptions } from "./options.ts";

/** Number of the records of `fill` in a segment of a `TIERED` topic. */
export const PER_SEGMENT = 10;
export const TIERED: Configs = {
  "remote.storage.enable": "true",
  "internal.segment.bytes": "10000",
  "local.retention.bytes": "1",
  "min.insync.replicas": "1",
};

/** Returns a running cluster with tiered storage, by default of one node. */
export function tieredCluster(options?: StoryOptions): StoryCluster {
  return new StoryCluster({ nodes: 1, tiered: true, ...options }).boot();
}

/** Replaces the contents of the store with a copy of another's. */
export function copyStore(cluster: StoryCluster, { segments, objects }: SimStore): void {
  cluster.store.segments.clear();
  cluster.store.objects.clear();
  for (const [id, { info, objects }] of segments) cluster.store.segments.set(id, { info, objects: new Map(objects) });
  for (const [name, bytes] of objects) cluster.store.objects.set(name, bytes);
}

/** Starts a broker that is behind the store, and has it elected while the store lacks the segments. */
export function electBehindStore(cluster: StoryCluster, id: number): void {
  const { segments } = cluster.store;
  const hidden = [...segments];
  segments.clear();
  cluster.start(id);
  cluster.until(() => cluster.leads(id), 30_000, `broker ${id} leads`);
  for (const [key, segment] of hidden) segments.set(key, segment);
}

/** Returns the segments in the store, oldest first. */
export function storedSegments(cluster: StoryCluster): StoredSegment[] {
  return [...cluster.store.segments.values()].sort((a, b) => a.info.startOffset - b.info.startOffset);
}

export function untilOffloaded(cluster: StoryCluster, offset: number, id = cluster.leaderOf()): void {
  const isOffloaded = (): boolean => cluster.log(id).localLogStartOffset >= offset;
  cluster.until(isOffloaded, 20_000, `broker ${id} keeps no offset below ${offset}`);
}
