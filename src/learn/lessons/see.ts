import type { Fate, Mark, Setup, Way } from "../../console/moments.ts";
import type { Step } from "../chapters/step.ts";
import { done, notYet, type StepResult } from "./checks.ts";

/**
 * A step of the lesson about killing the leader. In its texts, {leader} is replaced with the id of
 * the broker that receives the message.
 */
interface SeeStep extends Step {
  /**
   * Id of the row that the button fills by killing the leader at each event in turn; null if the
   * button does something else.
   */
  readonly row: RowId | null;
}

export type RowId = "whole" | "cut" | "alone" | "mended";

export const SEE_STEPS: readonly SeeStep[] = [
  {
    heading: "This bar shows your message's path.",
    text: "Broker {leader} is the leader, and the two followers copy from it. Drag along the bar, and stop where the first follower has a copy.",
    button: "Play",
    row: null,
  },
  {
    heading: "When could the message still be lost?",
    text: "Choose any moment on the bar. The leader, broker {leader}, is killed at exactly that moment.",
    button: "Kill it here",
    row: null,
  },
  {
    heading: "Now try every moment.",
    text: "Green means that the message survived. Grey means that it was lost, but the leader had never acknowledged (confirmed) it.",
    button: "Try them all",
    row: "whole",
  },
  {
    heading: "Cut the network to the followers.",
    text: "Try every moment again. The followers get no copy, so the leader never acknowledges the message. The producer knows that it may be lost.",
    button: "Cut, and try",
    row: "cut",
  },
  {
    heading: "Now do the same with acks=1.",
    text: "With acks=1, the leader does not wait for its followers. Red means that the message was acknowledged, and then lost.",
    button: "Use acks=1",
    row: "alone",
  },
];

interface Row {
  readonly name: string;
  readonly says: string;
  readonly setup: Setup;
}

export const ROWS: Readonly<Record<RowId, Row>> = {
  whole: {
    name: "acks=all, healthy network",
    says: "The acknowledgement waits for the followers.",
    setup: { isCut: false, acks: -1 },
  },
  cut: { name: "acks=all, followers cut off", says: "Nothing was acknowledged.", setup: { isCut: true, acks: -1 } },
  alone: { name: "acks=1, followers cut off", says: "Acknowledged too early.", setup: { isCut: true, acks: 1 } },
  mended: {
    name: "acks=1, healthy network",
    says: "The followers were faster than the acknowledgement.",
    setup: { isCut: false, acks: 1 },
  },
};

/** Texts for the possible outcomes of a run. */
export const FATES: Readonly<Record<Fate, string>> = {
  kept: "the message was acknowledged, and survived",
  unpromised: "the message survived, although it was not acknowledged",
  gone: "the message was lost, but it was never acknowledged",
  lost: "the message was acknowledged, and then lost",
};

/**
 * Explanation of why the producer does not retry in this lesson. With retries, the learner would
 * not see the effect.
 */
export const SENT_ONCE =
  "This producer sends its message only once. A normal producer retries until the message is acknowledged.";

/** Returns the phases of a message's path in order, each with its number of events. */
export function phasesOf({ leader, marks }: Way): { name: string; count: number }[] {
  const names = marks.map(({ had, isPromised }) => {
    if (isPromised) return "acknowledged";
    return ["not written yet", `only broker ${leader} has it`][had.length] ?? "a follower has it too";
  });
  return [...new Set(names)].map((name) => ({ name, count: names.filter((each) => each === name).length }));
}

/** Checks whether the event at `index` is the one that the first step asks for. */
export function checkFirstCopy({ marks }: Way, index: number): StepResult {
  const wanted = marks.findIndex(({ had }) => had.length > 1);
  if (index === wanted)
    return done(`That is the moment: broker ${marks[index].broker} is the first follower with a copy.`);
  if (index > wanted) return notYet("The first follower got its copy earlier. Go left.");
  return notYet(index === 0 ? "" : "No follower has a copy yet. Go right.");
}

/** Returns the text for an event on a message's path. */
export function stationText({ kind, broker, peer }: Mark, leader: number): string {
  switch (kind) {
    case "sent":
      return `you send it to broker ${leader}`;
    case "produce-received":
      return `it reaches broker ${broker}`;
    case "validated":
      return `broker ${broker} has checked that it is valid`;
    case "appended":
      return `broker ${broker} writes it to its log`;
    case "fetched":
      return `broker ${broker} sends a copy to broker ${peer}`;
    case "replica-appended":
      return `broker ${broker} has a copy`;
    case "replica-fetched":
      return `broker ${broker} learns that broker ${peer} has it`;
    case "high-watermark":
      return broker === leader ? "all in-sync replicas have it" : `broker ${broker} learns that all replicas have it`;
    case "acknowledged":
      return `broker ${broker} is about to acknowledge it`;
    case "answered":
      return "the acknowledgement reaches you";
    default:
      return kind;
  }
}
