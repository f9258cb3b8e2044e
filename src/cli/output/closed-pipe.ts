import { ExitCode } from "../../admin/failure.js";

/**
 * Makes this command exit when the program reading its output exits, as in
 * `holdfast consume t | head`.
 */
export function exitOnClosedPipe(): void {
  process.stdout.on("error", (error: NodeJS.ErrnoException) => {
    if (error.code === "EPIPE") process.exit(ExitCode.done);
    throw error;
  });
}
