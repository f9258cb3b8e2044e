import type { MemoryBudget } from "../../core/config/memory/budget.ts";
import { setTimeout } from "../time/real-time.ts";
import { limitGarbage } from "./garbage-limit.ts";
import { NodeProcess, type ServeOptions } from "./node-process.ts";
import { reportFailures } from "./report-failures.ts";

/**
 * Delay, in ms, between the node becoming ready and any work that would slow down the startup of
 * other brokers.
 */
const FINISH_START_DELAY_MS = 1000;

/** The functions that the entry point provides to the program. */
export interface EntryPoint {
  /** Saves the program's compiled code for the next start. */
  saveCode(): void;
}

/** Runs one node until it is stopped. */
export async function serveNode(options: ServeOptions, { saveCode }: EntryPoint): Promise<void> {
  await reportFailures(async () =>
    new NodeProcess(options, ({ memory }) =>
      setTimeout(finishStartup, FINISH_START_DELAY_MS, saveCode, memory),
    ).start(),
  );
}

/**
 * Changes V8's flags once everything is loaded, because V8 rejects cached code that was saved with
 * different flags, including the code of Node's own modules.
 */
function finishStartup(saveCode: () => void, budget: MemoryBudget): void {
  saveCode();
  limitGarbage(budget.limitBytes);
}
