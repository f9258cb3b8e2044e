import { explainSystemError } from "../core/base/system-error.ts";
import { withDiskName } from "../runtime/disk/mounted-disk.ts";
import { Failure } from "../runtime/failure.ts";

/**
 * Converts a system error, such as a full disk, to a `Failure` that suggests a remedy. Returns
 * other errors unchanged. The message names `defaultPath` if the error contains no path, which is
 * the case for files that are already open.
 */
export function asFailure(error: unknown, defaultPath?: string): unknown {
  if (!(error instanceof Error) || error instanceof Failure) return error;
  const { code, path = defaultPath, message } = error as NodeJS.ErrnoException;
  if (path === undefined) return error;
  const explained = explainSystemError(code, path);
  if (explained === null) return error;
  return new Failure(`${explained.problem} (${withDiskName(message, code, path)}).`, explained.remedy);
}
