import assert from "node:assert/strict";
import { test } from "node:test";
import { productionParts } from "../broker.ts";
import { runScenario } from "../run.ts";
import { scenarioFromSeed } from "../swarm.ts";

test("no other voter is damaged until one that has missed the founding has fetched the metadata", () => {
  // Node 2 misses the founding of a restored cluster. Its poll ends at 23.8 s, while there is no leader to fetch from.
  const { violation, transcript } = runScenario(scenarioFromSeed(586_701_435), productionParts(), { verbose: true });
  assert.equal(violation, null);
  const text = transcript.join("\n");
  assert.match(text, /fault skipped: 23\.934 s: rot .* node 1/);
  assert.match(text, /FAULT 24\.330 s: wipe .* node 3/);
});
