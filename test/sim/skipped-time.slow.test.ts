import assert from "node:assert/strict";
import { test } from "node:test";
import type { RecordPorts } from "../../src/admin/client/client-runtime.ts";
import { recordsIn } from "../../src/admin/records/fetch-records.ts";
import { productionParts, runScenario } from "../../src/sim/index.ts";
import { SIM_CODECS } from "../../src/sim/ports.ts";
import { type Fault, scenarioWithoutMoves, withSkippedTime } from "../../src/sim/scenario.ts";
import { withCompaction } from "../../src/sim/scenario-compaction.ts";
import { StoryCluster } from "./story/cluster.ts";
import { NOT_DURABLE } from "./story/options.ts";

const DAY_MINUTES = 24 * 60;

for (const seed of [2, 3]) {
  test(`seed ${seed}: all invariants hold when time skips of two and eight days are mixed with other faults`, () => {
    const scenario = withCompaction(scenarioWithoutMoves(seed));
    const stepMs = Math.floor((scenario.chaosToMs - scenario.chaosFromMs) / 3);
    const skips = [2, 8].map((days, index): Fault => {
      const atMs = scenario.chaosFromMs + (index + 1) * stepMs;
      return { atMs, kind: "skip-time", target: "node", node: 0, durationMs: 0, a: days * DAY_MINUTES, b: 0 };
    });
    const { violation, counters } = runScenario(withSkippedTime(scenario, skips), productionParts(), {
      verbose: false,
    });
    assert.equal(violation, null);
    assert.ok(counters.has("due work done after a skip"));
  });
}

test("tombstones removed from all replicas by an eight-day time skip do not reappear after a power loss", () => {
  const cluster = new StoryCluster({ properties: NOT_DURABLE }).boot();
  cluster.createTopic("prices", { partitions: 1 }, { "cleanup.policy": "compact" });
  cluster.run(1000);
  cluster.write("1", { topic: "prices", key: "tea" });
  cluster.write(null, { topic: "prices", key: "tea" });
  cluster.write("2", { topic: "prices", key: "milk" });
  cluster.run(1000);
  const offsetsOn = (broker: number): number[] => {
    const { records } = cluster.fetch(0, { topic: "prices", broker });
    return recordsIn(records, 0, 10, SIM_CODECS as RecordPorts).records.map(({ offset }) => offset);
  };
  assert.deepEqual(offsetsOn(cluster.leaderOf("prices")), [0, 1, 2]);

  cluster.skipTime(8 * DAY_MINUTES * 60_000);
  assert.deepEqual(cluster.ids.map(offsetsOn), [[2], [2], [2]]);

  cluster.cutPower();
  cluster.boot(30_000);
  cluster.run(5000);
  assert.deepEqual(cluster.ids.map(offsetsOn), [[2], [2], [2]]);
});
