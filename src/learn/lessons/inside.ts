import type { JourneyStop } from "../story/journey.js";

/** A question that the learner may skip. */
export interface Question<Id extends string = string> {
  readonly ask: string;
  readonly answers: readonly { readonly id: Id; readonly say: string }[];
}

/** A phase between a message's arrival at the leader and its acknowledgement. */
export type PathPart = "write" | "copy" | "yes";

export const STOPS_QUESTION: Question<PathPart> = {
  ask: "Which step takes longest?",
  answers: [
    { id: "write", say: "writing it" },
    { id: "copy", say: "replicating it" },
    { id: "yes", say: "acknowledging it" },
  ],
};

/** Feedback for each wrong guess, explaining when that guess would be right. */
export const WRONG_GUESS_REPLIES: Readonly<Record<PathPart, string>> = {
  write: "With one replica on a slow disk, you would be right.",
  copy: "With replicas on another continent, you would be right.",
  yes: "With your program on another continent, you would be right.",
};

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
