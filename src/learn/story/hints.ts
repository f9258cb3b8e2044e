import type { PageAction } from "./telling.ts";

/**
 * Returns a longer explanation of a button for learners who hesitate to press it, or "" if the
 * button needs none.
 */
export function hintForAction(act: PageAction): string {
  switch (act.do) {
    case "send":
      return "Your message goes to the leader. The other brokers copy it from there.";
    case "kill":
      return "This stops one broker, as a crash would. You can start it again.";
    case "start":
      return "The broker restarts with its disk unchanged, and fetches what it missed.";
    case "heal":
      return "This lets a paused broker run again, or reconnects one that was cut off.";
    case "read":
      return "This reads your message from the current leader.";
    case "move":
      return "This affects only what was created for this chapter.";
    case "skip":
      return "No need to press anything: the story continues by itself.";
    case "retry":
    case "repeat":
      return "This sets everything up again, as it was before.";
    default:
      return "";
  }
}

/**
 * Explanations of elements that are not buttons. An explanation appears when the learner clicks the
 * element.
 */
export const ELEMENT_HINTS = {
  leader: "This broker is the leader: it receives new messages, and the followers copy them.",
  broker: "A broker is a program with its own disk. It stores replicas of partitions.",
  store: "The remote store is separate from the brokers' disks. Here it is a directory; often it is an S3 bucket.",
  message: "This is the message at its offset in that broker's log. A log is the list of messages on a disk.",
  topic: "A topic is a named list of messages. It can be split into parts, called partitions. This topic has just one.",
  watermark: "Consumers read up to this offset. All in-sync replicas have every message before it.",
  you: "This is you, the producer: the program that sends messages.",
  reader: "This is a consumer: a program that reads messages.",
  time: "Each mark is an event from a broker, shown at the time it happened.",
} as const;
export type ExplainedElement = keyof typeof ELEMENT_HINTS;
