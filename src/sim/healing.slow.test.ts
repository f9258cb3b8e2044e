import assert from "node:assert/strict";
import { test } from "node:test";
import { productionParts } from "./broker.ts";
import { FaultInjector } from "./faults.ts";
import { runScenario } from "./run.ts";
import { type Fault, scenarioWithoutMoves } from "./scenario.ts";

test("a node whose shutdown ends after healing is started again, whatever other faults had planned for it", (t) => {
  const { heal } = FaultInjector.prototype;
  t.mock.method(FaultInjector.prototype, "heal", function afterPlannedRestart(this: FaultInjector) {
    this["restartAfter"](this["world"].nodes[0], 0);
    heal.call(this);
  });
  const scenario = scenarioWithoutMoves(1);
  const atMs = scenario.chaosToMs - 1;
  const shutdown: Fault = { atMs, kind: "shutdown", target: "node", node: 0, durationMs: 8000, a: 0, b: 0 };
  const { violation, transcript } = runScenario({ ...scenario, faults: [shutdown] }, productionParts(), {
    verbose: true,
  });
  assert.equal(violation, null);
  assert.match(transcript.join("\n"), /HEAL: .*node 1 is down: The node was shut down.*start node 1/s);
});
