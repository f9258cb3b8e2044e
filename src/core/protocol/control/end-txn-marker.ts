/** The value of a transaction marker, preceded by its int16 version. */
import { int32, message, type Value } from "../schema.ts";

export const EndTxnMarker = message("EndTxnMarker", "0", "none", {
  coordinatorEpoch: int32("0+"),
});
export type EndTxnMarker = Value<typeof EndTxnMarker>;
