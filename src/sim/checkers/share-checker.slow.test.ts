import assert from "node:assert/strict";
import { test } from "node:test";
import { productionParts } from "../broker.ts";
import { runScenario } from "../run.ts";
import { scenarioFromSeed } from "../swarm.ts";

test("a share partition may forget its locks after an injected error in a delivery, but after no other", () => {
  const { violation, counters } = runScenario(scenarioFromSeed(370_797_715), productionParts(), { verbose: false });
  assert.equal(violation, null);
  const dropped = counters.get("share partition dropped after an injected error") ?? 0;
  assert.ok(dropped > 0, "the seed no longer fails a delivery");
  assert.ok(dropped < (counters.get("injected error contained") ?? 0));
});
