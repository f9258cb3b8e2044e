import { appendFileSync, cpSync, existsSync, rmSync, statfsSync, symlinkSync } from "node:fs";
import { join } from "node:path";
import { connectToBroker } from "../../src/admin/admin.ts";
import { LATEST, offsetsAt } from "../../src/admin/records/partition-offsets.ts";
import type { Damage } from "../../src/cluster/faults/corruption.ts";
import type { SeededRandom } from "../../src/core/base/random.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { tinyDisk } from "../../test/support/tiny-disk.ts";
import { ledBy, untilOutOfSync } from "../replicas.ts";
import { BROKER_IDS, type Testbed } from "../testbed.ts";
import { BROKER_DOWN, CLUSTER_DOWN, type Noticing, signsOf } from "../watch/signs.ts";
import type { Fault } from "./fault.ts";
import { downUntilHealed, stopCleanly } from "./processes.ts";

const DISK_MEGABYTES = 32;
/** Free space that is too little for records, but enough for the coordinators and the metadata log. */
const NEARLY_FULL_BYTES = 1_400_000;

const DAMAGE_FOUND = signsOf("damage-found");
const DAMAGED_WHILE_DOWN: Noticing = { during: BROKER_DOWN, afterwards: DAMAGE_FOUND };
const NEARLY_FULL = signsOf("disk-full");

/** Returns a fault that stops the victim and damages committed records of a partition that it led. */
function damageLog(
  name: string,
  description: string,
  damage: Damage,
  chooseOffset: (log: { end: number; read: readonly number[] }, random: SeededRandom) => number | undefined,
): Fault {
  return {
    name,
    description,
    noticed: DAMAGED_WHILE_DOWN,
    reach: "victim",
    losesData: true,
    async inject(bed, victim, random) {
      const place = { topic: random.pick(bed.load.topics), partition: victim - 1 };
      // Compaction may have removed any offset that no consumer has reported.
      const name = `${place.topic}-${place.partition}`;
      const read = bed.load.events.flatMap((each) =>
        each.type === "read" && each.partition === name ? each.offset : [],
      );
      const [end] = (await bed.query("the high watermark", (admin) => offsetsAt(admin, [place], LATEST))).values();
      await stopCleanly(bed, victim);
      const offset = chooseOffset({ end, read }, random);
      const corruption = await bed.cluster.corrupt(victim, { ...place, damage, offset });
      return downUntilHealed(bed, [victim], corruption.description);
    },
  };
}

/** Moves a broker's directory to a small file system of its own. */
export async function useTinyDisk(bed: Testbed, victim: number): Promise<void> {
  const disk = await tinyDisk(DISK_MEGABYTES);
  if (disk === null) throw new Error("A tmpfs could not be mounted.");
  // After an interruption, the guardian deletes the directory, but it cannot unmount it.
  process.once("exit", disk.remove);
  bed.cluster.guardian.removeDirectory(disk.path);
  bed.cleanUps.push(() => process.off("exit", disk.remove), disk.remove);
  const { dataDir } = bed.broker(victim).plan;
  if (existsSync(dataDir)) cpSync(dataDir, disk.path, { recursive: true });
  rmSync(dataDir, { recursive: true, force: true });
  symlinkSync(disk.path, dataDir);
}

/** Extends a file on such a file system until no space is left. */
export function fillCompletely(filler: string): void {
  try {
    appendFileSync(filler, Buffer.alloc(DISK_MEGABYTES * 2 ** 20));
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== "ENOSPC") throw error;
  }
}

/** Each call fills the disk again, because a broker that has left the ISR frees its journal and can run on that. */
export function hasStoppedOnFullDisk(broker: { readonly isUp: boolean }, filler: string): boolean {
  fillCompletely(filler);
  return !broker.isUp;
}

const FULL_DISK: Fault = {
  name: "full-disk",
  description: "a leader's file system becomes nearly full, and then full",
  noticed: {
    during: {
      status: [...NEARLY_FULL.status, ...BROKER_DOWN.status],
      alerts: [...NEARLY_FULL.alerts, ...BROKER_DOWN.alerts],
    },
  },
  reach: "victim",
  needs: ["mount"],
  prepare: useTinyDisk,
  async inject(bed, victim) {
    const broker = bed.broker(victim);
    const filler = join(broker.plan.dataDir, "filler");
    // Apache Kafka keeps no reserve, and stops when a write fails.
    const hasReserve = bed.setup.engine === "holdfast";
    if (hasReserve) {
      const { bavail, frsize } = statfsSync(broker.plan.dataDir);
      appendFileSync(filler, Buffer.alloc(Math.max(0, bavail * frsize - NEARLY_FULL_BYTES)));
      // The broker must give up its partitions without exiting. No reserve helps against the rest of the filler.
      await untilOutOfSync(bed, victim);
      await bed.operator?.untilNoticed(NEARLY_FULL, [victim]);
    }
    bed.mayExit.add(victim);
    await bed.until(`broker ${victim} to stop on its full disk`, () => hasStoppedOnFullDisk(broker, filler));
    bed.mayExit.delete(victim);
    rmSync(filler);
    return downUntilHealed(
      bed,
      [victim],
      `filled the disk of broker ${victim}, which ${hasReserve ? "left the ISR and then " : ""}stopped with ${broker.lastEnd}`,
    );
  },
};

export const DISK_FAULTS: readonly Fault[] = [
  damageLog("bit-rot", "a bit flips in a stopped broker's log", "flip-bit", ({ read }, random) => random.pick(read)),
  damageLog("torn-tail", "a stopped broker's log is cut within a committed batch", "cut-segment", ({ end }) => end - 1),
  damageLog("lost-segment", "a stopped broker loses its oldest segment", "remove-segment", () => undefined),
  {
    name: "metadata-rot",
    description: "a bit flips in a stopped broker's metadata log",
    noticed: DAMAGED_WHILE_DOWN,
    reach: "victim",
    losesData: true,
    async inject(bed, victim) {
      await stopCleanly(bed, victim);
      const { description } = await bed.cluster.corrupt(victim, { topic: "__cluster_metadata", damage: "flip-bit" });
      return downUntilHealed(bed, [victim], description);
    },
  },
  {
    name: "lost-disk",
    description: "a leader dies and returns with an empty disk",
    noticed: { during: BROKER_DOWN },
    reach: "victim",
    losesData: true,
    async inject(bed, victim) {
      await bed.cluster.wipe(victim);
      return downUntilHealed(bed, [victim], `wiped the disk of broker ${victim}`);
    },
  },
  FULL_DISK,
  {
    name: "empty-leader",
    description: "all brokers stop, and the last leader returns first, without a partition's folder",
    noticed: { during: CLUSTER_DOWN, afterwards: DAMAGE_FOUND },
    reach: "majority",
    losesData: true,
    async inject(bed, victim, random) {
      for (const id of ledBy(victim).reverse()) await bed.broker(id).stop();
      const place = { topic: random.pick(bed.load.topics), partition: victim - 1 };
      const { description } = await bed.cluster.corrupt(victim, { ...place, damage: "remove-folder" });
      // The broker that stopped second is also eligible to lead, so it returns last.
      const [, eligible, outdated] = ledBy(victim);
      const heal = async (): Promise<void> => {
        await Promise.all([victim, outdated].map((id) => bed.broker(id).start()));
        await bed.query(`broker ${victim} to serve clients`, async (admin) =>
          (await connectToBroker(admin, victim)).call(Apis.Metadata, { topics: [] }),
        );
        await bed.broker(eligible).start();
      };
      return { effect: description, out: BROKER_IDS, heal };
    },
  },
];
