import assert from "node:assert/strict";
import { test } from "node:test";
import { PLANTED_BUGS, type Scenario, scenarioFromSeed } from "../../src/sim/index.ts";
import { Verdict } from "../../src/sim/judge/judge.ts";
import { type Focus, isolatedLeaders } from "../../src/sim/planted/focus.ts";
import { runWithJudgeAlone } from "./judge-alone.ts";

const unchanged: Focus = (scenario) => scenario;

/** Otherwise the other replicas repair the loss before a client can see it. */
const oneReplica: Focus = (scenario) => ({
  ...scenario,
  topics: [{ name: "t0", partitions: 3, replicationFactor: 1, minInsync: 1 }],
});

/** The planted bugs that lose records for clients, with what they need for that besides their own focus. */
const LOSSES: Record<string, Focus> = {
  "ack-before-high-watermark": isolatedLeaders,
  "isr-shrunk-before-the-controller-agrees": unchanged,
  "leader-epoch-ignored-in-fetch": unchanged,
  "min-isr-change-elects-stale-replica": unchanged,
  "journal-freed-before-its-logs-are-synced": unchanged,
  "journal-skipped-after-a-remount": oneReplica,
  "switch-before-sync": oneReplica,
  "switch-without-last-records": oneReplica,
  "aborted-record-replaces-committed": unchanged,
  "skipped-time-ages-new-records": unchanged,
  // The second consumer also reads from followers.
  "own-config-deletes": (scenario) => ({ ...scenario, consumers: 2 }),
  "outdated-config-deletes": unchanged,
  "full-disk-moves-start": unchanged,
  "missing-first-segment-accepted": unchanged,
  "gap-skipped-by-a-reader": unchanged,
  "batch-header-trusted": unchanged,
  "started-copy-counts": unchanged,
  "copies-counted-twice": unchanged,
};

/** A focus expects three nodes, and no other client that changes the cluster. */
function fitsAnyFocus(scenario: Scenario): boolean {
  const features = [
    "operator",
    "growth",
    "tiers",
    "hasUndo",
    "hasMoves",
    "hasDirectoryMoves",
    "hasRetention",
    "hasAdminTools",
  ] as const;
  return scenario.nodeCount === 3 && features.every((feature) => !scenario[feature]);
}

/** The first or second one usually finds a bug. */
const SCENARIOS = Array.from({ length: 200 }, (_, index) => scenarioFromSeed(index + 1)).filter(fitsAnyFocus);

for (const [name, expose] of Object.entries(LOSSES))
  test(`the judge alone finds the records that a planted bug loses: ${name}`, (t) => {
    const bug = PLANTED_BUGS.find((each) => each.name === name);
    assert.ok(bug !== undefined);
    t.after(bug.plant());
    const focus = bug.focus ?? unchanged;
    assert.ok(SCENARIOS.some((scenario) => runWithJudgeAlone(expose(focus(scenario))) instanceof Verdict));
  });

test("the judge alone accepts a run without a bug", () => {
  assert.equal(runWithJudgeAlone(isolatedLeaders(SCENARIOS[0])), null);
});
