/**
 * DescribeShareGroupOffsets (key 90): returns the start offsets of share groups.
 *
 * - 0: first version
 * - 1: response adds lag
 *
 * `includeInFlight` and `inFlight` are Holdfast extensions. They report the locks, which only a
 * partition's leader knows. Apache Kafka ignores unknown tags.
 */
import { array, bool, int16, int32, int64, message, string, uuid, type Value } from "../schema.ts";

export const DescribeShareGroupOffsetsRequest = message("DescribeShareGroupOffsetsRequest", "0-1", "0+", () => ({
  groups: array("0+").of({
    groupId: string("0+"),
    topics: array("0+", { nullable: "0+" }).of({
      topicName: string("0+"),
      partitions: array("0+").of("int32"),
    }),
  }),
  includeInFlight: bool("0+", { tag: 10_000, ignorable: true }),
}));
export type DescribeShareGroupOffsetsRequest = Value<typeof DescribeShareGroupOffsetsRequest>;

export const DescribeShareGroupOffsetsResponse = message("DescribeShareGroupOffsetsResponse", "0-1", "0+", () => ({
  throttleTimeMs: int32("0+"),
  groups: array("0+").of({
    groupId: string("0+"),
    topics: array("0+").of({
      topicName: string("0+"),
      topicId: uuid("0+"),
      partitions: array("0+").of({
        partitionIndex: int32("0+"),
        startOffset: int64("0+"),
        leaderEpoch: int32("0+"),
        lag: int64("1+", { default: -1, ignorable: true }),
        errorCode: int16("0+"),
        errorMessage: string("0+", { nullable: "0+", default: null }),
        /** The records in flight that have been delivered; empty unless this broker leads the partition. */
        inFlight: array("0+", { nullable: "0+", default: null, tag: 10_000 }).of({
          firstOffset: int64("0+"),
          lastOffset: int64("0+"),
          state: int16("0+"),
          deliveryCount: int16("0+"),
          memberId: string("0+"),
        }),
      }),
    }),
    errorCode: int16("0+"),
    errorMessage: string("0+", { nullable: "0+", default: null }),
  }),
}));
export type DescribeShareGroupOffsetsResponse = Value<typeof DescribeShareGroupOffsetsResponse>;
