import { type Chapter, cook, discard, firstMessage, type Move, read, reread, send } from "./chapter.ts";

// Chapters in which people make mistakes, but no machine fails.

export const mistake: Chapter = {
  id: "mistake",
  title: "Three replicas of a mistake",
  copies: 3,
  scene: "All brokers are healthy. You will delete the wrong topic.",
  steps: [
    firstMessage("Important."),
    {
      ask: "You delete the topic. Do three replicas help?",
      answers: [
        { say: "Yes, there are three", reply: "If a broker failed, you would be right.", see: "learn" },
        { say: "No", right: true, reply: "Every replica deletes it, as you asked." },
      ],
      button: "Delete the topic, then read",
      do: [discard(), read(0)],
      expect: [
        { kind: "topic", cause: "deleted" },
        { kind: "read", failed: true },
      ],
      say: "One mistake, and all three replicas are gone.",
      danger: true,
    },
  ],
  end: "Replication is not a backup. It protects against broken machines, not against mistakes.",
  difference:
    "Apache Kafka cannot bring the topic back. Holdfast can undo the deletion for a day. " +
    "In a temporary cluster like this one, first turn that on, on the console's Undo page.",
};

/** A move that sends three orders, the second of which is invalid. */
const orders: Move = {
  button: "Send three orders",
  do: [send("soup"), send("?!#"), send("cake")],
  expect: [{ kind: "acknowledged", offset: 2 }],
  say: "The topic has three orders. The second one is invalid.",
};

export const poison: Chapter = {
  id: "poison",
  title: "One bad order stops the kitchen",
  copies: 3,
  picture: "offsets",
  scene: "A consumer, the kitchen, cooks one order after another. It commits its offset: it saves how far it has got.",
  steps: [
    orders,
    {
      button: "Open the kitchen",
      do: [cook("kitchen")],
      expect: [
        { kind: "program", offset: 0, state: "done" },
        { kind: "program", offset: 1, state: "crashed" },
      ],
      say: "The soup was done. Then the invalid order crashed the kitchen.",
    },
    {
      ask: "The kitchen starts again. Which order does it read first?",
      answers: [
        { say: "The first", reply: "If it never committed its offset, you would be right.", see: "forgetful" },
        { say: "The second", right: true, reply: "It commits its offset after each dish." },
        { say: "The third", reply: "If it committed its offset before cooking, you would be right.", see: "hasty" },
      ],
      button: "Start it again",
      do: [cook("kitchen")],
      expect: [{ kind: "program", offset: 1, state: "crashed" }],
      never: [{ kind: "program", offset: 2 }],
      say: "The kitchen read the same order, and crashed again. Yet all brokers are healthy.",
    },
    {
      button: "Skip the bad order",
      do: [reread(1, "kitchen"), cook("kitchen")],
      expect: [{ kind: "program", offset: 2, state: "done" }],
      say: "The cake is done. Somebody can look at the bad order later.",
    },
  ],
  end: "A consumer restarts at its committed offset. One bad message blocks it until that offset moves on.",
};

export const forgetful: Chapter = {
  id: "forgetful",
  title: "A kitchen that never commits",
  copies: 3,
  picture: "offsets",
  scene: "This program never commits its offset.",
  steps: [
    orders,
    {
      button: "Run the kitchen twice",
      do: [cook("forgetful", "never"), cook("forgetful", "never")],
      expect: [
        { kind: "program", offset: 0, state: "done" },
        { kind: "program", offset: 1, state: "crashed" },
        { kind: "program", offset: 0, state: "done" },
      ],
      say: "The program cooked the soup twice.",
    },
  ],
  end: "Without a committed offset, everything is processed again.",
};

export const hasty: Chapter = {
  id: "hasty",
  title: "A kitchen that commits too early",
  copies: 3,
  picture: "offsets",
  scene: "This program commits its offset before it cooks.",
  steps: [
    orders,
    {
      button: "Run the kitchen twice",
      do: [cook("hasty", "before"), cook("hasty", "before")],
      expect: [
        { kind: "program", offset: 0, state: "done" },
        { kind: "program", offset: 1, state: "crashed" },
        { kind: "program", offset: 2, state: "done" },
      ],
      say: "The program continued with the cake. Nobody will see the second order again.",
    },
  ],
  end: "Committing too early skips every message that failed.",
};
