import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../src/core/protocol/apis.js";
import { productionParts, runSeed } from "../../src/sim/index.js";
import { sampleSize } from "../support/variants.js";
import { PER_SEGMENT, TIERED, TieredCluster } from "./tiered-cluster.js";

interface Work {
  /** Makes the work due on a broker whose offsets 0 to 19 are only remote, and 20 to 29 only local. */
  begin(cluster: TieredCluster): void;
  /** Start offsets of the segments that the store must have afterwards. */
  readonly remaining: readonly number[];
  /** Start of the log afterwards; null if the topic is gone. */
  readonly start: number | null;
}

const WORK: Readonly<Record<string, Work>> = {
  "a copy": { begin: (cluster) => cluster.produce(1), remaining: [0, 10, 20], start: 0 },
  "a deletion by retention": {
    begin: (cluster) => cluster.alter({ "retention.bytes": "15000" }),
    remaining: [10],
    start: 10,
  },
  "the deletion of a topic": { begin: (cluster) => cluster.deleteTopic(), remaining: [], start: null },
};

/** Returns a cluster in which the next event begins the round that does the work. */
function beforeWork({ begin }: Work): TieredCluster {
  const cluster = new TieredCluster({ nodes: 1, properties: { "holdfast.ack.after": "fsync" } });
  cluster.createTopic(TIERED);
  cluster.produce(3 * PER_SEGMENT);
  cluster.untilOffloaded(20);
  cluster.run(100);
  begin(cluster);
  return cluster;
}

function metadataEnd(cluster: TieredCluster): number {
  return cluster.node(1).replicas?.partition("__remote_log_metadata", 0)?.log?.appendEndOffset ?? 0;
}

/** Returns the numbers of the events from the work's first record to the end of the round. */
function stepsOf(work: Work): number[] {
  const cluster = beforeWork(work);
  const { simulation } = cluster;
  const before = metadataEnd(cluster);
  while (metadataEnd(cluster) === before) simulation.step();
  const first = simulation.eventCount - 1;
  cluster.run(100);
  assert.ok(metadataEnd(cluster) >= before + 2);
  return Array.from({ length: simulation.eventCount - first + 1 }, (_, index) => first + index);
}

for (const [name, work] of Object.entries(WORK)) {
  test(`a broker that is killed at any step of ${name} loses nothing and leaves no orphan`, () => {
    const steps = stepsOf(work);
    for (const step of steps.filter((_, index) => index % sampleSize(7, 1) === 0)) {
      const cluster = beforeWork(work);
      while (cluster.simulation.eventCount < step) cluster.simulation.step();
      cluster.kill(1, step % 3 === 0);
      cluster.restart(1);
      cluster.run(3000);
      const where = `step ${step - steps[0]} of ${steps.length}`;
      assert.deepEqual(
        cluster.stored.map(({ info }) => info.startOffset),
        work.remaining,
        where,
      );
      if (work.start !== null) cluster.assertReadable(work.start);
    }
  });
}

test("tiered topics keep all invariants under random faults of brokers and store", () => {
  for (let seed = 1; seed <= sampleSize(1, 10); seed++) {
    const result = runSeed(seed, productionParts(), { verbose: false, isTiered: true }, () => seed === 10);
    assert.equal(result.violation?.message, undefined, `npm run sim -- --tiered --seed ${seed}`);
    assert.ok(result.deterministic);
    assert.ok(result.counters.has("segment uploaded") && result.counters.has("remote records read"));
  }
});

/** Returns a cluster whose leader has one open segment for the three that were lost with its store. */
function withReplacedStore(): TieredCluster {
  const cluster = new TieredCluster({ nodes: 2, properties: { "holdfast.ack.after": "fsync" } });
  cluster.createTopic({ ...TIERED, "local.retention.bytes": "-2" });
  cluster.produce(3.5 * PER_SEGMENT);
  cluster.run(2000);
  cluster.alter({ "internal.segment.bytes": "100000" });
  const topics = [{ name: "t", partitions: [{ partitionIndex: 0, replicas: [2] }] }];
  assert.equal(cluster.request(1, Apis.AlterPartitionReassignments, 0, { timeoutMs: 5000, topics }).errorCode, 0);
  cluster.until(() => cluster.partition().leader === 2, 20_000, "the partition has moved");
  assert.deepEqual([cluster.stored.length, cluster.log().segments.baseOffsets()], [3, [0]]);
  cluster.store.segments.clear();
  cluster.store.objects.clear();
  cluster.store.objects.set("holdfast/replacement", new Uint8Array(0));
  cluster.until(() => cluster.log().activeSegment.baseOffset > 0, 20_000, "the leader closes its segment");
  return cluster;
}

test("a broker that is killed at any step of filling a replacement store loses nothing and leaves no orphan", () => {
  const undisturbed = withReplacedStore();
  const first = undisturbed.simulation.eventCount;
  undisturbed.run(100);
  assert.equal(undisturbed.stored.length, 1);
  for (let step = first; step <= undisturbed.simulation.eventCount; step += sampleSize(23, 1)) {
    const cluster = withReplacedStore();
    while (cluster.simulation.eventCount < step) cluster.simulation.step();
    cluster.kill(2, step % 3 === 0);
    cluster.restart(2);
    cluster.run(2000);
    cluster.produce(1);
    cluster.alter({ "local.retention.bytes": "1" });
    cluster.untilOffloaded(35);
    cluster.run(3000);
    const where = `step ${step - first}`;
    // After a restart, the records that were never uploaded may be copied first, on their own.
    const ranges = cluster.stored.map(({ info }) => `${info.startOffset}-${info.endOffset}`);
    assert.match(ranges.join(" "), /^0-34( 30-34)?$/, where);
    for (const offset of [0, 15, 25]) assert.equal(cluster.read(offset).values[offset], cluster.written[offset], where);
    cluster.assertReadable();
  }
});
