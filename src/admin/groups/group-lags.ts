// Computes the lag of groups. Lists, topic pages, group pages and charts all take it from here.

import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { ErrorCode, errorName } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import { logOffsets, type PartitionWithLeader } from "../records/partition-offsets.ts";
import type { GroupLag } from "../reports.ts";
import { type CommittedOffset, fetchCommitted } from "./committed-offsets.ts";
import { fetchMembers, type GroupMember } from "./group-description.ts";
import { type LagOffsets, partitionLag } from "./partition-lag.ts";

/**
 * Maximum number of end offsets to request per round. Groups beyond this limit must wait for the
 * next round.
 */
const MAX_END_OFFSETS_PER_ROUND = 20_000;

export interface RequestedGroup {
  readonly group: string;
  /** Id of the coordinator, from the list of groups. */
  readonly coordinator: number;
  /** State from the list of groups. An empty group needs no request for its members. */
  readonly state?: string;
}

/** The members and committed offsets of a group. */
export interface GroupState {
  readonly committed: readonly CommittedOffset[];
  readonly members: readonly Pick<GroupMember, "memberId" | "partitions">[];
  /** Whether only the partitions in `committed` are of interest. */
  readonly isExcerpt?: boolean;
}

export interface PartitionLag extends PartitionWithLeader, LagOffsets {
  /** Result of `partitionLag`. */
  readonly unread: number;
}

/** A group's lag in each partition. */
export interface GroupProgress {
  readonly group: string;
  readonly members: number;
  readonly partitions: readonly PartitionLag[];
  /** Reason why the group's lag is unknown; null if it is known. */
  readonly problem: string | null;
}

export interface GroupTotals extends GroupLag {
  /** Number of partitions that count as unread because they have records but no committed offset. */
  readonly uncommitted: number;
  readonly members: number;
  readonly topics: readonly string[];
}

export function sumLags({ group, members, partitions, problem }: GroupProgress): GroupTotals {
  const known = partitions.filter(({ unread }) => unread >= 0);
  return {
    group,
    lag: known.reduce((sum, { unread }) => sum + unread, 0),
    partitions: partitions.length,
    unknown: partitions.length - known.length,
    problem,
    uncommitted: known.filter(({ committed, unread }) => committed < 0 && unread > 0).length,
    members,
    topics: [...new Set(partitions.map(({ topic }) => topic))],
  };
}

/**
 * Returns the lag of the groups in each partition, or only in the partitions of `topic`. Requests
 * the offsets of each partition only once. Without `topic`, omits groups beyond the partition limit.
 */
export async function fetchProgress(
  admin: Admin,
  wanted: readonly RequestedGroup[],
  topic?: string,
): Promise<GroupProgress[]> {
  await admin.metadata([]);
  return measureProgress(admin, await fetchGroupStates(admin, wanted), { topic });
}

/**
 * Like `fetchProgress`, for callers that already know the groups' members and committed offsets.
 * Without `withStarts`, log start offsets are −1 unless a lag depends on them.
 */
export async function measureProgress(
  admin: Admin,
  states: ReadonlyMap<string, GroupState | Failure>,
  { topic, withStarts = false }: { readonly topic?: string | undefined; readonly withStarts?: boolean },
): Promise<GroupProgress[]> {
  const known = [...states.values()].flatMap((state) => (state instanceof Failure ? [] : topicsOf(state)));
  const leaders = await fetchLeaders(admin, topic === undefined ? [...new Set(known)] : [topic]);
  const requested = new Map<string, PartitionWithLeader>();
  const included = new Map<string, readonly (CommittedOffset & PartitionWithLeader)[]>();
  for (const [group, state] of states) {
    const own = (state instanceof Failure ? [] : partitionsOf(state, leaders))
      .filter((each) => topic === undefined || each.topic === topic)
      .map((each) => ({ ...each, leader: leaders.get(each.topic)?.get(each.partition) ?? null }));
    const added = own.filter((each) => !requested.has(nameOf(each)));
    const isFull = requested.size > 0 && requested.size + added.length > MAX_END_OFFSETS_PER_ROUND;
    if (isFull && added.length > 0 && topic === undefined) continue;
    for (const each of added) requested.set(nameOf(each), each);
    included.set(group, own);
  }
  const isUncommitted = ({ committed }: CommittedOffset): boolean => committed < 0;
  const needsStarts = withStarts || [...included.values()].some((own) => own.some(isUncommitted));
  const bounds = await logOffsets(admin, [...requested.values()], needsStarts);
  return Array.from(included, ([group, own]) => {
    const state = states.get(group) as GroupState | Failure;
    if (state instanceof Failure) return { group, members: 0, partitions: [], problem: state.message };
    const partitions = own.map((each) => {
      const offsets = { ...each, ...(bounds.get(nameOf(each)) ?? { start: -1, end: -1 }) };
      return { ...offsets, unread: partitionLag(offsets) };
    });
    return { group, members: state.members.length, partitions: partitions.sort(comparePartitions), problem: null };
  });
}

/** Orders partitions by topic, and then by number. */
export function comparePartitions(a: TopicPartition, b: TopicPartition): number {
  return a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1;
}

/** Returns the topics that a group has committed offsets in, or that its members read. */
export function topicsOf({ committed, members }: GroupState): string[] {
  return [...new Set([...committed, ...members.flatMap(({ partitions }) => partitions)].map(({ topic }) => topic))];
}

/** The leader of each partition, by topic and partition number; null if there is no leader. */
type Leaders = ReadonlyMap<string, ReadonlyMap<number, number | null>>;

/**
 * Returns all partitions of the topics that a group reads, or has read. Its members share all of them, so one without an
 * owner or a commit is not being read.
 */
function partitionsOf(state: GroupState, leaders: Leaders): CommittedOffset[] {
  const found = new Map(state.committed.map((each) => [nameOf(each), each]));
  for (const topic of state.isExcerpt ? [] : topicsOf(state)) {
    for (const partition of leaders.get(topic)?.keys() ?? []) {
      const name = nameOf({ topic, partition });
      if (!found.has(name)) found.set(name, { topic, partition, committed: -1 });
    }
  }
  return [...found.values()];
}

async function fetchLeaders(admin: Admin, names: readonly string[]): Promise<Leaders> {
  if (names.length === 0) return new Map();
  const { topics } = await admin.metadata(names);
  return new Map(
    topics.map(({ name, partitions }) => [
      name ?? "",
      new Map(partitions.map(({ partitionIndex, leaderId }) => [partitionIndex, leaderId < 0 ? null : leaderId])),
    ]),
  );
}

/**
 * Returns each group's members and committed offsets, or the reason why its coordinator did not
 * return them. The groups are in the same order as in `wanted`.
 */
export async function fetchGroupStates(
  admin: Admin,
  wanted: readonly RequestedGroup[],
): Promise<Map<string, GroupState | Failure>> {
  const omitted = new Failure("The coordinator's response omits this group.");
  const states = new Map<string, GroupState | Failure>(wanted.map(({ group }) => [group, omitted]));
  const byCoordinator = new Map<number, RequestedGroup[]>();
  for (const each of wanted) {
    const known = byCoordinator.get(each.coordinator);
    if (known === undefined) byCoordinator.set(each.coordinator, [each]);
    else known.push(each);
  }
  await Promise.all(
    Array.from(byCoordinator, async ([id, groups]) => {
      try {
        for (let at = 0; at < groups.length; at += MAX_GROUPS_PER_REQUEST)
          await readStates(await admin.broker(id), groups.slice(at, at + MAX_GROUPS_PER_REQUEST), states);
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
        for (const { group } of groups) if (states.get(group) === omitted) states.set(group, error);
      }
    }),
  );
  return states;
}

const MAX_GROUPS_PER_REQUEST = 200;

/** Adds the states of groups that have the same coordinator to `states`. */
async function readStates(
  link: BrokerLink,
  groups: readonly RequestedGroup[],
  states: Map<string, GroupState | Failure>,
): Promise<void> {
  const names = groups.map(({ group }) => group);
  const [offsets, ...descriptions] = await Promise.all([
    fetchCommitted(link, names),
    ...groups.map(({ group, state }) => (state === "Empty" ? null : fetchMembers(link, group))),
  ]);
  for (const [index, group] of names.entries()) {
    const fetched = offsets.get(group);
    if (fetched === undefined) continue;
    const described = descriptions[index];
    // A group that was deleted since it was listed has no members.
    const errorCode = [fetched.errorCode, described?.errorCode ?? ErrorCode.NONE].find(
      (each) => each !== ErrorCode.NONE && each !== ErrorCode.GROUP_ID_NOT_FOUND,
    );
    if (errorCode === undefined)
      states.set(group, { committed: fetched.offsets, members: described?.found?.members ?? [] });
    else states.set(group, new Failure(`The coordinator returned ${errorName(errorCode)}.`));
  }
}
