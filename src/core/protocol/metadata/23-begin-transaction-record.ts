/** Metadata record 23: a metadata transaction began (KIP-868). */
import { message, string, type Value } from "../schema.ts";

export const BeginTransactionRecord = message("BeginTransactionRecord", "0", "0+", {
  name: string("0+", { nullable: "0+", default: null, tag: 0 }),
});
export type BeginTransactionRecord = Value<typeof BeginTransactionRecord>;
