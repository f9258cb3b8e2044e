import type { DiskDelay } from "../../src/runtime/faults/faultable-disk.ts";
import { untilOutOfSync } from "../replicas.ts";
import { signsOf } from "../watch/signs.ts";
import type { Fault } from "./fault.ts";

function grayDisk(name: string, trouble: string, delay: Omit<DiskDelay, "directory">): Fault {
  return {
    name,
    description: `a leader's disk has ${trouble}`,
    noticed: { during: signsOf(delay.ms === "hang" ? "disk-hung" : "disk-slow", "broker-missing") },
    reach: "victim",
    needs: ["holdfast"],
    needsPeers: delay.ms !== "hang",
    async inject(bed, victim, _random, out) {
      const directory = bed.broker(victim).plan.dataDir;
      const heal = await bed.cluster.faults.add({ kind: "disk-delay", broker: victim, delay: { ...delay, directory } });
      // With another broker out, there is no majority to take over.
      if (out.length > 0) return { effect: `gave broker ${victim} ${trouble}`, out: [victim], heal };
      await untilOutOfSync(bed, victim);
      return { effect: `gave broker ${victim} ${trouble}, and it stepped aside`, out: [victim], heal };
    },
  };
}

export const GRAY_DISK_FAULTS: readonly Fault[] = [
  grayDisk("hung-sync", "syncs that hang", { operations: ["sync"], ms: "hang" }),
  grayDisk("hung-disk", "reads and writes that hang", { operations: ["read", "write"], ms: "hang" }),
  grayDisk("slow-disk", "operations that take 2 s", { operations: ["read", "write", "sync"], ms: 2000 }),
];
