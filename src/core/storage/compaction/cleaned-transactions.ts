import { isControl, isTransactional, lastOffset, producerId } from "../../protocol/records/batch.ts";
import { ControlType, parseControlType } from "../../protocol/records/control.ts";
import type { RecordCursor } from "../../protocol/records/cursor.ts";
import type { IndexedTransaction, TransactionIndex } from "../indexes/transaction-index.ts";

/**
 * Tracks transactions while a log is cleaned batch by batch, in order. Identifies aborted data,
 * which is removed, and the markers of transactions without remaining data (Kafka:
 * CleanedTransactionMetadata).
 */
export class CleanedTransactions {
  /**
   * Aborted transactions, ordered by first offset. The transactions from index `next` onwards start
   * after the current batch.
   */
  private readonly aborted: IndexedTransaction[];
  private next = 0;
  private readonly ongoingAborted = new Map<number, { readonly transaction: IndexedTransaction; hasData: boolean }>();
  private readonly ongoingCommitted = new Set<number>();

  constructor(aborted: readonly IndexedTransaction[]) {
    this.aborted = [...aborted].sort((a, b) => a.firstOffset - b.firstOffset);
  }

  /**
   * Returns whether the whole batch can be removed, which is the case for aborted data and for the
   * marker of a transaction without remaining data. If an abort marker must be kept, adds its
   * transaction to `index`.
   */
  onBatch(bytes: Uint8Array, at: number, cursor: RecordCursor, index: TransactionIndex | null): boolean {
    const end = lastOffset(bytes, at);
    while (this.next < this.aborted.length && this.aborted[this.next].firstOffset <= end) {
      const transaction = this.aborted[this.next++];
      this.ongoingAborted.set(transaction.producerId, { transaction, hasData: false });
    }
    const id = producerId(bytes, at);
    if (isControl(bytes, at)) return this.onMarker(bytes, at, id, cursor, index);
    if (!isTransactional(bytes, at)) return false;
    const aborted = this.ongoingAborted.get(id);
    if (aborted === undefined) {
      this.ongoingCommitted.add(id);
      return false;
    }
    aborted.hasData = true;
    return true;
  }

  private onMarker(
    bytes: Uint8Array,
    at: number,
    id: number,
    cursor: RecordCursor,
    index: TransactionIndex | null,
  ): boolean {
    cursor.reset(bytes, at);
    // An earlier cleaning emptied this batch and kept it only for the producer's sequence number.
    if (!cursor.next()) return true;
    const type = parseControlType(cursor.key);
    if (type === ControlType.COMMIT) return !this.ongoingCommitted.delete(id);
    if (type !== ControlType.ABORT) return false;
    const aborted = this.ongoingAborted.get(id);
    this.ongoingAborted.delete(id);
    if (aborted === undefined || !aborted.hasData) return true;
    const { firstOffset, lastOffset: last, lastStableOffset } = aborted.transaction;
    index?.append(id, firstOffset, last, lastStableOffset);
    return false;
  }
}
