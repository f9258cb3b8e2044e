import type { Loan } from "./files/slabs.ts";
import type { QueuedJob } from "./jobs/job-queue.ts";

const NO_LOANS: Loan[] = [];

/**
 * A read of a log, with its parameters and result. Subclasses implement `onLogRead`. The object
 * must not be changed while the read is in progress, and can be reused afterwards.
 */
export abstract class LogRead {
  /** First offset to read. The first batch contains this offset, but may start before it. */
  startOffset = 0;
  /**
   * End of the readable part of the log: the high watermark, last stable offset or log end offset.
   * Batches that end at or above this offset are not returned.
   */
  maxOffset = 0;
  /** Maximum number of bytes to return. Only whole batches are returned. */
  maxBytes = 0;
  /** Whether the first batch is returned even if it is larger than `maxBytes`. */
  minOneBatch = true;
  /**
   * Whether the read only checks the files. It then ignores the batches in memory, and if the disk
   * fails it, the log's directory stays online.
   */
  isBackground = false;

  /** Error code of the read: 0, OFFSET_OUT_OF_RANGE, KAFKA_STORAGE_ERROR or CORRUPT_MESSAGE. */
  error = 0;
  /** The batches that were read, in order. A chunk contains one or more whole batches. */
  chunks: Uint8Array[] = [];
  bytes = 0;
  /**
   * Reusable memory that holds some of the `chunks`. It must be released when the chunks are no
   * longer needed.
   */
  loans: Loan[] = NO_LOANS;
  /** Offset after the last returned batch, or `startOffset` if nothing was returned. */
  nextOffset = 0;
  /**
   * Base offset of the segment that holds the first returned batch, and the batch's position in
   * that segment; −1 if nothing was returned.
   */
  segmentBaseOffset = -1;
  position = -1;
  /** Result of a read from remote storage; null for a local read. */
  remote: RemoteResult | null = null;

  /** Takes ownership of a loan of memory that holds some of the `chunks`. */
  borrow(loan: Loan): void {
    if (this.loans.length === 0) this.loans = [loan];
    else this.loans.push(loan);
  }

  /** Called once, in a later turn, if `Log.read` returned false. */
  abstract onLogRead(read: this): void;

  /** Releases data that is not sent. */
  discard(): void {
    for (const loan of this.loans) loan.release();
    this.clear();
  }

  /** Clears the result. `Log.read` calls this method first. */
  clear(): void {
    this.error = 0;
    this.chunks = [];
    this.bytes = 0;
    this.loans = NO_LOANS;
    this.nextOffset = this.startOffset;
    this.segmentBaseOffset = -1;
    this.position = -1;
    this.remote = null;
  }
}

/** A search for the first record whose timestamp is at or after a given time. */
export abstract class OffsetLookup {
  /** Timestamp to find, in ms since 1970. Records with a later timestamp match too. */
  timestamp = -1;
  error = 0;
  /** Offset of the matching record; −1 if there is none. */
  offset = -1;
  foundTimestamp = -1;
  leaderEpoch = -1;
  /**
   * Client connection that requested the search; null if there is none. The worker thread's time is
   * shared between owners.
   */
  owner: object | null = null;
  /** Worker job that searches a large batch; null if there is none. */
  job: QueuedJob | null = null;
  isCancelled = false;

  /** Cancels the search, because its result is no longer needed. */
  cancel(): void {
    this.isCancelled = true;
    this.job?.cancel();
    this.job = null;
  }

  /**
   * Called once, in a later turn, if the lookup did not complete immediately and was not cancelled.
   */
  abstract onOffsetFound(lookup: this): void;
}

export interface RemoteResult {
  /** Aborted transactions that overlap the returned batches. */
  readonly aborted: readonly AbortedTransaction[];
  /** How long a fetch should wait for records that are being loaded, in ms; 0 if none are. */
  readonly waitMs: number;
}

export interface AbortedTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
}
