import type { Input } from "../ledger.ts";
import type { Injection } from "../scenarios/injection.ts";
import type { Experiment } from "../trial/paths.ts";
import type { State } from "../trial/state.ts";
import type { Remedy } from "./advice.ts";
import type { Drift } from "./drift.ts";

/** What was observed in one run of a scenario. */
export interface Observation extends Experiment {
  readonly inputs: readonly Input[];
  readonly injection: Injection;
  /** The reason why the scenario cannot judge the program; null if it can. */
  readonly doubt: string | null;
  /** The records without output when the program had moved on. */
  readonly missing: readonly Input[];
  readonly duplicated: readonly Input[];
  readonly stall: { readonly inputs: readonly Input[]; readonly because: string; readonly remedy: Remedy } | null;
  /** Whether the program ended by itself at least once. */
  readonly hasExited: boolean;
  /** The state of an aggregate after the scenario; null if there is none. */
  readonly state: State | null;
  /** How the scenario made that state differ from the one without faults; null if it did not. */
  readonly drift: Drift | null;
  readonly programOutput: readonly string[];
  readonly durationMs: number;
  /** Longest time for which the brokers did not run, in ms. */
  readonly machineStallMs: number;
}
