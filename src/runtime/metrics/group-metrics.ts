import type { NodeConfig } from "../../core/config/node-config.ts";
import type { Group } from "../../core/groups/group.ts";
import type { GroupCoordinator } from "../../core/groups/group-coordinator.ts";
import type { FetchResult } from "../../core/groups/group-request.ts";
import type { Ports, Timers } from "../../core/ports/index.ts";
import type { ReplicaManager } from "../../core/replication/replica-manager.ts";
import { endOffsetsAtLeaders } from "./ends-at-leaders.ts";
import type { Exposition } from "./exposition.ts";
import { forEachInSlices } from "./slices.ts";

/** Maximum time to wait for the groups' offsets during a scrape, in ms. */
const OFFSETS_TIMEOUT_MS = 1_000;

/** Returns the end offset of a partition, or null if it is unknown. */
type EndLookup = (topic: string, partition: number) => number | null;

/** The committed offsets of a group in one topic. */
interface Positions {
  readonly consumergroup: string;
  readonly topic: string;
  /** Two lists of numbers, because an object for each offset would make the garbage collector's pauses long. */
  readonly partitions: readonly number[];
  readonly offsets: readonly number[];
}

interface GroupPositions {
  readonly groupId: string;
  readonly errorCode: number;
  readonly topics: readonly Positions[];
}

/** Returns the groups' committed offsets, except for groups that cannot commit. The scrape of a sick broker must not wait. */
export async function fetchCommittedOffsets(
  coordinator: GroupCoordinator,
  groups: readonly Group[],
  timers: Timers,
): Promise<GroupPositions[]> {
  const results: GroupPositions[] = [];
  let onComplete = (): void => {};
  await forEachInSlices(groups, ({ groupId }) =>
    coordinator.fetchOffsets({ groupId, memberId: null, memberEpoch: -1, topics: null }, false, (result) => {
      if (results.push(positionsOf(result)) === groups.length) onComplete();
    }),
  );
  if (results.length < groups.length) {
    await new Promise<void>((resolve) => {
      const timer = timers.schedule(OFFSETS_TIMEOUT_MS, { onTimer: resolve });
      onComplete = () => {
        timer.cancel();
        resolve();
      };
    });
  }
  return results.filter(({ errorCode }) => errorCode === 0);
}

function positionsOf({ groupId, errorCode, topics: fetched }: FetchResult): GroupPositions {
  const topics = fetched.flatMap(({ name: topic, partitions: all }) => {
    const committed = all.filter(({ committedOffset }) => committedOffset >= 0);
    const partitions = committed.map(({ partitionIndex }) => partitionIndex);
    const offsets = committed.map(({ committedOffset }) => committedOffset);
    return committed.length === 0 ? [] : { consumergroup: groupId, topic, partitions, offsets };
  });
  return { groupId, errorCode, topics };
}

function* positionsIn(fetched: readonly GroupPositions[]): Iterable<Positions> {
  for (const { topics } of fetched) yield* topics;
}

/** Requests the ends of the groups' partitions from their leaders. A local replica stands in for a silent one. */
export async function findEnds(
  replicas: ReplicaManager,
  config: NodeConfig,
  ports: Ports,
  fetched: readonly GroupPositions[],
): Promise<EndLookup> {
  const elsewhere = new Map<string, { topic: string; partition: number }>();
  // An isolated broker would wait in vain, and delay the scrape that shows its isolation.
  await forEachInSlices(positionsIn(replicas.followers.isIsolated ? [] : fetched), ({ topic, partitions }) => {
    for (const partition of partitions)
      if (!replicas.partition(topic, partition)?.isLeader) elsewhere.set(`${topic}-${partition}`, { topic, partition });
  });
  const ends = await endOffsetsAtLeaders(ports, config, replicas.image, [...elsewhere.values()]);
  return (topic, partition) =>
    ends.get(`${topic}-${partition}`) ?? replicas.partition(topic, partition)?.highWatermark ?? null;
}

export function* exposeOffsets(fetched: readonly GroupPositions[], endOf: EndLookup, into: Exposition): Iterable<void> {
  yield* exposeWithSums("current_offset", fetched, into, (_topic, _partition, offset) => offset);
  yield* exposeWithSums("lag", fetched, into, (topic, partition, offset) => {
    const end = endOf(topic, partition);
    return end === null ? null : Math.max(0, end - offset);
  });
}

/** Adds a family with a value for each partition, and one with the topics' sums. A partial sum would mislead, and is omitted. */
function* exposeWithSums(
  name: "current_offset" | "lag",
  fetched: readonly GroupPositions[],
  into: Exposition,
  read: (topic: string, partition: number, offset: number) => number | null,
): Iterable<void> {
  const sums: { consumergroup: string; topic: string; sum: number }[] = [];
  into.family(`kafka_consumergroup_${name}`);
  for (const { consumergroup, topic, partitions, offsets } of positionsIn(fetched)) {
    const sample = into.partitionsOf({ consumergroup, topic });
    let sum: number | null = 0;
    for (const [at, partition] of partitions.entries()) {
      const value = read(topic, partition, offsets[at]);
      if (value !== null) sample(value, partition);
      sum = sum === null || value === null ? null : sum + value;
    }
    if (sum !== null) sums.push({ consumergroup, topic, sum });
    yield;
  }
  into.family(`kafka_consumergroup_${name}_sum`);
  for (const { sum, ...labels } of sums) {
    into.sample(sum, labels);
    yield;
  }
}

export function* exposeMembers(
  groups: GroupCoordinator,
  fetched: readonly GroupPositions[],
  into: Exposition,
): Iterable<void> {
  into.family("kafka_consumergroup_members");
  for (const { groupId } of fetched) {
    const group = groups.find(groupId);
    if (typeof group === "object") into.sample(group.members.size, { consumergroup: groupId });
    yield;
  }
}
