import type { Input } from "../ledger.ts";
import type { Trial } from "../trial/trial.ts";

/** What a scenario did. */
export interface Injection {
  /** Description of the fault, as a sentence. */
  readonly when: string;
  /** The reason why the fault could not be injected as planned. */
  readonly missed?: string;
  /** The reason why the run is not what the user asked for, which makes the scenario inconclusive. */
  readonly doubt?: string;
  /** The records that the program had declared handled, but that had no output when the fault struck. */
  readonly promised?: readonly Input[];
  /** The records that the program had not declared handled when it was killed, and so got again. */
  readonly unpromised?: readonly Input[];
  /** Whether a request failed after an earlier one for the same records had succeeded. */
  readonly isMidRecord?: boolean;
  /** Whether a transaction was delayed until later ones had committed. */
  readonly isOvertaken?: boolean;
  /** The records that were written in an aborted transaction. */
  readonly aborted?: readonly Input[];
  /** The committed offsets when the program was stopped, by the partition's name. */
  readonly committed?: ReadonlyMap<string, number>;
}

/** Feeds records, waits for the worst moment, and injects one fault. */
export type Scenario = (trial: Trial) => Promise<Injection>;

export const NO_WRITE: Injection = { when: "", missed: "The program wrote nothing that could be held." };
export const NO_SIGNALS: Injection = { when: "", missed: "Windows has no signals to freeze or stop a process." };
