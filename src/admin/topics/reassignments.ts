import type { TopicPartition } from "../../core/base/topic-partition.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import { onCluster } from "../access/rights.ts";
import { type Admin, throwIfError } from "../admin.ts";
import type { PartitionReport, Reassignment } from "../reports.ts";
import { describeTopics } from "./topics.ts";

const DECISION_TIMEOUT_MS = 30_000;
/** A controller limits the number of records that one request may write. */
const PARTITIONS_PER_REQUEST = 1000;

/** New replicas of a partition; the first one is the preferred leader. */
export interface Placement {
  readonly partition: number;
  readonly replicas: readonly number[];
}

/**
 * Returns an assignment that spreads partitions evenly over `brokers` and moves as few replicas as
 * possible. If `replicationFactor` is null, each partition keeps its number of replicas.
 */
export function spreadReplicas(
  partitions: readonly Pick<PartitionReport, "partition" | "replicas">[],
  brokers: readonly number[],
  replicationFactor: number | null,
): Placement[] {
  const sizeOf = (replicas: readonly number[]): number => replicationFactor ?? replicas.length;
  const largest = Math.max(0, ...partitions.map(({ replicas }) => sizeOf(replicas)));
  if (largest > brokers.length)
    throw new Failure(`${largest} replicas need at least ${largest} brokers, but only ${brokers.length} were given.`);
  const total = partitions.reduce((sum, { replicas }) => sum + sizeOf(replicas), 0);
  const replicasMax = Math.ceil(total / brokers.length);
  const leadersMax = Math.ceil(partitions.length / brokers.length);
  const replicaCounts = new Map(brokers.map((id) => [id, 0]));
  const leaderCounts = new Map(brokers.map((id) => [id, 0]));
  const replicaCountOf = (id: number): number => replicaCounts.get(id) ?? Number.POSITIVE_INFINITY;
  const leaderCountOf = (id: number): number => leaderCounts.get(id) ?? Number.POSITIVE_INFINITY;

  // First, keep each replica on its current broker, unless that broker already has its share of
  // replicas.
  const kept = partitions.map(({ replicas }) => {
    const staying = replicas.filter((id) => replicaCountOf(id) < replicasMax).slice(0, sizeOf(replicas));
    for (const id of staying) replicaCounts.set(id, replicaCountOf(id) + 1);
    return staying;
  });
  return partitions.map(({ partition, replicas: before }, index) => {
    const replicas = [...kept[index]];
    while (replicas.length < sizeOf(before)) {
      const [next] = brokers
        .filter((id) => !replicas.includes(id))
        .sort((a, b) => replicaCountOf(a) - replicaCountOf(b) || a - b);
      replicaCounts.set(next, replicaCountOf(next) + 1);
      replicas.push(next);
    }
    const isFair = leaderCountOf(replicas[0]) < leadersMax;
    const first = isFair ? replicas[0] : [...replicas].sort((a, b) => leaderCountOf(a) - leaderCountOf(b))[0];
    leaderCounts.set(first, leaderCountOf(first) + 1);
    return { partition, replicas: [first, ...replicas.filter((id) => id !== first)] };
  });
}

/** Starts a reassignment. Old replicas are removed only after the new ones have caught up. */
export async function reassign(admin: Admin, topic: string, placements: readonly Placement[]): Promise<void> {
  await alterReassignments(
    admin,
    placements.map((placement) => ({ ...placement, topic })),
  );
}

/** Starts reassignments, or cancels those whose `replicas` are null. */
export async function alterReassignments(
  admin: Admin,
  changes: readonly (TopicPartition & { readonly replicas: readonly number[] | null })[],
): Promise<void> {
  const link = await admin.anyWithController();
  for (let from = 0; from < changes.length; from += PARTITIONS_PER_REQUEST) {
    const some = changes.slice(from, from + PARTITIONS_PER_REQUEST);
    const topics = [...new Set(some.map(({ topic }) => topic))].map((name) => ({
      name,
      partitions: some
        .filter(({ topic }) => topic === name)
        .map(({ partition, replicas }) => ({ partitionIndex: partition, replicas: replicas && [...replicas] })),
    }));
    const request = { topics, timeoutMs: DECISION_TIMEOUT_MS };
    const response = await link.call(Apis.AlterPartitionReassignments, request, DECISION_TIMEOUT_MS);
    const what = "Could not reassign the replicas of";
    throwIfError(response.errorCode, response.errorMessage, `${what} ${topics[0].name}`, onCluster("alter"));
    // A reassignment that has completed in the meantime cannot be cancelled, but that is not an
    // error.
    for (const { name, partitions } of response.responses)
      for (const { partitionIndex, errorCode, errorMessage } of partitions)
        if (errorCode !== ErrorCode.NO_REASSIGNMENT_IN_PROGRESS)
          throwIfError(errorCode, errorMessage, `${what} ${name}-${partitionIndex}`, onCluster("alter"));
  }
}

/** Returns a topic's ongoing reassignments, or those of all topics if `topic` is null. */
export async function fetchReassignments(
  admin: Admin,
  topic: string | null,
  timeoutMs = DECISION_TIMEOUT_MS,
): Promise<Reassignment[]> {
  const described = topic === null ? null : await describeTopics(admin, [topic]);
  const link = await admin.anyWithController();
  const request = {
    topics:
      described?.map(({ name, partitions }) => ({
        name,
        partitionIndexes: partitions.map(({ partition }) => partition),
      })) ?? null,
    timeoutMs,
  };
  const { errorCode, errorMessage, topics } = await link.call(Apis.ListPartitionReassignments, request, timeoutMs);
  throwIfError(
    errorCode,
    errorMessage,
    `Could not list the reassignments of ${topic ?? "the cluster"}`,
    onCluster("describe"),
  );
  return topics.flatMap((each) =>
    each.partitions.map(({ partitionIndex, replicas, addingReplicas, removingReplicas }) => ({
      topic: each.name,
      partition: partitionIndex,
      replicas,
      adding: addingReplicas,
      removing: removingReplicas,
    })),
  );
}
