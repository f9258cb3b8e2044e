import type { Anomaly, AnomalyKind } from "./checker/anomaly.ts";
import { longestStallMs } from "./clients/progress.ts";
import type { Event } from "./history.ts";
import { INJECTOR } from "./round.ts";

const EXAMPLES_PER_KIND = 3;

export interface Result {
  readonly scenario: string;
  readonly passed: boolean;
  readonly effects: readonly string[];
  /** Number of acknowledged records, including those of aborted transactions. */
  readonly records: number;
  /** Number of committed transactions. */
  readonly transactions: number;
  /** Longest stall by client, in ms. It depends on the library as much as on the brokers. */
  readonly longestStallMs: Readonly<Record<string, number>>;
  /** Anomalies by kind; null if the final state could not be read. */
  readonly anomalies: readonly { kind: AnomalyKind; count: number; examples: readonly string[] }[] | null;
  readonly problems: readonly string[];
  /** Names of the alerts that fired. */
  readonly alerts: readonly string[];
  /** Folder with the history, logs and data of a failure. */
  readonly evidence?: string;
}

export interface Findings {
  readonly events: readonly Event[];
  readonly anomalies: readonly Anomaly[] | null;
  readonly problems: readonly string[];
  readonly alerts?: readonly string[] | undefined;
}

/** Returns the verdict on a run. A control passes only if it lost records, and reports nothing else. */
export function judge(
  scenario: string,
  { events, anomalies, problems, alerts = [] }: Findings,
  isControl: boolean,
): Result {
  const relevant = (anomalies ?? []).filter(({ kind }) => !isControl || kind === "lost-record");
  const byKind = [...new Set(relevant.map(({ kind }) => kind))].map((kind) => {
    const texts = relevant.filter((each) => each.kind === kind).map(({ text }) => text);
    return { kind, count: texts.length, examples: texts.slice(0, EXAMPLES_PER_KIND) };
  });
  const isBlind = isControl && relevant.length === 0;
  const allProblems = isBlind ? [...problems, "No lost record was found, so power-loss proves nothing."] : problems;
  return {
    scenario,
    passed: anomalies !== null && allProblems.length === 0 && (isControl || relevant.length === 0),
    effects: events.flatMap((event) => (event.client === INJECTOR && event.type === "note" ? [event.text] : [])),
    records: events.filter(({ type }) => type === "acknowledged").length,
    transactions: events.filter(({ type }) => type === "committed").length,
    longestStallMs: longestStallMs(events),
    anomalies: anomalies === null ? null : byKind,
    problems: allProblems,
    alerts,
  };
}
