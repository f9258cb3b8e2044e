/** Record type 17: the epoch of a streams group. */
import { array, hash64, int32, message, string, type Value } from "../schema.ts";

export const StreamsGroupMetadataKey = message("StreamsGroupMetadataKey", "0", "none", {
  groupId: string("0"),
});
export type StreamsGroupMetadataKey = Value<typeof StreamsGroupMetadataKey>;

const lastAssignmentConfig = {
  key: string("0+"),
  value: string("0+"),
};

export const StreamsGroupMetadataValue = message("StreamsGroupMetadataValue", "0", "0+", {
  epoch: int32("0+"),
  metadataHash: hash64("0+"),
  validatedTopologyEpoch: int32("0+", { default: -1, tag: 0 }),
  lastAssignmentConfigs: array("0+", { nullable: "0+", tag: 1 }).of(lastAssignmentConfig),
  storedDescriptionTopologyEpoch: int32("0+", { default: -1, tag: 2 }),
  failedDescriptionTopologyEpoch: int32("0+", { default: -1, tag: 3 }),
});
export type StreamsGroupMetadataValue = Value<typeof StreamsGroupMetadataValue>;
