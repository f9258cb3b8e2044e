import type { Uuid } from "../../base/uuid.js";
import { ZERO_UUID } from "../../base/uuid.js";
import type { CoordinatorRecord } from "../../coordinator/coordinator-result.js";
import type { Group } from "../group.js";
import { offsetTombstone } from "../group-records.js";
import type { GroupOffsets } from "./group-offsets.js";
import type { CommittedOffset } from "./table.js";

function isExpired(group: Group, committed: CommittedOffset, nowMs: number, retentionMs: number): boolean {
  const startMs = group.retentionStartMs(committed);
  if (startMs === null) return false;
  if (committed.expireTimestampMs >= 0) return nowMs >= committed.expireTimestampMs;
  return nowMs - startMs >= retentionMs;
}

/**
 * Appends to `records` a tombstone for each of the group's expired offsets. Returns whether no
 * offsets remain, in which case the group can be deleted once it is empty.
 */
export function expireOffsets(
  group: Group,
  offsets: GroupOffsets,
  nowMs: number,
  retentionMs: number,
  records: CoordinatorRecord[],
): boolean {
  const { groupId } = group;
  let noneRemain = !offsets.hasOpenTransactions(groupId);
  for (const [topic, partitions] of offsets.committed.topicsOf(groupId) ?? []) {
    if (group.isSubscribedTo(topic)) {
      noneRemain = false;
      continue;
    }
    for (const [partition, committed] of partitions) {
      const mustDelete =
        isExpired(group, committed, nowMs, retentionMs) && !offsets.isUnstable(groupId, topic, partition);
      if (mustDelete) records.push(offsetTombstone(groupId, topic, partition));
      else noneRemain = false;
    }
  }
  return noneRemain;
}

/**
 * Returns tombstones for the offsets of deleted topics. `deleted` maps the topics' names to their
 * ids.
 */
export function deleteOffsetsOfTopics(deleted: ReadonlyMap<string, Uuid>, offsets: GroupOffsets): CoordinatorRecord[] {
  const records: CoordinatorRecord[] = [];
  const visit = (group: string, topic: string, partition: number, committed: CommittedOffset) => {
    const id = deleted.get(topic);
    if (id === undefined || (committed.topicId !== ZERO_UUID && committed.topicId !== id)) return;
    records.push(offsetTombstone(group, topic, partition));
  };
  offsets.committed.forEach(visit);
  offsets.forEachPending(visit);
  return records;
}
