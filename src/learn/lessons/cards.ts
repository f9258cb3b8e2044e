import { FIRST_SCENE } from "../chapters/path.js";

/** A flashcard with a question. The learner thinks of the answer before flipping the card. */
export interface Card {
  readonly id: string;
  readonly question: string;
  readonly answer: string;
  /**
   * Id of the chapter that shows the answer, or `FIRST_SCENE` for the first page's own story. The
   * card is shown only after the learner has seen this scene.
   */
  readonly scene: string;
}

export const CARDS: readonly Card[] = [
  {
    id: "why",
    question: "Why did it survive?",
    answer: "It was replicated before it was acknowledged.",
    scene: FIRST_SCENE,
  },
  {
    id: "first",
    question: "Who receives a message first?",
    answer: "The leader. The followers fetch it.",
    scene: FIRST_SCENE,
  },
  {
    id: "all",
    question: "What does acks=all wait for?",
    answer: "All in-sync replicas, not all replicas.",
    scene: "late",
  },
  {
    id: "one",
    question: "What does acks=1 risk?",
    answer: "Losing an acknowledged message that only the leader had.",
    scene: "early",
  },
  {
    id: "min",
    question: "What does min.insync.replicas=2 do?",
    answer: "It rejects writes with acks=all if only one replica is in sync.",
    scene: "refused",
  },
  {
    id: "sync",
    question: "Which replica is no longer in sync?",
    answer: "One that is down, or has been behind for too long.",
    scene: "slow",
  },
  {
    id: "died",
    question: "All brokers failed. Is the message lost?",
    answer: "Not while one disk with the message is intact.",
    scene: "all",
  },
  {
    id: "two",
    question: "Two of three controllers are down. Can a partition get a new leader?",
    answer: "No. That needs a majority.",
    scene: "quorum",
  },
  {
    id: "lead",
    question: "Which replica cannot become leader?",
    answer: "One that lacks acknowledged messages, unless you force it.",
    scene: "late",
  },
  {
    id: "silence",
    question: "You got no response. What now?",
    answer: "Send it again. An idempotent producer's message is stored once.",
    scene: "twice",
  },
  {
    id: "mistake",
    question: "What can't replication protect you from?",
    answer: "Mistakes: they are replicated too.",
    scene: "mistake",
  },
  {
    id: "green",
    question: "Everything is green. Can a message be lost?",
    answer: "Yes. Green only compares the replicas with each other.",
    scene: "lying",
  },
];
