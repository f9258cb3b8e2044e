import assert from "node:assert/strict";
import { test } from "node:test";
import { combinations } from "../../storage/testing/combinations.ts";
import { type ReplicaFacts, replicaStanding, STANDING_RULES } from "./replica-standing.ts";

const BOTH = [false, true];
const ALL = combinations<ReplicaFacts>({
  log: ["intact", "damaged", "failed", "absent"],
  directory: ["here", "offline", "gone", "unknown", "lost"],
  isStarting: BOTH,
  isOnlyReplica: BOTH,
  isHeld: BOTH,
  isDiskUsed: BOTH,
  wasWritten: BOTH,
  wasMoved: BOTH,
  isJoining: BOTH,
});

function outcomeOf(facts: ReplicaFacts): string {
  const standing = replicaStanding(facts);
  if (standing === "offline") return "offline";
  const { outdated, minMissingEnd } = STANDING_RULES[standing];
  if ((minMissingEnd ?? 0) > 0) return "waits";
  return facts.log === "damaged" || outdated !== undefined || minMissingEnd !== undefined ? "catches up" : "may lead";
}

function outcomes(given: Partial<ReplicaFacts>): string[] {
  const matching = ALL.filter((each) => JSON.stringify({ ...each, ...given }) === JSON.stringify(each));
  return [...new Set(matching.map(outcomeOf))].sort();
}

test("a replica that is known to have lost records cannot lead", () => {
  assert.deepEqual(outcomes({ log: "absent", wasWritten: true, isJoining: false }), ["catches up", "offline", "waits"]);
  assert.deepEqual(outcomes({ log: "absent", wasMoved: true, isJoining: false }), ["catches up", "offline", "waits"]);
  assert.deepEqual(outcomes({ log: "absent", directory: "gone", isOnlyReplica: false }), ["catches up"]);
  assert.deepEqual(outcomes({ directory: "lost" }), ["catches up", "offline"]);
});

test("a replica that is being added starts as new despite an earlier log, unless the metadata may be outdated", () => {
  const added = { log: "absent", directory: "here", wasWritten: true, isJoining: true } as const;
  assert.deepEqual(outcomes({ ...added, isHeld: false }), ["may lead"]);
  assert.deepEqual(outcomes({ ...added, isHeld: true }), ["catches up"]);
});

test("no empty log replaces one in a failed directory", () => {
  assert.deepEqual(outcomes({ log: "failed" }), ["offline"]);
  for (const directory of ["offline", "unknown"] as const)
    assert.deepEqual(outcomes({ log: "absent", directory }), ["offline"]);
});

test("an intact log and a new replica may lead", () => {
  assert.deepEqual(outcomes({ log: "intact", directory: "here" }), ["may lead"]);
  assert.deepEqual(outcomes({ log: "absent", directory: "here", wasWritten: false, wasMoved: false }), ["may lead"]);
});

test("a log on a disk that has returned catches up, unless nothing can be newer or the metadata may be outdated", () => {
  const returned = { log: "intact", directory: "gone", isStarting: true, isDiskUsed: true } as const;
  assert.deepEqual(outcomes({ ...returned, isOnlyReplica: false, isHeld: false }), ["catches up"]);
  assert.deepEqual(outcomes({ ...returned, isOnlyReplica: true }), ["may lead"]);
  assert.deepEqual(outcomes({ ...returned, isHeld: true }), ["may lead"]);
});

test("an only replica waits for one missing disk of several, and starts empty if all are new", () => {
  const only = { log: "absent", directory: "gone", isStarting: true, isOnlyReplica: true } as const;
  assert.deepEqual(outcomes({ ...only, isDiskUsed: true }), ["waits"]);
  assert.deepEqual(outcomes({ ...only, isDiskUsed: false, wasWritten: false, wasMoved: false }), ["may lead"]);
});
