import { Board } from "./board.ts";
import type { Story } from "./story.ts";

export type BoardView = Pick<Board, "stations" | "rows" | "tracker">;

/** What the page tells about a story. It is plain data, so that the browser can keep it. */
export interface Summary extends BoardView {
  readonly topic: string;
  /** The message; null if none was sent. Its offset is null until it is known. */
  readonly run: { readonly value: string; readonly acks: number; readonly offset: number | null } | null;
  /** Ids of the brokers that have the message. */
  readonly holders: readonly number[];
  /** Sentences about the broker that failed, and what that meant for the partition's leader; "" if none failed. */
  readonly failure: string;
  readonly transcript: readonly { readonly seq: number; readonly text: string }[];
}

const MAX_LINES = 300;

export const EMPTY_SUMMARY: Summary = {
  ...new Board(),
  topic: "",
  run: null,
  holders: [],
  failure: "",
  transcript: [],
};

export function summarize(story: Story): Summary {
  const { stations, rows, tracker, topic, run } = story;
  return {
    stations,
    rows,
    tracker,
    topic,
    run: run && { value: run.value, acks: run.acks, offset: run.offset },
    holders: story.holders.map(({ id }) => id),
    failure: describeFailure(story),
    transcript: story.transcript.slice(-MAX_LINES),
  };
}

function describeFailure({ fault, leader, outageText }: Story): string {
  if (fault === null) return "";
  const now = `Now ${leader < 0 ? "there is no leader" : `broker ${leader} is the leader`}.`;
  if (fault.isEarlier) return `Broker ${fault.broker} was already down when this message was sent. ${now}`;
  const role = fault.broker === fault.leaderBefore ? "the leader" : "a follower";
  return `Broker ${fault.broker}, ${role}, failed. ${now} Time without a leader: ${outageText}.`;
}

/** Reads a stored summary. Returns null if it is damaged. If only its board was stored, the rest is empty. */
export function readSummary(stored: unknown): Summary | null {
  if (!hasShape(stored, new Board())) return null;
  const summary: Summary = { ...EMPTY_SUMMARY, ...(stored as BoardView) };
  const { run, holders, transcript } = summary;
  const isWhole =
    hasShape(summary, { topic: "", failure: "" }) &&
    (run === null || hasShape(run, { value: "", acks: 0, offset: 0 })) &&
    Array.isArray(holders) &&
    Array.isArray(transcript) &&
    transcript.every((line) => hasShape(line, { seq: 0, text: "" }));
  return isWhole ? summary : null;
}

function hasShape(value: unknown, model: unknown): boolean {
  if (value === null || typeof value !== typeof model) return false;
  return (
    typeof model !== "object" ||
    Object.entries(model ?? {}).every(([name, part]) => hasShape(Object(value)[name], part))
  );
}
