/** Record type 3: the epoch of a consumer group. */
import { hash64, int32, message, string, type Value } from "../schema.ts";

export const ConsumerGroupMetadataKey = message("ConsumerGroupMetadataKey", "0", "none", {
  groupId: string("0"),
});
export type ConsumerGroupMetadataKey = Value<typeof ConsumerGroupMetadataKey>;

export const ConsumerGroupMetadataValue = message("ConsumerGroupMetadataValue", "0", "0+", {
  epoch: int32("0+"),
  metadataHash: hash64("0+", { tag: 0 }),
});
export type ConsumerGroupMetadataValue = Value<typeof ConsumerGroupMetadataValue>;
