import {
  awaitUpload,
  type Chapter,
  cook,
  erase,
  firstMessage,
  kill,
  read,
  recover,
  send,
  setting,
  start,
  wipe,
} from "./chapter.ts";
import { EMPTY_DISK } from "./differences.ts";

export const empty: Chapter = {
  id: "empty",
  title: "The disk that forgot",
  copies: 3,
  scene: "While the leader is down, you will delete its copy of your message.",
  steps: [
    firstMessage("Remember me."),
    {
      button: "Kill all three",
      do: [kill("all"), read(0)],
      expect: [{ kind: "read", failed: true }],
      say: "All brokers are down. Each disk has your message.",
      danger: true,
    },
    {
      button: "Delete the topic's files on broker {leader}",
      do: [erase("leader")],
      expect: [{ kind: "fault", cause: "remove-folder" }],
      say: "Broker {leader} has lost your message, but nobody knows yet. It still counts as in sync.",
      danger: true,
    },
    {
      button: "Start broker {leader} first",
      do: [start("leader")],
      expect: [{ kind: "process", broker: "leader", state: "running" }],
      say: "The old leader is back, without your message. It waits until more brokers are running.",
    },
    {
      ask: "Followers copy their leader. What happens when the other two return?",
      answers: [
        {
          say: "They delete the message too",
          isRightOnKafka: true,
          reply: "In Apache Kafka, the empty replica can lead. In Holdfast, it leads only if you force it to.",
          see: "late/force",
        },
        {
          say: "They keep the message",
          right: true,
          reply: "In Holdfast, a replica that has lost messages may not lead.",
        },
      ],
      button: "Start the other two",
      do: [start("copy"), start("third"), read(0)],
      expect: [
        { kind: "repaired", broker: "leader" },
        { kind: "read", equal: true },
      ],
      never: [
        { kind: "truncated", broker: "copy" },
        { kind: "truncated", broker: "third" },
      ],
      say: "Broker {leader} noticed the loss, and gave up being leader. It copied the message back.",
    },
  ],
  end: "A starting Holdfast broker checks whether it still has its messages. If not, it copies them from the other replicas.",
  difference:
    "Only Holdfast makes this check. In Apache Kafka, the empty replica can lead, and its followers then delete their copies.",
};

export const wiped: Chapter = {
  id: "wiped",
  title: "Every disk at once",
  copies: 3,
  scene: "All three brokers of a temporary cluster will fail, and lose their disks.",
  steps: [
    firstMessage("Keep me."),
    {
      ask: "All three are killed, and their disks are wiped. What happens to the message?",
      answers: [
        { say: "It is lost", right: true, reply: "No replica is left to copy it from." },
        { say: "It returns with the brokers", reply: "If the disks survived, you would be right.", see: "all" },
      ],
      button: "Kill all three and wipe their disks",
      do: [wipe("all"), read(0)],
      expect: [{ kind: "read", failed: true }],
      say: "The message is lost, and so is the cluster's list of topics.",
      danger: true,
    },
    {
      button: "Start all three, then read",
      do: [start("all"), read(0)],
      expect: [{ kind: "read", failed: true }],
      say: "The consumer got nothing. The cluster started as a new one, without this topic.",
    },
  ],
  end: "Replicas help only if one of their disks survives. Keep them in different places.",
  difference: EMPTY_DISK,
};

const KITCHEN = "kitchen";
const WIPED = { kind: "fault", cause: "wipe" } as const;

export const bucket: Chapter = {
  id: "bucket",
  title: "Even if every broker is gone",
  copies: 3,
  configs: { "remote.storage.enable": "true", "segment.ms": "1000" },
  scene:
    "What happens if all brokers fail at the same time? This temporary cluster also uploads its messages to a remote store, which stands for cloud storage.",
  picture: "tiers",
  needsStore: true,
  steps: [
    {
      button: "Send an order",
      do: [send("Soup"), awaitUpload(1, KITCHEN)],
      expect: [
        { kind: "acknowledged", offset: 0 },
        { kind: "store", offset: 1 },
      ],
      say: "All three replicas have it. After a short delay, so does the store.",
    },
    {
      text: "A consumer, the kitchen, cooks each order. Then it commits (saves) its position in the topic.",
      button: "Cook it, then send another",
      do: [cook(KITCHEN), send("Rice"), awaitUpload(2, KITCHEN)],
      expect: [
        { kind: "program", offset: 0, state: "done" },
        { kind: "acknowledged", offset: 1 },
        { kind: "store", offset: 2 },
      ],
      say: "The store has both orders, and the kitchen's position.",
    },
    {
      text: "Each upload costs money, so real clusters upload less often.",
      button: "Upload hourly, and send two more",
      do: [setting("segment.ms", "3600000"), send("Pie"), send("Jam"), awaitUpload(2, KITCHEN)],
      expect: [
        { kind: "acknowledged", offset: 3 },
        { kind: "store", offset: 2 },
      ],
      say: "Pie and Jam are acknowledged. Their upload is due in an hour.",
    },
    {
      ask: "All three brokers fail, and lose their disks. Which orders survive?",
      answers: [
        { say: "All four", reply: "If the disks survived, you would be right.", see: "all" },
        { say: "Soup and Rice", right: true, reply: "An acknowledgement waits for the replicas, not for the store." },
        {
          say: "None",
          isRightOnKafka: true,
          reply: "Apache Kafka cannot recover from the store alone. Holdfast can.",
          see: "wiped",
        },
      ],
      button: "Kill all three and wipe their disks",
      do: [wipe("all")],
      expect: [WIPED, WIPED, WIPED],
      say: "Every disk is empty. Only the store is left, with Soup and Rice.",
      danger: true,
    },
    {
      text: "Apache Kafka cannot do this: “holdfast recover --from-bucket” builds a cluster from the store.",
      button: "Recover from the store",
      do: [recover(KITCHEN), read(0)],
      expect: [
        { kind: "store", cause: "recovered", offset: 2 },
        { kind: "read", equal: true },
      ],
      say: "Soup and Rice are back. Pie and Jam were still waiting for their upload.",
    },
    {
      ask: "The kitchen starts again. Which order does it cook first?",
      answers: [
        { say: "Rice", right: true, reply: "Its position was in the store too." },
        { say: "Soup, once more", reply: "If it never saved its position, you would be right.", see: "forgetful" },
      ],
      button: "Run the kitchen",
      do: [cook(KITCHEN), awaitUpload(2, KITCHEN)],
      expect: [
        { kind: "program", offset: 1, state: "done" },
        { kind: "store", offset: 2 },
      ],
      never: [{ kind: "program", offset: 0 }],
      say: "The kitchen continued with Rice, which the brokers read from the store.",
    },
  ],
  end: "A remote store outlives every broker, but lacks the newest messages. The shorter the upload delay, the less you lose.",
  difference:
    "Only Holdfast recovers a cluster from its store. Apache Kafka uploads messages too, but cannot read them without its disks.",
};
