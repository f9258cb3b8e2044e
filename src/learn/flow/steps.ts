// The steps of the chapter "A whole cluster, alive". A result is shown only once the cluster has produced it.

import { counted } from "../../core/base/text.ts";
import type { Question } from "../chapters/step.ts";
import { type Move, SAFE_SETTINGS, type Settings } from "./run.ts";
import type { FlowView } from "./view.ts";

/**
 * The chapter begins without followers. With them, and with acks=all, a dead broker delays every partition until it
 * has left their ISRs, so it would not be true that only a third of the traffic stops.
 */
export const FIRST_SETTINGS: Settings = { ...SAFE_SETTINGS, replicas: 1, minInsync: 1 };

export interface StepTexts {
  readonly heading: string;
  readonly text: string;
  readonly term?: readonly [name: string, meaning: string];
  /** What Holdfast and Apache Kafka each do. */
  readonly difference?: string;
}

export type Figure = "committed" | "lag";

export type FlowStep = {
  readonly button: string;
  /** What the button does before the next step. */
  readonly move?: Move;
  /** The consumers' figure that this step explains. The picture shows it from this step on. */
  readonly explains?: Figure;
} & (
  | { readonly question: Question }
  | {
      /** Heading while `tell` returns null. */
      readonly meanwhile: string;
      tell(view: FlowView): StepTexts | null;
      readonly showsKeys?: true;
    }
);

const isFlowing = ({ partitions }: FlowView): boolean =>
  partitions.every(({ leader, waiting, consumer }) => leader > 0 && waiting === 0 && consumer !== "");
/** Number of unread messages that exceeds the lag which a healthy consumer builds up between two commits. */
const CLEAR_LAG = 11;
const killBroker2 = { button: "Kill broker 2", move: { verb: "kill", target: "2" } } as const;

export const STEPS: readonly FlowStep[] = [
  {
    meanwhile: "The consumers join their group …",
    tell: () => ({
      heading: "This topic is split into three partitions.",
      text: "Each partition holds some of the messages. Here, each broker stores one partition. Every message has a key (a customer, A to F) that decides its partition.",
      term: [
        "Consumer group",
        "Ann, Ben and Eve are programs that share the reading. Each partition is read by exactly one of them.",
      ],
    }),
    button: "Break something",
  },
  {
    question: {
      ask: "Broker 2 dies. How much traffic stops?",
      answers: [
        { say: "All of it", reply: "That would happen if the topic had only one partition." },
        { say: "A third", right: true, reply: "The other partitions do not need broker 2." },
        {
          say: "None",
          reply: "That would need copies of the partition on other brokers. You will add them in a moment.",
        },
      ],
    },
    ...killBroker2,
  },
  {
    meanwhile: "Broker 2 is down …",
    tell: ({ partitions: [first, second, third] }) =>
      second.waiting < 2 || first.waiting + third.waiting > 0
        ? null
        : {
            heading: "Only a third of the traffic has stopped.",
            text: "Partition 1 is only on broker 2, so its messages wait at the producer. The other two partitions keep flowing.",
          },
    button: "Start broker 2",
    move: { verb: "start", target: "2" },
  },
  {
    meanwhile: "Broker 2 starts …",
    tell: (view) =>
      isFlowing(view)
        ? {
            heading: "The waiting messages have arrived.",
            text: "The producer kept trying, so nothing is lost. But a third of the customers had to wait.",
            term: ["Replica", "A copy of a partition on another broker. It can take over when the leader dies."],
          }
        : null,
    button: "Give each partition three replicas",
    move: { verb: "replicate", target: "3" },
  },
  {
    meanwhile: "The new replicas copy the messages …",
    tell: ({ partitions }) =>
      partitions.every(({ replicas }) => replicas.filter(({ isInSync }) => isInSync).length === 3)
        ? {
            heading: "Now every broker has every partition.",
            text: "Each partition has one leader, which receives its messages. The other two replicas are followers: they copy each message along the dashed lines.",
          }
        : null,
    button: "Break it again",
  },
  {
    question: {
      ask: "Broker 2 dies again. What happens to partition 1?",
      answers: [
        {
          say: "It stays down",
          reply: "That happened in the first crash, when it had only one replica. This time it had three.",
        },
        { say: "It loses messages", reply: "Both followers have every acknowledged message." },
        {
          say: "It gets a new leader",
          right: true,
          reply: "A follower that is in sync has every acknowledged message, so it can take over.",
        },
      ],
    },
    ...killBroker2,
  },
  {
    meanwhile: "The cluster chooses a new leader …",
    tell: (view) => {
      const { leader } = view.partitions[1];
      return isFlowing(view) && leader !== 2
        ? {
            heading: `Broker ${leader} now leads partition 1.`,
            text: "Its messages waited only until the new leader was chosen. The brokers here are simulated. With real Holdfast brokers, the wait is about 100 ms.",
            difference:
              "It takes about 9 seconds to notice a dead broker. With acks=all, every partition with a replica on that broker waits that long.",
          }
        : null;
    },
    button: "Break a consumer",
  },
  {
    question: {
      ask: "Ben crashes. Who reads his partition?",
      answers: [
        {
          say: "Ann or Eve",
          right: true,
          reply: "The group gives each partition to exactly one of its remaining consumers.",
        },
        { say: "Both of them", reply: "Two readers would mix up the order of its messages." },
        { say: "Nobody", reply: "That is true only until the group notices that Ben is gone." },
      ],
    },
    button: "Crash Ben",
    move: { verb: "crash", target: "Ben" },
  },
  {
    meanwhile: "The group waits for a sign of life from Ben …",
    tell: (view) => {
      const { read, acknowledged, duplicated } = view.counts;
      const [heir] = view.partitions.filter(
        ({ consumer }, at, all) => all.findIndex((each) => each.consumer === consumer) < at,
      );
      if (!isFlowing(view) || read < acknowledged || heir === undefined) return null;
      const repeats = duplicated === 0 ? "Nothing was" : `So ${counted(duplicated, "message")} had to be`;
      return {
        heading: `${heir.consumer} has taken over Ben's partition.`,
        text: `She continued from the last position that Ben had saved. ${repeats} read twice.`,
        term: [
          "Session timeout",
          "How long a group waits before it replaces a silent consumer: 3 simulated seconds here, and 45 seconds by default.",
        ],
      };
    },
    button: "Add a consumer",
    move: { verb: "revive", target: "Joe" },
  },
  {
    meanwhile: "Joe joins the group …",
    tell: (view) =>
      isFlowing(view) && view.partitions.some(({ consumer }) => consumer === "Joe")
        ? {
            heading: "Joe has been given a partition.",
            text: "Its previous reader saved her position first, so Joe reads nothing twice. All three partitions now have their own reader, so one more consumer would be idle.",
            term: [
              "Committed offset",
              "The position in a partition that the group has saved, like a bookmark. These consumers commit every 5 seconds.",
            ],
          }
        : null,
    explains: "committed",
    button: "Slow Joe down",
    move: { verb: "slow", target: "Joe" },
  },
  {
    meanwhile: "Joe now needs 2 seconds for each message. Watch his lag …",
    tell: ({ partitions }) => {
      const own = partitions.find(({ consumer, unread }) => consumer === "Joe" && unread >= CLEAR_LAG);
      return own === undefined
        ? null
        : {
            heading: "Joe is falling behind.",
            text: `His lag is now ${own.lag} messages, and ${own.unread} of them are still unread. They wait safely in the log, and nobody else slows down.`,
            term: [
              "Lag",
              "How far a consumer's saved position is behind the newest message. It drops each time the consumer commits.",
            ],
          };
    },
    explains: "lag",
    button: "Speed Joe up",
    move: { verb: "hurry", target: "Joe" },
  },
  {
    meanwhile: "Joe catches up …",
    tell: ({ partitions }) =>
      partitions.some(({ unread }) => unread > 0)
        ? null
        : {
            heading: "Joe has caught up.",
            text: "He has read everything, but his lag drops only when he commits. If he crashed before that, the group would read those messages again.",
          },
    button: "Check the order",
  },
  {
    meanwhile: "Some messages were read out of order.",
    tell: ({ counts, overtaken }) =>
      overtaken > 0
        ? null
        : {
            heading: "Each key has kept its order.",
            text: `The group has read ${counts.read} messages, despite three crashes. Messages with the same key stayed in order${counts.duplicated > 0 ? ", although some were read again" : ""}.`,
            term: [
              "Order",
              "Messages with the same key go to the same partition. Kafka keeps the order only within a partition.",
            ],
          },
    showsKeys: true,
    button: "Take the challenge",
  },
];
