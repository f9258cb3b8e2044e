import type { Admin } from "../../admin/admin.ts";
import { cancelMoves, startMoves, throttleRunningMoves, topicsOf } from "../../admin/reassignments/execution.ts";
import type { Move } from "../../admin/reassignments/plan.ts";
import { waitForMoves } from "../../admin/reassignments/progress.ts";
import { releaseThrottles, removeThrottles } from "../../admin/reassignments/throttles.ts";
import { formatBytes, formatDuration } from "../../console/units.ts";
import type { TopicPartition } from "../../core/base/topic-partition.ts";
import { noteUnfinished } from "../missed-target.ts";
import { note } from "../output/output.ts";
import type { Throttle } from "./throttle-option.ts";

/** Time without progress after which the likely causes are named, in ms. */
const STALL_MS = 30_000;

export interface MoveOptions {
  readonly throttle?: Throttle;
  readonly wait: boolean;
  /** Runs before the error is thrown if the moves could not all be started. */
  readonly onRejected?: () => Promise<void>;
}

/** Starts moves. Unless --no-wait is given, waits for them and removes their throttle. */
export async function runMoves(admin: Admin, moves: readonly Move[], options: MoveOptions): Promise<void> {
  const { throttle, wait, onRejected } = options;
  const rate = typeof throttle === "number" ? throttle : null;
  try {
    if (throttle === "off") await removeThrottles(admin, topicsOf(moves));
    noteSkipped(await startMoves(admin, moves, rate));
  } catch (error) {
    await onRejected?.();
    throw error;
  }
  if (rate !== null) {
    const when = wait ? "If you interrupt this command, run" : "Run";
    note(
      `Throttled to ${formatBytes(rate)}/s. ${when} \`holdfast broker moves --wait\` to remove the throttle at the end.`,
    );
  }
  if (!wait) return;
  await followMoves(admin, moves);
  if (rate !== null) noteRemoved(await releaseThrottles(admin, topicsOf(moves)));
}

/** Waits for moves, and reports their progress on standard error. */
export async function followMoves(admin: Admin, moves: readonly Omit<Move, "before">[]): Promise<void> {
  let best: { readonly bytes: number; readonly atMs: number } | null = null;
  await waitForMoves(admin, moves, (open) => {
    const bytes = open.reduce((sum, { remainingBytes }) => sum + remainingBytes, 0);
    const atMs = admin.runtime.wallMs();
    let outlook = "";
    if (best !== null && bytes < best.bytes) {
      const perMs = (best.bytes - bytes) / (atMs - best.atMs);
      outlook = `, ${formatDuration(bytes / perMs)} at ${formatBytes(Math.round(perMs * 1000))}/s`;
    } else if (best !== null && atMs - best.atMs >= STALL_MS) {
      outlook = ". No progress: a broker may be down, or producers may be using up the throttle";
    }
    if (best === null || bytes < best.bytes) best = { bytes, atMs };
    note(`${moves.length - open.length} of ${moves.length} partitions moved; ${formatBytes(bytes)} left${outlook}.`);
  });
  note(`${moves.length} of ${moves.length} partitions moved.`);
}

/** Changes or removes the throttle of a topic's running moves, or of all if `topic` is null. */
export async function changeThrottle(admin: Admin, topic: string | null, throttle: Throttle): Promise<void> {
  if (throttle === "off") {
    const removed = await removeThrottles(admin, topic === null ? null : [topic]);
    if (removed.length === 0) note("Found no throttle to remove.");
    noteRemoved(removed);
    return;
  }
  noteSkipped(await throttleRunningMoves(admin, topic, throttle));
  note(`Throttled to ${formatBytes(throttle)}/s. \`holdfast broker moves --wait\` removes the throttle at the end.`);
}

function noteSkipped(brokers: readonly number[]): void {
  for (const id of brokers)
    note(
      `Broker ${id} is down and did not get the rate. If it returns, set it again with \`holdfast broker moves --throttle RATE\`.`,
    );
}

/** Cancels moves, and fails the command if their throttle could not be removed. */
export async function runCancel(admin: Admin, moves: readonly TopicPartition[]): Promise<void> {
  const warning = await cancelMoves(admin, moves);
  if (warning !== null) noteUnfinished(warning);
}

export function noteRemoved(topics: readonly string[]): void {
  if (topics.length > 0)
    note(`Removed the throttle of ${topics.length > 3 ? `${topics.length} topics` : topics.join(", ")}.`);
}
