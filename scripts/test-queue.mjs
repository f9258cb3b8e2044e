// Runs jobs from one queue, the longest first, so that no long job is left to run alone at the end.
import { readFileSync, writeFileSync } from "node:fs";
import { availableParallelism } from "node:os";
import { runJob, takeProcessorTime } from "./test-job.mjs";

/** Seconds that the longer jobs took in an earlier run. They only decide the order. */
const TIMES = new URL("test-times.json", import.meta.url);
const SHORTEST_SAVED_S = 3;
/** One job more than there are cores, because tests often wait. Each job can start a cluster. */
const SLOTS = Math.min(availableParallelism() + 1, 6);

/**
 * Runs the jobs. A job waits while `lane.atOnce` jobs of its `lane` are running. Background jobs have
 * one extra slot, and use the others only when no other job can start. Calls `onDone` with each
 * outcome, and returns all outcomes.
 */
export async function runQueue(jobs, onDone) {
  const times = JSON.parse(readFileSync(TIMES, "utf8"));
  const waiting = jobs.toSorted((a, b) => (times[b.name] ?? 0) - (times[a.name] ?? 0));
  const running = new Map();
  const hasRoom = ({ lane }) =>
    lane === undefined || [...running.keys()].filter((job) => job.lane === lane).length < lane.atOnce;
  const indexOfNext = () => {
    const hasBackground = [...running.keys()].some((job) => job.isBackground);
    const background = waiting.findIndex((job) => job.isBackground);
    if (!hasBackground && background >= 0) return background;
    if (running.size >= SLOTS + (hasBackground ? 1 : 0)) return -1;
    const foreground = waiting.findIndex((job) => !job.isBackground && hasRoom(job));
    return foreground < 0 && running.size < SLOTS ? background : foreground;
  };
  const outcomes = [];
  // The build must not count as part of the first job.
  takeProcessorTime();
  while (outcomes.length < jobs.length) {
    const next = indexOfNext();
    if (next >= 0) {
      const [job] = waiting.splice(next, 1);
      running.set(job, runJob(job));
    } else {
      const outcome = await Promise.race(running.values());
      running.delete(outcome.job);
      outcomes.push(outcome);
      onDone(outcome);
    }
  }
  return outcomes;
}

/** Saves the durations of these jobs for ordering later runs. */
export function saveTimes(outcomes) {
  const times = JSON.parse(readFileSync(TIMES, "utf8"));
  for (const { job, ms } of outcomes) times[job.name] = Math.round(ms / 1000);
  const saved = Object.entries(times).filter(([, seconds]) => seconds >= SHORTEST_SAVED_S);
  saved.sort(([a], [b]) => (a < b ? -1 : 1));
  writeFileSync(TIMES, `${JSON.stringify(Object.fromEntries(saved), null, 2)}\n`);
}
