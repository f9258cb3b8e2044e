import { DiskError } from "../../core/ports/index.ts";
import { withDiskName } from "./mounted-disk.ts";

/**
 * Converts an error from Node's file system functions to a DiskError with the system's error code.
 */
export function diskError(error: unknown, path: string): DiskError {
  const { code, message } = error as NodeJS.ErrnoException;
  // Errors about invalid arguments are bugs in Holdfast, not disk errors.
  if (code === undefined || code.startsWith("ERR_")) throw error;
  return new DiskError(code, path, withDiskName(message, code, path));
}

/** Runs a synchronous file system operation and turns system errors into DiskErrors. */
export function withDiskErrors<T>(path: string, run: () => T): T {
  try {
    return run();
  } catch (error) {
    throw diskError(error, path);
  }
}

/** Returns the DiskError that `run` throws, or null if it succeeds. */
export function captureDiskError(run: () => void): DiskError | null {
  try {
    run();
    return null;
  } catch (error) {
    if (error instanceof DiskError) return error;
    throw error;
  }
}
