import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../../src/core/protocol/apis.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { consume, SMALL_SEGMENTS, undoCluster, undoEntries, undoNewest } from "./undo-steps.ts";

// Tests that a restore of removed records says what it lacks.

/** Returns a cluster whose topic has one replica, on broker 3. */
function withOneReplica(configs: Record<string, string> = {}): StoryCluster {
  const cluster = undoCluster({ "min.insync.replicas": "1" });
  cluster.createTopic("t", [3], { ...SMALL_SEGMENTS, ...configs });
  return cluster;
}

function moveTo(cluster: StoryCluster, id: number): void {
  cluster.reassign([id]);
  cluster.until(() => cluster.partition().replicas.join() === String(id), 20_000, "the partition has moved");
  cluster.run(3000);
}

/** Deletes the offsets below `first` on broker 3, and the rest below 25 after a move to broker 2. */
function deleteAroundMove(first: number): { cluster: StoryCluster; before: string[] } {
  const cluster = withOneReplica();
  cluster.fill(30);
  const before = consume(cluster);
  cluster.deleteRecords(first);
  cluster.run(3000);
  moveTo(cluster, 2);
  cluster.deleteRecords(25);
  return { cluster, before };
}

test("a restore names the removed records that went with a moved replica, and needs their loss accepted", async () => {
  const { cluster, before } = deleteAroundMove(5);
  const missing = [{ partition: 0, ranges: [{ from: 0, to: 5 }] }];
  const [entry] = await undoEntries(cluster);
  assert.deepEqual([entry.isComplete, entry.missing], [false, missing]);
  await assert.rejects(undoNewest(cluster), /lack offsets 0–4 of partition 0/);
  assert.equal(cluster.topic("t-restored"), undefined);
  assert.deepEqual((await undoNewest(cluster, { acceptLoss: true })).missing, missing);
  assert.deepEqual(consume(cluster, "t-restored"), before.slice(5, 25));
});

test("a partition whose replicas are all down is not taken for one that lost nothing", async () => {
  const cluster = withOneReplica();
  const topics = [{ name: "t", count: 2, assignments: [{ brokerIds: [2] }] }];
  assert.equal(cluster.request(1, Apis.CreatePartitions, 3, { topics, timeoutMs: 5000 }).results[0].errorCode, 0);
  cluster.fill(5);
  cluster.deleteRecords(3);
  assert.deepEqual((await undoEntries(cluster))[0].missing, []);
  cluster.shutdown(2);
  cluster.run(5000);
  await assert.rejects(undoNewest(cluster), /no available copy of partition 1 is known/);
});

test("a new replica knows what was removed before the move, so the old one is missed while it is down", async () => {
  const { cluster, before } = deleteAroundMove(20);
  cluster.shutdown(3);
  cluster.run(5000);
  await assert.rejects(undoNewest(cluster), /lack offsets 0–19 of partition 0/);
  await undoNewest(cluster, { acceptLoss: true });
  cluster.restart(3);
  cluster.run(3000);
  assert.deepEqual((await undoNewest(cluster, { replace: true })).missing, []);
  assert.deepEqual(consume(cluster, "t-restored"), before.slice(0, 25));
});

test("a replica that fetched a compacted log is not taken for one that has it as it was", async () => {
  const cluster = withOneReplica({ "min.cleanable.dirty.ratio": "0" });
  cluster.fill(25, { key: "key" });
  const before = consume(cluster);
  cluster.setConfigs({ "cleanup.policy": "compact" });
  cluster.run(5000);
  moveTo(cluster, 2);
  cluster.fill(25, { key: "key" });
  cluster.run(5000);
  await undoNewest(cluster, { acceptLoss: true });
  assert.deepEqual(consume(cluster, "t-restored").slice(0, 25), before);
  cluster.shutdown(3);
  cluster.run(5000);
  await assert.rejects(undoNewest(cluster, { name: "again" }), /no available copy of partition 0 is known/);
});
