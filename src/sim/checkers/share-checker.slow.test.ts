import assert from "node:assert/strict";
import { test } from "node:test";
import { productionParts } from "../broker.ts";
import { PLACE_NAMES } from "../injected-errors.ts";
import { again, fault } from "../planted/focus.ts";
import { runScenario } from "../run.ts";
import { scenarioWithoutMoves } from "../scenario.ts";

const failingTimers = again(
  4000,
  (atMs) => [fault(atMs, "throw", { a: PLACE_NAMES.indexOf("timer"), durationMs: 4000 })],
  { shareGroup: { members: 3, faults: [] }, batchesPerSecond: 30 },
);

test("a share partition may forget its locks after an injected error in a delivery, but after no other", () => {
  let [dropped, contained] = [0, 0];
  // Few of the errors hit a delivery.
  for (let seed = 1; seed <= 20 && dropped === 0; seed++) {
    const scenario = failingTimers(scenarioWithoutMoves(seed));
    const { violation, counters } = runScenario(scenario, productionParts(), { verbose: false });
    assert.equal(violation, null);
    dropped += counters.get("share partition dropped after an injected error") ?? 0;
    contained += counters.get("injected error contained") ?? 0;
  }
  assert.ok(dropped > 0, "no seed fails a delivery");
  assert.ok(dropped < contained);
});
