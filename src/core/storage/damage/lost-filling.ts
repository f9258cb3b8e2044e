import { writeInt32 } from "../../base/bytes.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffset,
  CRC_AT,
  computeCrc,
  LAST_OFFSET_DELTA_AT,
  LENGTH_AT,
  LOG_OVERHEAD_BYTES,
  MAGIC_AT,
  producerEpoch,
  producerId,
  setBaseOffset,
  setPartitionLeaderEpoch,
} from "../../protocol/records/batch.ts";
import { buildEndTransactionMarker } from "../../protocol/records/control.ts";
import type { IndexedTransaction } from "../indexes/transaction-index.ts";
import type { Log } from "../log.ts";
import { SegmentScan } from "../log-scan.ts";
import type { Filling } from "./segment-repair.ts";

/**
 * Returns a batch that takes the place of given-up records, from `from` up to at most `to`. It has
 * no records. Compaction leaves such batches too, so readers and followers continue after it. An
 * abort marker is written again instead, or the aborted records would count as part of the
 * producer's next transaction. Throws DiskError.
 */
export function lostFilling(log: Log, from: number, to: number): Filling {
  const leaderEpoch = log.epochs.epochForOffset(from);
  const { transactionIndex } = log.segments.segmentFor(from);
  const aborted = [...transactionIndex.transactions()].find(({ lastOffset }) => lastOffset >= from);
  if (aborted?.lastOffset === from) {
    const producer = { producerId: aborted.producerId, producerEpoch: producerEpochOf(log, aborted) };
    const marker = { ...producer, commit: false, coordinatorEpoch: 0, timestamp: 0, baseOffset: from, leaderEpoch };
    return { batches: buildEndTransactionMarker(marker, log.context.ports), nextOffset: from + 1, isLost: true };
  }
  const nextEpoch = log.epochs.entries.find(({ startOffset }) => startOffset > from);
  const nextOffset = Math.min(to, nextEpoch?.startOffset ?? to, aborted?.lastOffset ?? to);
  // The timestamps and the producer's id, epoch and sequence are all −1.
  const batches = new Uint8Array(BATCH_HEADER_BYTES).fill(0xff, 27, 57);
  setBaseOffset(batches, 0, from);
  writeInt32(batches, LENGTH_AT, BATCH_HEADER_BYTES - LOG_OVERHEAD_BYTES);
  setPartitionLeaderEpoch(batches, 0, leaderEpoch);
  batches[MAGIC_AT] = 2;
  writeInt32(batches, LAST_OFFSET_DELTA_AT, nextOffset - from - 1);
  writeInt32(batches, CRC_AT, computeCrc(log.context.ports.digest, batches, 0));
  return { batches, nextOffset, isLost: true };
}

/** Returns the producer epoch of a transaction's first batch; 0 if that batch is lost too. */
function producerEpochOf(log: Log, transaction: IndexedTransaction): number {
  const { firstOffset } = transaction;
  const segment = log.segments.segmentFor(firstOffset);
  if (!log.context.ports.disk.exists(segment.path)) return 0;
  const position = Math.max(0, segment.offsetIndex.positionFor(firstOffset));
  const scan = new SegmentScan(log.context, segment, position, segment.writtenBytes);
  while (scan.next() && baseOffset(scan.bytes, scan.at) <= firstOffset) {
    const isFirst = baseOffset(scan.bytes, scan.at) === firstOffset;
    if (isFirst && producerId(scan.bytes, scan.at) === transaction.producerId)
      return producerEpoch(scan.bytes, scan.at);
  }
  return 0;
}
