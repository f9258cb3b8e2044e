import { DeniedFailure } from "../admin/access/rights.ts";
import type { Admin } from "../admin/admin.ts";
import {
  type DirectoryMove,
  hasDirectoryMoveRate,
  planDirectoryCancels,
  planDirectoryMoves,
  releaseDirectoryMoveRate,
  setDirectoryMoveRate,
  startDirectoryMoves,
  waitForDirectoryMoves,
} from "../admin/directory-moves.ts";
import { formatBytes } from "../console/units.ts";
import { noteUnfinished } from "./missed-target.ts";
import { note, print, printJson } from "./output/output.ts";
import type { Throttle } from "./reassignments/throttle-option.ts";

export interface DirectoryMoveOptions {
  readonly logDir: readonly { readonly broker: number; readonly path: string }[];
  readonly partitions?: readonly number[];
  readonly throttle?: Throttle;
  readonly dryRun?: boolean;
  readonly wait: boolean;
  readonly json?: boolean;
}

/** Runs `topic reassign --log-dir`. */
export async function runDirectoryMoves(admin: Admin, topic: string, options: DirectoryMoveOptions): Promise<void> {
  const { logDir, partitions = null, dryRun = false } = options;
  const moves: DirectoryMove[] = [];
  for (const target of logDir) moves.push(...(await planDirectoryMoves(admin, topic, partitions, target)));
  for (const { partition, broker, before, after } of moves)
    note(
      `${topic}-${partition} on broker ${broker}: ${before === after ? `stays in ${after}` : `${before} → ${after}`}`,
    );
  if (!dryRun) await move(admin, moves, options);
  if (options.json) printJson({ topic, dryRun, moved: moves.map(({ topic: _, ...move }) => move) });
  else if (moves.length === 0) note(`Nothing to move: the replicas of ${topic} are already placed as requested.`);
  else if (dryRun) note("Nothing was moved (--dry-run).");
  else print(options.wait ? `Moved ${topic}.` : `Moving ${topic}.`);
}

async function move(admin: Admin, moves: readonly DirectoryMove[], options: DirectoryMoveOptions): Promise<void> {
  const { logDir, throttle, wait } = options;
  const brokers = throttle === undefined ? [] : logDir.map(({ broker }) => broker);
  const rate = typeof throttle === "number" ? throttle : null;
  const release = (): Promise<void> => releaseRates(admin, rate === null ? [] : brokers);
  for (const broker of brokers) await setDirectoryMoveRate(admin, broker, rate);
  try {
    await startDirectoryMoves(admin, moves);
  } catch (error) {
    await release();
    throw error;
  }
  if (rate !== null && moves.length > 0) {
    const when = wait ? "If you interrupt this command, repeat it" : "Repeat this command without --no-wait";
    note(`Throttled to ${formatBytes(rate)}/s. ${when} to remove the throttle at the end.`);
  }
  if (wait)
    await waitForDirectoryMoves(admin, moves, (open, bytes) =>
      note(`${moves.length - open} of ${moves.length} replicas moved; ${formatBytes(bytes)} left.`),
    );
  if (wait || moves.length === 0) await release();
}

/** Cancels the moves that `planDirectoryCancels` has found, and removes their throttles. */
export async function cancelDirectoryMoves(admin: Admin, moves: readonly DirectoryMove[]): Promise<void> {
  await startDirectoryMoves(admin, moves);
  try {
    for (const broker of brokersOf(moves))
      if (await hasDirectoryMoveRate(admin, broker)) await releaseRates(admin, [broker]);
  } catch (error) {
    if (!(error instanceof DeniedFailure)) throw error;
    noteUnfinished(`A throttle may remain. ${error.message}`);
  }
}

/** Changes the rate of the brokers that move a topic between their log directories. Returns whether there are any. */
export async function throttleDirectoryMoves(admin: Admin, topic: string, throttle: Throttle): Promise<boolean> {
  const brokers = brokersOf(await planDirectoryCancels(admin, topic));
  for (const broker of brokers) {
    await setDirectoryMoveRate(admin, broker, throttle === "off" ? null : throttle);
    const change = throttle === "off" ? "no longer throttled" : `throttled to ${formatBytes(throttle)}/s`;
    note(`Moves between the log directories of broker ${broker} are ${change}.`);
  }
  return brokers.length > 0;
}

async function releaseRates(admin: Admin, brokers: readonly number[]): Promise<void> {
  for (const broker of brokers)
    if (await releaseDirectoryMoveRate(admin, broker)) note(`Removed the throttle of broker ${broker}.`);
}

function brokersOf(moves: readonly DirectoryMove[]): number[] {
  return [...new Set(moves.map(({ broker }) => broker))];
}
