import type { ConsoleEvent } from "../../console/event.ts";
import { type ChapterRun, type PictureKind, withBrokerIds } from "../chapters/chapter.ts";
import { describeProgramEvent } from "./program-events.ts";
import { describeEvent } from "./sentences.ts";
import type { Story } from "./story.ts";

/** The kinds of events that belong to each picture's idea. */
const KINDS: Readonly<Record<PictureKind, RegExp>> = {
  group: /^(run|program|group)$/,
  queue: /^(run|program)$/,
  offsets: /^(run|program|offset-committed)$/,
  transactions: /^(run|program|transaction)$/,
  compaction: /^(run|compacted|read)$/,
  tiers: /^(run|program|store|fault|read)$/,
  quorum: /^(program|process|leader)$/,
  retries: /^(run|process|produce-received|appended|acknowledged|answer|read)$/,
};
const NOT_ABOUT_REPLICAS = /^(action|offset-committed|group|transaction)$/;
/** The random part of a member id, and the reason that a client gives for joining. */
const MEMBER_DETAILS = /-[0-9a-f-]{36}|; client reason.*/g;

/** A move that the learner has made, and what it caused. */
export interface MoveAccount {
  readonly button: string;
  /** Text that explains the result; "" until the move is complete. */
  readonly result: string;
  readonly sentences: readonly string[];
}

/** Describes each move of a chapter with the events that belong to the chapter's idea. */
export function accountOf({ chapter, cast, history, completedMoves }: ChapterRun, story: Story): MoveAccount[] {
  const belongs = ({ kind }: ConsoleEvent): boolean =>
    chapter.picture === undefined ? !NOT_ABOUT_REPLICAS.test(kind) : KINDS[chapter.picture].test(kind);
  return history.map(({ move, events }) => ({
    button: withBrokerIds(move.button, cast),
    result: completedMoves.includes(move) ? withBrokerIds(move.say, cast) : "",
    // A producer's retries repeat the same rejection.
    sentences: [...new Set(events.filter(belongs).flatMap((event) => sentenceFor(event, story) ?? []))],
  }));
}

function sentenceFor(event: ConsoleEvent, story: Story): string | null {
  const { kind, topic, partition, cause = "", detail = {} } = event;
  if (kind === "run") return `A producer sends “${detail.value}” to partition ${partition}.`;
  if (kind === "program") return describeProgramEvent(event);
  if (kind === "transaction") return "The coordinator aborts the open transaction.";
  if (kind === "group")
    return detail.state === "PreparingRebalance" ? `The group rebalances: ${cause.replace(MEMBER_DETAILS, "")}.` : null;
  return describeEvent(event, story, topic === story.topic && partition === story.partition);
}
