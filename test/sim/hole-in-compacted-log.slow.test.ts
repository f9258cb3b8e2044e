import assert from "node:assert/strict";
import { test } from "node:test";
import { productionParts } from "../../src/sim/broker.js";
import { runScenario } from "../../src/sim/run.js";
import { scenarioFromSeed } from "../../src/sim/swarm.js";

// A segment of a compacted log is missing. The leader supplies its first batches, but the later ones have other epochs
// than an outdated inventory names. The replica truncates its log and crashes, and leads afterwards.
test("a repair that fails in the middle of a hole fetches the log again from the start of that hole", () => {
  const { violation, transcript } = runScenario(scenarioFromSeed(37_166_213), productionParts(), { verbose: true });
  assert.equal(violation, null);
  const damage = transcript.find((line) => /topic=t1 partition=2 offset=\d+ reason=bad bytes/.test(line));
  assert.match(damage ?? "the seed no longer reaches that repair", /offset=47 .*00047\.log is incomplete/);
});
