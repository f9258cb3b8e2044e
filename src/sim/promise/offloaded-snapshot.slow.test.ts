import assert from "node:assert/strict";
import { test } from "node:test";
import { productionParts } from "../broker.ts";
import { runScenario } from "../run.ts";
import { scenarioFromSeed } from "../swarm.ts";

test("an offloaded segment that a power failure brings back still has its producer snapshot", () => {
  // Node 3 offloads a segment at 19.5 s, and takes a checkpoint while the inventory still lists that segment.
  const { violation } = runScenario(scenarioFromSeed(107_370_520), productionParts(), { verbose: false });
  assert.equal(violation, null);
});
