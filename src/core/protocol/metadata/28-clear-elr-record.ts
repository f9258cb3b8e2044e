/** Metadata record 28: the eligible leader replicas of one topic or of all topics were cleared. */
import { message, string, type Value } from "../schema.ts";

export const ClearElrRecord = message("ClearElrRecord", "0", "0+", {
  topicName: string("0+"),
});
export type ClearElrRecord = Value<typeof ClearElrRecord>;
