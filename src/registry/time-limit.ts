import { createContext, Script } from "node:vm";

const CALL = new Script("work()");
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
