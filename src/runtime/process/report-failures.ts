import { reportEnd } from "./end-report.js";
import { StartFailure } from "./start-failure.js";

/**
 * Runs `run`. If it throws a StartFailure, reports the failure on standard error, to the supervisor
 * and through the exit code.
 */
export async function reportFailures(run: () => Promise<void>): Promise<void> {
  try {
    await run();
  } catch (error) {
    if (!(error instanceof StartFailure)) throw error;
    reportEnd(error.message, true);
    process.stderr.write(`holdfast: ${error.message}\n`);
    process.exitCode = error.exitCode;
  }
}
