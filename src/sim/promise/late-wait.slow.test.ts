import assert from "node:assert/strict";
import { test } from "node:test";
import { productionParts } from "../broker.ts";
import { runScenario } from "../run.ts";
import { scenarioFromSeed } from "../swarm.ts";

test("a wait for a dead node is recognized even if a late controller fences that node 13 s after healing", () => {
  const { violation, counters } = runScenario(scenarioFromSeed(37_166_756), productionParts(), { verbose: false });
  assert.equal(violation, null);
  assert.ok(counters.has("excused: a partition waited for a dead node"), "the seed no longer reaches that wait");
});
