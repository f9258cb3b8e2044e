import { type Chapter, firstMessage, kill, send, start } from "./chapter.ts";

/**
 * A chapter that shows why consumers read only up to the high watermark: messages beyond it can
 * still be lost.
 */
export const line: Chapter = {
  id: "line",
  title: "The high watermark",
  copies: 3,
  configs: { "min.insync.replicas": "3" },
  scene: "Consumers read up to the high watermark. Messages beyond it can still be lost.",
  steps: [
    firstMessage("Everybody has this.", "All three replicas have it, and the high watermark has moved past it."),
    {
      button: "Kill broker {copy}",
      do: [kill("copy")],
      expect: [{ kind: "isr", isr: ["leader", "third"] }],
      say: "Two replicas are left, but this topic requires three (min.insync.replicas).",
      danger: true,
    },
    {
      ask: "The next message is sent with acks=1. Can a consumer read it?",
      answers: [
        { say: "Yes, it was acknowledged", reply: "If all three replicas were in sync, you would be right." },
        { say: "Not yet", right: true, reply: "It could still be lost, even after somebody has read it." },
      ],
      button: "Send with acks=1",
      do: [send("Two have this.", { acks: 1 })],
      expect: [{ kind: "acknowledged", offset: 1 }],
      say: "The message is acknowledged, but beyond the high watermark.",
    },
    {
      button: "Start broker {copy}",
      do: [start("copy")],
      expect: [{ kind: "isr", isr: ["leader", "copy", "third"] }],
      say: "The third replica is in sync. The high watermark has advanced, so consumers can read on.",
    },
  ],
  end: "Consumers only get messages that all in-sync replicas have.",
};
