import { choices, type Question, type Step } from "../chapters/step.ts";

export type CostStep = Required<Step> & { readonly id: "work" | "yes" | "slow" | "dead" };

export const COST_STEPS: readonly CostStep[] = [
  {
    id: "work",
    heading: "What do three replicas cost?",
    text: "The same messages go to topics with one, two and three replicas. The page counts what the brokers write.",
    ask: "With three replicas, how much data is written to disk?",
    answers: choices(
      ["the same as with one", "twice as much", "three times as much"],
      2,
      "Each replica writes every message to its own disk. Unlike a time, this result is the same on every machine.",
    ),
    button: "Send ten messages to each",
  },
  {
    id: "yes",
    heading: "Does acks=all cost time?",
    text: "With acks=1, a producer waits only for the leader. With acks=all, it waits for all in-sync replicas.",
    ask: "Who waits longer?",
    answers: choices(
      ["the one with acks=1", "the one with acks=all", "both the same"],
      1,
      "acks=all waits for the followers, so its time depends on the network between the brokers.",
    ),
    button: "Send with both",
  },
  {
    id: "slow",
    heading: "One follower gets a slow disk.",
    text: "Each write to that disk takes 250 ms longer. The leader's disk does not change.",
    ask: "Who has to wait longer now?",
    answers: choices(
      ["the producer with acks=1", "the producer with acks=all", "nobody"],
      1,
      "acks=all is as slow as the slowest in-sync replica.",
    ),
    button: "Slow it down, and send",
  },
  {
    id: "dead",
    heading: "What if the leader is only paused?",
    text: "First the leader is killed. Then the next leader is paused: it does not respond, but its connections stay open.",
    ask: "Which leader is replaced sooner?",
    answers: choices(
      ["the killed one", "the paused one", "both the same"],
      0,
      "Holdfast notices a closed connection immediately, but silence only after a timeout. Apache Kafka waits about 9 seconds in both cases.",
    ),
    button: "Try both",
  },
];

const ACKS = ["acks=all", "acks=1", "acks=0"];

/** The final questions of the lesson. In each, the learner chooses `acks` for one kind of data. */
export const CHOICES: readonly Question[] = [
  {
    ask: "Which setting would you choose for a payment?",
    answers: choices(
      ACKS,
      0,
      "With acks=1, a failing leader can lose a payment. Saving a millisecond is not worth that.",
    ),
  },
  {
    ask: "And for the position of a mouse pointer?",
    answers: choices(ACKS, 2, "If a leader fails, some positions are lost. The next position replaces them anyway."),
  },
];
