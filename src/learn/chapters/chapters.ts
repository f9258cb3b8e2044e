import type { Chapter } from "./chapter.js";
import { bucket, empty, wiped } from "./disks.js";
import { learn } from "./learn.js";
import { line } from "./line.js";
import { all, alone, early, force, late, quorum, refused, sleep, slow, twice } from "./machines.js";
import { forgetful, hasty, mistake, poison } from "./people.js";
import { apart, group, half, last, queue } from "./programs.js";
import { blocked, destroy, failingDisk, leaderless, lying } from "./repair.js";

/** Chapters that tell a short story, in the order in which the page offers them. */
export const CHAPTERS: readonly Chapter[] = [
  early,
  late,
  all,
  quorum,
  alone,
  refused,
  slow,
  sleep,
  twice,
  force,
  empty,
  wiped,
  bucket,
  mistake,
  poison,
  group,
  queue,
  last,
  half,
];

/** Chapters in which the learner has to repair something, from easiest to hardest. */
export const CHALLENGES: readonly Chapter[] = [failingDisk, blocked, leaderless, lying, destroy];

/** All chapters, including those that are reachable only from other chapters or lessons. */
export const EVERY_CHAPTER: readonly Chapter[] = [...CHAPTERS, learn, line, ...CHALLENGES, forgetful, hasty, apart];

/** Returns whether a chapter can be played, on brokers that are simulated or not. */
export function isPlayable({ needsStore }: Chapter, isSimulated: boolean): boolean {
  return needsStore !== true || !isSimulated;
}

export function findChapter(id: string): Chapter | null {
  return EVERY_CHAPTER.find((chapter) => chapter.id === id) ?? null;
}
