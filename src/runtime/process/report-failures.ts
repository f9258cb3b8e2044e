import { reportEnd } from "./end-report.ts";
import { StartFailure } from "./start-failure.ts";

/**
 * Calls `run`. If it throws a StartFailure, prints the failure to standard error, notifies the
 * supervisor and sets the exit code.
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
