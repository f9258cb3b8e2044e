import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { RecordReader } from "../../src/admin/records/record-reader.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { clusterStatus } from "../../src/admin/status.ts";
import { parseTopicSpec } from "../../src/admin/topics/topic-spec.ts";
import { createTopic, deleteTopics } from "../../src/admin/topics/topics.ts";
import { describePartitions } from "../replicas.ts";
import { BROKER_IDS, PATIENCE_MS, type Testbed } from "../testbed.ts";
import { signsOf } from "../watch/signs.ts";
import type { Fault } from "./fault.ts";

const MINUTE_MS = 60_000;

/** Sets the shift of a broker's clock. Returns the path of the file that holds it. */
function setShift(bed: Testbed, id: number, ms: number): string {
  const path = join(bed.cluster.plan.directory, `clock-${id}`);
  writeFileSync(`${path}.new`, String(ms));
  renameSync(`${path}.new`, path);
  return path;
}

/** Waits until a broker reports its wrong clock, or stamps a record with it, as earlier builds do. */
async function untilShifted(bed: Testbed, id: number, ms: number): Promise<void> {
  const ports = await recordPorts();
  await bed.query(`the clock of broker ${id} to jump`, async (admin) => {
    const { findings } = await clusterStatus(admin);
    if (findings.some(({ cause, node }) => cause === "clock-wrong" && node === id)) return true;
    const topic = `clock-${Date.now()}`;
    const configs = { "message.timestamp.type": "LogAppendTime", "min.insync.replicas": "1" };
    await createTopic(admin, parseTopicSpec(`${topic}:${BROKER_IDS.length}:1`), configs, false);
    try {
      const led = (await describePartitions(admin, [topic])).find(({ leader }) => leader === id);
      if (led === undefined) return false;
      const sender = new RecordSender(admin, topic, ports, 0);
      await sender.open();
      await sender.sendTo(led.partition, [{ key: null, value: null }]);
      let isShifted = false;
      const options = { partitions: [led.partition], fromBeginning: true, follow: false };
      await new RecordReader(admin, topic, ports, options).read(({ timestamp }) => {
        isShifted = Math.abs(timestamp - Date.now() - ms) < PATIENCE_MS;
        return true;
      });
      return isShifted;
    } finally {
      await deleteTopics(admin, [topic]);
    }
  });
}

function clockJump(name: string, jump: string, ms: number): Fault {
  return {
    name,
    description: `a leader's clock jumps ${jump}`,
    reach: "none",
    noticed: { during: signsOf("clock-wrong") },
    needs: ["holdfast"],
    prepare(bed, victim) {
      const { environment } = bed.broker(victim);
      environment.PROOF_CLOCK_FILE = setShift(bed, victim, 0);
      environment.NODE_OPTIONS = `${process.env.NODE_OPTIONS ?? ""} --import ${new URL("shifted-clock.ts", import.meta.url)}`;
    },
    async inject(bed, victim) {
      setShift(bed, victim, ms);
      await untilShifted(bed, victim, ms);
      return { effect: `moved the clock of broker ${victim} ${jump}`, out: [], heal: () => setShift(bed, victim, 0) };
    },
  };
}

export const CLOCK_FAULTS: readonly Fault[] = [
  // The records' retention is seven days.
  clockJump("clock-ahead", "eight days ahead", 8 * 24 * 60 * MINUTE_MS),
  // A broker that is more than an hour behind rightly rejects the producers' timestamps.
  clockJump("clock-back", "half an hour back", -30 * MINUTE_MS),
];
