import { writeSync } from "node:fs";
import { explainSystemError } from "../../core/base/system-error.ts";

/**
 * Environment variable that holds the descriptor on which a supervisor reads an `EndReport`. The
 * report is not sent through the log, because it could be lost if the disk is full.
 */
export const END_REPORT_VARIABLE = "HOLDFAST_END_REPORT";

/** The reason why a broker process is exiting, sent as one line of JSON. */
export interface EndReport {
  /** Cause and remedy, as a message for the user. */
  readonly reason: string;
  /** Whether the cause persists until a user fixes it, so that a restart would not help. */
  readonly isPermanent: boolean;
}

export function reportEnd(reason: string, isPermanent: boolean): void {
  const descriptor = Number(process.env[END_REPORT_VARIABLE] ?? -1);
  if (!(descriptor > 2)) return;
  const report: EndReport = { reason, isPermanent };
  try {
    writeSync(descriptor, `${JSON.stringify(report)}\n`);
  } catch {
    // The supervisor is gone, so nothing reads the report.
  }
}

const OUT_OF_MEMORY =
  "The broker's process ran out of memory. Give the machine or container more memory, or run fewer brokers.";

/**
 * Returns a message and a remedy for an uncaught error caused by the environment, or null if the
 * error is a bug in Holdfast.
 */
export function machineProblem(error: unknown): string | null {
  const { code, path, syscall, message } = error as NodeJS.ErrnoException;
  if (code === "ERR_MEMORY_ALLOCATION_FAILED" || code === "ERR_WORKER_OUT_OF_MEMORY") return OUT_OF_MEMORY;
  if (error instanceof RangeError && message.includes("allocation failed")) return OUT_OF_MEMORY;
  const explained = explainSystemError(code, path ?? `a file or connection (${syscall ?? "unknown call"})`);
  return explained === null ? null : `${explained.problem} (${message}). ${explained.remedy}`;
}
