import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";

/** A snapshot of one of this process's ancestors. */
export interface Ancestor {
  readonly pid: number;
  readonly parent: number;
  /** Session id; null if the system does not report it. */
  readonly session: number | null;
  /** Command line, with spaces between the arguments. */
  readonly command: string;
}

/** Returns information about the process `pid`, or null if it does not exist. */
export function readAncestor(pid: number): Ancestor | null {
  return process.platform === "linux" ? readFromProc(pid) : readFromPs(pid);
}

function readFromProc(pid: number): Ancestor | null {
  try {
    const stat = readFileSync(`/proc/${pid}/stat`, "utf8");
    // The process name is in parentheses and may contain any character. State, parent, process
    // group and session follow it.
    const [, parent, , session] = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
    const command = readFileSync(`/proc/${pid}/cmdline`, "utf8").replaceAll("\0", " ").trim();
    return { pid, parent: Number(parent), session: Number(session), command };
  } catch {
    // The process has just exited, or the system has no /proc.
    return null;
  }
}

function readFromPs(pid: number): Ancestor | null {
  const { stdout } = spawnSync("ps", ["-o", "ppid=,args=", "-p", String(pid)], { encoding: "utf8" });
  const match = /^\s*(\d+)\s+(.*)/.exec(stdout ?? "");
  return match === null ? null : { pid, parent: Number(match[1]), session: null, command: match[2].trim() };
}

/**
 * Returns whether `parent` adopted `child` after the child's original parent exited. A process
 * either inherits its parent's session or creates its own, so a child in any other session must
 * have been adopted. An adoption within one session, as in a container, is not detected. If the
 * sessions are unknown, all children of process 1 count as adopted.
 */
export function hasAdopted(parent: Ancestor, child: Pick<Ancestor, "pid" | "session">): boolean {
  if (parent.session === null || child.session === null) return parent.pid === 1;
  return parent.session !== child.session && child.session !== child.pid;
}
