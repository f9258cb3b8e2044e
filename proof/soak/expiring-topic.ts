import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { topicExists } from "../../src/admin/lookups.ts";
import { EARLIEST, offsetsAt } from "../../src/admin/records/partition-offsets.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import { parseTopicSpec } from "../../src/admin/topics/topic-spec.ts";
import { createTopic } from "../../src/admin/topics/topics.ts";
import { BROKER_IDS, type Testbed } from "../testbed.ts";

const TOPIC = "expiring";
const SEGMENT_BYTES = 4 * 2 ** 20;
/** What each partition gets in a round: about one segment. */
const RECORDS = Array.from({ length: 4096 }, () => ({ key: null, value: new Uint8Array(1024) }));

interface Write {
  readonly partition: number;
  readonly firstOffset: number;
  /** The records' timestamps are not earlier than this. */
  readonly atMs: number;
}

/** A topic from which retention keeps deleting. The clients' topics cannot be, because they are checked in full. */
export class ExpiringTopic {
  private readonly bed: Testbed;
  private readonly retentionMs: number;
  private readonly writes: Write[] = [];

  constructor(bed: Testbed, retentionMs: number) {
    this.bed = bed;
    this.retentionMs = retentionMs;
  }

  async write(): Promise<void> {
    const ports = await recordPorts();
    const spec = parseTopicSpec(`${TOPIC}:${BROKER_IDS.length}:${BROKER_IDS.length}`);
    const configs = { "retention.ms": String(this.retentionMs), "segment.bytes": String(SEGMENT_BYTES) };
    await this.bed.query(`records for ${TOPIC}`, async (admin) => {
      if (!(await topicExists(admin, TOPIC))) await createTopic(admin, spec, configs, false);
      const sender = new RecordSender(admin, TOPIC, ports, 0);
      await sender.open();
      for (const partition of BROKER_IDS.keys()) {
        const atMs = Date.now();
        const [{ baseOffset }] = await sender.sendTo(partition, RECORDS);
        this.writes.push({ partition, firstOffset: baseOffset, atMs });
      }
    });
  }

  /** Returns the number of records that have expired. Records a problem if one of them was too young. */
  async countExpired(): Promise<number> {
    let total = 0;
    for (const partition of BROKER_IDS.keys()) {
      const place = { topic: TOPIC, partition };
      const [start] = (await this.bed.query("the log start", (admin) => offsetsAt(admin, [place], EARLIEST))).values();
      const young = this.writes.find(
        (each) => each.partition === partition && each.atMs > Date.now() - this.retentionMs,
      );
      if (young !== undefined && young.firstOffset < start)
        this.bed.problems.push(`${TOPIC}-${partition} starts at ${start}, but ${young.firstOffset} has not expired.`);
      total += start;
    }
    return total;
  }
}
