/** Metadata record 24: the metadata transaction was committed. */
import { message, type Value } from "../schema.ts";

export const EndTransactionRecord = message("EndTransactionRecord", "0", "0+", {});
export type EndTransactionRecord = Value<typeof EndTransactionRecord>;
