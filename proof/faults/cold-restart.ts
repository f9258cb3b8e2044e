import { statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { topicExists } from "../../src/admin/lookups.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { parseTopicSpec } from "../../src/admin/topics/topic-spec.ts";
import { createTopic } from "../../src/admin/topics/topics.ts";
import { ledBy, untilInSync } from "../replicas.ts";
import { untilWrites } from "../round.ts";
import { BROKER_IDS, type Testbed } from "../testbed.ts";
import type { Fault } from "./fault.ts";
import { POWER_LOSS, stopCleanly } from "./processes.ts";

/** Its capital letter sorts first, so a node is loading this log when the metadata arrives. */
const TOPIC = "Archive";
const PARTITION = `${TOPIC}-0`;
const SEGMENTS = 150;
const SEGMENT_BYTES = 32_768;
/** A segment has room for one old record, and the last one also for all new records, because a roll would sync them. */
const OLD_RECORD_BYTES = 20_000;
const NEW_RECORDS = 100;

/** Writes records one by one with acks=all, and adds them to the history. */
async function write(bed: Testbed, producer: string, count: number, paddingBytes: number): Promise<void> {
  const admin = await bed.connectAdmin("proof");
  try {
    const sender = new RecordSender(admin, TOPIC, await recordPorts(), 0);
    await sender.open();
    for (let number = 0; number < count; number++) {
      const value = `${producer} ${number}`;
      bed.load.record(TOPIC, { type: "send", producer, partition: PARTITION, value });
      await sender.sendTo(0, [{ key: new Uint8Array(paddingBytes), value: Buffer.from(value) }]);
      bed.load.record(TOPIC, { type: "acknowledged", value, offset: null });
    }
  } finally {
    admin.close();
  }
}

async function createLongLog(bed: Testbed): Promise<void> {
  const spec = parseTopicSpec(`${TOPIC}:1:${BROKER_IDS.length}`);
  await bed.query(`topic ${TOPIC}`, async (admin) => {
    if (await topicExists(admin, TOPIC)) return;
    await createTopic(admin, spec, { "internal.segment.bytes": String(SEGMENT_BYTES) }, false);
  });
  bed.unconsumedTopics.push(TOPIC);
  await write(bed, "old", SEGMENTS, OLD_RECORD_BYTES);
  await untilInSync(bed);
}

/** Restarts a broker whose files of the long log are slow to open. Throws if it opens too few of them. */
async function restartCold(bed: Testbed, id: number): Promise<void> {
  const broker = bed.broker(id);
  const { command } = broker;
  const tally = join(bed.cluster.plan.directory, `cold-opens-${id}`);
  writeFileSync(tally, "");
  await stopCleanly(bed, id);
  const env = {
    ...command.env,
    PROOF_COLD_FOLDER: join(broker.plan.dataDir, PARTITION),
    PROOF_COLD_TALLY: tally,
    NODE_OPTIONS: `${process.env.NODE_OPTIONS ?? ""} --import ${new URL("cold-cache.ts", import.meta.url)}`,
  };
  broker.command = { ...command, env };
  await broker.start();
  broker.command = command;
  await untilInSync(bed);
  const { size: opened } = statSync(tally);
  if (opened < SEGMENTS / 2) throw new Error(`Broker ${id} opened only ${opened} files of ${PARTITION} slowly.`);
}

/** A power loss on brokers that have learned the cluster's settings in the middle of loading a log. */
export const COLD_RESTART: Fault = {
  ...POWER_LOSS,
  name: "restart-power-loss",
  description: "power-loss after a rolling restart with a log that loads slowly",
  // A roll would sync the clients' records.
  topicConfigs: { "internal.segment.bytes": String(2 ** 30) },
  async inject(bed, victim, random, out) {
    await createLongLog(bed);
    for (const id of ledBy(victim)) await restartCold(bed, id);
    await untilWrites(bed);
    await write(bed, "new", NEW_RECORDS, 0);
    const loss = await POWER_LOSS.inject(bed, victim, random, out);
    return { ...loss, effect: `restarted broker ${ledBy(victim).join(", then ")} on a cold disk, and ${loss.effect}` };
  },
};
