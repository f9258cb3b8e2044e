import assert from "node:assert/strict";
import { test } from "node:test";
import { listUndoable, purgeKept, restoreKept } from "../../../src/admin/undo.ts";
import { START_WALL_MS } from "../../../src/sim/kernel/simulation.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { WITH_TIERS } from "../story/options.ts";
import { storedSegments, TIERED, untilOffloaded } from "../story/tiers.ts";
import { ALL_BROKERS } from "../story/topics.ts";
import { HOUR_MS } from "./aged-topic.ts";
import { untilIsr } from "./incidents.ts";
import {
  beginTransaction,
  consume,
  leftovers,
  sendValues,
  undoCluster,
  undoEntries,
  undoNewest,
  untilErased,
  withTopic,
} from "./undo-steps.ts";

// Tests `holdfast undo` for records that a request removes from a live topic.

const KINDS = {
  plain: () => withTopic(undoCluster(), 45),
  tiered: () => {
    const cluster = withTopic(undoCluster(WITH_TIERS), 45, TIERED);
    for (const id of cluster.ids) untilOffloaded(cluster, 40, id);
    return cluster;
  },
};

function untilStart(cluster: StoryCluster, offset: number): void {
  const hasRisen = (): boolean => cluster.running().every((id) => cluster.log(id).logStartOffset >= offset);
  cluster.until(hasRisen, 20_000, `the logs start at ${offset}`);
  cluster.run(3000);
}

for (const [kind, start] of Object.entries(KINDS)) {
  test(`deleted records of a ${kind} topic come back as a new topic, also without their leader`, async () => {
    const cluster = start();
    const before = consume(cluster);
    cluster.deleteRecords(12);
    cluster.deleteRecords(33);
    untilStart(cluster, 33);
    cluster.kill(cluster.partition().leader);
    cluster.run(5000);
    const [{ cause, by, partitions }] = await undoEntries(cluster);
    assert.deepEqual([cause, partitions], ["delete-records", [{ partition: 0, from: 0, to: 33, isComplete: true }]]);
    assert.match(by, /^User:ANONYMOUS/);
    await undoNewest(cluster);
    assert.deepEqual([consume(cluster, "t-restored"), consume(cluster)], [before.slice(0, 33), before.slice(33)]);
  });

  test(`what a lowered retention removes from a ${kind} topic comes back after a restart, and is erased in the end`, async () => {
    const cluster = start();
    const before = consume(cluster);
    const { topicId } = cluster.log();
    cluster.setConfigs({ "retention.ms": "1" });
    untilStart(cluster, 45);
    for (const id of cluster.ids) {
      cluster.shutdown(id);
      cluster.restart(id);
      untilIsr(cluster, 3);
    }
    assert.equal((await undoEntries(cluster))[0].cause, "retention");
    await undoNewest(cluster);
    cluster.run(5000);
    assert.deepEqual([consume(cluster, "t-restored"), cluster.offsetFor(-2)], [before, 45]);
    cluster.skipTime(HOUR_MS);
    untilErased(cluster);
    cluster.until(
      () => storedSegments(cluster).every(({ info }) => info.topicId !== topicId),
      20_000,
      "the store is emptied",
    );
  });
}

test("only what the old retention would have kept is kept", async () => {
  const cluster = withTopic(undoCluster(), 0, { "retention.ms": String(HOUR_MS) });
  cluster.setConfigs({ "holdfast.retention.hold": "true" }, ALL_BROKERS);
  cluster.fill(10, { timestamp: START_WALL_MS - 2 * HOUR_MS });
  cluster.fill(15);
  const before = consume(cluster);
  cluster.setConfigs({ "retention.ms": "1" });
  cluster.setConfigs({ "holdfast.retention.hold": "false" }, ALL_BROKERS);
  untilStart(cluster, 25);
  await undoNewest(cluster);
  assert.deepEqual(consume(cluster, "t-restored"), before.slice(10));
});

for (const wrongDefault of ["log.retention.bytes", "log.retention.ms"]) {
  test(`a lowered retention is undone, although the leader has a wrong ${wrongDefault}`, async () => {
    const cluster = withTopic(undoCluster(), 25);
    const before = consume(cluster);
    cluster.shutdown(1);
    cluster.properties = { ...cluster.properties, [wrongDefault]: "1" };
    cluster.restart(1);
    cluster.until(() => cluster.partition().isr.length === 3, 10_000, "broker 1 is in sync");
    cluster.electPreferred();
    cluster.untilLeader(1, 1000);
    cluster.setConfigs({ "retention.ms": "2" });
    untilStart(cluster, 25);
    assert.deepEqual(
      cluster.ids.map((id) => leftovers(cluster, id).length),
      [1, 1, 1],
    );
    await undoNewest(cluster);
    assert.deepEqual(consume(cluster, "t-restored"), before);
  });
}

test("ordinary retention and compaction keep nothing, also after a raised limit", async () => {
  const configs = { "retention.bytes": "15000", "cleanup.policy": "compact,delete", "min.cleanable.dirty.ratio": "0" };
  const cluster = withTopic(undoCluster(), 0, configs);
  cluster.setConfigs({ "retention.bytes": "20000" });
  for (let i = 0; i < 80; i++) cluster.fill(1, { key: `key ${i % 2 === 0 ? i : 0}` });
  untilStart(cluster, 10);
  assert.deepEqual([await undoEntries(cluster), leftovers(cluster, 1)], [[], []]);
});

test("a lowered default of the cluster is undone, although a broker was down when it changed", async () => {
  const cluster = withTopic(undoCluster(), 25);
  const before = consume(cluster);
  cluster.setConfigs({ "holdfast.retention.hold": "true" }, ALL_BROKERS);
  cluster.shutdown(3);
  cluster.setConfigs({ "log.retention.ms": "1" }, ALL_BROKERS);
  cluster.restart(3);
  cluster.setConfigs({ "holdfast.retention.hold": "false" }, ALL_BROKERS);
  untilStart(cluster, 25);
  assert.deepEqual(
    cluster.ids.map((id) => leftovers(cluster, id).length),
    [1, 1, 1],
  );
  await undoNewest(cluster);
  assert.deepEqual(consume(cluster, "t-restored"), before);
});

test("a switch to compaction is undone, with the records that had no key", async () => {
  const cluster = withTopic(undoCluster(), 5, { "min.cleanable.dirty.ratio": "0" });
  for (let i = 0; i < 30; i++) cluster.fill(1, { key: `key ${i % 2}` });
  const before = consume(cluster);
  cluster.setConfigs({ "cleanup.policy": "compact" });
  cluster.run(5000);
  for (let i = 0; i < 20; i++) cluster.fill(1, { key: `key ${i % 2}` });
  cluster.run(5000);
  assert.ok(consume(cluster).length < 10);
  assert.equal((await undoEntries(cluster))[0].cause, "compaction");
  await undoNewest(cluster);
  const restored = consume(cluster, "t-restored");
  assert.deepEqual([restored.slice(0, 35), restored.length], [before, 50]);
});

test("a range that ends within a batch or a transaction has exactly the removed, committed records", async () => {
  const cluster = withTopic(undoCluster(), 0);
  const [commits, aborts] = [await beginTransaction(cluster, "commits"), await beginTransaction(cluster, "aborts")];
  await beginTransaction(cluster, "stays open");
  sendValues(cluster, ["a", "b", "c"]);
  commits(true);
  aborts(false);
  cluster.deleteRecords(5);
  const { undecidedTransactions } = await undoNewest(cluster);
  assert.deepEqual([consume(cluster, "t-restored"), undecidedTransactions], [["0 commits", "3 a", "4 b"], 1]);
});

test("removed records are still restored after their topic was deleted", async () => {
  const cluster = withTopic(undoCluster(), 25);
  const before = consume(cluster);
  cluster.deleteRecords(14);
  untilStart(cluster, 14);
  cluster.deleteTopic();
  const [, { id, topicId }] = await undoEntries(cluster);
  assert.match(id, /-removed$/);
  await cluster.admin(async (admin) => {
    for (const entry of (await listUndoable(admin)).entries) await restoreKept(admin, entry);
    await purgeKept(admin, { topic: "t", topicId });
  });
  assert.deepEqual([consume(cluster, "t-restored"), consume(cluster)], [before.slice(0, 14), before.slice(14)]);
  untilErased(cluster);
});

test("each removal is kept for its own window", async () => {
  const cluster = withTopic(undoCluster(), 45);
  cluster.deleteRecords(15);
  untilStart(cluster, 15);
  cluster.skipTime(HOUR_MS / 2);
  cluster.deleteRecords(35);
  untilStart(cluster, 35);
  cluster.skipTime(HOUR_MS / 2);
  cluster.run(3000);
  await undoNewest(cluster);
  assert.deepEqual(consume(cluster, "t-restored"), cluster.written.map((value, at) => `${at} ${value}`).slice(15, 35));
});

test("after a purge, a retention that was lowered before it keeps nothing more", async () => {
  const cluster = withTopic(undoCluster(), 25);
  cluster.setConfigs({ "retention.ms": "1" });
  untilStart(cluster, 25);
  const [entry] = await undoEntries(cluster);
  await cluster.admin((admin) => purgeKept(admin, entry));
  cluster.fill(15);
  untilStart(cluster, 40);
  untilErased(cluster);
  assert.deepEqual(await undoEntries(cluster), []);
});

test("removed records give way oldest first, so that the disk rejects no record", async () => {
  const cluster = undoCluster({ "holdfast.journal.bytes": "0" });
  for (const id of cluster.ids) cluster.disk(id).behaviour.capacityBytes = 4_000_000;
  cluster.createTopic("t", [1, 2, 3], { "internal.segment.bytes": "250000" });
  for (let end = 5; end <= 100; end += 5) {
    for (let i = 0; i < 5; i++) assert.equal(sendValues(cluster, ["x".repeat(100_000)]), 0);
    cluster.deleteRecords(end);
    cluster.run(1500);
  }
  const [{ from, to }] = (await undoEntries(cluster))[0].partitions;
  assert.deepEqual([from > 60 && from < 85, to, cluster.partition().isr.length], [true, 100, 3]);
  await assert.rejects(undoNewest(cluster), new RegExp(`lack offsets 0–${from - 1} of partition 0`));
  // There is now room for a part of the restore, and producers continue after it.
  for (const id of cluster.ids) cluster.disk(id).behaviour.capacityBytes = 5_000_000;
  await assert.rejects(
    undoNewest(cluster, { acceptLoss: true }),
    /has no room for both the kept and the restored records/,
  );
  for (let i = 0; i < 3; i++) assert.equal(sendValues(cluster, ["x".repeat(100_000)]), 0);
  assert.equal((await undoEntries(cluster))[0].partitions[0].from, from, "the restore has not displaced its source");
});
