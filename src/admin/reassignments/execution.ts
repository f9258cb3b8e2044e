import type { TopicPartition } from "../../core/base/topic-partition.ts";
import { Failure } from "../../runtime/failure.ts";
import { DeniedFailure } from "../access/rights.ts";
import type { Admin } from "../admin.ts";
import { alterReassignments, fetchReassignments, type Placement } from "../topics/reassignments.ts";
import type { Move } from "./plan.ts";
import { requireIntactRemainder } from "./shrinking.ts";
import { releaseThrottles, throttleMoves } from "./throttles.ts";

export function topicsOf(partitions: readonly TopicPartition[]): string[] {
  return [...new Set(partitions.map(({ topic }) => topic))];
}

/** Returns the brokers that must copy the partition. */
export function addedBy({ before, after }: Move): number[] {
  return after.filter((id) => !before.includes(id));
}

/**
 * Returns the replicas that a topic's partitions will have after their running moves. The metadata
 * lists old and new replicas together, so a plan based on it would raise the replication factor.
 */
export async function settledReplicas(
  admin: Admin,
  topic: string,
  partitions: readonly Placement[],
): Promise<readonly Placement[]> {
  try {
    const leaving = new Map(
      (await fetchReassignments(admin, topic)).map(({ partition, removing }) => [partition, removing]),
    );
    return partitions.map(({ partition, replicas }) => ({
      partition,
      replicas: replicas.filter((id) => !leaving.get(partition)?.includes(id)),
    }));
  } catch (error) {
    // A user who may not list reassignments cannot start one either, but may preview it.
    if (error instanceof DeniedFailure) return partitions;
    throw error;
  }
}

/**
 * Starts moves. Unless `rate` is null, they are first throttled to that many bytes per second. Returns
 * the brokers that are down and so did not get the rate.
 */
export async function startMoves(admin: Admin, moves: readonly Move[], rate: number | null): Promise<number[]> {
  await requireIntactRemainder(admin, moves);
  const topics = topicsOf(moves);
  let skipped: number[] = [];
  if (rate !== null) {
    const running = (await fetchReassignments(admin, null)).filter(({ topic }) => topics.includes(topic));
    const planned = moves.map((move) => {
      const adding = addedBy(move);
      return {
        topic: move.topic,
        partition: move.partition,
        replicas: [...move.before, ...adding],
        adding,
        removing: [],
      };
    });
    skipped = await throttleMoves(admin, [...running, ...planned], rate);
  }
  try {
    await alterReassignments(
      admin,
      moves.map(({ topic, partition, after }) => ({ topic, partition, replicas: after })),
    );
  } catch (error) {
    if (rate !== null) await releaseThrottles(admin, topics);
    throw error;
  }
  return skipped;
}

/**
 * Cancels moves, which restores the previous replicas, and removes their throttles. That takes more
 * rights than cancelling, so a denial is returned as a warning. Returns null otherwise.
 */
export async function cancelMoves(admin: Admin, moves: readonly TopicPartition[]): Promise<string | null> {
  if (moves.length === 0) return null;
  await alterReassignments(
    admin,
    moves.map(({ topic, partition }) => ({ topic, partition, replicas: null })),
  );
  try {
    await releaseThrottles(admin, topicsOf(moves));
    return null;
  } catch (error) {
    if (!(error instanceof DeniedFailure)) throw error;
    return `The throttle stays. ${error.message}`;
  }
}

/**
 * Sets the rate of a topic's running moves, or of all if `topic` is null. Returns the brokers that
 * are down and so did not get it. Throws a `Failure` if there are no moves.
 */
export async function throttleRunningMoves(admin: Admin, topic: string | null, rate: number): Promise<number[]> {
  const running = await fetchReassignments(admin, topic);
  if (running.length === 0)
    throw new Failure(
      `${topic === null ? "No partition is" : `${topic} is not`} being moved, so there is nothing to throttle.`,
    );
  return throttleMoves(admin, running, rate);
}
