// Lists the ways that a record can take through the program. Each may have its own code, and so needs its own faults.

import type { RecordKind } from "../inputs/record-maker.ts";
import type { Plan } from "../plan/plan.ts";
import type { ScenarioName } from "../report.ts";

/** The records of one input and template, and one of the outputs that each of them has. */
export interface Path {
  readonly kind: RecordKind;
  /** Position among a record's outputs, starting at 1. */
  readonly output: number;
  readonly label: string;
}

/** One run of a scenario. */
export interface Experiment {
  readonly name: ScenarioName;
  /** The path that gets the fault; null for the records of all paths together. */
  readonly path: Path | null;
}

/** Number of paths that get faults of their own, which limits the duration of a run. */
export const MAX_PATHS = 16;

/** Whether a scenario's fault hits all records, only those that are handled first, or only one of their outputs. */
const REACH: Readonly<Record<ScenarioName, "all" | "record" | "output">> = {
  baseline: "all",
  "first-batch-fails": "output",
  "send-fails": "output",
  "kill-after-commit": "output",
  "kill-before-commit": "record",
  "idle-restart": "all",
  "busy-stop": "output",
  zombie: "record",
  "slow-handler": "record",
  "dependency-down": "record",
  "write-fails": "record",
  "kill-during-write": "record",
  "response-lost": "record",
  "long-outage": "output",
  "leader-dies": "output",
  "aborted-input": "all",
  "rolling-deploy": "all",
  poison: "all",
  "dead-letter-fails": "all",
};

/** Returns the paths for the number of outputs of each kind of record. All first outputs come before any second one. */
export function pathsOf(plan: Plan, outputCounts: ReadonlyMap<RecordKind, number>): Path[] {
  // The single writes to a file or store cannot be told apart.
  const isSeparable = plan.outputTopic !== null || plan.outputHttp !== undefined;
  const paths = [...outputCounts].flatMap(([kind, count]) => {
    const length = isSeparable ? count : Math.min(1, count);
    return Array.from({ length }, (_, at): Path => {
      const label = length > 1 ? `output ${at + 1} of ${kind.label}` : kind.label;
      return { kind, output: at + 1, label };
    });
  });
  return paths.sort((a, b) => a.output - b.output);
}

/** Returns the runs of a scenario. The last one mixes all paths, because one handler may commit another's records. */
export function experimentsOf(name: ScenarioName, paths: readonly Path[]): Experiment[] {
  const own = paths
    .slice(0, MAX_PATHS)
    .filter(({ output }) => REACH[name] === "output" || (REACH[name] === "record" && output === 1))
    .map((path) => (REACH[name] === "record" ? { ...path, label: path.kind.label } : path));
  if (own.length <= 1) return [{ name, path: null }];
  const isMixable = own.some(({ kind }) => kind !== own[0].kind);
  return [...own, ...(isMixable ? [null] : [])].map((path) => ({ name, path }));
}
