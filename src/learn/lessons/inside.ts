import type { Chapter } from "../chapters/chapter.ts";
import { line } from "../chapters/line.ts";
import { early, sleep } from "../chapters/machines.ts";
import type { Answer, Question, Step } from "../chapters/step.ts";
import type { JourneyStop } from "../story/journey.ts";

/** A phase between a message's arrival at the leader and its acknowledgement. */
export type PathPart = "write" | "copy" | "yes";

/** The answer that is right if a phase takes longest. Its reply is for a wrong guess. */
export const PART_ANSWERS: Readonly<Record<PathPart, Answer>> = {
  write: { say: "Writing it", reply: "With one replica on a slow disk, you would be right." },
  copy: { say: "Replicating it", reply: "With replicas on another continent, you would be right." },
  yes: { say: "Acknowledging it", reply: "With your program on another continent, you would be right." },
};

export const STOPS_QUESTION: Question = { ask: "Which step takes longest?", answers: Object.values(PART_ANSWERS) };

/** The steps of the lesson. Some play a chapter, and say what to watch for. */
export const INSIDE_STEPS: readonly (Step & { readonly chapter?: Chapter })[] = [
  {
    heading: "A message makes twelve stops.",
    text: "Follow one message from its arrival at the leader to its consumer. The times are drawn to scale.",
  },
  {
    heading: "Three files hold the same bytes.",
    text: "Your message is on three disks. Compare its checksums: the same bytes always give the same checksum.",
  },
  { heading: line.title, text: line.scene, chapter: line },
  {
    heading: "Each leader has an epoch.",
    text: "The epoch is a number that grows with every new leader. A returning broker compares epochs to find messages that the new leader lacks. It deletes (truncates) them.",
    chapter: early,
  },
  {
    heading: "The leader was only paused.",
    text: "It resumes, and believes that it is still the leader. But its epoch is outdated, because another broker has taken over.",
    chapter: sleep,
  },
  {
    heading: "You have seen replication from the inside.",
    text: "Each broker knew only its own log, the high watermark and the leader epoch. That was enough for all replicas to end up with the same messages.",
  },
];

/**
 * An event on a message's path from the producer to the consumer, with its time since the first
 * event, in ms.
 */
export interface Stop {
  readonly key: string;
  readonly label: string;
  readonly broker: number;
  readonly ms: number;
  readonly part: PathPart | "read";
}

/**
 * Returns the events on a message's path, from its arrival at the leader to its delivery to a
 * consumer.
 */
export function toStops(journey: readonly JourneyStop[]): Stop[] {
  return journey
    .filter(({ key }) => key !== "position")
    .map(({ key, label, broker, low, high }) => ({
      key,
      label,
      broker,
      ms: (high === Number.POSITIVE_INFINITY ? low : (low + high) / 2) / 1e6,
      part: pathPartForKey(key),
    }));
}

function pathPartForKey(key: string): Stop["part"] {
  if (key === "received" || key === "validated" || key === "appended") return "write";
  if (key === "acknowledged") return "yes";
  return key === "read" ? "read" : "copy";
}

/**
 * Returns the duration of each phase in ms, or null if the message has not been acknowledged yet.
 */
export function partDurations(stops: readonly Stop[]): Readonly<Record<PathPart, number>> | null {
  const at = (key: string): number | undefined => stops.find((stop) => stop.key === key)?.ms;
  const [received, appended, committed, acknowledged] = ["received", "appended", "committed", "acknowledged"].map(at);
  if (received === undefined || appended === undefined || committed === undefined || acknowledged === undefined)
    return null;
  return { write: appended - received, copy: committed - appended, yes: acknowledged - committed };
}

export function longestPart(durations: Readonly<Record<PathPart, number>>): PathPart {
  return (Object.keys(durations) as PathPart[]).reduce((a, b) => (durations[b] > durations[a] ? b : a));
}
