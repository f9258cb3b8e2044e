import { isRoundedInt64 } from "../../base/bytes.ts";
import { ENTRY_BYTES, textSize } from "../../config/memory/state-kinds.ts";
import { type CoordinatorRecord, type CoordinatorResult, resultOf } from "../../coordinator/coordinator-result.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { offsetRecord, offsetTombstone } from "../group-records.ts";
import type { CommitRequest, CommitTopicResult } from "../group-request.ts";
import type { GroupSettings } from "../group-settings.ts";
import type { GroupOffsets } from "./group-offsets.ts";

/**
 * Returns the records for the accepted offsets. Adds the result for each partition to `results`.
 */
export function commitOffsets(
  request: CommitRequest,
  { maxOffsetMetadataLength: metadataMax, offsetRecordVersion }: GroupSettings,
  nowMs: number,
  results: CommitTopicResult[],
): CoordinatorResult {
  const records: CoordinatorRecord[] = [];
  const expireTimestampMs =
    request.retentionTimeMs < 0 ? -1 : Math.min(nowMs + request.retentionTimeMs, Number.MAX_SAFE_INTEGER);
  for (const { name, topicId, partitions } of request.topics) {
    const result: CommitTopicResult = { name, topicId, partitions: [] };
    results.push(result);
    for (const { partitionIndex, committedOffset, committedLeaderEpoch, committedMetadata } of partitions) {
      if ((committedMetadata?.length ?? 0) > metadataMax) {
        result.partitions.push({ partitionIndex, errorCode: ErrorCode.OFFSET_METADATA_TOO_LARGE });
        continue;
      }
      if (isRoundedInt64(committedOffset)) {
        result.partitions.push({ partitionIndex, errorCode: ErrorCode.OFFSET_OUT_OF_RANGE });
        continue;
      }
      result.partitions.push({ partitionIndex, errorCode: ErrorCode.NONE });
      const committed = {
        recordOffset: -1,
        offset: committedOffset,
        leaderEpoch: committedLeaderEpoch,
        metadata: committedMetadata ?? "",
        commitTimestampMs: nowMs,
        expireTimestampMs,
        topicId,
      };
      records.push(offsetRecord(request.groupId, name, partitionIndex, committed, offsetRecordVersion));
    }
  }
  return resultOf(records);
}

/**
 * Appends to `records` a tombstone for each of the group's offsets, including those in open
 * transactions.
 */
export function deleteAllOffsets(groupId: string, offsets: GroupOffsets, records: CoordinatorRecord[]): void {
  for (const [topic, partitions] of offsets.committed.topicsOf(groupId) ?? []) {
    for (const [partition] of partitions) records.push(offsetTombstone(groupId, topic, partition));
  }
  for (const [topic, partitions] of offsets.openTopicsOf(groupId) ?? []) {
    for (const [partition] of partitions) {
      if (offsets.committed.get(groupId, topic, partition) !== undefined) continue;
      records.push(offsetTombstone(groupId, topic, partition));
    }
  }
}

/** Returns the memory that a commit adds to the group's offsets, in bytes. */
export function addedBytes({ groupId, topics }: CommitRequest, metadataMax: number, offsets: GroupOffsets): number {
  const byTopic = offsets.committed.topicsOf(groupId);
  let bytes = byTopic === undefined ? textSize(groupId) : 0;
  for (const { name, partitions } of topics) {
    const known = byTopic?.get(name);
    if (known === undefined) bytes += ENTRY_BYTES.groupTopic + textSize(name);
    for (const { partitionIndex, committedMetadata } of partitions) {
      if ((committedMetadata?.length ?? 0) > metadataMax) continue;
      const before = known?.get(partitionIndex);
      bytes += textSize(committedMetadata) + (before === undefined ? ENTRY_BYTES.offset : -textSize(before.metadata));
    }
  }
  return bytes;
}
