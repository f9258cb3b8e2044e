import type { Chapter } from "./chapter.js";
import { bucket, empty, wiped } from "./disks.js";
import { learn } from "./learn.js";
import { line } from "./line.js";
import { all, alone, early, late, quorum, refused, sleep, slow, twice } from "./machines.js";
import { forgetful, hasty, mistake, poison } from "./people.js";
import { group, half, last, queue } from "./programs.js";
import { blocked, destroy, failingDisk, lying } from "./repair.js";

/** The chapters on the path, which `path.ts` puts in order. */
export const CHAPTERS: readonly Chapter[] = [
  ...[early, late, all, quorum, alone, refused, slow, sleep, twice, empty, wiped, bucket, learn],
  ...[mistake, poison, group, queue, last, half, failingDisk, blocked, lying, destroy],
];

/** All chapters, including those that are reachable only from other chapters or lessons. */
export const EVERY_CHAPTER: readonly Chapter[] = [...CHAPTERS, line, forgetful, hasty];

/** Returns whether a chapter can be played, on brokers that are simulated or not. */
export function isPlayable({ needsStore }: Pick<Chapter, "needsStore">, isSimulated: boolean): boolean {
  return needsStore !== true || !isSimulated;
}

export function findChapter(id: string): Chapter | null {
  return EVERY_CHAPTER.find((chapter) => chapter.id === id) ?? null;
}
