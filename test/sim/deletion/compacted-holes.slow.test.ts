// Replicas compact at different times, so a repair can put a compacted log together from two different states.
import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../../src/core/base/random.ts";
import { DiskDamage } from "../../../src/sim/disk/damage.ts";
import type { StoryCluster } from "../story/cluster.ts";
import { created, filled, HOUR_MS, leadWithNode3, retentionCluster } from "./aged-topic.ts";
import { COMPACTED, churn, reassign, send, storedValues, transactionalProducer } from "./compacted-topic.ts";

const FIRST = "/data/t-0/00000000000000000000.log";

function damageNode3(cluster: StoryCluster, change: (damage: DiskDamage) => string | null): void {
  cluster.shutdown(3);
  assert.notEqual(change(new DiskDamage(cluster.disk(3), new SeededRandom(1))), null);
  cluster.start(3);
  cluster.run(3000);
  leadWithNode3(cluster);
}

/** Returns a cluster in which only node 3 compacts, and keeps tombstones and markers for an hour. */
function withOneCleaner(): StoryCluster {
  const cluster = retentionCluster({ "transaction.state.log.num.partitions": "1" });
  for (const id of [1, 2]) {
    cluster.shutdown(id);
    cluster.start(id, { "log.cleaner.enable": "false" });
    cluster.untilReady();
  }
  return filled(cluster, { ...COMPACTED, "delete.retention.ms": String(HOUR_MS) }, 0);
}

test("a deleted key stays deleted if a hole is filled from a replica that has not compacted it yet", () => {
  const cluster = withOneCleaner();
  send(cluster, "the-key", "deleted-value");
  send(cluster, "the-key", null);
  churn(cluster);
  damageNode3(cluster, (damage) => damage.empty(FIRST));
  churn(cluster);
  assert.deepEqual(storedValues(cluster, 3, ["the-key", "deleted-value"]), ["the-key"]);
});

test("a transaction stays aborted if a hole is filled from a replica that has not compacted it yet", () => {
  const cluster = withOneCleaner();
  const { producer, begin, end } = transactionalProducer(cluster);
  send(cluster, "the-key", "good-value");
  begin();
  send(cluster, "the-key", "aborted-value", producer);
  end(false);
  begin();
  send(cluster, "later", "committed", producer, 1);
  end(true);
  churn(cluster);
  damageNode3(cluster, (damage) => damage.empty(FIRST));
  churn(cluster);
  assert.deepEqual(storedValues(cluster, 3, ["good-value", "aborted-value"]), ["good-value"]);
});

test("a deleted key stays deleted if a segment goes back to before its tombstone", () => {
  const cluster = filled(retentionCluster(), COMPACTED, 0);
  send(cluster, "first", "stays");
  send(cluster, "second", "stays");
  send(cluster, "the-key", "deleted-value");
  churn(cluster);
  const older = cluster.disk(3).root.clone();
  send(cluster, "the-key", null);
  churn(cluster);
  damageNode3(
    cluster,
    (damage) => damage.rollBack(FIRST, older) && damage.rollBack(FIRST.replace(".log", ".index"), older),
  );
  churn(cluster);
  assert.deepEqual(storedValues(cluster, 3, ["first", "the-key"]), ["first"]);
});

test("a hole costs only its own segment, although the other replicas have compacted further", () => {
  const cluster = created(retentionCluster(), COMPACTED);
  cluster.shutdown(3);
  cluster.start(3, { "log.cleaner.enable": "false" });
  leadWithNode3(cluster);
  for (const value of ["replaced-value", "deleted-value", null]) {
    send(cluster, "the-key", value);
    cluster.run(1100);
  }
  churn(cluster);
  cluster.shutdown(3);
  assert.notEqual(new DiskDamage(cluster.disk(3), new SeededRandom(1)).empty(FIRST.replace("0.log", "1.log")), null);
  cluster.start(3, { "log.cleaner.enable": "false" });
  leadWithNode3(cluster);
  assert.deepEqual(cluster.node(3).logs?.log("t", 0)?.holes.all, []);
  assert.deepEqual(storedValues(cluster, 3, ["replaced-value", "deleted-value"]), ["replaced-value"]);
});

const TOMBSTONE = "/data/t-0/00000000000000000013.log";

/** Returns a cluster in which only node 3 still has a deleted record, and its tombstone in the next segment. */
function withLateCleaner(): StoryCluster {
  const cluster = filled(retentionCluster(), COMPACTED, 0);
  cluster.shutdown(3);
  cluster.start(3, { "log.cleaner.enable": "false" });
  leadWithNode3(cluster);
  send(cluster, "the-key", "deleted-value");
  cluster.run(1100);
  send(cluster, "the-key", null);
  churn(cluster);
  // The others remove their tombstones only while node 3 is not assigned.
  cluster.shutdown(3);
  reassign(cluster, [1, 2]);
  cluster.run(5000);
  reassign(cluster, [3, 1, 2]);
  cluster.start(3, { "log.cleaner.enable": "false" });
  leadWithNode3(cluster);
  assert.deepEqual(
    cluster.ids.map((id) => storedValues(cluster, id, ["the-key"]).length),
    [0, 0, 1],
  );
  return cluster;
}

test("a deleted key stays deleted if its tombstone was in a hole, and the other replicas have removed theirs", () => {
  const cluster = withLateCleaner();
  damageNode3(cluster, (damage) => damage.empty(TOMBSTONE));
  assert.deepEqual(storedValues(cluster, 3, ["the-key"]), []);
});

for (const killed of [[3], [1, 2]])
  test(`a deleted key stays deleted if nodes ${killed} are killed after a repair has replaced one segment`, () => {
    const cluster = withLateCleaner();
    cluster.shutdown(3);
    new DiskDamage(cluster.disk(3), new SeededRandom(1)).empty(TOMBSTONE);
    cluster.start(3);
    const log = () => cluster.node(3).replicas?.partition("t", 0)?.log;
    cluster.until(() => log() != null, 10_000, "the log is loaded");
    const segments = [...(log()?.segments.all ?? [])];
    cluster.until(() => segments.some(({ isRemoved }) => isRemoved), 10_000, "a segment is replaced");
    for (const id of killed) cluster.kill(id);
    cluster.run(5000);
    for (const id of killed) cluster.start(id);
    cluster.run(15_000);
    assert.deepEqual(log()?.holes.all, []);
    assert.deepEqual(storedValues(cluster, 3, ["the-key"]), []);
  });

test("a kill after compaction has merged a deleted segment with a live one leaves no hole", () => {
  const cluster = retentionCluster({ "log.retention.check.interval.ms": String(HOUR_MS) });
  filled(cluster, { ...COMPACTED, "cleanup.policy": "compact,delete" }, 0, [3]);
  send(cluster, "first", "deleted");
  cluster.run(5000);
  const log = cluster.node(3).replicas?.partition("t", 0)?.log;
  send(cluster, "second", "stays");
  cluster.deleteRecords(13);
  cluster.run(5000);
  send(cluster, "third", "stays");
  cluster.until(() => log?.offsets.cleanedOffset === 14, 10_000, "the log is compacted");
  cluster.kill(3);
  cluster.start(3);
  cluster.untilReady(20_000);
  assert.doesNotMatch(cluster.transcript(), /damaged/);
});
