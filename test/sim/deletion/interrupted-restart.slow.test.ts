import assert from "node:assert/strict";
import { test } from "node:test";
import { TIERED, tieredCluster, untilOffloaded } from "../story/tiers.ts";

/** Times after the skip, in ms, which fall between its steps: inventory, segments, snapshot and inventory again. */
const DELAYS_MS = [0, 0.5, 1, 2, 4, 11, 21];

/** Returns the damage that a follower reports after a crash; "none" if it reports none. */
function damageAfterCrash(delayMs: number, powerLost: boolean): string {
  const cluster = tieredCluster({ nodes: 3 });
  cluster.createTopic("t", [1, 2, 3], TIERED);
  cluster.fill(25);
  untilOffloaded(cluster, 20, 3);
  cluster.shutdown(3);
  cluster.fill(20);
  untilOffloaded(cluster, 40);
  cluster.start(3);
  const deadlineMs = cluster.nowMs + 20_000;
  while (cluster.node(3).logs?.log("t", 0)?.appendEndOffset !== 40) {
    assert.ok(cluster.nowMs < deadlineMs, "node 3 skips the records");
    cluster.simulation.step();
  }
  cluster.run(delayMs);
  cluster.kill(3, powerLost);
  cluster.restart(3);
  cluster.until(() => cluster.partition().isr.includes(3), 20_000, "node 3 is in sync");
  cluster.run(500);
  cluster.assertReadable(0, 3);
  return /A log is damaged.*detail=(.*)/.exec(cluster.transcript(2000))?.[1] ?? "none";
}

for (const powerLost of [false, true]) {
  test(`a follower that ${powerLost ? "loses power" : "is killed"} while it skips offloaded records finds no damage`, () => {
    const found = DELAYS_MS.map((delayMs) => `${delayMs} ms: ${damageAfterCrash(delayMs, powerLost)}`);
    assert.deepEqual(
      found.filter((each) => !each.endsWith("none")),
      [],
    );
  });
}
