/** Record type 11: the epoch of a share group. */
import { hash64, int32, message, string, type Value } from "../schema.ts";

export const ShareGroupMetadataKey = message("ShareGroupMetadataKey", "0", "none", {
  groupId: string("0"),
});
export type ShareGroupMetadataKey = Value<typeof ShareGroupMetadataKey>;

export const ShareGroupMetadataValue = message("ShareGroupMetadataValue", "0", "0+", {
  epoch: int32("0+"),
  metadataHash: hash64("0+"),
});
export type ShareGroupMetadataValue = Value<typeof ShareGroupMetadataValue>;
