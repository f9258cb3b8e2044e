import { isDeepStrictEqual } from "node:util";
import type { Admin } from "../src/admin/admin.ts";
import { recordPorts } from "../src/admin/client/record-ports.ts";
import { committedOffsets } from "../src/admin/groups/groups.ts";
import type { Isolation } from "../src/admin/records/isolation.ts";
import { LATEST, offsetsAt } from "../src/admin/records/partition-offsets.ts";
import { RecordReader } from "../src/admin/records/record-reader.ts";
import type { Library } from "./clients/libraries.ts";
import { DRAFT } from "./clients/load.ts";
import type { FinalLog, History, LogRecord } from "./history.ts";
import { describePartitions, ledBy, placeReplicas } from "./replicas.ts";
import type { Testbed } from "./testbed.ts";

function workingLibraries({ load }: Testbed): Library[] {
  return load.libraries.filter(({ name }) => !load.crashed.has(name));
}

/** Stops the producers, and waits until no transaction is open. */
export async function stopProducers(bed: Testbed): Promise<void> {
  const { events, topics } = bed.load;
  const producers = workingLibraries(bed).flatMap(({ idempotent, transactional }) => [idempotent, transactional]);
  bed.load.stopProducers();
  for (const name of producers)
    await bed.until(`${name} to finish`, () => events.findLast(({ client }) => client === name)?.type === "stopped");
  await bed.query("all transactions to end", async (admin) => {
    const partitions = await describePartitions(admin, topics);
    const stable = await offsetsAt(admin, partitions, LATEST, "read_committed");
    return isDeepStrictEqual(stable, await offsetsAt(admin, partitions, LATEST, "read_uncommitted"));
  });
}

function readRecords(bed: Testbed, topics: readonly string[], isolation: Isolation): Promise<LogRecord[]> {
  return bed.query("all records to be readable", (admin) => recordsOf(admin, topics, isolation));
}

async function recordsOf(admin: Admin, topics: readonly string[], isolation: Isolation): Promise<LogRecord[]> {
  const ports = await recordPorts();
  const decoder = new TextDecoder();
  const options = { partitions: null, fromBeginning: true, follow: false, isolation };
  const records: LogRecord[] = [];
  for (const topic of topics) {
    await new RecordReader(admin, topic, ports, options).read(({ partition, offset, value }) => {
      records.push({ partition: `${topic}-${partition}`, offset, value: decoder.decode(value ?? undefined) });
      return true;
    });
  }
  return records.filter(({ value }) => value !== DRAFT);
}

/** Waits until every group has read the last record of every partition. */
export async function drainGroups(bed: Testbed): Promise<void> {
  const { events } = bed.load;
  const lastValues = new Map(
    (await readRecords(bed, bed.load.topics, "read_committed")).map(({ partition, value }) => [partition, value]),
  );
  for (const group of workingLibraries(bed).flatMap(({ groups }) => groups)) {
    for (const [partition, value] of lastValues) {
      await bed.until(`${group} to reach the end of ${partition}`, () =>
        events.some((event) => event.type === "read" && event.client === group && event.value === value),
      );
    }
  }
}

/** Makes a broker the leader of all partitions and reads them, because a healthy leader would hide a bad replica. */
export async function readLog(bed: Testbed, broker: number, isolation: Isolation): Promise<FinalLog> {
  await placeReplicas(bed, () => ledBy(broker), bed.checkedTopics);
  return { broker, records: await readRecords(bed, bed.checkedTopics, isolation) };
}

export function readOffsets(bed: Testbed): Promise<History["offsets"]> {
  const { events, libraries } = bed.load;
  const groups = new Set(libraries.map(({ transactional }) => transactional));
  for (const { type, client } of events) if (type === "committing-offset") groups.add(client);
  return bed.query("the committed offsets", (admin) => offsetsOf(admin, groups));
}

/** Returns the clients' records, by partition and offset, and their consumers' offsets in the cluster of `admin`. */
export async function readCommittedState(
  bed: Testbed,
  admin: Admin,
): Promise<{ records: LogRecord[]; offsets: History["offsets"] }> {
  const records = await recordsOf(admin, bed.load.topics, "read_committed");
  records.sort((a, b) => a.partition.localeCompare(b.partition) || a.offset - b.offset);
  // The other groups commit numbers that are no positions, and a restore moves those back to the log's end.
  const groups = bed.load.libraries.flatMap((library) => library.groups);
  return { records, offsets: await offsetsOf(admin, groups) };
}

async function offsetsOf(admin: Admin, groups: Iterable<string>): Promise<History["offsets"]> {
  const offsets: Record<string, Record<string, number>> = {};
  for (const group of groups) offsets[group] = Object.fromEntries(await committedOffsets(admin, group));
  return offsets;
}
