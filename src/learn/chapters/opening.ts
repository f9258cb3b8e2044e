import { FIRST_STOP } from "./path.ts";

/** A step of the opening, "Why Kafka?". It needs no brokers. */
export interface OpeningStep {
  readonly heading: string;
  readonly text: string;
  readonly button: string;
  /** Number of Kafka servers in the picture; 0 if the shop calls the other programs itself. */
  readonly servers: 0 | 1 | 3;
  /** State of the email program, which is the one that fails. */
  readonly email: "got order 3" | "down, missed order 3" | "down, will read it later";
}

export const OPENING_STEPS: readonly OpeningStep[] = [
  {
    heading: "Programs need to tell each other things.",
    text: "When somebody orders, this shop calls three other programs. They take the payment, pack the parcel and send an email.",
    button: "Crash the email program",
    servers: 0,
    email: "got order 3",
  },
  {
    heading: "A program that is down misses the order.",
    text: "Now the shop has two bad choices. It can keep its customer waiting, or never send the email.",
    button: "Put Kafka in between",
    servers: 0,
    email: "down, missed order 3",
  },
  {
    heading: "With Kafka, a program can read an order later.",
    text: "The shop sends each order once, as a message. Kafka stores it in a list, called a topic. Each program reads that list at its own pace.",
    button: "Restart the email program",
    servers: 1,
    email: "down, will read it later",
  },
  {
    heading: "The email program catches up.",
    text: "It reads on from where it stopped, and misses nothing. But now every order depends on one Kafka server. What if that crashes?",
    button: "Add two more servers",
    servers: 1,
    email: "got order 3",
  },
  {
    heading: "So Kafka keeps copies on several servers.",
    text: "These servers are called brokers. If one crashes, the others still have every order. Next, you will try that yourself.",
    button: `Next: ${FIRST_STOP.title}`,
    servers: 3,
    email: "got order 3",
  },
];
