import { batchBytes, recordCount } from "../../protocol/records/batch.js";
import type { LogRead } from "../../storage/log-read.js";

/** Most reads of one partition that a pass of a fetch spends on empty batches. */
const MAX_READS = 100;
/** How long after a client's `maxWaitMs` it gets a lone empty batch, in ms. Its own timer has certainly expired then. */
export const LONE_BATCH_DELAY_MS = 10;

/**
 * Hides a partition's batches without records from a consumer. Replicas need them, but several clients mishandle them:
 *
 * | the log has                         | the consumer gets                        | because                         |
 * |-------------------------------------|------------------------------------------|---------------------------------|
 * | an empty batch before another batch | a gap                                    | kafka-go panics at two in a row |
 * | only empty batches within one read  | the batches of the next read             | kafkajs never gets past them    |
 * | only empty batches up to its end    | the last one, once the fetch has expired | kafka-go otherwise starts again |
 *
 * That last batch moves the consumer's position to the end of the log.
 */
export class EmptyBatches {
  /** A copy of the last empty batch that was skipped without reaching a record; null if there is none. */
  lone: Uint8Array | null = null;
  private reads = 0;

  reset(): void {
    this.lone = null;
    this.reads = 0;
  }

  /** Removes the empty batches from a completed read. Returns whether to read again, from its new `startOffset`. */
  skip(read: LogRead): boolean {
    if (read.bytes === 0) return false;
    const empty = countEmpty(read.chunks);
    if (empty > 0) keepRecordsAndLastBatch(read);
    if (empty === 0 || recordCount(read.chunks[0], 0) > 0) {
      this.lone = null;
      return false;
    }
    this.lone = Uint8Array.from(read.chunks[0]);
    read.startOffset = read.nextOffset;
    read.discard();
    return read.startOffset < read.maxOffset && ++this.reads < MAX_READS;
  }
}

function countEmpty(chunks: readonly Uint8Array[]): number {
  let count = 0;
  for (const bytes of chunks) {
    for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) if (recordCount(bytes, at) === 0) count++;
  }
  return count;
}

function keepRecordsAndLastBatch(read: LogRead): void {
  const kept: Uint8Array[] = [];
  for (const [index, bytes] of read.chunks.entries()) {
    let from = 0;
    for (let at = 0, end = 0; at < bytes.length; at = end) {
      end = at + batchBytes(bytes, at);
      if (recordCount(bytes, at) > 0 || (end === bytes.length && index === read.chunks.length - 1)) continue;
      if (from < at) kept.push(bytes.subarray(from, at));
      read.bytes -= end - at;
      from = end;
    }
    if (from < bytes.length) kept.push(bytes.subarray(from));
  }
  read.chunks = kept;
}
