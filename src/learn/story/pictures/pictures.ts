import type { ChapterRun, PictureKind } from "../../chapters/chapter.ts";
import type { Play } from "../play.ts";
import type { Story } from "../story.ts";
import { groupPicture, offsetsPicture, queuePicture } from "./consumers.ts";
import { compactionPicture, retriesPicture, tiersPicture, transactionsPicture } from "./logs.ts";
import type { Facts, Picture } from "./picture.ts";
import { quorumPicture } from "./quorum.ts";

const PICTURES: Readonly<Record<PictureKind, (facts: Facts) => Picture>> = {
  group: groupPicture,
  queue: queuePicture,
  offsets: offsetsPicture,
  transactions: transactionsPicture,
  compaction: compactionPicture,
  tiers: tiersPicture,
  quorum: quorumPicture,
  retries: retriesPicture,
};

/** Returns the chapter's own picture, or null if the chapter shows a partition's replicas. */
export function buildPicture({ chapter, history }: ChapterRun, play: Play, story: Story): Picture | null {
  if (chapter.picture === undefined) return null;
  const events = history.flatMap((each) => each.events);
  return PICTURES[chapter.picture]({ events, programs: events.filter(({ kind }) => kind === "program"), play, story });
}
