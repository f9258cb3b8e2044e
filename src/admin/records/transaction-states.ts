import { AbortedBatches } from "../../core/client/aborted-batches.ts";
import {
  baseOffset,
  batchBytes,
  hasBatch,
  isControl,
  isTransactional,
  lastOffset,
} from "../../core/protocol/records/batch.ts";
import { RecordCursor } from "../../core/protocol/records/cursor.ts";
import type { RecordPorts } from "../client/client-runtime.ts";
import type { OffsetRange } from "../reports.ts";
import { type FetchedPartition, type FetchedRecord, fetchPartition } from "./fetch-records.ts";
import type { RecordSource } from "./record-source.ts";

/** The state of a record's transaction: aborted, or undecided because it, or an earlier one, is still open. */
export type TransactionState = "aborted" | "undecided";

export type MarkedRecord<Fetched = FetchedRecord> = Fetched & { readonly transaction?: TransactionState };

/**
 * Marks the records of a `read_uncommitted` fetch whose transactions are not known to be committed. Only a
 * `read_committed` fetch lists aborted transactions, so their batches are fetched again.
 */
export async function markTransactions<Fetched extends { readonly offset: number }>(
  admin: RecordSource,
  { broker, topic }: { readonly broker: number; readonly topic: string },
  { partition, records: bytes, lastStableOffset }: Pick<FetchedPartition, "partition" | "records" | "lastStableOffset">,
  records: readonly Fetched[],
  ports: RecordPorts,
): Promise<readonly MarkedRecord<Fetched>[]> {
  const transactional = batchRanges(bytes, (all, at) => isTransactional(all, at) && !isControl(all, at));
  const offsets = records.map(({ offset }) => offset).filter((offset) => contains(transactional, offset));
  if (bytes === null || offsets.length === 0) return records;
  const aborted: OffsetRange[] = [];
  const limits = { bytes: bytes.length, waitMs: 0, isolation: "read_committed" } as const;
  let decidedEnd = offsets[0];
  while (decidedEnd < Math.min(lastStableOffset, offsets[offsets.length - 1] + 1)) {
    const fetched = await fetchPartition(admin, broker, { topic, partition, offset: decidedEnd }, limits);
    const abortedBatches = new AbortedBatches(fetched.aborted, new RecordCursor(ports.compression));
    aborted.push(...batchRanges(fetched.records, (all, at) => abortedBatches.has(all, at)));
    const end = batchRanges(fetched.records, () => true).at(-1)?.to ?? decidedEnd;
    if (end <= decidedEnd) break;
    decidedEnd = end;
  }
  return records.map((record) => {
    if (contains(aborted, record.offset)) return { ...record, transaction: "aborted" };
    const isUndecided = record.offset >= decidedEnd && contains(transactional, record.offset);
    return isUndecided ? { ...record, transaction: "undecided" } : record;
  });
}

/** Returns the offsets of the complete batches that pass `test`, with neighbours joined. */
function batchRanges(bytes: Uint8Array | null, test: (bytes: Uint8Array, at: number) => boolean): OffsetRange[] {
  const ranges: { from: number; to: number }[] = [];
  for (let at = 0; bytes !== null && hasBatch(bytes, at); at += batchBytes(bytes, at)) {
    if (!test(bytes, at)) continue;
    const [last, from, to] = [ranges.at(-1), baseOffset(bytes, at), lastOffset(bytes, at) + 1];
    if (last?.to === from) last.to = to;
    else ranges.push({ from, to });
  }
  return ranges;
}

function contains(ranges: readonly OffsetRange[], offset: number): boolean {
  return ranges.some(({ from, to }) => from <= offset && offset < to);
}
