import { nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { Failure } from "../../runtime/failure.ts";
import { DeniedFailure } from "../access/rights.ts";
import type { Admin } from "../admin.ts";
import { describeLogDirectories, type LogDirectory } from "../log-directories.ts";
import type { Reassignment } from "../reports.ts";
import { fetchReassignments } from "../topics/reassignments.ts";
import { describeTopics } from "../topics/topics.ts";
import type { Move } from "./plan.ts";
import { runningBrokers } from "./throttles.ts";

export const POLL_MS = 200;
/** Interval between reports of the copied bytes, in ms. Each report lists the logs of all brokers. */
export const REPORT_MS = 5000;
/** How long the cluster may fail to respond before a wait gives up, in ms. */
export const OUTAGE_LIMIT_MS = 60_000;
/** How long the brokers' metadata may lag behind the controller's, in ms. */
const METADATA_LAG_MS = 10_000;

/** The log directories of the brokers that respond. */
export class ClusterLogs {
  readonly directories = new Map<number, readonly LogDirectory[]>();
  private readonly sizes = new Map<string, number>();

  static async fetch(admin: Admin): Promise<ClusterLogs> {
    const logs = new ClusterLogs();
    await Promise.all((await runningBrokers(admin)).map((id) => logs.add(admin, id)));
    return logs;
  }

  private async add(admin: Admin, id: number): Promise<void> {
    try {
      const directories = await describeLogDirectories(await admin.broker(id));
      this.directories.set(id, directories);
      for (const { logs } of directories)
        for (const log of logs) if (!log.isFuture) this.sizes.set(`${id} ${nameOf(log)}`, log.bytes);
    } catch (error) {
      // A broker that has just died is still in the metadata.
      if (!(error instanceof Failure) || error instanceof DeniedFailure) throw error;
    }
  }

  /** Returns the size of the partition's largest replica on `brokers`; 0 if none is known. */
  bytesOf(partition: TopicPartition, brokers: readonly number[]): number {
    return Math.max(0, ...brokers.map((id) => this.sizes.get(`${id} ${nameOf(partition)}`) ?? 0));
  }
}

export interface MoveProgress extends Reassignment {
  /** Bytes that the new replicas still lack, estimated from the sizes of the logs. */
  readonly remainingBytes: number;
}

export async function withProgress(admin: Admin, moves: readonly Reassignment[]): Promise<MoveProgress[]> {
  if (moves.length === 0) return [];
  const logs = await ClusterLogs.fetch(admin);
  return moves.map((move) => {
    const size = logs.bytesOf(move, move.replicas);
    return { ...move, remainingBytes: move.adding.reduce((sum, id) => sum + size - logs.bytesOf(move, [id]), 0) };
  });
}

/**
 * Waits until the moves have ended, even if brokers or the controller fail meanwhile, and reports
 * the open ones at intervals. Throws a `Failure` if a partition has ended up on other brokers.
 */
export async function waitForMoves(
  admin: Admin,
  moves: readonly Omit<Move, "before">[],
  onProgress: (open: readonly MoveProgress[]) => void,
): Promise<void> {
  const { runtime } = admin;
  const nowMs = (): number => runtime.monotonicNs() / 1e6;
  const wanted = new Map(moves.map((move) => [nameOf(move), move.after.join()]));
  let reportedMs = nowMs();
  let respondedMs = nowMs();
  let movingMs = nowMs();
  let misplaced: string | undefined;
  for (; respondedMs - movingMs < METADATA_LAG_MS; await runtime.pause(POLL_MS)) {
    try {
      const open = (await fetchReassignments(admin, null)).filter((move) => wanted.has(nameOf(move)));
      if (open.length === 0) {
        misplaced = await findMisplaced(admin, wanted);
        if (misplaced === undefined) return;
      } else if (nowMs() - reportedMs >= REPORT_MS) {
        onProgress(await withProgress(admin, open));
        reportedMs = nowMs();
      }
      respondedMs = nowMs();
      if (open.length > 0) movingMs = respondedMs;
    } catch (error) {
      if (!(error instanceof Failure) || error instanceof DeniedFailure) throw error;
      movingMs = nowMs();
      if (nowMs() - respondedMs >= OUTAGE_LIMIT_MS)
        throw new Failure(
          error.message,
          "The brokers continue the move. `holdfast broker moves --wait` waits for it again.",
        );
    }
  }
  throw new Failure(`The move of ${misplaced} was cancelled or replaced by another one.`);
}

/** Returns the name of a partition that does not have its wanted replicas. Ignores deleted topics. */
async function findMisplaced(admin: Admin, wanted: ReadonlyMap<string, string>): Promise<string | undefined> {
  for (const { name: topic, partitions } of await describeTopics(admin, null)) {
    for (const { partition, replicas } of partitions) {
      const name = nameOf({ topic, partition });
      if (wanted.has(name) && wanted.get(name) !== replicas.join()) return name;
    }
  }
  return undefined;
}
