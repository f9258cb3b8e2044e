import { spawnSync } from "node:child_process";
import { readdirSync } from "node:fs";
import { identifyProcess, isAlive, type ProcessIdentity } from "../../cluster/process-identity.ts";
import { readAncestor } from "./ancestors.ts";

/** A snapshot of a process's descendants, taken when this object is created. */
export class Descendants {
  private readonly found: readonly ProcessIdentity[];

  constructor(pid: number) {
    const below = new Set([pid]);
    // Parents come before their children, because process ids increase unless they have wrapped
    // around.
    for (const [each, parent] of processesWithParents()) if (below.has(parent)) below.add(each);
    below.delete(pid);
    this.found = [...below].map(identifyProcess);
  }

  /** Sends SIGTERM to the descendants that are still running. */
  end(): void {
    for (const each of this.found) {
      if (!isAlive(each)) continue;
      try {
        process.kill(each.pid, "SIGTERM");
      } catch {
        // The process has just exited, or belongs to another user.
      }
    }
  }
}

/** Returns each process with its parent, ordered by process id. */
function processesWithParents(): [number, number][] {
  if (process.platform === "win32") return [];
  if (process.platform === "linux") {
    const pids = readdirSync("/proc").map(Number).filter(Number.isSafeInteger);
    return pids.sort((a, b) => a - b).map((pid) => [pid, readAncestor(pid)?.parent ?? 0]);
  }
  const { stdout } = spawnSync("ps", ["-A", "-o", "pid=,ppid="], { encoding: "utf8" });
  const pairs = (stdout ?? "").split("\n").map((line) => line.trim().split(/\s+/).map(Number));
  return pairs.filter((pair): pair is [number, number] => pair.length === 2).sort(([a], [b]) => a - b);
}
