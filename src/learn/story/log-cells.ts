import type { ChapterRun } from "../chapters/chapter.ts";
import type { TopicCopy } from "../chapters/topic-copy.ts";
import type { Lane } from "./parts.ts";
import type { Play, SentMessage } from "./play.ts";
import type { Story } from "./story.ts";

/**
 * State of a message in a broker's log: `here` if the broker has it, `arriving` if the broker is
 * appending it, `lost` if the broker once had it, `next` if the broker will fetch it, `missing` if
 * the broker cannot fetch it, `remote` if the remote store has it instead, and `free` if it has no offset yet.
 */
export type CellState = "here" | "arriving" | "lost" | "compacted" | "deleted" | "next" | "missing" | "remote" | "free";

/**
 * An offset in a broker's log, with the message stored there. If the broker has no message at this
 * offset, the cell shows the newest message that was assigned the offset.
 */
export interface LogCell {
  readonly message: SentMessage;
  readonly state: CellState;
  /** Earlier messages that the broker had at this offset and lost. */
  readonly replaced: readonly SentMessage[];
}

/** A broker's log as the page shows it. */
export interface LogView {
  readonly cells: readonly LogCell[];
  /** Short text about the broker's role and whether it is in sync. */
  readonly role: string;
  /** Whether the broker is in the ISR. The high watermark waits for every broker in the ISR. */
  readonly isInSync: boolean;
}

/** The high watermark, which the page draws as a line between two messages. */
export interface Watermark {
  readonly offset: number;
  /** Number of messages before the line. Consumers can read these messages. */
  readonly after: number;
}

/** Returns the position of the high watermark among `messages`, or null if there is none. */
export function findWatermark(story: Story, messages: readonly SentMessage[]): Watermark | null {
  const { hw } = story;
  if (hw < 0 || story.isDeleted) return null;
  return { offset: hw, after: messages.filter(({ offset }) => offset !== null && offset < hw).length };
}

/** Returns the offset that the next message will be assigned. */
export function nextMessageOffset({ hw, lanes, leader }: Story): number {
  return Math.max(0, hw, lanes.get(leader)?.end ?? 0);
}

/**
 * Returns the newest message at each offset. Of the messages without an offset, only the last is
 * included, because the earlier messages were rejected.
 */
export function newestPerOffset(play: Play): readonly SentMessage[] {
  return play.messages.filter((message) =>
    message.offset === null ? message === play.last : !play.isReplaced(message),
  );
}

/** Returns a view of a broker's log that covers `messages`. */
export function buildLogView(play: Play, story: Story, lane: Lane, messages: readonly SentMessage[]): LogView {
  const cells = messages.map((newest) => {
    const rivals = play.messages.filter(({ offset }) => offset === newest.offset);
    // A former leader keeps its own message at this offset until it truncates its log.
    const message = rivals.find((each) => play.isOn(lane, each)) ?? newest;
    const replaced = rivals.filter((other) => other !== message && play.hasEverHad(lane, other));
    return { message, state: cellState(play, story, lane, message), replaced };
  });
  return { cells, role: describeRole(play, story, lane), isInSync: story.isr.includes(lane.id) };
}

/** Returns `view` without any sign of the messages that the broker has lost. */
export function withoutLosses(view: LogView): LogView {
  const cells = view.cells.map(
    ({ message, state }): LogCell => ({ message, state: state === "lost" ? "free" : state, replaced: [] }),
  );
  return { ...view, cells };
}

/**
 * Returns a broker's log of the topic to which a chapter has copied its message. `original` is the
 * message that was copied.
 */
export function buildCopyView(copy: TopicCopy, story: Story, lane: Lane, original: SentMessage): LogView {
  const { id, state } = lane;
  const isInSync = copy.isr.includes(id);
  const absentState = copy.offset === null ? "free" : state === "running" ? "next" : "missing";
  const message = { ...original, offset: copy.offset ?? 0 };
  const role =
    state !== "running"
      ? describeStopped(lane)
      : story.isUp(lane) && isInSync
        ? `${id === copy.leader ? "leader" : "follower"} · in sync`
        : "catching up";
  return { cells: [{ message, state: copy.isOn(id) ? "here" : absentState, replaced: [] }], role, isInSync };
}

/** What the page shows about the consumer. */
export interface ConsumerView {
  /** Message that the consumer has read; null if none is shown. */
  readonly message: Pick<SentMessage, "offset" | "value"> | null;
  /** Result of the read, or the text in place of the message if there is none. */
  readonly says: string;
  /** Whether the message is still in the log, with the bytes that were sent. */
  readonly isIntact: boolean;
}

/** Describes the consumer's last read. `run` is the chapter that is being played, if any. */
export function buildConsumerView(play: Play, run: ChapterRun | null): ConsumerView {
  const message = play.lastRead;
  const without = (says: string): ConsumerView => ({ message: null, says, isIntact: false });
  if (message?.reading == null) return without("nothing read yet");
  if (message.reading.problem !== "") return without("nothing to read");
  const isCopyEqual = run?.copy?.isReadEqual ?? null;
  if (isCopyEqual === null && (message.isLost || play.isReplaced(message)))
    return run?.isLossHidden === true
      ? without("nothing new to read")
      : { message, says: "lost since then", isIntact: false };
  const isIntact = isCopyEqual ?? message.reading.isEqual;
  return { message, says: isIntact ? "same bytes" : "other bytes", isIntact };
}

function cellState(play: Play, story: Story, lane: Lane, message: SentMessage): CellState {
  if (message.offset === null) return "free";
  if (story.isDeleted) return "deleted";
  if (play.isOn(lane, message)) return "here";
  if (message.offset < (story.store?.end ?? 0)) return "remote";
  if (play.isCompacted(lane, message)) return "compacted";
  if (message === play.last && story.isUp(lane) && play.copying.has(lane.id)) return "arriving";
  if (play.hasEverHad(lane, message)) return "lost";
  return isFetchable(play, story, lane, message) ? "next" : "missing";
}

/** Returns whether the broker can fetch the message from the leader. */
function isFetchable(play: Play, story: Story, lane: Lane, message: SentMessage): boolean {
  const leader = story.lanes.get(story.leader);
  if (lane.state !== "running" || leader === undefined || leader === lane || !story.isUp(leader)) return false;
  return play.isOn(leader, message);
}

function describeRole(play: Play, story: Story, lane: Lane): string {
  const { id, state, faultLabel } = lane;
  const newest = newestPerOffset(play).filter(({ offset }) => offset !== null);
  const isBehind = newest.some((message) => !play.isOn(lane, message) && isFetchable(play, story, lane, message));
  if (!story.isUp(lane)) {
    if (state === "running") return isBehind ? "catching up" : "rejoining";
    return describeStopped(lane);
  }
  if (faultLabel !== "") return faultLabel;
  if (story.waitingForMajority.has(id)) return "rejoining";
  if (!story.lanes.has(id) || story.isDeleted || story.isr.length === 0) return "running";
  const syncText = !story.isr.includes(id)
    ? isBehind
      ? "catching up"
      : "not in sync"
    : play.copying.has(id)
      ? "copying"
      : "in sync";
  if (story.leader < 0) return syncText;
  return `${id === story.leader ? "leader" : "follower"} · ${syncText}`;
}

function describeStopped({ state }: Lane): string {
  return state === "paused" || state === "killed" ? state : "not running";
}
