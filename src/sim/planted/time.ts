import { SkippedTime } from "../../core/base/skipped-time.ts";
import { type Fault, withSkippedTime } from "../scenario.ts";
import { type PlantedBug, replaceMethod } from "./plant.ts";

/** Faults that skip five hours and then, 20 s later, five more minutes. */
const TWO_SKIPS: readonly Fault[] = [
  { atMs: 10_000, kind: "skip-time", target: "node", node: 0, durationMs: 0, a: 300, b: 0 },
  { atMs: 30_000, kind: "skip-time", target: "node", node: 0, durationMs: 0, a: 5, b: 0 },
];

/**
 * Clients do not know that a test skipped time. With this bug, their timestamps are used unchanged,
 * so all records after the skip seem old, and the next retention check deletes them.
 */
export const SKIPPED_TIME_AGES_NEW_RECORDS: PlantedBug = {
  name: "skipped-time-ages-new-records",
  what: "the age of a record includes time that was skipped before it was written",
  invariants: [29],
  within: 5,
  focus: (scenario) => withSkippedTime({ ...scenario, faults: [] }, TWO_SKIPS),
  plant: () => replaceMethod(SkippedTime, "clusterTimeOf", () => (timestamp: number) => timestamp),
};
