import assert from "node:assert/strict";
import { test } from "node:test";
import { alterConfigs } from "../../src/admin/configs.ts";
import { startMoves, throttleRunningMoves } from "../../src/admin/reassignments/execution.ts";
import { removeThrottles } from "../../src/admin/reassignments/throttles.ts";
import {
  THROTTLE_CONFIGS,
  THROTTLE_SIDES,
  type ThrottleSide,
} from "../../src/core/replication/throttles/replication-throttles.ts";
import { productionParts, runScenario } from "../../src/sim/index.ts";
import { scenarioWithoutMoves, withMoves } from "../../src/sim/scenario.ts";
import { sample } from "../support/variants.ts";
import { fillPartitions, isMoving, movesCluster, ONE_IN_SYNC, recordsOn } from "./moves.ts";
import type { StoryCluster } from "./story/cluster.ts";

/** Starts a cluster whose topic `t` has `count` partitions, on the brokers that `replicasOf` returns. */
function withTopic(count: number, replicasOf: (partition: number) => number[] = () => [2, 3]): StoryCluster {
  const cluster = movesCluster();
  cluster.createTopic(
    "t",
    Array.from({ length: count }, (_, partition) => replicasOf(partition)),
    ONE_IN_SYNC,
  );
  return cluster;
}

function throttle(cluster: StoryCluster, side: ThrottleSide, rate: number, list = "*"): Promise<void> {
  return cluster.admin(async (admin) => {
    await alterConfigs(admin, { type: "broker", name: "" }, [
      { name: THROTTLE_CONFIGS[side].rate, value: String(rate) },
    ]);
    await alterConfigs(admin, { type: "topic", name: "t" }, [{ name: THROTTLE_CONFIGS[side].replicas, value: list }]);
  });
}

/** Starts to copy `t` to more brokers, with a throttle on one side or on both. */
async function grow(
  cluster: StoryCluster,
  side: ThrottleSide | "both",
  rate: number | null,
  added = [4],
): Promise<void> {
  if (side !== "both" && rate !== null) await throttle(cluster, side, rate);
  const moves = cluster
    .partitions("t")
    .map(({ index, replicas }) => ({ topic: "t", partition: index, before: replicas, after: [...replicas, ...added] }));
  await cluster.admin((admin) => startMoves(admin, moves, side === "both" ? rate : null));
}

function untilMoved(cluster: StoryCluster): number {
  return cluster.until(() => !isMoving(cluster, "t"), 200_000, "the move ends");
}

function assertRate(bytes: number, ms: number, rate: number): void {
  const ratio = (bytes * 1000) / ms / rate;
  assert.ok(Math.abs(ratio - 1) <= 0.1, `${bytes} bytes in ${ms} ms are ${ratio.toFixed(2)} times the rate`);
}

const LOADS = [
  { rate: 2000, partitions: 1, batches: 200, batchBytes: 100 },
  { rate: 10_000, partitions: 3, batches: 12, batchBytes: 20_000 },
  { rate: 100_000, partitions: 100, batches: 3, batchBytes: 5000 },
  { rate: 2_000_000, partitions: 4, batches: 8, batchBytes: 900_000 },
];

for (const side of [...THROTTLE_SIDES, "both"] as const) {
  for (const { rate, partitions, batches, batchBytes } of side === "both" ? LOADS : sample(LOADS)) {
    test(`${side}: ${partitions} partitions with batches of ${batchBytes} bytes move at ${rate} bytes/s`, async () => {
      const cluster = withTopic(partitions);
      const bytes = fillPartitions(cluster, "t", batches, batchBytes);
      await grow(cluster, side, rate);
      const halfMs = cluster.until(
        () => recordsOn(cluster, 4, "t") > (partitions * batches) / 2,
        100_000,
        "half is copied",
      );
      assertRate(bytes / 2, halfMs, rate);
      assertRate(bytes, halfMs + untilMoved(cluster), rate);
      assert.equal(recordsOn(cluster, 4, "t"), partitions * batches);
      assert.equal(
        side === "leader"
          ? cluster.node(2).replicas?.throttles.leader.totalBytes
          : cluster.node(4).replicas?.throttles.follower.totalBytes,
        bytes,
      );
    });
  }

  test(`${side}: a move keeps its rate when the leader is killed`, async () => {
    const cluster = withTopic(4);
    const bytes = fillPartitions(cluster, "t", 50, 10_000);
    await grow(cluster, side, 100_000);
    cluster.run(7000);
    cluster.kill(2);
    assertRate(bytes, 7000 + untilMoved(cluster), 100_000);
    assert.equal(recordsOn(cluster, 4, "t"), 200);
  });

  test(`${side}: producers never wait for a throttled move, and their records count against its rate`, async () => {
    const cluster = withTopic(2);
    // The new replicas share their fetches with this topic.
    cluster.createTopic("busy", [[2, 4]], ONE_IN_SYNC);
    let bytes = fillPartitions(cluster, "t", 25, 30_000);
    await grow(cluster, side, 100_000);
    const startMs = cluster.nowMs;
    while (isMoving(cluster, "t") && cluster.nowMs < startMs + 60_000) {
      const sentMs = cluster.nowMs;
      // The leader sends each new record to two followers.
      bytes += fillPartitions(cluster, "t", 1, 500) * (side === "follower" ? 1 : 2);
      fillPartitions(cluster, "busy", 1, 5000);
      assert.ok(cluster.nowMs - sentMs < 20, `three acknowledgements took ${cluster.nowMs - sentMs} ms`);
      cluster.run(100);
    }
    assertRate(bytes, cluster.nowMs - startMs, 100_000);
  });
}

test("all followers share a leader's rate", async () => {
  const cluster = withTopic(3);
  const bytes = fillPartitions(cluster, "t", 30, 10_000);
  await grow(cluster, "both", 100_000, [4, 5]);
  assertRate(2 * bytes, untilMoved(cluster), 100_000);
});

test("all leaders share a follower's rate", async () => {
  const cluster = withTopic(3, (partition) => [[2, 3, 5][partition]]);
  const bytes = fillPartitions(cluster, "t", 60, 10_000);
  await grow(cluster, "both", 100_000);
  assertRate(bytes, untilMoved(cluster), 100_000);
});

test("a new rate applies at once and survives a restart, and removing it ends the move", async () => {
  const cluster = withTopic(1);
  const batchBytes = fillPartitions(cluster, "t", 300, 10_000) / 300;
  await grow(cluster, "both", 1024);
  cluster.run(1000);
  await cluster.admin((admin) => throttleRunningMoves(admin, "t", 100_000));
  for (const restarted of [[], [2, 3, 4]]) {
    for (const id of restarted) cluster.shutdown(id);
    for (const id of restarted) cluster.start(id);
    cluster.untilReady();
    const before = recordsOn(cluster, 4, "t");
    cluster.run(10_000);
    assertRate((recordsOn(cluster, 4, "t") - before) * batchBytes, 10_000, 100_000);
  }
  await cluster.admin((admin) => removeThrottles(admin, null));
  assert.ok(untilMoved(cluster) < 500);
});

test("a rate of 0 stops a move, but not the in-sync replicas, even under a new leader", async () => {
  const cluster = withTopic(1, () => [2, 3, 5]);
  fillPartitions(cluster, "t", 1, 100);
  await throttle(cluster, "leader", 0);
  await grow(cluster, "follower", 0);
  cluster.shutdown(2);
  cluster.run(2000);
  const startMs = cluster.nowMs;
  fillPartitions(cluster, "t", 10, 100_000);
  assert.ok(cluster.nowMs - startMs < 100);
  assert.deepEqual(
    [3, 4, 5].map((id) => recordsOn(cluster, id, "t")),
    [11, 0, 11],
  );
});

test("a broker throttles only the partitions that are listed with its own id", async () => {
  const cluster = withTopic(3);
  fillPartitions(cluster, "t", 1, 100);
  await throttle(cluster, "leader", 0, "0:2, 2:4");
  await throttle(cluster, "follower", 0, "1:4, 2:2");
  await grow(cluster, "both", null);
  cluster.run(2000);
  assert.deepEqual(
    cluster.partitions("t").map(({ isr }) => isr.includes(4)),
    [false, false, true],
  );
});

test("all invariants hold when reassignments and throttles are mixed with faults", () => {
  const { violation, counters } = runScenario(withMoves(scenarioWithoutMoves(2)), productionParts(), {
    verbose: false,
  });
  assert.equal(violation, null);
  for (const name of ["partition reassigned", "replica moved back", "replication throttled"])
    assert.ok(counters.has(name), name);
});

/** Seeds with several faults that damage files. */
const DAMAGING_SEEDS = [45, 105, 50, 51, 67, 81, 97, 111, 124, 135];

for (const seed of sample(DAMAGING_SEEDS, 2)) {
  test(`all invariants hold when a disk is damaged while partitions move (seed ${seed})`, () => {
    const scenario = { ...scenarioWithoutMoves(seed), hasMoves: true, groups: [], transactions: null };
    const { violation, counters } = runScenario(scenario, productionParts(), { verbose: false });
    assert.equal(violation, null);
    assert.ok(counters.has("partition reassigned"));
    assert.ok([...counters.keys()].some((name) => /^files damaged|^fault: wipe/.test(name)));
  });
}
