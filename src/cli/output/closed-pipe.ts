import { ExitCode } from "../../runtime/failure.ts";

let isExitDeferred = false;

/**
 * Makes this command exit when the program reading its output exits, as in
 * `holdfast consume t | head`, or when the output fails in another way, such as a full disk.
 */
export function exitOnClosedPipe(): void {
  process.stdout.on("error", (error: NodeJS.ErrnoException) => {
    const isClosed = error.code === "EPIPE";
    if (!isClosed) process.stderr.write(`holdfast: The output cannot be written: ${error.message}.\n`);
    if (!isExitDeferred) process.exit(isClosed ? (process.exitCode ?? ExitCode.done) : ExitCode.failure);
    if (!isClosed) process.exitCode = ExitCode.failure;
  });
}

/** Calls `stop` instead of exiting when the output fails, so that the command can end cleanly. */
export function stopOnClosedPipe(stop: () => void): void {
  isExitDeferred = true;
  process.stdout.once("error", stop);
}
