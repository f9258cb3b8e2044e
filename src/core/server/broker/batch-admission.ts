import { ENTRY_BYTES, type StateAdmission } from "../../config/memory/state-kinds.ts";
import type { Log } from "../../storage/log.ts";
import { isTransactionalBatch } from "./transactional-appends.ts";

/** Number of aborted transactions below which a partition is not what fills the memory. */
const FEW_ABORTED = 1000;

/** Returns why there is no room for the state that a producer's batch adds to a log, or null. */
export function admitBatch(
  admission: StateAdmission,
  { producers, segments }: Log,
  producerId: number,
  records: Uint8Array,
): string | null {
  const producer = producers.lastEntry(producerId);
  // An abort must never fail, so the room for it is checked when its transaction begins.
  const begins = (producer?.transactionFirstOffset ?? -1) < 0 && isTransactionalBatch(records);
  const abortBytes = begins && segments.abortedCount >= FEW_ABORTED ? ENTRY_BYTES.abortedTransaction : 0;
  return admission.admit("aborted", abortBytes) ?? admission.admit("producers", producer ? 0 : ENTRY_BYTES.producer);
}
