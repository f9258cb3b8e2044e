import { FIRST_SCENE } from "../chapters/path.ts";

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
    question: "Why did your message survive when its leader died?",
    answer: "It was replicated before it was acknowledged.",
    scene: FIRST_SCENE,
  },
  {
    id: "first",
    question: "Who receives a message first?",
    answer: "The leader. The followers then copy it from the leader.",
    scene: FIRST_SCENE,
  },
  {
    id: "all",
    question: "What does acks=all wait for?",
    answer: "It waits for all replicas that are in sync, which may be fewer than all replicas.",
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
    question: "When is a replica no longer in sync?",
    answer: "When it is down, or has been behind the leader for too long.",
    scene: "slow",
  },
  {
    id: "died",
    question: "All brokers failed. Is the message lost?",
    answer: "No, as long as one disk with the message is intact.",
    scene: "all",
  },
  {
    id: "two",
    question: "Two of three controllers are down. Can a partition get a new leader?",
    answer: "No. Choosing a leader needs a majority of the controllers.",
    scene: "quorum",
  },
  {
    id: "lead",
    question: "Which replica cannot become leader?",
    answer: "One that lacks acknowledged messages, unless you force its election.",
    scene: "late",
  },
  {
    id: "silence",
    question: "You sent a message and got no response. What should you do?",
    answer: "Send it again. If the producer is idempotent, the broker recognizes a repeat and stores it only once.",
    scene: "twice",
  },
  {
    id: "mistake",
    question: "What can't replication protect you from?",
    answer: "Your own mistakes, because they are replicated too.",
    scene: "mistake",
  },
  {
    id: "green",
    question: "All replicas are reported as healthy. Can a message still have been lost?",
    answer: "Yes. Healthy means only that the replicas agree with each other. They may all lack the message.",
    scene: "lying",
  },
];
