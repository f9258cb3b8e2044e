import { nameOf, type TopicPartition } from "../core/base/topic-partition.js";
import { ErrorCode, errorName } from "../core/protocol/errors.js";
import type { Admin } from "./admin.js";
import { type CommittedOffset, type CommittedOffsets, fetchCommitted } from "./committed-offsets.js";
import { Failure } from "./failure.js";
import { type LogOffsets, logOffsets } from "./partition-offsets.js";
import type { GroupLag } from "./reports.js";

/**
 * Maximum number of end offsets to request per round. Groups beyond this limit must wait for the
 * next round.
 */
const MAX_END_OFFSETS_PER_ROUND = 20_000;

export interface RequestedGroup {
  readonly group: string;
  /** Id of the coordinator, from the list of groups. */
  readonly coordinator: number;
}

type Offsets = readonly CommittedOffset[];

/**
 * Returns the lag of the groups in `wanted`. Sends one request per coordinator and then one per
 * leader, and requests each partition only once. Omits groups beyond `maxGroups` or beyond the
 * partition limit, but always includes the first group.
 */
export async function fetchGroupLags(
  admin: Admin,
  wanted: readonly RequestedGroup[],
  maxGroups: number,
): Promise<GroupLag[]> {
  await admin.metadata([]);
  const found = await committedOffsetsByGroup(admin, wanted.slice(0, maxGroups));
  const topicPartitions = new Map<string, TopicPartition>();
  const included: [string, Offsets | Failure][] = [];
  for (const [group, offsets] of found) {
    if (!(offsets instanceof Failure)) {
      if (topicPartitions.size > 0 && topicPartitions.size + offsets.length > MAX_END_OFFSETS_PER_ROUND) continue;
      for (const each of offsets) topicPartitions.set(nameOf(each), each);
    }
    included.push([group, offsets]);
  }
  const ends = await fetchEndOffsets(admin, [...topicPartitions.values()]);
  return included.map(([group, offsets]) => {
    if (offsets instanceof Failure) return { group, lag: 0, partitions: 0, unknown: 0, problem: offsets.message };
    let lag = 0;
    let unknown = 0;
    for (const each of offsets) {
      const end = ends.get(nameOf(each))?.end ?? -1;
      if (end < 0) unknown++;
      else lag += Math.max(0, end - each.committed);
    }
    return { group, lag, partitions: offsets.length, unknown, problem: null };
  });
}

/**
 * Returns each group's committed offsets, or the reason why its coordinator did not return them.
 * The groups are in the same order as in `wanted`.
 */
export async function committedOffsetsByGroup(
  admin: Admin,
  wanted: readonly RequestedGroup[],
): Promise<Map<string, Offsets | Failure>> {
  const byCoordinator = new Map<number, string[]>();
  for (const { group, coordinator } of wanted) {
    const known = byCoordinator.get(coordinator);
    if (known === undefined) byCoordinator.set(coordinator, [group]);
    else known.push(group);
  }
  const fetchResults = new Map<string, Offsets | Failure>();
  await Promise.all(
    [...byCoordinator].map(async ([id, groups]) => {
      try {
        const link = await admin.broker(id);
        for (const [group, offsets] of await fetchCommitted(link, groups)) fetchResults.set(group, offsetsIn(offsets));
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
        for (const group of groups) fetchResults.set(group, error);
      }
    }),
  );
  const ordered = new Map<string, Offsets | Failure>();
  for (const { group } of wanted)
    ordered.set(group, fetchResults.get(group) ?? new Failure("The coordinator's response omits this group."));
  return ordered;
}

function offsetsIn({ errorCode, offsets }: CommittedOffsets): Offsets | Failure {
  return errorCode === ErrorCode.NONE ? offsets : new Failure(`The coordinator returned ${errorName(errorCode)}.`);
}

async function fetchEndOffsets(
  admin: Admin,
  topicPartitions: readonly TopicPartition[],
): Promise<Map<string, LogOffsets>> {
  if (topicPartitions.length === 0) return new Map();
  const { topics } = await admin.metadata([...new Set(topicPartitions.map(({ topic }) => topic))]);
  const leaders = new Map<string, number>();
  for (const { name, partitions } of topics)
    for (const { partitionIndex, leaderId } of partitions)
      if (leaderId >= 0) leaders.set(`${name}-${partitionIndex}`, leaderId);
  return logOffsets(
    admin,
    topicPartitions.map((each) => ({ ...each, leader: leaders.get(nameOf(each)) ?? null })),
    false,
  );
}
