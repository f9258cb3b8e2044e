import { readdirSync, readFileSync } from "node:fs";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";

/** The JVM's compilers and collectors, whose work more cores would spread, and so set no ceiling. */
const JVM_HELPER = /^(C[12]|GC|G1) /;

/** Processor time in s, by thread id. */
export type ThreadTimes = ReadonlyMap<string, number>;

export function threadTimes({ brokers }: LocalCluster): ThreadTimes {
  const times = new Map<string, number>();
  for (const { pid } of brokers) {
    for (const id of readdirSync(`/proc/${pid}/task`)) {
      const read = (name: string): string => readFileSync(`/proc/${pid}/task/${id}/${name}`, "utf8");
      try {
        if (!JVM_HELPER.test(read("comm"))) times.set(id, Number.parseInt(read("schedstat"), 10) / 1e9);
      } catch (error) {
        const hasEnded = ["ENOENT", "ESRCH"].includes((error as NodeJS.ErrnoException).code ?? "");
        if (!hasEnded) throw error;
      }
    }
  }
  return times;
}

/** Returns the processor time of the thread that worked most between two readings, in s. */
export function busiestSeconds(before: ThreadTimes, after: ThreadTimes): number {
  return Math.max(...[...after].map(([id, seconds]) => seconds - (before.get(id) ?? 0)));
}
