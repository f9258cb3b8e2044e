import { batchBytes, isControl, isTransactional, lastOffset, producerId } from "../../protocol/records/batch.ts";
import { ControlType, controlTypeAt } from "../../protocol/records/control.ts";
import type { RecordCursor } from "../../protocol/records/cursor.ts";
import type { AbortedTransaction } from "../../storage/log-read.ts";

/**
 * Returns those of the aborted transactions that have a batch in `chunks`, in the order of these batches. kafkajs takes
 * at most one transaction from the list for each record. With any other list, it can therefore deliver aborted records,
 * or drop committed ones. Each producer's transactions in `aborted` must be in order.
 */
export function inOrderOfRecords(
  aborted: readonly AbortedTransaction[],
  chunks: readonly Uint8Array[],
  cursor: RecordCursor,
): readonly AbortedTransaction[] {
  if (aborted.length < 2) return aborted;
  /** Each producer's transactions that no batch has reached, the last one first. */
  const upcoming = new Map<number, AbortedTransaction[]>();
  for (const transaction of aborted.toReversed()) {
    const own = upcoming.get(transaction.producerId);
    if (own === undefined) upcoming.set(transaction.producerId, [transaction]);
    else own.push(transaction);
  }
  const ordered: AbortedTransaction[] = [];
  for (const bytes of chunks) {
    for (let at = 0; at < bytes.length; at += batchBytes(bytes, at)) {
      const own = isTransactional(bytes, at) ? upcoming.get(producerId(bytes, at)) : undefined;
      if (own === undefined) continue;
      let reached: AbortedTransaction | undefined;
      while (own.length > 0 && own[own.length - 1].firstOffset <= lastOffset(bytes, at)) reached = own.pop();
      // Older releases of aiokafka and @platformatic/kafka crash at an abort marker whose transaction is not listed.
      if (reached !== undefined && (!isControl(bytes, at) || controlTypeAt(cursor, bytes, at) === ControlType.ABORT))
        ordered.push(reached);
    }
  }
  return ordered;
}
