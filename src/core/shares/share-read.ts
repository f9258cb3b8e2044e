import { AbortedBatches } from "../client/aborted-batches.ts";
import type { Compression } from "../ports/index.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { baseOffset, batchBytes, lastOffset } from "../protocol/records/batch.ts";
import { RecordCursor } from "../protocol/records/cursor.ts";
import type { Log } from "../storage/log.ts";
import { LogRead } from "../storage/log-read.ts";
import type { AcquiredRecords, ReadBatch } from "./acquisition.ts";
import type { SharePartition } from "./share-partition.ts";
import type { SessionPartition } from "./share-session.ts";

/** A batch, and its place in the chunks of a read. */
interface LocatedBatch extends ReadBatch {
  readonly chunk: number;
  readonly at: number;
  readonly end: number;
}

/** One partition of a share fetch: its read of the log, and its result. */
export class ShareRead extends LogRead {
  readonly entry: SessionPartition;
  share: SharePartition | null = null;
  errorCode: number = ErrorCode.NONE;
  /** Whether the latest pass has looked at the partition. It stops looking once it has enough records. */
  isVisited = false;
  acquired: readonly AcquiredRecords[] = [];
  private readonly onRead: (read: ShareRead) => void;

  constructor(entry: SessionPartition, onRead: (read: ShareRead) => void) {
    super();
    this.entry = entry;
    this.onRead = onRead;
  }

  override onLogRead(): void {
    this.onRead(this);
  }

  /** Lists the batches that were read. */
  batches(log: Log, isReadCommitted: boolean, compression: Compression): LocatedBatch[] {
    const transactions = isReadCommitted
      ? (this.remote?.aborted ?? log.abortedTransactions(this.startOffset, this.nextOffset))
      : [];
    const aborted = transactions.length > 0 ? new AbortedBatches(transactions, new RecordCursor(compression)) : null;
    const batches: LocatedBatch[] = [];
    this.chunks.forEach((bytes, chunk) => {
      for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
        batches.push({
          firstOffset: baseOffset(bytes, at),
          lastOffset: lastOffset(bytes, at),
          isAborted: aborted?.has(bytes, at) ?? false,
          chunk,
          at,
          end: at + batchBytes(bytes, at),
        });
      }
    });
    return batches;
  }

  /** Reduces the data to the batches that contain acquired records. */
  keep(batches: readonly LocatedBatch[], acquired: readonly AcquiredRecords[]): void {
    const kept: { readonly chunk: number; readonly at: number; end: number }[] = [];
    let next = 0;
    for (const { firstOffset, lastOffset, chunk, at, end } of batches) {
      while (next < acquired.length && acquired[next].lastOffset < firstOffset) next++;
      if (next === acquired.length) break;
      if (acquired[next].firstOffset > lastOffset) continue;
      const last = kept.at(-1);
      if (last?.chunk === chunk && last.end === at) last.end = end;
      else kept.push({ chunk, at, end });
    }
    this.acquired = acquired;
    this.chunks = kept.map(({ chunk, at, end }) => this.chunks[chunk].subarray(at, end));
    this.bytes = kept.reduce((sum, { at, end }) => sum + end - at, 0);
  }
}
