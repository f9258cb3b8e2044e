// Compares the states of a run with faults and of one without.

import { isSameState, type State } from "../trial/state.ts";

/** A difference that one scenario has added to the state. */
export interface Drift {
  /** "behind" if records are missing from the state, "ahead" if it has too many, and "aside" if neither shows. */
  readonly direction: "behind" | "ahead" | "aside";
  /** The rows that only the run with faults has, and those that only the other run has. */
  readonly actual: State;
  readonly expected: State;
}

type Totals = ReadonlyMap<string, number>;

const NUMBER = /-?\d+(?:\.\d+)?/g;
const TOLERANCE = 1e-6;

/**
 * Returns the drift of each step, or null. A difference stays in all later states, so each step is only charged with
 * the change of the difference. A difference that disappears again was only a delay.
 */
export function driftsOf(actual: readonly State[], expected: readonly State[]): (Drift | null)[] {
  const lastSame = actual.findLastIndex((state, at) => isSameState(state, expected[at]));
  const differenceAt = (at: number): Totals => minus(totalsOf(actual[at] ?? []), totalsOf(expected[at] ?? []));
  return actual.map((state, at) => {
    if (at <= lastSame) return null;
    const changes = [...minus(differenceAt(at), differenceAt(at - 1))];
    if (changes.length === 0 && at > lastSame + 1) return null;
    // A balance may fall with each record, so "ahead" is the direction in which the records move each column.
    const growth = minus(totalsOf(expected[at]), totalsOf(expected[at - 1] ?? []));
    const signs = changes.map(([column, change]) => Math.sign(change * (growth.get(column) ?? 0)));
    const isAhead = signs.length > 0 && signs.every((sign) => sign > 0);
    return {
      direction: signs.includes(-1) ? "behind" : isAhead ? "ahead" : "aside",
      actual: without(state, expected[at]),
      expected: without(expected[at], state),
    };
  });
}

/** Counts the rows that are alike except for their numbers, and adds up each column of those numbers. */
function totalsOf(state: State): Totals {
  const totals = new Map<string, number>();
  for (const row of state) {
    const shape = row.replace(NUMBER, "#");
    for (const [at, number] of ["1", ...(row.match(NUMBER) ?? [])].entries())
      totals.set(`${at} ${shape}`, (totals.get(`${at} ${shape}`) ?? 0) + Number(number));
  }
  return totals;
}

function minus(a: Totals, b: Totals): Totals {
  const columns = [...new Set([...a.keys(), ...b.keys()])];
  const differences = columns.map((column) => [column, (a.get(column) ?? 0) - (b.get(column) ?? 0)] as const);
  return new Map(differences.filter(([, difference]) => Math.abs(difference) > TOLERANCE));
}

function without(rows: State, others: State): State {
  const rest = [...rows];
  for (const row of others) if (rest.includes(row)) rest.splice(rest.indexOf(row), 1);
  return rest;
}

/** Describes the first rows that differ. */
export function driftText({ actual, expected }: Pick<Drift, "actual" | "expected">): string {
  const first = ([row]: State): string => (row === undefined ? "no row" : `"${row.replace(/\s+/g, " ")}"`);
  return `${first(actual)} instead of ${first(expected)}`;
}
