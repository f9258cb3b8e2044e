import { readFileSync } from "node:fs";
import { statfs } from "node:fs/promises";
import { explainSystemError } from "../core/base/system-error.ts";
import { withDiskName } from "../runtime/disk/mounted-disk.ts";
import type { ExitCode } from "../runtime/failure.ts";
import type { EndReport } from "../runtime/process/end-report.ts";
import type { Engine } from "./engine.ts";
import type { BrokerPlan } from "./plan.ts";

/** Explanation of why a broker's process exited unexpectedly. */
export interface BrokerEnd {
  /** Reason and remedy; "" if nothing but the exit code or signal is known. */
  readonly reason: string;
  /** Whether the cause persists across restarts until the user fixes it. */
  readonly isPermanent: boolean;
  /** Last meaningful lines of the broker's log. */
  readonly lastLogLines: string;
  /** Exit code for the command that started the broker. */
  readonly exitCode: ExitCode;
}

/** Evidence of why a broker's process exited. */
export interface EndEvidence {
  readonly plan: Pick<BrokerPlan, "dataDir">;
  /** Exit code or signal, such as "exit code 1" or "SIGKILL". */
  readonly exitStatus: string;
  /** Report that the process wrote before it exited; null if there is none. */
  readonly report: EndReport | null;
  /** Tail of the process's log. */
  readonly log: string;
  /**
   * Whether the operating system has killed any process for lack of memory since the broker's
   * process started.
   */
  readonly hadOomKill: boolean;
}

/** Patterns that match operating system error messages in logs, each with its error code. */
const SYSTEM_ERRORS: readonly (readonly [RegExp, string])[] = [
  [/No space left on device|ENOSPC/, "ENOSPC"],
  [/Read-only file system|EROFS/, "EROFS"],
  [/Disk quota exceeded|EDQUOT/, "EDQUOT"],
  [/Permission denied|AccessDeniedException|EACCES/, "EACCES"],
  [/Too many open files|EMFILE/, "EMFILE"],
];

const MORE_MEMORY = "Give the machine or container more memory, or run fewer brokers (--brokers).";

export async function explainEnd(engine: Engine, evidence: EndEvidence): Promise<BrokerEnd> {
  const { exitStatus, report, log } = evidence;
  const { text: lastLogLines, exitCode } = engine.lastLogLines(log, exitStatus);
  if (report !== null) return { ...report, lastLogLines, exitCode };
  const permanentCause = permanentReason(lastLogLines, evidence) ?? (await fullDiskReason(evidence));
  if (permanentCause !== null) return { reason: permanentCause, isPermanent: true, lastLogLines, exitCode };
  return { reason: memoryReason(evidence), isPermanent: false, lastLogLines, exitCode };
}

function permanentReason(lastLogLines: string, { exitStatus, plan }: EndEvidence): string | null {
  // A shell uses these exit codes when it cannot start the program.
  if (exitStatus === "exit code 126" || exitStatus === "exit code 127") {
    return `The broker executable could not be started (${lastLogLines.split("\n").at(-1)}). Was it updated or removed? Start the cluster again.`;
  }
  if (exitStatus === "SIGKILL") return null;
  const known = SYSTEM_ERRORS.find(([words]) => words.test(lastLogLines));
  return known === undefined ? null : systemReason(known[1], plan.dataDir);
}

function systemReason(code: string, path: string): string {
  const explained = explainSystemError(code, path);
  return `${explained?.problem} (${withDiskName(code, code, path)}). ${explained?.remedy}`;
}

/**
 * Returns an explanation if the broker's disk is full. The process may have been unable to log the
 * error.
 */
async function fullDiskReason({ exitStatus, plan }: EndEvidence): Promise<string | null> {
  if (exitStatus.startsWith("SIG")) return null;
  try {
    const { bavail } = await statfs(plan.dataDir);
    return bavail === 0 ? systemReason("ENOSPC", plan.dataDir) : null;
  } catch {
    // The directory does not exist, so its disk cannot be checked.
    return null;
  }
}

function memoryReason({ exitStatus, log, hadOomKill }: EndEvidence): string {
  if (exitStatus === "SIGKILL" && hadOomKill)
    return `The system ran out of memory and killed the broker. ${MORE_MEMORY}`;
  if (/heap out of memory|OutOfMemoryError|Cannot allocate memory/.test(log))
    return `The broker ran out of memory. ${MORE_MEMORY}`;
  return "";
}

/**
 * Returns how many processes Linux has killed for lack of memory since boot; 0 if the system does
 * not count them.
 */
export function countOomKills(): number {
  try {
    return Number(/^oom_kill (\d+)$/m.exec(readFileSync("/proc/vmstat", "latin1"))?.[1] ?? 0);
  } catch {
    return 0;
  }
}
