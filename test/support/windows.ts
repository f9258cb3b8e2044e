/**
 * Reasons why some tests cannot run on Windows. All other tests in `test/embedded/`, `test/e2e/`
 * and `test/platform/` run there, unless they need a Linux tool such as `unshare`.
 */
const REASONS = {
  "Ctrl-C for one program": "a program on Windows cannot send Ctrl-C to only one other program",
  "SIGTERM to npm": "npm on Windows starts no shell that could fail to forward a signal",
  "SIGTERM to a node": "programs have no signals on Windows; a terminal's Ctrl-C stops a node cleanly",
  "leftovers of a killed `up`": "without a POSIX shell, only the next start deletes them (test/platform/smoke.test.ts)",
  "limit of open files": "Windows has no ulimit",
  "snapshot of running processes": "brokers cannot be paused while their files are read on Windows",
  "programs as shell scripts": "Windows has no POSIX shell",
  "named pipes": "Windows has no mkfifo",
} as const;

/**
 * Exit code of a command after SIGTERM or SIGINT. Windows has no signals, so the command is killed
 * instead.
 */
export const EXIT_CODE_AFTER_SIGNAL = process.platform === "win32" ? null : 0;

/** Returns the `skip` option for a test that cannot run on Windows. */
export function unlessOnWindows(what: keyof typeof REASONS): string | false {
  return process.platform === "win32" && REASONS[what];
}
