import type { StoryBase } from "../../console/event.js";
import type { Story } from "./story.js";
import type { Scene } from "./telling.js";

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
      return { term: "Leader", says: "takes every write. The other replicas, its followers, fetch from it." };
    case "break":
      return {
        term: "High watermark",
        says: "Consumers get the messages before this line. All in-sync replicas have them.",
      };
    case "elect":
      return {
        term: "In-sync replicas (ISR)",
        says: "have every acknowledged message. Only they can become leader.",
      };
    case "read":
      return brokers.length < 2
        ? null
        : {
            term: "Controller quorum",
            says: `Each broker here is also a controller. A majority of them chose broker ${leader} as leader.`,
          };
    case "kept":
      return {
        term: "Consumer",
        says: "is Kafka's word for a reader. It gets every message before the high watermark.",
      };
    case "unmoved":
    case "missed":
      return minInsync < 1
        ? null
        : { term: "min.insync.replicas", says: `is ${minInsync} here. With fewer in sync, writes are rejected.` };
    case "return":
      return {
        term: "Offset",
        says: "is a message's place in its partition. The broker fetches from its first missing offset.",
      };
    default:
      return null;
  }
}
