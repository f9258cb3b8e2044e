import { createContext, Script } from "node:vm";

const CALL = new Script("work()");
const MIN_LIMIT_MS = 500;
const MAX_LIMIT_MS = 2000;
const BYTES_PER_MS = 1000;
let context: { work?: () => void } | undefined;

/**
 * Runs `work`, and interrupts it after `limitMs`, even within a regular expression. Returns whether it
 * finished. If the time passed while this process hardly ran, `work` is called again with more time.
 */
export function runWithin(limitMs: number, work: () => void): boolean {
  context ??= createContext();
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
 * long for that size. Within another time limit, only that limit applies. Each call starts a thread.
 */
export function withTimeLimit<T>(size: number, work: () => T, onTimeout: (limitMs: number) => T): T {
  if (context?.work !== undefined) return work();
  const limitMs = Math.min(MAX_LIMIT_MS, MIN_LIMIT_MS + Math.floor(size / BYTES_PER_MS));
  let result: T | undefined;
  const isFinished = runWithin(limitMs, () => {
    result = work();
  });
  return isFinished ? (result as T) : onTimeout(limitMs);
}
