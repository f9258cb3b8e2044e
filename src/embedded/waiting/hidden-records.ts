// Why a wait does not see records that were written: they are not committed, or have been deleted.

import type { Admin } from "../../admin/admin.ts";
import { recordPorts } from "../../admin/client/record-ports.ts";
import type { Isolation } from "../../admin/records/isolation.ts";
import { EARLIEST, LATEST, offsetsAt } from "../../admin/records/partition-offsets.ts";
import { RecordReader } from "../../admin/records/record-reader.ts";
import { topicConfigs } from "../../admin/topics/topic-configs.ts";
import { listTransactions, type OpenTransaction, openTransactions } from "../../admin/transactions.ts";
import { counted } from "../../core/base/text.ts";
import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { TRANSACTION_COORDINATOR } from "../../core/metadata/coordinator-types.ts";
import { formatValue } from "../error.ts";
import type { FaultHistory } from "./fault-history.ts";

const MAX_TRANSACTIONS = 3;
const MAX_PARTITIONS = 3;

/** Returns a line for each of the first open transactions in `partitions`. */
export async function describeOpenTransactions(
  admin: Admin,
  partitions: readonly TopicPartition[],
  history: FaultHistory | undefined,
): Promise<string[]> {
  const { open } = await openTransactions(admin, partitions);
  if (open.length === 0) return [];
  const shown = open.toSorted((a, b) => a.startOffset - b.startOffset).slice(0, MAX_TRANSACTIONS);
  // Without a majority, the metadata still lists dead brokers, which would not answer.
  const producerIds = shown.map(({ producerId }) => producerId);
  const owners = history?.lacksMajority ? [] : await listTransactions(admin, producerIds);
  const describe = (each: OpenTransaction): string => {
    const id = owners.find(({ producerId }) => producerId === each.producerId)?.transactionalId;
    const former = id === undefined ? undefined : history?.formerCoordinator(id, TRANSACTION_COORDINATOR);
    const name = id === undefined ? `of producer ${each.producerId}` : formatValue(id);
    const lost = former === undefined ? "" : ` Broker ${former} was its coordinator when that broker failed.`;
    return `The transaction ${name} is still open, and hides all records from ${nameOf(each)}@${each.startOffset} on until it ends.${lost}`;
  };
  return shown.map(describe);
}

/** Returns a line about the aborted records in `partitions`, which belong to one topic; no lines if there are none. */
export async function describeAbortedRecords(
  admin: Admin,
  partitions: readonly TopicPartition[],
  isTooLate: () => boolean,
): Promise<string[]> {
  const [{ topic }] = partitions;
  const ends = await offsetsAt(admin, partitions, LATEST, "read_committed");
  const to = new Map(partitions.map((each) => [each.partition, ends.get(nameOf(each)) ?? 0]));
  const count = async (isolation: Isolation): Promise<number> => {
    let total = 0;
    const options = { partitions: [...to.keys()], fromBeginning: true, to, follow: false, isolation, stop: isTooLate };
    await new RecordReader(admin, topic, await recordPorts(), options).read(({ partition, offset }) => {
      if (offset < (to.get(partition) ?? 0)) total++;
      return true;
    });
    return total;
  };
  // In this order, records that retention deletes meanwhile cannot pass for aborted ones.
  const committed = await count("read_committed");
  const aborted = (await count("read_uncommitted")) - committed;
  if (aborted <= 0) return [];
  return [`The wait skipped ${counted(aborted, "record")} of aborted transactions in ${topic}.`];
}

/** Returns a line about the records that were deleted from the start of `partitions`; no lines if there are none. */
export async function describeDeletedRecords(admin: Admin, partitions: readonly TopicPartition[]): Promise<string[]> {
  const starts = await offsetsAt(admin, partitions, EARLIEST);
  const places = partitions.map(nameOf).flatMap((name) => (starts.get(name) ? [`${name}@${starts.get(name)}`] : []));
  if (places.length === 0) return [];
  const rest = places.length - MAX_PARTITIONS;
  const more = rest > 0 ? `, and others in ${counted(rest, "more partition")},` : "";
  return [
    `The records before ${places.slice(0, MAX_PARTITIONS).join(", ")}${more} were deleted, by retention or on request. Retention goes by the records' own timestamps.`,
  ];
}

/** Returns a line if compaction deletes records of the topic; otherwise no lines. */
export async function describeCompaction(admin: Admin, topic: string): Promise<string[]> {
  const policy = (await topicConfigs(admin, [topic], "cleanup.policy")).get(topic);
  if (!policy?.includes("compact")) return [];
  return [`${topic} is compacted, so a record may have been deleted if a later one has the same key.`];
}
