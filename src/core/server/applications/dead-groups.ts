// Judges a group whose consumers ran under another coordinator, by the little that is stored. All times are in ms.

import type { Group } from "../../groups/group.ts";
import type { CommittedOffset } from "../../groups/offsets/table.ts";
import type { GroupVerdict } from "./group-verdict.ts";
import { COMMIT_DELAY_MS } from "./member-changes.ts";

type StoredOffset = Pick<CommittedOffset, "offset" | "commitTimestampMs">;
export type StoredOffsets = Iterable<[string, Iterable<[number, StoredOffset]>]>;

export interface StoredGroup extends Pick<Group, "members" | "protocolType"> {
  retentionStartMs(committed: StoredOffset): number | null;
}

/** Time that a presumed verdict must have lasted, because a failover may make healthy consumers lose their sessions. */
export const MIN_ABSENCE_MS = 60_000;
const MAX_INT32 = 2 ** 31 - 1;

/**
 * Returns a verdict if the group has lost its members in the last `eventMs`, well after its last commit. A job commits
 * as it leaves, but a consumer that dies or hangs is removed only after a timeout. A job may also have waited in vain
 * for more records, so the patience reaches back to before the group became empty. `nowMs` is in ms since 1970.
 */
export function presumeDead(
  group: StoredGroup,
  offsets: StoredOffsets,
  nowMs: number,
  eventMs: number,
): GroupVerdict | null {
  if (group.members.size > 0 || group.protocolType === null) return null;
  const commits = [];
  let [committedMs, emptyMs] = [0, 0];
  for (const [topic, partitions] of offsets) {
    for (const [partition, commit] of partitions) {
      // The retention of offsets begins when their group becomes empty.
      emptyMs = Math.max(emptyMs, group.retentionStartMs(commit) ?? 0);
      if (nowMs - emptyMs > eventMs) return null;
      committedMs = Math.max(committedMs, commit.commitTimestampMs);
      commits.push({ topic, partition, committed: commit.offset, atMs: commit.commitTimestampMs });
    }
  }
  if (emptyMs - committedMs < COMMIT_DELAY_MS || emptyMs - committedMs > eventMs) return null;
  // A group keeps the offsets of topics that it no longer reads.
  const topics = new Set(commits.filter(({ atMs }) => committedMs - atMs < COMMIT_DELAY_MS).map(({ topic }) => topic));
  const waitedMs = nowMs - committedMs;
  const patienceMs = Math.min(MAX_INT32, nowMs - emptyMs + COMMIT_DELAY_MS);
  const partitions = commits
    .filter(({ topic, committed }) => topics.has(topic) && committed >= 0)
    .map(({ topic, partition, committed }) => ({ topic, partition, committed, waitedMs, patienceMs, offsets: 0 }));
  const doubts = { isCertain: false, isPresumed: true };
  return { cause: "no-members", lastedMs: nowMs - emptyMs, times: 0, pollIntervalMs: 0, ...doubts, partitions };
}
