import type { Violation } from "./checkers/violation.ts";
import { formatLine } from "./log-ring.ts";
import type { Scenario } from "./scenario.ts";
import { type ForcedFeatures, scenarioFromSeed } from "./swarm.ts";
import { World, type WorldParts } from "./world.ts";

/** Result of a simulated run. */
export interface SeedResult {
  readonly scenario: Scenario;
  readonly violation: Violation | null;
  readonly traceHash: string;
  readonly events: number;
  readonly simulatedMs: number;
  readonly acknowledged: number;
  readonly faults: number;
  readonly counters: ReadonlyMap<string, number>;
  /** Number of records that the judge found at the end ("found"), and that it excused for each reason. */
  readonly records?: ReadonlyMap<string, number>;
  /** Last log lines; empty unless the run failed or was verbose. */
  readonly transcript: readonly string[];
}

export interface RunOptions extends ForcedFeatures {
  /** Whether to keep debug lines and a longer transcript. */
  readonly verbose: boolean;
}

export function runScenario(scenario: Scenario, parts: WorldParts, options: RunOptions): SeedResult {
  const world = new World(scenario, parts, options.verbose);
  const violation = world.run();
  return {
    scenario,
    violation,
    traceHash: world.simulation.trace.hex(),
    events: world.simulation.eventCount,
    simulatedMs: world.simulation.nowUs / 1000,
    acknowledged: world.workload.acknowledged,
    faults: world.faults.applied,
    counters: world.counters,
    records: world.judge.tally(),
    transcript: violation !== null || options.verbose ? world.ring.all().map(formatLine) : [],
  };
}

/**
 * Runs the seed, then repeats the run if `repeats` returns true for the first result.
 * `deterministic` is false if the two runs differ, in which case their results cannot be trusted.
 */
export function runSeed(
  seed: number,
  parts: WorldParts,
  options: RunOptions,
  repeats: (first: SeedResult) => boolean = () => true,
): SeedResult & { deterministic: boolean } {
  const scenario = scenarioFromSeed(seed, options);
  const first = runScenario(scenario, parts, options);
  if (!repeats(first)) return { ...first, deterministic: true };
  const second = runScenario(scenario, parts, options);
  return { ...first, deterministic: first.traceHash === second.traceHash && first.events === second.events };
}

/**
 * Returns whether a run was long enough and had enough acknowledged batches and faults to be
 * meaningful.
 */
export function meetsMinimum(result: SeedResult): boolean {
  return result.simulatedMs >= 60_000 && result.acknowledged >= 500 && result.faults >= 5;
}

/**
 * Shrinks a failing scenario, and returns the result of the simplest variant found that still
 * breaks the same invariant. Removes faults first, then groups, producers, consumers and topics.
 * `budget` limits the number of runs.
 */
export function shrink(scenario: Scenario, parts: WorldParts, invariant: number, budget: number): SeedResult {
  const options = { verbose: true };
  let best = runScenario(scenario, parts, options);
  const stillFails = (candidate: Scenario): boolean => {
    if (budget-- <= 0) return false;
    const result = runScenario(candidate, parts, options);
    if (result.violation === null || result.violation.invariant !== invariant) return false;
    best = result;
    return true;
  };
  let current = scenario;
  for (let size = Math.ceil(current.faults.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    for (let at = 0; at < current.faults.length && budget > 0;) {
      const faults = current.faults.slice(0, at).concat(current.faults.slice(at + size));
      const candidate = { ...current, faults };
      if (stillFails(candidate)) current = candidate;
      else at += size;
    }
  }
  const simpler = simplerGroups(current.groups).find((groups) => stillFails({ ...current, groups }));
  if (simpler !== undefined) current = { ...current, groups: simpler };
  for (const group of ["shareGroup", "streamsGroup"] as const)
    if (current[group] !== undefined && stillFails({ ...current, [group]: undefined }))
      current = { ...current, [group]: undefined };
  for (const producers of [1, 2]) {
    if (producers < current.producers && stillFails({ ...current, producers })) {
      current = { ...current, producers };
      break;
    }
  }
  if (current.consumers > 0 && stillFails({ ...current, consumers: 0 })) current = { ...current, consumers: 0 };
  if (current.topics.length > 1) {
    for (const topic of current.topics) {
      if (stillFails({ ...current, topics: [topic] })) break;
    }
  }
  return best;
}

/**
 * Returns simpler variants of the consumer groups: no groups, a single group, or all groups without
 * member faults.
 */
function simplerGroups(groups: Scenario["groups"]): Scenario["groups"][] {
  if (groups.length === 0) return [];
  const withoutFaults = groups.map((group) => ({ ...group, faults: [] }));
  return groups.length === 1 ? [[], withoutFaults] : [[], [groups[0]], [groups[1]], withoutFaults];
}
