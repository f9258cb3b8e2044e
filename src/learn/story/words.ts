import type { StoryBase } from "../../console/event.ts";
import type { Story } from "./story.ts";
import type { Scene } from "./telling.ts";

/** A Kafka term that the page explains in a scene. */
export interface TermNote {
  readonly term: string;
  /** Explanation, which may continue a sentence that begins with the term. */
  readonly says: string;
}

/**
 * Returns the Kafka term that the page explains in a scene of its own story, or null if there is
 * none.
 */
export function termNoteForScene(scene: Scene, story: Story, { brokers }: StoryBase): TermNote | null {
  const { minInsync, leader } = story;
  switch (scene) {
    case "travel":
      return {
        term: "Leader",
        says: "is the broker that receives new messages. The others, its followers, copy them.",
      };
    case "break":
      return {
        term: "High watermark",
        says: "is Kafka's name for the green line below. Messages to its left are fully copied and can be read.",
      };
    case "elect":
      return {
        term: "In-sync replicas (ISR)",
        says: "are the copies that have every acknowledged message.",
      };
    case "read":
      return brokers.length < 2
        ? null
        : {
            term: "Controllers",
            says: `choose the leaders. Here, each broker is also a controller, and a majority chose broker ${leader}.`,
          };
    case "kept":
      return {
        term: "Consumer",
        says: "is Kafka's word for a program that reads messages. One that sends them is a producer.",
      };
    case "unmoved":
    case "missed":
      return minInsync < 1
        ? null
        : {
            term: "min.insync.replicas",
            says: `is ${minInsync} here. With fewer up-to-date copies than that, new messages are rejected.`,
          };
    case "return":
      return {
        term: "Offset",
        says: "is a message's number in the list, from 0. The broker asks for the offsets that it lacks.",
      };
    default:
      return null;
  }
}
