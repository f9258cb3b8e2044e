import type { EngineName } from "../src/cluster/engine.ts";
import type { Skipped } from "./plan.ts";
import type { Result } from "./result.ts";
import type { SiteName } from "./sites/site.ts";
import type { Sample } from "./soak/resources.ts";
import { type SoakFigures, SPARED } from "./soak/soak.ts";

const MAX_SAMPLE_ROWS = 12;
/** Time within which two nodes should accept writes again when the network of the third fails, in ms. */
const STALL_GOAL_MS = 10_000;
/** The kinds of work whose stalls are reported, and how the names of their clients end. */
const CLIENT_SUFFIXES = { writes: "-idempotent", transactions: "-transactional", commits: "-group" } as const;

/** The output of `--json`. */
export interface Report {
  readonly engine: EngineName;
  readonly network: SiteName;
  readonly seed: number;
  readonly clients: readonly string[];
  readonly results: readonly Result[];
  readonly skipped: readonly Skipped[];
  /** Samples of a soak; null for other runs. */
  readonly resources: readonly Sample[] | null;
  readonly soak: SoakFigures | null;
}

export function formatReport({ engine, network, seed, clients, results, skipped, resources, soak }: Report): string {
  const failed = results.filter(({ passed }) => !passed);
  const header = ["scenario", "records", "transactions", "anomalies", "result"];
  const sections = [
    `Engine: ${engine}. Network: ${network}. Clients: ${clients.join(", ")}. Seed: ${seed}.`,
    results.length === 0 ? "No scenario could run." : formatTable([header, ...results.map(rowOf)]),
    formatStallTable(results, clients),
    formatStalls(results),
    formatAlerts(results),
    resources === null ? "" : formatResources(resources),
    soak === null ? "" : formatSoak(soak, results[0]),
    skipped.map(({ names, reason }) => `Skipped ${names.join(", ")}: ${reason}.`).join("\n"),
    ...failed.map(formatFailure),
    `${results.length - failed.length} passed, ${failed.length} failed`,
  ];
  return sections.filter((section) => section !== "").join("\n\n");
}

function rowOf({ scenario, records, transactions, anomalies, passed }: Result): string[] {
  const total = anomalies?.reduce((sum, { count }) => sum + count, 0);
  const verdict = total === 0 ? "ok" : "ok (must lose)";
  return [scenario, String(records), String(transactions), String(total ?? "unknown"), passed ? verdict : "FAILED"];
}

export function formatFailure({ scenario, effects, problems, anomalies, evidence }: Result): string {
  return [
    `FAILED: ${scenario}`,
    ...effects.map((effect) => `Fault: ${effect}`),
    ...problems,
    ...(anomalies ?? []).map(({ kind, count, examples }) => `${kind} (${count}): ${examples.join("; ")}`),
    `The history, logs and data are in ${evidence}`,
  ].join("\n  ");
}

/** Returns the stalls of the clients whose names begin and end like this, in ms. */
function stallsOf({ longestStallMs }: Result, library: string, suffix: string): number[] {
  return Object.entries(longestStallMs).flatMap(([client, ms]) =>
    client.startsWith(library) && client.endsWith(suffix) ? [ms] : [],
  );
}

function formatStallTable(results: readonly Result[], libraries: readonly string[]): string {
  if (results.length === 0 || libraries.length === 0) return "";
  const columns = libraries.flatMap((library) =>
    Object.entries(CLIENT_SUFFIXES).map(([kind, suffix]) => ({ library, kind, suffix })),
  );
  const rows = results.map((result) => [
    result.scenario,
    ...columns
      .map(({ library, suffix }) => stallsOf(result, library, suffix))
      .map((stalls) => (stalls.length === 0 ? "unknown" : `${(Math.max(...stalls) / 1000).toFixed(1)} s`)),
  ]);
  return formatTable([
    ["longest stall", ...columns.map(({ library }) => library)],
    ["", ...columns.map(({ kind }) => kind)],
    ...rows,
  ]);
}

/** Compares the network faults with their goal. The faster client counts, because a library adds its own timeouts. */
function formatStalls(results: readonly Result[]): string {
  const stalls = results
    .filter(({ scenario, passed }) => passed && scenario.includes("@") && !scenario.startsWith("client-port"))
    .map((result) => ({ scenario: result.scenario, ms: Math.min(...stallsOf(result, "", CLIENT_SUFFIXES.writes)) }));
  if (stalls.length === 0) return "";
  const late = stalls.filter(({ ms }) => ms > STALL_GOAL_MS);
  return [
    `Writes resumed within ${STALL_GOAL_MS / 1000} s in ${stalls.length - late.length} of ${stalls.length} network scenarios.`,
    ...late.map(({ scenario, ms }) => `  ${scenario}: ${(ms / 1000).toFixed(1)} s`),
  ].join("\n");
}

function formatAlerts(results: readonly Result[]): string {
  const lines = results.flatMap(({ scenario, alerts }) =>
    alerts.length === 0 ? [] : `  ${scenario}: ${alerts.join(", ")}`,
  );
  return lines.length === 0 ? "" : ["Alerts that fired:", ...lines].join("\n");
}

/** Returns the line that `.ci/full` records. */
function formatSoak(figures: SoakFigures, { records, transactions }: Result): string {
  const { minutes, rounds, peakMegabytes, expiredRecords, backups, interruptedBackups, moments } = figures;
  const parts = [
    `${rounds} rounds of faults in ${minutes} minutes`,
    `${records} records in the history`,
    `${transactions} transactions`,
    `${expiredRecords} records expired`,
    ...(peakMegabytes > 0 ? [`at most ${peakMegabytes} MB per broker`] : []),
    ...(backups > 0 ? [`${backups} backups complete and ${interruptedBackups} interrupted`] : []),
    ...(moments > 0 ? [`a promotion and ${moments} earlier moments checked`] : []),
  ];
  return `Soak: ${parts.join(", ")}`;
}

function formatResources(samples: readonly Sample[]): string {
  if (samples.length === 0) return "Memory and descriptors were not measured. That needs Linux and a running cluster.";
  const step = Math.ceil(samples.length / MAX_SAMPLE_ROWS);
  const rows = samples
    .filter((_, index) => index % step === 0 || index === samples.length - 1)
    .map(({ minute, residentMegabytes, descriptors }) => [
      minute.toFixed(1),
      `${residentMegabytes} MB`,
      String(descriptors),
    ]);
  return `Broker ${SPARED}, which no fault restarted:\n${formatTable([["minute", "memory", "descriptors"], ...rows])}`;
}

function formatTable(rows: readonly (readonly string[])[]): string {
  const widths = rows[0].map((_, column) => Math.max(...rows.map((row) => row[column].length)));
  const pad = (cell: string, column: number): string =>
    column === 0 ? cell.padEnd(widths[0]) : cell.padStart(widths[column]);
  return rows.map((row) => row.map(pad).join("  ")).join("\n");
}
