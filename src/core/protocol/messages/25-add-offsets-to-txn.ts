/**
 * AddOffsetsToTxn (key 25): adds a group's offsets to a transaction.
 *
 * - 0: first version
 * - 1: the broker responds before it throttles (KIP-219)
 * - 2: PRODUCER_FENCED instead of INVALID_PRODUCER_EPOCH (KIP-588)
 * - 3: flexible
 * - 4: may return TRANSACTION_ABORTABLE (KIP-890)
 */
import { int16, int32, int64, message, string, type Value } from "../schema.ts";

export const AddOffsetsToTxnRequest = message("AddOffsetsToTxnRequest", "0-4", "3+", () => ({
  transactionalId: string("0+"),
  producerId: int64("0+"),
  producerEpoch: int16("0+"),
  groupId: string("0+"),
}));
export type AddOffsetsToTxnRequest = Value<typeof AddOffsetsToTxnRequest>;

export const AddOffsetsToTxnResponse = message("AddOffsetsToTxnResponse", "0-4", "3+", () => ({
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
}));
export type AddOffsetsToTxnResponse = Value<typeof AddOffsetsToTxnResponse>;
