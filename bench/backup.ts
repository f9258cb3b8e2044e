import { execFile } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { recordPorts } from "../src/admin/client/record-ports.ts";
import { RecordSender } from "../src/admin/records/record-sender.ts";
import { makeTopic, withAdmin } from "../test/support/cluster.ts";
import { MAIN } from "../test/support/main-process.ts";
import { residentMegabytes } from "../test/support/resident-memory.ts";
import { onCluster, PARTITIONS, RECORD_BYTES } from "./instruments.ts";

const TOTAL_BYTES = 2 * 1024 ** 3;
const RECORDS_PER_BATCH = 250;
/** Module that prints the peak memory of its process at the exit. */
const REPORT_PEAK = `data:text/javascript,import{readFileSync as r}from"node:fs";process.on("exit",()=>console.log(r("/proc/self/status","utf8")))`;

/** Backs up 2 GB from one broker. Returns the duration, the command's peak memory and the broker's growth. */
export function backupCost(): Promise<{ seconds: number; commandMb: number; brokerMb: number }> {
  return onCluster("holdfast", { brokers: 1 }, async (cluster) => {
    const topic = await makeTopic(cluster, `saved:${PARTITIONS}:1`);
    await withAdmin(cluster, async (admin) => {
      const sender = new RecordSender(admin, topic, await recordPorts(), 0);
      await sender.open();
      const records = Array.from({ length: RECORDS_PER_BATCH }, () => ({
        key: null,
        value: Buffer.alloc(RECORD_BYTES),
      }));
      for (let bytes = 0; bytes < TOTAL_BYTES; bytes += RECORDS_PER_BATCH * RECORD_BYTES) {
        // Equal chunks would be stored only once.
        records[0].value.writeDoubleBE(bytes);
        await sender.send(records);
      }
    });
    const directory = await mkdtemp(join(tmpdir(), "holdfast-backup-"));
    const pid = cluster.brokers[0].pid as number;
    const samples = [residentMegabytes(pid)];
    const sampler = setInterval(() => samples.push(residentMegabytes(pid)), 50);
    try {
      const begin = performance.now();
      const command = ["backup", "create", directory, "--bootstrap-server", cluster.bootstrapServers];
      const { stdout } = await promisify(execFile)(process.execPath, ["--import", REPORT_PEAK, MAIN, ...command]);
      return {
        seconds: (performance.now() - begin) / 1000,
        commandMb: Number(/VmHWM:\s+(\d+)/.exec(stdout)?.[1]) / 1024,
        brokerMb: Math.max(...samples) - samples[0],
      };
    } finally {
      clearInterval(sampler);
      await rm(directory, { recursive: true, force: true });
    }
  });
}
