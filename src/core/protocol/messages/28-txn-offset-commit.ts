/**
 * TxnOffsetCommit (key 28): commits a group's offsets as part of a transaction.
 *
 * - 0: first version
 * - 1: the broker responds before it throttles (KIP-219)
 * - 2: request adds committedLeaderEpoch
 * - 3: flexible; request adds generationId, memberId and groupInstanceId
 * - 4: may return TRANSACTION_ABORTABLE (KIP-890)
 * - 5: implicitly adds the partition of __consumer_offsets to the transaction (KIP-890)
 * - 6: topicId replaces name; may return GROUP_ID_NOT_FOUND and STALE_MEMBER_EPOCH (KIP-1319)
 */
import { array, int16, int32, int64, message, string, uuid, type Value } from "../schema.ts";

export const TxnOffsetCommitRequest = message("TxnOffsetCommitRequest", "0-6", "3+", () => ({
  transactionalId: string("0+"),
  groupId: string("0+"),
  producerId: int64("0+"),
  producerEpoch: int16("0+"),
  generationId: int32("3+", { default: -1 }),
  memberId: string("3+"),
  groupInstanceId: string("3+", { nullable: "3+", default: null }),
  topics: array("0+").of({
    name: string("0-5", { ignorable: true }),
    topicId: uuid("6+", { ignorable: true }),
    partitions: array("0+").of({
      partitionIndex: int32("0+"),
      committedOffset: int64("0+"),
      committedLeaderEpoch: int32("2+", { default: -1, ignorable: true }),
      committedMetadata: string("0+", { nullable: "0+" }),
    }),
  }),
}));
export type TxnOffsetCommitRequest = Value<typeof TxnOffsetCommitRequest>;

export const TxnOffsetCommitResponse = message("TxnOffsetCommitResponse", "0-6", "3+", () => ({
  throttleTimeMs: int32("0+"),
  topics: array("0+").of({
    name: string("0-5", { ignorable: true }),
    topicId: uuid("6+", { ignorable: true }),
    partitions: array("0+").of({
      partitionIndex: int32("0+"),
      errorCode: int16("0+"),
    }),
  }),
}));
export type TxnOffsetCommitResponse = Value<typeof TxnOffsetCommitResponse>;
