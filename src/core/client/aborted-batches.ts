import { isControl, isTransactional, lastOffset, producerId } from "../protocol/records/batch.ts";
import { ControlType, controlTypeAt } from "../protocol/records/control.ts";
import type { RecordCursor } from "../protocol/records/cursor.ts";

export interface AbortedTransaction {
  readonly producerId: number;
  readonly firstOffset: number;
}

/**
 * Finds the batches of aborted transactions in one partition's Fetch response, using the response's
 * list of aborted transactions.
 */
export class AbortedBatches {
  private readonly cursor: RecordCursor;
  /** Aborted transactions that start after the current batch, in descending order of offset. */
  private readonly upcoming: AbortedTransaction[];
  /** Ids of the producers whose transaction at the current offset was aborted. */
  private readonly abortedProducers = new Set<number>();

  constructor(transactions: readonly AbortedTransaction[], cursor: RecordCursor) {
    this.cursor = cursor;
    this.upcoming = [...transactions].sort((a, b) => b.firstOffset - a.firstOffset);
  }

  /**
   * Returns whether a batch belongs to an aborted transaction. Must be called for each batch in
   * offset order, including control batches.
   */
  has(batches: Uint8Array, at: number): boolean {
    const end = lastOffset(batches, at);
    for (let next = this.upcoming.at(-1); next !== undefined && next.firstOffset <= end; next = this.upcoming.at(-1)) {
      this.abortedProducers.add(next.producerId);
      this.upcoming.pop();
    }
    const producer = producerId(batches, at);
    if (!this.abortedProducers.has(producer)) return false;
    if (!isControl(batches, at)) return isTransactional(batches, at);
    if (controlTypeAt(this.cursor, batches, at) === ControlType.ABORT) this.abortedProducers.delete(producer);
    return false;
  }
}
