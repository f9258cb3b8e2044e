// The schema registry appends a batch only if the log still ends where the registry last read it.
// The condition travels in the batch's base offset. Other producers must send 0 there, so a leader
// that does not know conditions rejects the batch.
import { BATCH_HEADER_BYTES, baseOffset, setBaseOffset } from "../protocol/records/batch.ts";

export const SCHEMAS_TOPIC = "_schemas";
export const REGISTRY_CLIENT = "__schema_registry";

export function makeConditional(batch: Uint8Array, requiredOffset: number): void {
  setBaseOffset(batch, 0, requiredOffset + 1);
}

/** Removes the condition from a batch. Returns the offset that it requires, or −1 if it has none. */
export function takeRequiredOffset(batch: Uint8Array): number {
  if (batch.length < BATCH_HEADER_BYTES) return -1;
  const requiredOffset = baseOffset(batch, 0) - 1;
  setBaseOffset(batch, 0, 0);
  return requiredOffset;
}
