// Reads the state of a program that aggregates, and finds the states that it has without faults.

import { awakeMs } from "../../runtime/time/awake-time.ts";
import type { Written } from "../ledger.ts";
import { startProgram } from "./baseline.ts";
import type { Trial } from "./trial.ts";

/** The rows of a store, or the last value of each key of a topic, sorted. */
export type State = readonly string[];

/** Time for which a state must not change before it counts as complete, in ms. */
const STABLE_MS = 2000;
/** Sums of fractions differ in their last digits, depending on the order of the records. */
const SIGNIFICANT_DIGITS = 12;

export function stateOf(written: readonly Written[]): State {
  const rows = new Map<string | number, string | null>();
  for (const [at, { key, text, isDeadLetter }] of written.entries()) if (!isDeadLetter) rows.set(key ?? at, text);
  const rounded = (text: string): string =>
    text.trim().replace(/\d+\.\d+/g, (number) => String(Number(Number(number).toPrecision(SIGNIFICANT_DIGITS))));
  return [...rows.values()].flatMap((text) => (text === null ? [] : rounded(text))).sort();
}

export function isSameState(a: State, b: State): boolean {
  return a.length === b.length && a.every((row, at) => row === b[at]);
}

/** Returns the state once it equals `expected` or has stopped changing. */
export async function stableState(trial: Trial, expected?: State): Promise<State> {
  await trial.refresh(true);
  let [state, changedMs] = [stateOf(trial.ledger.written), awakeMs()];
  await trial.until(() => {
    const current = stateOf(trial.ledger.written);
    if (!isSameState(current, state)) [state, changedMs] = [current, awakeMs()];
    return (expected !== undefined && isSameState(state, expected)) || awakeMs() - changedMs >= trial.scaled(STABLE_MS);
  }, trial.patienceMs);
  return state;
}

/** The records of one scenario, and the state after it. */
export interface Step {
  readonly ids: readonly number[];
  readonly state: State;
}

/** Feeds the records of each step without any fault. Returns the state after each, or why the run failed. */
export async function replay(trial: Trial, steps: readonly Step[]): Promise<State[] | string> {
  const problem = await startProgram(trial);
  if (problem !== null) return problem;
  const states: State[] = [];
  for (const { ids, state } of steps) {
    const inputs = await trial.send(ids.map((id) => trial.records.recordOf(id)));
    const isCommitted = (): boolean => inputs.every((input) => trial.isPromised(input));
    trial.progressMs = awakeMs();
    await trial.until(() => isCommitted() || trial.quietMs >= trial.patienceMs, Number.POSITIVE_INFINITY);
    if (trial.lastEnd !== "") return `The program ${trial.lastEnd}.`;
    if (!isCommitted()) return "The program did not commit all its records.";
    states.push(await stableState(trial, state));
  }
  return states;
}
