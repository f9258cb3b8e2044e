import { recordPorts } from "../../src/admin/client/record-ports.ts";
import type { Isolation } from "../../src/admin/records/isolation.ts";
import { LATEST, offsetsAt } from "../../src/admin/records/partition-offsets.ts";
import { RecordReader } from "../../src/admin/records/record-reader.ts";
import { type RunningCluster, until, withAdmin } from "./cluster.ts";

/** Timeout for starting a program on a busy machine, in ms. */
export const WAIT_MS = 240_000;

export interface TextRecord {
  readonly partition: number;
  readonly offset: number;
  readonly key: string;
  readonly value: string;
}

/**
 * Reads all current records of a topic, without a group. Missing keys and values are returned as
 * empty strings.
 */
export async function allRecords(cluster: RunningCluster, topic: string, isolation?: Isolation): Promise<TextRecord[]> {
  const found: TextRecord[] = [];
  const text = (bytes: Uint8Array | null) => new TextDecoder().decode(bytes ?? new Uint8Array(0));
  const options = { partitions: null, fromBeginning: true, follow: false, isolation };
  await withAdmin(cluster, async (admin) => {
    await new RecordReader(admin, topic, await recordPorts(), options).read(({ partition, offset, key, value }) => {
      found.push({ partition, offset, key: text(key), value: text(value) });
      return true;
    });
  });
  return found;
}

/**
 * Waits until the last stable offsets of a topic have advanced, so that `read_committed` consumers
 * can read further.
 */
export async function untilCommitted(cluster: RunningCluster, topic: string, partitions: number): Promise<void> {
  const topicPartitions = Array.from({ length: partitions }, (_, partition) => ({ topic, partition }));
  const end = async () => {
    const ends = await withAdmin(cluster, (admin) => offsetsAt(admin, topicPartitions, LATEST, "read_committed"));
    return [...ends.values()].reduce((sum, offset) => sum + offset, 0);
  };
  const before = await end();
  await until(`more records are committed in ${topic}`, WAIT_MS, async () => (await end()) > before);
}
