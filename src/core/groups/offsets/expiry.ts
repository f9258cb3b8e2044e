import type { CoordinatorRecord } from "../../coordinator/coordinator-result.ts";
import type { Group } from "../group.ts";
import { offsetTombstone } from "../group-records.ts";
import type { GroupOffsets } from "./group-offsets.ts";
import type { CommittedOffset } from "./table.ts";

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
 * Returns the time since which a group has had neither members nor commits, in ms since 1970. It is infinite if the
 * group is in use, or is a share group, which stores no such time.
 */
export function idleSinceMs(group: Group, offsets: GroupOffsets): number {
  if (!group.isEmpty || group.type === "share" || offsets.hasOpenTransactions(group.groupId))
    return Number.POSITIVE_INFINITY;
  let sinceMs = 0;
  for (const partitions of offsets.committed.topicsOf(group.groupId)?.values() ?? []) {
    const latest = partitions.latest();
    sinceMs = Math.max(sinceMs, latest.commitTimestampMs, group.retentionStartMs(latest) ?? Number.POSITIVE_INFINITY);
  }
  return sinceMs;
}
