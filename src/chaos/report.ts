/** Name of a scenario. Scenarios run in this order. */
export type ScenarioName =
  | "baseline"
  | "first-batch-fails"
  | "send-fails"
  | "kill-after-commit"
  | "kill-before-commit"
  | "idle-restart"
  | "busy-stop"
  | "zombie"
  | "slow-handler"
  | "dependency-down"
  | "write-fails"
  | "kill-during-write"
  | "response-lost"
  | "long-outage"
  | "leader-dies"
  | "aborted-input"
  | "rolling-deploy"
  | "poison"
  | "dead-letter-fails";

export const SCENARIO_NAMES: readonly ScenarioName[] = [
  ...(["baseline", "first-batch-fails", "send-fails", "kill-after-commit", "kill-before-commit"] as const),
  ...(["idle-restart", "busy-stop", "zombie", "slow-handler"] as const),
  ...(["dependency-down", "write-fails", "kill-during-write", "response-lost"] as const),
  ...(["long-outage", "leader-dies", "aborted-input", "rolling-deploy", "poison", "dead-letter-fails"] as const),
];

/** The result of `Holdfast.chaos`, and the output of `holdfast chaos --json`. */
export interface ChaosReport {
  /** Whether no scenario failed or was inconclusive. */
  readonly ok: boolean;
  /** The settings that the program's requests revealed, as one line. */
  readonly program: string;
  /** Risky settings, and limits of this run. */
  readonly notes: readonly string[];
  /** The scenarios that ran. */
  readonly scenarios: readonly ScenarioResult[];
  /** The scenarios whose fault was not injected: those that did not apply, were not selected, or were not triggered. */
  readonly untested: readonly UntestedScenario[];
  readonly untestedPaths: readonly UntestedPath[];
}

/** An input, template or output that no verdict covers. */
export interface UntestedPath {
  readonly path: string;
  readonly reason: string;
}

/** A fault about which a run says nothing. */
export interface UntestedScenario {
  readonly name: ScenarioName;
  readonly reason: string;
}

export interface ScenarioResult {
  readonly name: ScenarioName;
  /** "not-triggered" if the moment for the fault never came on some path; "inconclusive" if the run cannot judge the program. */
  readonly status: "passed" | "failed" | "not-triggered" | "inconclusive";
  /** Why the scenario was not triggered or is inconclusive; otherwise null. */
  readonly reason: string | null;
  readonly findings: readonly ChaosFinding[];
  /** Observations that are not failures, such as duplicates without transactions. */
  readonly notes: readonly string[];
  /** The last lines that the program printed, if the scenario failed or is inconclusive. */
  readonly programOutput: readonly string[];
  readonly durationMs: number;
}

export interface ChaosFinding {
  /** "inconsistent" is a row without its event, or an event without its row. */
  readonly kind: "lost" | "duplicated" | "reordered" | "stalled" | "aborted-read" | "inconsistent";
  /** Ids of the affected input records. There are none for an aggregate. */
  readonly ids: readonly number[];
  /** What happened to the records. */
  readonly summary: string;
  /** The path that got the fault, if there are several. */
  readonly path?: string;
  /** The fault that was injected. */
  readonly when: string;
  readonly because: string;
  /** What to change, for the program's framework or client library if it was recognized. */
  readonly advice: string;
  /** The position of each affected input record, and its number of outputs; for an aggregate, the rows that differ. */
  readonly evidence: readonly string[];
}

/** A scenario that is about to run. */
export interface ChaosProgress {
  readonly name: ScenarioName;
  /** Position of the scenario in this run, starting at 1. */
  readonly index: number;
  readonly total: number;
  /** The path, if the scenario runs once for each. */
  readonly path?: string;
}
