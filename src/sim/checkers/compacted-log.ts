import { readInt32, readInt64 } from "../../core/base/bytes.ts";
import type { Inode } from "../disk/inode.ts";
import type { SimNode } from "../sim-node.ts";
import { type ReadRecord, readRecords, transactionRoleOf } from "../workload/records.ts";
import { intactBatchesIn, segmentFiles } from "./disk-log.ts";
import type { PartitionChecker } from "./partition-checker.ts";
import type { LogProbe } from "./probes.ts";
import type { ShadowBatch } from "./shadow-log.ts";

/**
 * Returns what compaction must preserve: the last committed record of each key, unless that is a
 * tombstone, and all records of open transactions.
 */
export function tableOf(batches: readonly ShadowBatch[], from = 0): Map<string, ReadRecord> {
  const committed: ReadRecord[] = [];
  const open = new Map<number, ReadRecord[]>();
  for (const { content } of batches) {
    if (content === undefined || readInt32(content, 57) === 0) continue;
    const producerId = readInt64(content, 43);
    const role = transactionRoleOf(content);
    if (role === "none") readRecords(content, committed, from);
    else if (role === "data") open.set(producerId, readRecords(content, open.get(producerId) ?? [], from));
    else {
      if (role === "commit") committed.push(...(open.get(producerId) ?? []));
      open.delete(producerId);
    }
  }
  const table = new Map<string, ReadRecord>();
  for (const record of committed.sort((a, b) => a.offset - b.offset)) {
    if (record.isTombstone) table.delete(`key ${record.key}`);
    else table.set(`key ${record.key}`, record);
  }
  for (const record of [...open.values()].flat()) table.set(`open transaction at ${record.offset}`, record);
  return table;
}

/** Returns whether a compaction that has already run may have removed all records of a committed batch. */
export function mayBeEmptied({ truth, compactedBelow }: PartitionChecker, { base, last }: ShadowBatch): boolean {
  if (last >= compactedBelow) return false;
  const table = tableOf(truth.batches.filter((batch) => batch.last < compactedBelow));
  return [...table.values()].every(({ offset }) => offset < base || offset > last);
}

/** A rollback under a running node brings back merged segments. It never reads them, and its next start sets them aside. */
function filesOf({ disk, revivedFiles }: SimNode, { directory, localLogStartOffset, segments }: LogProbe): Inode[] {
  // The broker may have written a new segment with the same name since.
  const isStray = (path: string): boolean => revivedFiles.has(path) && segments.all.every((each) => each.path !== path);
  return segmentFiles(disk, directory, localLogStartOffset, isStray);
}

/** Checks invariant 63 for one replica. */
export function checkTable(node: SimNode, checker: PartitionChecker, log: LogProbe): void {
  // A replica that is catching up may lack the later records for which its leader has removed earlier ones.
  if (log.logEndOffset < checker.compactedBelow) return;
  const difference = checker.isCompacted && !checker.tainted ? findTableDifference(node, checker, log) : null;
  if (difference !== null) checker.fail(63, difference.text, difference.offset);
}

/** Compares a compacted log's files with all that was appended to it. Returns the first difference, or null. */
function findTableDifference(
  node: SimNode,
  checker: PartitionChecker,
  log: LogProbe,
): { offset: number; text: string } | null {
  const start = log.localLogStartOffset;
  const end = Math.min(log.logEndOffset, checker.trueHighWatermark);
  const tableIn = (batches: readonly ShadowBatch[]) =>
    tableOf(
      batches.filter(({ last }) => last < end),
      start,
    );
  // During a swap, a batch can be in two files.
  const stored = new Map(intactBatchesIn(filesOf(node, log), true).map((batch) => [batch.base, batch]));
  const actual = tableIn([...stored.values()].sort((a, b) => a.base - b.base));
  const expected = tableIn(checker.shadow(node.id).batches);
  for (const [key, { offset }] of [...expected, ...actual]) {
    const [found, wanted] = [actual.get(key), expected.get(key)];
    if (found?.offset === wanted?.offset && found?.value === wanted?.value) continue;
    const [has, needs] = [found, wanted].map((record) => (record ? `the record at ${record.offset}` : "no record"));
    return { offset, text: `for ${JSON.stringify(key)}, node ${node.id} has ${has} instead of ${needs}` };
  }
  return null;
}

/** Returns an offset at or before the damage in a compacted log, where a gap alone is no damage; −1 if there is none. */
export function findCompactedDamage(node: SimNode, checker: PartitionChecker, log: LogProbe): number {
  const start = log.localLogStartOffset;
  const hole = log.holes.all.find(({ to }) => to > start);
  if (hole !== undefined) return hole.from;
  const intact = intactBatchesIn(filesOf(node, log)).filter((batch) => checker.wasAppended(batch));
  const fileBytes = filesOf(node, log).reduce((sum, { size }) => sum + size, 0);
  // Damage below the log start offset is never repaired, and bad bytes have no offset.
  if (start === 0 && intact.reduce((sum, { bytes }) => sum + bytes, 0) < fileBytes) return 0;
  return findTableDifference(node, checker, log)?.offset ?? -1;
}
