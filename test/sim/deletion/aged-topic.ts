import assert from "node:assert/strict";
import { ErrorCode } from "../../../src/core/protocol/errors.ts";
import { baseOffset, batchBytes } from "../../../src/core/protocol/records/batch.ts";
import { START_WALL_MS } from "../../../src/sim/kernel/simulation.ts";
import { StoryCluster } from "../story/cluster.ts";
import type { Configs, StoryOptions } from "../story/options.ts";

export const MINUTE_MS = 60_000;
export const HOUR_MS = 3_600_000;
/** Number of records in the topic, three to a segment. */
export const RECORDS = 12;
export const ALL_OFFSETS = Array.from({ length: RECORDS }, (_, offset) => offset);

/** Returns three running nodes that check retention often. The steps below prefer node 3 as the leader of `t`. */
export function retentionCluster(properties: Configs = {}, options: StoryOptions = {}): StoryCluster {
  const often = { "log.retention.check.interval.ms": "1000", "log.cleaner.backoff.ms": "1000" };
  const all = { ...often, "min.insync.replicas": "2", "file.delete.delay.ms": "0", ...properties };
  return new StoryCluster({ ...options, properties: all }).boot();
}

/** Creates the topic, and writes records of this age with the same key. */
export function filled(
  cluster: StoryCluster,
  configs: Record<string, string>,
  ageMs: number,
  brokerIds?: number[],
): StoryCluster {
  created(cluster, configs, brokerIds);
  writeAged(cluster, ALL_OFFSETS, ageMs);
  cluster.run(6000);
  return cluster;
}

export function created(cluster: StoryCluster, configs: Record<string, string>, brokerIds = [3, 1, 2]): StoryCluster {
  cluster.createTopic("t", brokerIds, { "segment.bytes": "1048576", ...configs });
  return cluster;
}

/** Writes a record of this age at each of the offsets, while node 3 leads. */
export function writeAged(cluster: StoryCluster, offsets: readonly number[], ageMs: number): void {
  const options = { key: Uint8Array.of(1), timestamp: START_WALL_MS - ageMs, broker: 3, timeoutMs: 1000 };
  for (const offset of offsets) assert.equal(cluster.write(new Uint8Array(300_000), options), offset);
}

/** Lets another program take all free space of the node's disk. */
export function fillDisk(cluster: StoryCluster, id: number): void {
  const disk = cluster.disk(id);
  disk.recount();
  disk.behaviour.capacityBytes = disk.usedBytes;
}

/** Waits until all replicas are in sync, and lets node 3 lead for a while. */
export function leadWithNode3(cluster: StoryCluster): void {
  cluster.untilReady(20_000);
  cluster.untilInSync(30_000);
  cluster.electPreferred();
  cluster.untilLeader(3, 5000);
  cluster.run(10_000);
}

/** Returns the log start offset of each running replica. */
export function logStarts(cluster: StoryCluster): number[] {
  return cluster.running().flatMap((id) => cluster.node(id).logs?.log("t", 0)?.logStartOffset ?? []);
}

/** Returns the offsets that a consumer gets from the leader, whose log ends at `end`. */
export function readOffsets(cluster: StoryCluster, end = RECORDS): number[] {
  const offsets: number[] = [];
  const start = cluster.log().logStartOffset;
  for (let fetchOffset = start; fetchOffset < end; fetchOffset = Math.max(...offsets) + 1) {
    const { errorCode, records } = cluster.fetch(fetchOffset, { partitionMaxBytes: 1 });
    assert.ok(errorCode === ErrorCode.NONE && records?.length, `offset ${fetchOffset}: error ${errorCode}`);
    for (let at = 0; at < records.length; at += batchBytes(records, at)) offsets.push(baseOffset(records, at));
  }
  return offsets;
}
