import { writeInt16, writeInt32 } from "../../base/bytes.ts";
import type { Digest } from "../../ports/index.ts";
import {
  ATTRIBUTES_AT,
  BATCH_HEADER_BYTES,
  baseOffset,
  batchBytes,
  CRC_AT,
  computeCrc,
  LENGTH_AT,
  LOG_OVERHEAD_BYTES,
  RECORD_COUNT_AT,
  recordCount,
} from "../../protocol/records/batch.ts";
import { estimateBatchLoad } from "../../protocol/records/batch-load.ts";
import type { LogContext } from "../../storage/log-context.ts";
import type { LogRead } from "../../storage/log-read.ts";

/** Most reads of one partition that a pass of a fetch spends on empty batches. */
const MAX_READS = 100;
/** How long after a client's `maxWaitMs` it gets a lone empty batch, in ms. Its own timer has certainly expired then. */
export const LONE_BATCH_DELAY_MS = 10;

/**
 * Hides a partition's batches without records from a consumer. Replicas need them, but several clients mishandle them:
 *
 * | the log has                         | the consumer gets                        | because                         |
 * |-------------------------------------|------------------------------------------|---------------------------------|
 * | empty batches among records         | gaps                                     | kafka-go panics at two in a row |
 * | only empty batches within one read  | the batches of the next read             | kafkajs never gets past them    |
 * | only empty batches up to its end    | the last one, once the fetch has expired | kafka-go otherwise starts again |
 *
 * That last batch moves the consumer's position to the end of the log. A batch also counts as empty if compaction has
 * removed its records from the fetch offset on, because kafka-go fetches such a batch for ever if it is compressed.
 */
export class EmptyBatches {
  /** The header of the last batch that was skipped without reaching a record; null if there is none. */
  private lone: Uint8Array | null = null;
  private reads = 0;

  get hasLone(): boolean {
    return this.lone !== null;
  }

  reset(): void {
    this.lone = null;
    this.reads = 0;
  }

  /** Removes the empty batches from a completed read. Returns whether to read again, from its new `startOffset`. */
  skip(read: LogRead, context: LogContext): boolean {
    if (read.bytes === 0) return false;
    const empty = lastEmptyBatch(read.chunks);
    if (empty !== null) removeEmptyBatches(read);
    if (read.bytes > 0 && !hasOnlyEarlierRecords(read, context)) {
      this.lone = null;
      return false;
    }
    const last = empty ?? read.chunks[0];
    this.lone = Uint8Array.from(last.subarray(0, BATCH_HEADER_BYTES));
    read.startOffset = read.nextOffset;
    read.discard();
    return read.startOffset < read.maxOffset && ++this.reads < MAX_READS;
  }

  /** Makes the last skipped batch the result of a read without records. */
  addLoneTo(read: LogRead, digest: Digest): void {
    const { lone } = this;
    if (lone === null) return;
    // It must not be a control batch, in which aiokafka and kafka-python require a record.
    writeInt16(lone, ATTRIBUTES_AT, 0);
    writeInt32(lone, LENGTH_AT, BATCH_HEADER_BYTES - LOG_OVERHEAD_BYTES);
    writeInt32(lone, RECORD_COUNT_AT, 0);
    writeInt32(lone, CRC_AT, computeCrc(digest, lone, 0));
    read.chunks = [lone];
    read.bytes = lone.length;
  }
}

/** Returns whether the read has a single batch, whose records all precede it. A large batch is not examined. */
function hasOnlyEarlierRecords({ chunks, bytes, startOffset }: LogRead, { cursor, jobs }: LogContext): boolean {
  const [batch] = chunks;
  // A batch of n records has one at or after its nth offset.
  if (bytes > batchBytes(batch, 0) || startOffset < baseOffset(batch, 0) + recordCount(batch, 0)) return false;
  if (jobs.mustQueue(estimateBatchLoad(batch, 0))) return false;
  cursor.reset(batch, 0);
  while (cursor.next()) if (cursor.offset >= startOffset) return false;
  return cursor.flaw === null;
}

function lastEmptyBatch(chunks: readonly Uint8Array[]): Uint8Array | null {
  let [chunk, position] = [-1, 0];
  for (let index = 0; index < chunks.length; index++) {
    const bytes = chunks[index];
    for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
      if (recordCount(bytes, at) > 0) continue;
      chunk = index;
      position = at;
    }
  }
  return chunk < 0 ? null : chunks[chunk].subarray(position, position + batchBytes(chunks[chunk], position));
}

function removeEmptyBatches(read: LogRead): void {
  const kept: Uint8Array[] = [];
  for (const bytes of read.chunks) {
    let from = 0;
    for (let at = 0, end = 0; at < bytes.length; at = end) {
      end = at + batchBytes(bytes, at);
      if (recordCount(bytes, at) > 0) continue;
      if (from < at) kept.push(bytes.subarray(from, at));
      read.bytes -= end - at;
      from = end;
    }
    if (from < bytes.length) kept.push(bytes.subarray(from));
  }
  read.chunks = kept;
}
