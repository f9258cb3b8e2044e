import assert from "node:assert/strict";
import { Apis } from "../../../src/core/protocol/apis.ts";
import type { ReadRecord } from "../../../src/sim/workload/records.ts";
import { StoryCluster } from "../story/cluster.ts";
import type { Configs } from "../story/options.ts";
import type { WriteOptions, Written } from "../story/records.ts";

export const OFFSETS = "__consumer_offsets";
export const TRANSACTIONS = "__transaction_state";
export const EAGER_COMPACTION = { "cleanup.policy": "compact", "min.cleanable.dirty.ratio": "0", "segment.ms": "1000" };

/** Returns three running nodes, of which node 1 is the coordinator of all groups and transactions at first. */
export function coordinatedCluster(more: Configs = {}): StoryCluster {
  const properties = {
    "offsets.topic.num.partitions": "1",
    "transaction.state.log.num.partitions": "1",
    "group.initial.rebalance.delay.ms": "0",
    "group.consumer.assignment.interval.ms": "0",
    "log.cleaner.backoff.ms": "500",
    ...more,
  };
  const cluster = new StoryCluster({ properties }).boot();
  for (const topic of [OFFSETS, TRANSACTIONS]) cluster.createTopic(topic, [1, 2, 3], EAGER_COMPACTION);
  cluster.run(200);
  return cluster;
}

/** Moves a partition to these replicas, and lets the first one lead. */
export function moveTo(cluster: StoryCluster, replicas: number[], topic = "t"): void {
  cluster.reassign(replicas, topic);
  cluster.until(() => replicas.every((each) => cluster.partition(topic).isr.includes(each)), 30_000, "the ISR is full");
  cluster.electPreferred(topic);
  cluster.run(200);
  assert.equal(cluster.leaderOf(topic), replicas[0]);
}

/** Sends one batch. A value's key is its text up to the first `=`. */
export function tryWriteKeyed(cluster: StoryCluster, values: string[], options?: WriteOptions): Written {
  const records = values.map((value) => [value.split("=")[0], value] as const);
  return cluster.tryWrite(records, { timestamp: cluster.wallMs, timeoutMs: 200, ...options });
}

export function writeKeyed(cluster: StoryCluster, values: string[], options: WriteOptions = {}): void {
  assert.equal(tryWriteKeyed(cluster, values, options).errorCode, 0);
}

export function commitOffset(cluster: StoryCluster, groupId: string, committedOffset: number, name = "t"): void {
  const body = { groupId, topics: [{ name, partitions: [{ partitionIndex: 0, committedOffset }] }] };
  const { topics } = cluster.request(cluster.leaderOf(OFFSETS), Apis.OffsetCommit, 8, body);
  assert.equal(topics[0].partitions[0].errorCode, 0);
}

/** Returns a group's stable offset for `t`; −1 if it has none. */
export function offsetOf(cluster: StoryCluster, groupId: string): number {
  const body = { groupId, requireStable: true, topics: [{ name: "t", partitionIndexes: [0] }] };
  const [result] = cluster.request(cluster.leaderOf(OFFSETS), Apis.OffsetFetch, 7, body).topics[0].partitions;
  assert.equal(result.errorCode, 0);
  return result.committedOffset;
}

/** Waits until the leader has compacted all present records. `append` must add another one. */
export function compact(cluster: StoryCluster, topic: string, append: () => void): void {
  const log = cluster.node(cluster.leaderOf(topic)).logs?.log(topic, 0);
  assert.ok(log !== undefined);
  cluster.run(1100);
  const end = log.logEndOffset;
  append();
  cluster.until(() => log.offsets.cleanedOffset >= end, 20_000, `${topic} is compacted`);
}

export function valuesOf(records: readonly ReadRecord[]): string[] {
  return records.map(({ value }) => value);
}
