import type { Admin } from "../../admin/admin.js";
import {
  type DirectoryMove,
  planDirectoryMoves,
  releaseDirectoryMoveRate,
  setDirectoryMoveRate,
  startDirectoryMoves,
  waitForDirectoryMoves,
} from "../../admin/moves/directory-moves.js";
import { formatBytes } from "../../console/units.js";
import { note, print, printJson } from "../output/output.js";
import type { Throttle } from "./throttle-option.js";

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
  const release = async (): Promise<void> => {
    for (const broker of rate === null ? [] : brokers)
      if (await releaseDirectoryMoveRate(admin, broker)) note(`Removed the throttle of broker ${broker}.`);
  };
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
