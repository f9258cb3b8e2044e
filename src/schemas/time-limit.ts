// A time limit starts a thread, which costs as much as checking fifty records. It ends the work without running
// `finally`, and the work may then be called again.
import { createContext, Script } from "node:vm";

const CALL = new Script("work()");
const MIN_LIMIT_MS = 500;
const MAX_LIMIT_MS = 2000;
const BYTES_PER_MS = 1000;
/** Time for which steps share a limit. It is short, so that only a slow step is interrupted. */
const SHARED_MS = 50;
/** Thrown through the work that calls `requireTimeLimit`. */
const LIMIT_REQUIRED = new Error("The work requires a time limit.");

let context: { work?: () => void } | undefined;
/** Whether the current work runs without a limit until it calls `requireTimeLimit`. */
let isOnTrial = false;
let startedLimits = 0;

/**
 * Runs `work`, and interrupts it after `limitMs`, even within a regular expression. Returns whether it
 * finished. If the time passed while this process hardly ran, `work` is called again with more time.
 */
export function runWithin(limitMs: number, work: () => void): boolean {
  context ??= createContext();
  startedLimits++;
  for (let timeout = limitMs; ; timeout *= 2) {
    const before = process.cpuUsage();
    try {
      context.work = work;
      CALL.runInContext(context, { timeout });
      return true;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ERR_SCRIPT_EXECUTION_TIMEOUT") throw error;
      if (process.cpuUsage(before).user / 1000 > limitMs / 2) return false;
    } finally {
      context.work = undefined;
    }
  }
}

/**
 * Returns the result of `work` on an input of `size` bytes or characters, or that of `onTimeout` if it takes far too
 * long for that size. Within another time limit, only that limit applies.
 */
export function withTimeLimit<T>(size: number, work: () => T, onTimeout: (limitMs: number) => T): T {
  requireTimeLimit();
  if (context?.work !== undefined) return work();
  const limitMs = Math.min(MAX_LIMIT_MS, MIN_LIMIT_MS + Math.floor(size / BYTES_PER_MS));
  let result: T | undefined;
  const isFinished = runWithin(limitMs, () => {
    result = work();
  });
  return isFinished ? (result as T) : onTimeout(limitMs);
}

/**
 * Runs `work` and returns true, unless it calls `requireTimeLimit`. That ends the work, and the caller must repeat it
 * within a limit. Of nested calls, the outermost returns false.
 */
export function tryWithoutTimeLimit(work: () => void): boolean {
  if (isOnTrial || context?.work !== undefined) {
    work();
    return true;
  }
  isOnTrial = true;
  try {
    work();
    return true;
  } catch (error) {
    if (error !== LIMIT_REQUIRED) throw error;
    return false;
  } finally {
    isOnTrial = false;
  }
}

/** Announces that what follows may take long. Throws within `tryWithoutTimeLimit`, and otherwise does nothing. */
export function requireTimeLimit(): void {
  if (isOnTrial) throw LIMIT_REQUIRED;
}

/**
 * Calls `step` for each index below `count`. Once a step has started a time limit, the following steps share one. A
 * step that exceeds it is repeated alone, so that its own limit decides.
 */
export function shareTimeLimit(count: number, step: (at: number) => void): void {
  let at = 0;
  const runSteps = (): void => {
    for (const endMs = performance.now() + SHARED_MS; at < count && performance.now() < endMs; at++) step(at);
  };
  while (at < count) {
    const earlierLimits = startedLimits;
    step(at++);
    if (startedLimits > earlierLimits && at < count) runWithin(MIN_LIMIT_MS, runSteps);
  }
}
