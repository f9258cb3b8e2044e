import { join } from "node:path";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { Cutter } from "../../src/admin/backup/cut.ts";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { createBackup } from "../../src/backup/create.ts";
import { DirectoryStore } from "../../src/backup/directory-store.ts";
import { Repository } from "../../src/backup/repository.ts";
import { filePorts, restrict } from "../../src/backup/restore.ts";
import { RoundWriter } from "../../src/backup/rounds/round-writer.ts";
import { Timeline } from "../../src/backup/rounds/timeline.ts";
import { Standby } from "../../src/backup/standby/standby.ts";
import { makeTopic, withAdmin } from "../../test/support/cluster.ts";
import { onCluster } from "../instruments.ts";

const ROUNDS = 10_000;
const WINDOW = 500;

/** Writes and follows 10,000 rounds of one record without a pause or a second base, and compares the last with the first. */
export function roundGrowth(): Promise<{ timeRatio: number; heapGrowthMb: number }> {
  setFlagsFromString("--expose-gc");
  const collectGarbage = runInNewContext("globalThis.gc") as () => void;
  return onCluster("holdfast", { brokers: 1 }, (cluster) =>
    withAdmin(cluster, async (admin) => {
      const sender = new RecordSender(admin, await makeTopic(cluster, "busy:3:1"), await recordPorts(), 0);
      await sender.open();
      const [place, directory] = ["backup", "standby"].map((name) => join(cluster.plan.directory, name));
      const [store, source] = [new DirectoryStore(place), new Cutter(admin)];
      const base = await createBackup(admin, store, { source, isBase: true });
      const timeline = await Timeline.read(await Repository.open(store));
      const { rounds } = timeline;
      const writer = await RoundWriter.resume(
        { admin, source, intervalMs: 0, persist: (work) => work(), warn: console.error },
        timeline,
      );
      await writer.adopt({ ...base, fromRound: 1 });
      const layout = { nodeId: 1, savedId: 1, logDirs: [directory], metadataLogDir: directory };
      const standby = await Standby.open({ ports: filePorts(), layout, isBroker: true, rounds, restrict });
      const costUpTo = async (last: number): Promise<{ us: number; heapMb: number }> => {
        const before = process.cpuUsage();
        while (writer.next <= last) {
          await sender.send([{ key: null, value: Buffer.alloc(100) }]);
          const round = await writer.write(false);
          if (round !== null) await standby.advance(await rounds.read(round));
        }
        const { user, system } = process.cpuUsage(before);
        collectGarbage();
        return { us: user + system, heapMb: process.memoryUsage().heapUsed / 2 ** 20 };
      };
      await costUpTo(9);
      const first = await costUpTo(9 + WINDOW);
      await costUpTo(ROUNDS - WINDOW);
      const last = await costUpTo(ROUNDS);
      return { timeRatio: last.us / first.us, heapGrowthMb: last.heapMb - first.heapMb };
    }),
  );
}
