import assert from "node:assert/strict";
import type { TestContext } from "node:test";
import { explore } from "./explore.ts";
import {
  followersCatchUp,
  hasCompleteElr,
  hasCompleteLeader,
  type Invariant,
  keepsRecords,
  keepsWitnessedRecords,
  waitsOnlyAsDocumented,
} from "./invariants.ts";
import type { Bounds } from "./steps.ts";

export interface Search extends Bounds {
  readonly name: string;
}

const ALWAYS: readonly Invariant[] = [keepsWitnessedRecords, followersCatchUp];
const PROMISED: readonly Invariant[] = [
  keepsRecords,
  hasCompleteLeader,
  hasCompleteElr,
  waitsOnlyAsDocumented,
  ...ALWAYS,
];

export const CONFIGS: Search = {
  name: "two changes of the minimum ISR",
  records: 1,
  faults: 2,
  operations: 2,
  without: /crash|damage|old copy|takes over|unregistered/,
};

export const AHEAD: Search = { name: "followers that fetch ahead", records: 1, faults: 1, fetchesAhead: true };

/** The searches of the gate, cheapest first. */
export const SMALL_SEARCHES: readonly Search[] = [
  { name: "conflicting logs", records: 2, faults: 3, without: /crash|stop|takes over/ },
  { name: "a reverted snapshot", records: 1, faults: 1, beyond: "reverts after a clean stop", without: /crash/ },
  { name: "one outage", records: 1, faults: 1, hasDelays: true },
  AHEAD,
  CONFIGS,
  { name: "an operator in one outage", records: 1, faults: 1, hasDelays: true, operations: 1 },
  { name: "two faults", records: 1, faults: 2 },
];

export const LARGE_SEARCHES: readonly Search[] = [
  { name: "two records that are fetched ahead", records: 2, faults: 1, hasDelays: true, fetchesAhead: true },
  { name: "two faults while followers fetch ahead", records: 1, faults: 2, fetchesAhead: true },
  { name: "two records and an operator", records: 2, faults: 1, hasDelays: true, operations: 1 },
  { name: "two faults and an operator", records: 1, faults: 2, operations: 1 },
  { name: "two records and two faults", records: 2, faults: 2 },
];

export function invariantsOf({ beyond }: Search): readonly Invariant[] {
  return beyond === undefined ? PROMISED : ALWAYS;
}

export function assertNoViolation(t: TestContext, search: Search): void {
  const { states, violation } = explore(search, invariantsOf(search));
  t.diagnostic(`${search.name}: ${states} states`);
  assert.ok(violation === "", violation);
}
