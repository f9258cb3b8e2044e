import type { Question } from "./inside.js";

export interface CostStep {
  readonly id: "work" | "yes" | "slow" | "dead";
  readonly heading: string;
  readonly text: string;
  readonly question: Question;
  /** Id of the right answer, which is the same on every machine. */
  readonly right: string;
  readonly button: string;
  /** Explanation of what the measured numbers mean. */
  readonly conclusion: string;
}

export const COST_STEPS: readonly CostStep[] = [
  {
    id: "work",
    heading: "What do three replicas cost?",
    text: "The same messages go to topics with one, two and three replicas. The page counts what the brokers write.",
    question: {
      ask: "With three replicas, how much is written?",
      answers: [
        { id: "1", say: "the same as with one" },
        { id: "2", say: "twice as much" },
        { id: "3", say: "three times as much" },
      ],
    },
    right: "3",
    button: "Send ten to each",
    conclusion: "Counted, not timed: the same on every machine.",
  },
  {
    id: "yes",
    heading: "Does acks=all cost time?",
    text: "One producer uses acks=1, the other acks=all.",
    question: {
      ask: "Who waits longer?",
      answers: [
        { id: "1", say: "the one with acks=1" },
        { id: "-1", say: "the one with acks=all" },
        { id: "0", say: "both the same" },
      ],
    },
    right: "-1",
    button: "Send with both",
    conclusion: "acks=all waits for the followers, so its time depends on the network between the brokers.",
  },
  {
    id: "slow",
    heading: "One follower gets a slow disk.",
    text: "Each write to it takes 250 ms longer. The leader's disk does not change.",
    question: {
      ask: "Who notices?",
      answers: [
        { id: "1", say: "the producer with acks=1" },
        { id: "-1", say: "the producer with acks=all" },
        { id: "0", say: "nobody" },
      ],
    },
    right: "-1",
    button: "Slow it down, and send",
    conclusion: "acks=all is as slow as the slowest in-sync replica.",
  },
  {
    id: "dead",
    heading: "Killed, or only paused?",
    text: "One leader is killed. Another one is paused: it does not respond, but its connections stay open.",
    question: {
      ask: "Which one is noticed sooner?",
      answers: [
        { id: "killed", say: "the killed one" },
        { id: "paused", say: "the paused one" },
        { id: "0", say: "both the same" },
      ],
    },
    right: "killed",
    button: "Try both",
    conclusion: "A closed connection is noticed immediately. A silent broker is noticed only after a timeout.",
  },
];

/** The final questions of the lesson. In each, the learner chooses `acks` for one kind of data. */
export const CHOICES: readonly (Question & { readonly right: string; readonly why: string })[] = [
  {
    ask: "What would you choose for a payment?",
    answers: [
      { id: "-1", say: "acks=all" },
      { id: "1", say: "acks=1" },
      { id: "0", say: "acks=0" },
    ],
    right: "-1",
    why: "With acks=1, a failing leader can lose a payment. Saving a millisecond is not worth that.",
  },
  {
    ask: "And for the position of a mouse pointer?",
    answers: [
      { id: "-1", say: "acks=all" },
      { id: "1", say: "acks=1" },
      { id: "0", say: "acks=0" },
    ],
    right: "0",
    why: "If a leader fails, some positions are lost. The next position replaces them anyway.",
  },
];
