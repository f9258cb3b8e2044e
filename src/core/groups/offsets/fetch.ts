import { type Uuid, ZERO_UUID } from "../../base/uuid.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { FetchedOffset, FetchedTopic, FetchRequest } from "../group-request.ts";
import type { GroupOffsets } from "./group-offsets.ts";
import type { CommittedOffset } from "./table.ts";

/**
 * Returns the group's offsets for the requested partitions, or for all partitions. With
 * `requireStable`, returns UNSTABLE_OFFSET_COMMIT for partitions that have an offset in an open
 * transaction (KIP-447). Leaves out the offsets of an earlier topic with the same name, which stay if the group had no
 * coordinator when that topic was deleted.
 */
export function fetchOffsets(
  request: FetchRequest,
  offsets: GroupOffsets,
  requireStable: boolean,
  image: MetadataImage,
): FetchedTopic[] {
  const { groupId, topics } = request;
  const byTopic = offsets.committed.topicsOf(groupId);
  const fetched: FetchedTopic[] = [];
  const idOf = (name: string): Uuid => image.topics.byName.get(name)?.id ?? ZERO_UUID;
  if (topics === null) {
    for (const [name, partitions] of byTopic ?? []) {
      const topic: FetchedTopic = { name, topicId: ZERO_UUID, partitions: [] };
      const currentId = idOf(name);
      for (const [index, offset] of partitions) {
        if (belongsToDeletedTopic(offset.topicId, currentId)) continue;
        const isUnstable = requireStable && offsets.isUnstable(groupId, name, index);
        topic.partitions.push(isUnstable ? unstableOffset(index) : fetchedOffset(index, offset));
      }
      if (topic.partitions.length > 0) fetched.push(topic);
    }
    return fetched;
  }
  for (const { name, topicId, partitionIndexes } of topics) {
    const partitions = byTopic?.get(name);
    const topic: FetchedTopic = { name, topicId, partitions: [] };
    fetched.push(topic);
    const currentId = topicId === ZERO_UUID ? idOf(name) : topicId;
    for (const index of partitionIndexes) {
      const offset = partitions?.get(index);
      if (requireStable && offsets.isUnstable(groupId, name, index)) topic.partitions.push(unstableOffset(index));
      else if (offset === undefined || belongsToDeletedTopic(offset.topicId, currentId))
        topic.partitions.push(noOffset(index));
      else topic.partitions.push(fetchedOffset(index, offset));
    }
  }
  return fetched;
}

export function noOffset(partitionIndex: number, errorCode: number = ErrorCode.NONE): FetchedOffset {
  return { partitionIndex, committedOffset: -1, committedLeaderEpoch: -1, metadata: "", errorCode };
}

function unstableOffset(partitionIndex: number): FetchedOffset {
  return noOffset(partitionIndex, ErrorCode.UNSTABLE_OFFSET_COMMIT);
}

function fetchedOffset(partitionIndex: number, committed: CommittedOffset): FetchedOffset {
  const { offset, leaderEpoch, metadata } = committed;
  return {
    partitionIndex,
    committedOffset: offset,
    committedLeaderEpoch: leaderEpoch,
    metadata,
    errorCode: ErrorCode.NONE,
  };
}

/**
 * Returns whether an offset belongs to a deleted topic with the same name as the requested topic.
 */
function belongsToDeletedTopic(topicId: Uuid, requestedId: Uuid): boolean {
  return topicId !== ZERO_UUID && requestedId !== ZERO_UUID && topicId !== requestedId;
}
