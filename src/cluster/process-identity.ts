import { readFileSync } from "node:fs";
import { bootId } from "../runtime/time/boot-id.ts";

/**
 * The identity of a process, as saved in files. Process ids are reused, so on Linux the identity
 * includes the start time and the boot id. Other systems do not provide the start time cheaply.
 */
export interface ProcessIdentity {
  readonly pid: number;
  /** Start time in clock ticks since boot, as a string; "" if the system does not provide it. */
  readonly started: string;
  /** Boot id; absent if `started` is "" or the file was written by an earlier release. */
  readonly boot?: string;
}

/**
 * Returns whether the identity distinguishes the process from a later one with the same process id.
 */
export function isExact(identity: ProcessIdentity): boolean {
  return identity.started !== "";
}

export function identifyProcess(pid: number): ProcessIdentity {
  const { started } = readProcessStat(pid);
  return started === "" ? { pid, started } : { pid, started, boot: bootId() };
}

export function isAlive(identity: ProcessIdentity): boolean {
  if (identity.boot !== undefined && identity.boot !== bootId()) return false;
  try {
    process.kill(identity.pid, 0);
  } catch (error) {
    // EPERM means that the process exists and belongs to another user.
    if ((error as NodeJS.ErrnoException).code !== "EPERM") return false;
  }
  const { state, started } = readProcessStat(identity.pid);
  // The process has exited, but its parent has not collected its exit code yet.
  if (state === "Z" || state === "X") return false;
  return started === "" || identity.started === "" || started === identity.started;
}

/**
 * Returns the state and start time of a process; both are "" if it does not exist or the system
 * does not provide them.
 */
function readProcessStat(pid: number): { readonly state: string; readonly started: string } {
  if (process.platform !== "linux") return { state: "", started: "" };
  let stat: string;
  try {
    stat = readFileSync(`/proc/${pid}/stat`, "utf8");
  } catch {
    // Either the process does not exist, or a container hides /proc.
    return { state: "", started: "" };
  }
  // The process name is in parentheses and may contain any character. The start time is the 20th
  // field after the name.
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return { state: fields[0], started: fields[19] ?? "" };
}
