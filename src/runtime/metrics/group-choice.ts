import { heapPart, type MemoryBudget } from "../../core/config/memory/budget.ts";
import type { Group } from "../../core/groups/group.ts";
import type { GroupShard } from "../../core/groups/group-shard.ts";
import { ShareGroup } from "../../core/groups/share/group.ts";
import type { SharePartition } from "../../core/shares/share-partition.ts";
import { forEachInSlices } from "./slices.ts";

/** Approximate memory that a scrape needs for a group, topic or partition, apart from the names in its two series. */
const ENTRY_BYTES = 350;
/** Bytes for each character of a name: two series, in this response and in one that is still being sent. */
const NAME_COPIES = 4;

interface Candidate {
  readonly group: Group;
  readonly bytes: number;
  /** Time of the last commit; later than any if the group has members. */
  readonly activeMs: number;
}

/** Returns the most recently active groups whose series fit into a scrape's memory, and the number of the others. */
export async function chooseGroups(
  shards: readonly (GroupShard | null)[],
  budget: MemoryBudget,
): Promise<{ chosen: Group[]; omitted: number }> {
  const candidates: Candidate[] = [];
  await forEachInSlices(candidatesIn(shards), (each) => candidates.push(each));
  const chosen: Group[] = [];
  let freeBytes = heapPart("scrape", budget);
  for (const { group, bytes } of candidates.sort((a, b) => b.activeMs - a.activeMs)) {
    if (bytes > freeBytes) continue;
    freeBytes -= bytes;
    chosen.push(group);
  }
  return { chosen, omitted: candidates.length - chosen.length };
}

/** Returns the share partitions with the most records in flight whose series fit into a quarter of a scrape's memory. */
export function chooseSharePartitions(all: readonly SharePartition[], budget: MemoryBudget): SharePartition[] {
  let freeBytes = heapPart("scrape", budget) / 4;
  return all
    .toSorted((a, b) => recordsInFlight(b) - recordsInFlight(a))
    .filter(({ key, partition }) => {
      freeBytes -= (ENTRY_BYTES + NAME_COPIES * (key.groupId.length + partition.topic.length)) / 2;
      return freeBytes >= 0;
    });
}

export function recordsInFlight({ records }: SharePartition): number {
  return records === null ? 0 : records.endOffset - records.startOffset;
}

function* candidatesIn(shards: readonly (GroupShard | null)[]): Iterable<Candidate> {
  for (const shard of shards)
    if (shard !== null) for (const group of [...shard.groups.values()]) yield weigh(group, shard);
}

function weigh(group: Group, { offsets }: GroupShard): Candidate {
  const bytesOf = (topic: string, partitions: number): number =>
    (1 + partitions) * (ENTRY_BYTES + NAME_COPIES * (group.groupId.length + topic.length));
  let bytes = bytesOf("", 0);
  let activeMs = group.members.size > 0 ? Number.MAX_SAFE_INTEGER : 0;
  for (const [topic, partitions] of offsets.committed.topicsOf(group.groupId) ?? []) {
    bytes += bytesOf(topic, partitions.size);
    activeMs = Math.max(activeMs, partitions.latest().commitTimestampMs);
  }
  if (group instanceof ShareGroup)
    for (const { topicName, partitions } of group.stateTopics.initialized.values())
      bytes += bytesOf(topicName, partitions.length);
  return { group, bytes, activeMs };
}
