import assert from "node:assert/strict";
import { test } from "node:test";
import { productionParts, runSeed } from "../../src/sim/index.ts";
import { sampleSize } from "../support/variants.ts";
import type { StoryCluster } from "./story/cluster.ts";
import { NO_UNDO } from "./story/options.ts";
import { PER_SEGMENT, storedSegments, TIERED, tieredCluster, untilOffloaded } from "./story/tiers.ts";

interface Work {
  /** Makes the work due on a broker whose offsets 0 to 19 are only remote, and 20 to 29 only local. */
  begin(cluster: StoryCluster): void;
  /** Start offsets of the segments that the store must have afterwards. */
  readonly remaining: readonly number[];
  /** Start of the log afterwards; null if the topic is gone. */
  readonly start: number | null;
}

const WORK: Readonly<Record<string, Work>> = {
  "a copy": { begin: (cluster) => cluster.fill(1), remaining: [0, 10, 20], start: 0 },
  "a deletion by retention": {
    begin: (cluster) => cluster.trySetConfigs({ "retention.bytes": "15000" }),
    remaining: [10],
    start: 10,
  },
  "the deletion of a topic": { begin: (cluster) => cluster.deleteTopic(), remaining: [], start: null },
};

/** Returns a cluster in which the next event begins the round that does the work. */
function beforeWork({ begin }: Work): StoryCluster {
  const cluster = tieredCluster({ properties: NO_UNDO });
  cluster.createTopic("t", [1], TIERED);
  cluster.fill(3 * PER_SEGMENT);
  untilOffloaded(cluster, 20);
  cluster.run(100);
  begin(cluster);
  return cluster;
}

function metadataEnd(cluster: StoryCluster): number {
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
        storedSegments(cluster).map(({ info }) => info.startOffset),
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
function withReplacedStore(): StoryCluster {
  const cluster = tieredCluster({ nodes: 2 });
  cluster.createTopic("t", [1], { ...TIERED, "local.retention.bytes": "-2" });
  cluster.fill(3.5 * PER_SEGMENT);
  cluster.run(2000);
  cluster.setConfigs({ "internal.segment.bytes": "100000" });
  cluster.reassign([2]);
  cluster.untilLeader(2);
  assert.deepEqual([storedSegments(cluster).length, cluster.log().segments.baseOffsets()], [3, [0]]);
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
  assert.equal(storedSegments(undisturbed).length, 1);
  for (let step = first; step <= undisturbed.simulation.eventCount; step += sampleSize(23, 1)) {
    const cluster = withReplacedStore();
    while (cluster.simulation.eventCount < step) cluster.simulation.step();
    cluster.kill(2, step % 3 === 0);
    cluster.restart(2);
    cluster.run(2000);
    cluster.fill(1);
    cluster.setConfigs({ "local.retention.bytes": "1" });
    untilOffloaded(cluster, 35);
    cluster.run(3000);
    const where = `step ${step - first}`;
    // After a restart, the records that were never uploaded may be copied first, on their own.
    const ranges = storedSegments(cluster).map(({ info }) => `${info.startOffset}-${info.endOffset}`);
    assert.match(ranges.join(" "), /^0-34( 30-34)?$/, where);
    for (const offset of [0, 15, 25]) assert.equal(cluster.read(offset).values[offset], cluster.written[offset], where);
    cluster.assertReadable();
  }
});
