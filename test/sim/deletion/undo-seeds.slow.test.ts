import assert from "node:assert/strict";
import { test } from "node:test";
import { productionParts, runScenario } from "../../../src/sim/index.ts";
import { again, fault } from "../../../src/sim/planted/focus.ts";
import { scenarioWithoutMoves } from "../../../src/sim/scenario.ts";
import { withTiers } from "../../../src/sim/tiers/tier-plan.ts";
import { withUndo } from "../../../src/sim/undo/undo-run.ts";

const crashing = withUndo(again(7000, (atMs, index) => [fault(atMs, "crash", { a: index })])(scenarioWithoutMoves(1)));

for (const [kind, scenario] of Object.entries({ local: crashing, tiered: withTiers(crashing) })) {
  test(`mistakes on ${kind} topics are undone or purged while leaders crash`, () => {
    const { violation, counters } = runScenario(scenario, productionParts(), { verbose: false });
    assert.equal(violation?.message, undefined);
    assert.ok(counters.has("restored records checked"));
    assert.ok(counters.has("disk searched for purged records"));
  });
}
