import type { Fault, Scenario } from "../scenario.ts";

/** Changes a scenario so that the conditions of a rare bug occur often. */
export type Focus = (scenario: Scenario) => Scenario;

export function fault(atMs: number, kind: Fault["kind"], more: Partial<Fault> = {}): Fault {
  return { atMs, kind, target: "leader", node: 0, durationMs: 500, a: 0, b: 0, ...more };
}

/** Returns the faults of `round` at every multiple of `everyMs` within the period of faults. */
export function repeated(
  { chaosFromMs, chaosToMs }: Scenario,
  everyMs: number,
  round: (atMs: number, index: number) => Fault[],
): Fault[] {
  const count = Math.floor((chaosToMs - chaosFromMs) / everyMs);
  return Array.from({ length: count }, (_, index) => round(chaosFromMs + index * everyMs, index)).flat();
}

/** Returns a focus with only these faults, on one replicated partition with small segments. */
export function only(...faults: Fault[]): Focus {
  return (scenario) => ({
    ...scenario,
    topics: [{ name: "t0", partitions: 1, replicationFactor: 3, minInsync: 2 }],
    segmentBytes: 4096,
    groups: [],
    streamsGroup: undefined,
    transactions: null,
    restore: undefined,
    faults,
  });
}

/** Like `only`, but repeats the faults of `round` and also applies `changes`. */
export function again(
  everyMs: number,
  round: (atMs: number, index: number) => Fault[],
  changes: Partial<Scenario> = {},
): Focus {
  return (scenario) => ({ ...only(...repeated(scenario, everyMs, round))(scenario), ...changes });
}

/** Leaders take records that no follower gets, and want to shrink their ISR before they are replaced. */
export const isolatedLeaders: Focus = again(
  10_000,
  (atMs) => [fault(atMs, "isolate-from-peers", { durationMs: 8000 })],
  {
    setsTimeouts: true,
    heartbeatMs: 500,
    sessionMs: 4000,
    replicaLagMs: 1500,
  },
);
