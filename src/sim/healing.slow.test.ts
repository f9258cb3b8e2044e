import assert from "node:assert/strict";
import { test } from "node:test";
import { productionParts } from "./broker.ts";
import { runScenario } from "./run.ts";
import { scenarioFromSeed } from "./swarm.ts";

test("a node whose shutdown ends after healing is started again, whatever other faults had planned for it", () => {
  const { violation, transcript } = runScenario(scenarioFromSeed(286_649_003), productionParts(), { verbose: true });
  assert.equal(violation, null);
  assert.match(transcript.join("\n"), /HEAL: .*node 1 is down: The node was shut down.*start node 1/s);
});
