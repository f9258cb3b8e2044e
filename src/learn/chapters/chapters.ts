import type { Chapter } from "./chapter.ts";
import { bucket, empty, wiped } from "./disks.ts";
import { learn } from "./learn.ts";
import { line } from "./line.ts";
import { all, alone, early, late, quorum, refused, sleep, slow, twice } from "./machines.ts";
import { forgetful, hasty, mistake, poison } from "./people.ts";
import { group, half, last, queue } from "./programs.ts";
import { blocked, destroy, failingDisk, lying } from "./repair.ts";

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
