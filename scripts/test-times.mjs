// Reads and writes test-times.json, which has the jobs' wall and processor time in seconds. The runner orders jobs by it.
import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { root } from "./build.mjs";

/** @typedef {Record<string, { wall: number, cpu: number | null }>} Times */
/**
 * @typedef {object} Outcome
 * @property {{ name: string, isQuick?: boolean, environment: Record<string, string> }} job
 * @property {{ kind: string }[]} events
 * @property {number} ms
 * @property {number | null} cpuMs
 * @property {boolean} isSkipped
 */

const FILE = join(root, "scripts", "test-times.json");
/** @type {Times} */
export const TIMES = JSON.parse(readFileSync(FILE, "utf8"));
/** Quick jobs that are shorter than this get no entry. */
const SHORTEST_QUICK_S = 3;
/** The estimate for a slow job without an entry. */
const UNKNOWN_S = 60;

/** Returns a job's expected wall time. @type {(job: { name: string, isQuick?: boolean }) => number} */
export function secondsOf({ name, isQuick }) {
  return TIMES[name]?.wall ?? (isQuick ? 0 : UNKNOWN_S);
}

/**
 * Returns `times` with those of the jobs that have passed, and without the files that no longer exist. A job that ran
 * under other conditions, such as on Apache Kafka, does not count.
 * @type {(times: Times, outcomes: Outcome[]) => Times}
 */
export function updatedTimes(times, outcomes) {
  const updated = new Map(Object.entries(times));
  for (const { job, events, ms, cpuMs, isSkipped } of outcomes) {
    if (isSkipped || events.some(({ kind }) => kind === "fail") || Object.keys(job.environment).length > 0) continue;
    const wall = Math.round(ms / 1000);
    if (job.isQuick && wall < SHORTEST_QUICK_S) updated.delete(job.name);
    else updated.set(job.name, { wall, cpu: cpuMs === null ? null : Math.round(cpuMs / 1000) });
  }
  const kept = [...updated].filter(([name]) => !name.endsWith(".test.ts") || existsSync(join(root, name)));
  return Object.fromEntries(kept.sort(([a], [b]) => (a < b ? -1 : 1)));
}

/** Writes one line for each job, so that branches seldom conflict. @type {(outcomes: Outcome[]) => void} */
export function saveTimes(outcomes) {
  const lines = Object.entries(updatedTimes(TIMES, outcomes)).map(
    ([name, { wall, cpu }]) => `  ${JSON.stringify(name)}: { "wall": ${wall}, "cpu": ${cpu} }`,
  );
  writeFileSync(FILE, `{\n${lines.join(",\n")}\n}\n`);
}
