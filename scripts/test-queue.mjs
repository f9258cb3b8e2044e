// Orders jobs, and runs them from one queue.
import { availableParallelism } from "node:os";
import { digest } from "./build.mjs";
import { isLong } from "./suites.mjs";
import { runJob, takeProcessorTime, withoutRunning } from "./test-job.mjs";
import { secondsOf } from "./test-times.mjs";

/** One job more than there are cores, because tests often wait. Each job can start a cluster. */
const SLOTS = Math.min(availableParallelism() + 1, 6);

/** Puts the longest jobs first, so that none runs alone at the end. Long files follow in the order that `seed` gives. */
export function longestFirst(jobs, seed) {
  const lot = ({ name }) => (isLong(name) ? digest([`${seed} ${name}`]) : "");
  return jobs.toSorted(
    (a, b) => lot(a).localeCompare(lot(b)) || a.isBackground - b.isBackground || secondsOf(b) - secondsOf(a),
  );
}

/** Puts the quick suites and the `changed` files first, and then the shortest jobs. */
export function shortestFirst(jobs, changed) {
  const rank = (job) => (job.isQuick || changed.includes(job.name) ? -1 : secondsOf(job));
  return jobs.toSorted((a, b) => rank(a) - rank(b));
}

/**
 * Runs the jobs in their order until `deadline`, a time of `performance.now()`. A job waits while
 * `lane.atOnce` jobs of its `lane` are running. Background jobs have one extra slot. Calls `onDone`
 * for each job that has run, and returns all outcomes.
 */
export async function runQueue(jobs, onDone, deadline = Infinity) {
  const waiting = [...jobs];
  const running = new Map();
  const hasRoom = ({ lane }) =>
    lane === undefined || [...running.keys()].filter((job) => job.lane === lane).length < lane.atOnce;
  const indexOfNext = () => {
    if (performance.now() >= deadline) return -1;
    const hasBackground = [...running.keys()].some((job) => job.isBackground);
    const background = waiting.findIndex((job) => job.isBackground);
    if (!hasBackground && background >= 0) return background;
    return running.size < SLOTS + (hasBackground ? 1 : 0) ? waiting.findIndex(hasRoom) : -1;
  };
  const outcomes = [];
  // The build must not count as part of the first job.
  takeProcessorTime();
  for (let next = indexOfNext(); next >= 0 || running.size > 0; next = indexOfNext()) {
    if (next >= 0) {
      const [job] = waiting.splice(next, 1);
      running.set(job, runJob(job, deadline - performance.now()));
    } else {
      const outcome = await Promise.race(running.values());
      running.delete(outcome.job);
      outcomes.push(outcome);
      onDone(outcome);
    }
  }
  return [...outcomes, ...waiting.map((job) => withoutRunning(job, "skip", "not started before the deadline"))];
}
