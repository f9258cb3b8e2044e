import type { StoredObject } from "../admin/backup/manifest.ts";

/** Size that each backup reads back at least, if it reuses that much. */
export const MIN_READ_BYTES = 64 * 2 ** 20;
const DAY_MS = 86_400_000;
const WEEK_MS = 7 * DAY_MS;

export interface Pace {
  /** Time since the previous backup, in ms. */
  readonly elapsedMs: number;
  /** The limits of `--keep` and `--keep-for`. */
  readonly keep?: number | undefined;
  readonly keepMs?: number | undefined;
  /** Whether the place may charge for each byte that is read. */
  readonly isMetered: boolean;
}

/** Returns the share of the reused objects that a backup reads: all in one turn of the rotation, or in a week. */
export function shareToRead({ elapsedMs, keep = Infinity, keepMs = Infinity, isMetered }: Pace): number {
  const share = Math.max(1 / keep, elapsedMs / Math.min(keepMs, WEEK_MS));
  return Math.min(share, isMetered ? elapsedMs / DAY_MS : 1, 1);
}

/**
 * Returns the objects whose turn it is, and where the next backup continues. Their hashes spread the objects evenly
 * around a circle of length 1, so a position and a share keep their meaning while objects come and go.
 */
export function nextToRead(
  objects: readonly StoredObject[],
  from: number,
  share: number,
): { objects: StoredObject[]; to: number } {
  const distinct = [...new Map(objects.map((object) => [object.sha256, object])).values()];
  const ahead = distinct.map((object) => ({ object, distance: (positionOf(object) + 1 - from) % 1 }));
  const due: StoredObject[] = [];
  let bytes = 0;
  for (const { object, distance } of ahead.sort((a, b) => a.distance - b.distance)) {
    if (distance >= share && bytes >= MIN_READ_BYTES) return { objects: due, to: positionOf(object) };
    due.push(object);
    bytes += object.bytes;
  }
  return { objects: due, to: from };
}

function positionOf({ sha256 }: StoredObject): number {
  return Number.parseInt(sha256.slice(0, 12), 16) / 2 ** 48;
}
