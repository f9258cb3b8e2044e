import { readFileSync } from "node:fs";

/** Open file limit to assume if the system has none (as on Windows) or does not report it. */
const ASSUMED_LIMIT = 8192;

/** Minimum open file limit. With a lower limit, a broker has no descriptors left for clients. */
export const MIN_OPEN_FILES = 64;
/**
 * Open file limit below which a warning is shown. With a lower limit, a broker with a few hundred
 * partitions keeps closing and reopening files, and rejects connections when many clients connect.
 */
const OPEN_FILES_RECOMMENDED = 1024;

/**
 * Returns a warning if the limit is too low or nearly too low for a broker, or null if it is high
 * enough.
 */
export function openFilesAdvice(limit: number): string | null {
  if (limit >= OPEN_FILES_RECOMMENDED) return null;
  const why =
    limit < MIN_OPEN_FILES
      ? `a broker needs at least ${MIN_OPEN_FILES}`
      : `with fewer than ${OPEN_FILES_RECOMMENDED}, a broker with many partitions is slow and accepts few connections`;
  return `This process can open only ${limit} files and connections; ${why}. Raise the limit (ulimit -n, LimitNOFILE in systemd, --ulimit nofile in Docker).`;
}

/**
 * Returns the number of files and connections that this process can have open. This is the soft
 * limit, which Node raises to the hard limit at startup.
 */
export function openFileLimit(): number {
  if (process.platform === "win32") return ASSUMED_LIMIT;
  const limit = process.platform === "linux" ? readProcLimit() : readReportLimit();
  return limit ?? ASSUMED_LIMIT;
}

function readProcLimit(): number | null {
  let text: string;
  try {
    text = readFileSync("/proc/self/limits", "latin1");
  } catch {
    // A container may hide /proc.
    return readReportLimit();
  }
  const found = /^Max open files\s+(\d+)/m.exec(text);
  return found === null ? null : Number(found[1]);
}

function readReportLimit(): number | null {
  const { userLimits } = process.report.getReport() as { userLimits?: { open_files?: { soft?: unknown } } };
  const soft = userLimits?.open_files?.soft;
  return typeof soft === "number" ? soft : null;
}
