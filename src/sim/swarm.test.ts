import assert from "node:assert/strict";
import { test } from "node:test";
import { EXCLUDED_PAIRS, MetPairs } from "./feature-pairs.ts";
import { scenarioFromSeed } from "./swarm.ts";

test("seeds cover both time skips and cluster restores", () => {
  const kinds = new Set<string>();
  for (let seed = 1; seed <= 1000; seed++) {
    const { faults, restore } = scenarioFromSeed(seed);
    kinds.add(`${faults.some(({ kind }) => kind === "skip-time")} ${restore !== undefined}`);
  }
  assert.deepEqual([...kinds].sort(), ["false false", "false true", "true false", "true true"]);
});

test("seeds combine each pair of features, on one to five nodes", () => {
  const scenarios = Array.from({ length: 1000 }, (_, seed) => scenarioFromSeed(seed));
  const features = [
    "compaction",
    "transactions",
    "shareGroup",
    "streamsGroup",
    "tiers",
    "hasUndo",
    "hasDirectoryMoves",
    "hasJournalFaults",
    "hasServeDefaults",
    "hasAdminTools",
    "hasLogins",
  ] as const;
  for (const one of features) {
    for (const other of features)
      assert.ok(
        scenarios.some((each) => each[one] && each[other]),
        `${one} with ${other}`,
      );
    assert.ok(
      scenarios.some((each) => each[one] && each.faults.some(({ kind }) => kind === "death")),
      one,
    );
    assert.equal(new Set(scenarios.filter((each) => each[one]).map(({ nodeCount }) => nodeCount)).size, 5, one);
  }
});

test("each pair of features and faults is drawn, unless it is excluded with a reason", () => {
  const pairs = new MetPairs();
  for (let seed = 1; seed <= 5000; seed++) pairs.addDraw(scenarioFromSeed(seed));
  assert.deepEqual(
    pairs.missing(),
    EXCLUDED_PAIRS.map(({ pair }) => pair),
  );
});

test("a batch reports a pair unless both of its features have happened in one run", () => {
  const pairs = new MetPairs();
  const run = (...events: string[]) => pairs.addRun(new Map(events.map((event) => [event, 1])));
  const isReported = () => pairs.describe().some((line) => /^ {2}tiers \+ .*a dead node/.test(line));
  run("segment uploaded", "faults skipped");
  run("fault: death");
  assert.ok(isReported());
  run("segment uploaded", "fault: death");
  assert.ok(!isReported());
});

test("an option gives every seed its feature", () => {
  for (let seed = 1; seed <= 50; seed++) {
    const scenario = scenarioFromSeed(seed, {
      isTiered: true,
      hasUndo: true,
      hasJournalFaults: true,
      hasDirectoryMoves: true,
    });
    assert.ok(scenario.tiers && scenario.hasUndo && scenario.hasJournalFaults && scenario.hasDirectoryMoves);
  }
});

test("seeds cover default and configured timeouts, with and without transactions", () => {
  const kinds = new Set<string>();
  for (let seed = 1; seed <= 100; seed++) {
    const { setsTimeouts, transactions } = scenarioFromSeed(seed);
    kinds.add(`${setsTimeouts} ${transactions !== null}`);
  }
  assert.deepEqual([...kinds].sort(), ["false false", "false true", "true false", "true true"]);
});
