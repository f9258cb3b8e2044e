import { brokerNames, formatIds } from "./parts.ts";
import type { Play } from "./play.ts";
import type { Story } from "./story.ts";

/** A Kafka term with an explanation that refers to what has happened on the page. */
export interface ExplainedTerm {
  /** Id of the term in the glossary. */
  readonly id: (typeof TERMS)[number];
  readonly name: string;
  /** Everyday words for the term. */
  readonly meaning: string;
  readonly here: string;
}

/** Glossary ids of the terms that the page explains at the end of the story. */
export const TERMS = [
  "topic",
  "partition",
  "leader",
  "replica",
  "isr",
  "acknowledgement",
  "high-watermark",
  "quorum",
] as const;

/** Explains why the message survived, using eight Kafka terms and the facts of this run. */
export function explainTerms(play: Play, story: Story, duration: (ns: number) => string): readonly ExplainedTerm[] {
  const { topic, partition, leader, hw } = story;
  const stored = play.messages.filter(({ offset }) => offset !== null);
  const count = stored.length;
  const { message, death = null } = play.subject ?? {};
  const successor = death?.successor ?? leader;
  const lanes = story.replicaBrokers;
  const inSync = lanes.filter(({ id }) => story.isr.includes(id));
  const copied = message?.isReplicatedFirst === true;
  const after = message?.ackDelayNs ? `After ${duration(message.ackDelayNs)}, once` : "Once";
  const offsets = stored.map(({ offset }) => offset).join(count === 2 ? " and " : ", ");
  return [
    {
      id: "topic",
      name: "Topic",
      meaning: "a named list of messages",
      here: `You sent ${count === 1 ? "one message" : `${count} messages`} to the topic “${topic}”.`,
    },
    {
      id: "partition",
      name: "Partition",
      meaning: "one ordered part of a topic",
      here: `${count === 1 ? "Your message is at position (offset)" : "Your messages are at positions (offsets)"} ${offsets} of partition ${partition}.`,
    },
    {
      id: "leader",
      name: "Leader",
      meaning: "the broker that receives new messages",
      here:
        death === null
          ? `Broker ${leader}.`
          : death.broker === successor
            ? `Broker ${successor}, before and after it was killed.`
            : `Broker ${death.broker}, until it was killed. Then broker ${successor}.`,
    },
    {
      id: "replica",
      name: "Replica",
      meaning: "a copy of the partition",
      here:
        lanes.length === 1 ? `Only one, on broker ${formatIds(lanes)}.` : `One each on brokers ${formatIds(lanes)}.`,
    },
    {
      id: "isr",
      name: "In-sync replicas (ISR)",
      meaning: "replicas that are up to date",
      here: `${brokerNames(inSync)}.${death === null ? "" : ` After its death, broker ${death.broker} had to catch up to be one of them.`}`,
    },
    {
      id: "acknowledgement",
      name: "Acknowledgement",
      meaning: "the leader's reply: “it is stored”",
      here: `${after} ${copied ? "all in-sync replicas" : "the leader"} had your message.`,
    },
    {
      id: "high-watermark",
      name: "High watermark",
      meaning: "how far consumers can read",
      here:
        hw < 1
          ? "It is 0, so there is nothing to read yet."
          : `It is ${hw}: all in-sync replicas have the messages before offset ${hw}.`,
    },
    {
      id: "quorum",
      name: "Controller quorum",
      meaning: "the controllers, which choose leaders",
      here:
        death === null
          ? "A majority of them must agree."
          : `A majority of them chose broker ${successor} as the new leader.`,
    },
  ];
}
