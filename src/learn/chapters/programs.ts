import {
  accept,
  awaitEvents,
  type Chapter,
  die,
  type ExpectedEvent,
  inspect,
  join,
  leave,
  pay,
  payHalf,
  read,
  send,
  take,
} from "./chapter.ts";

// Chapters about programs that share their work in a consumer group or a share group, or that send
// messages in a transaction.

const ASSIGNED: ExpectedEvent = { kind: "program", state: "assigned" };
/** Returns the actions that send one order to each partition. */
const orders = (...dishes: readonly string[]) => dishes.map((dish, partition) => send(dish, { partition }));
/** Returns the events in which the group reads the order at `offset` of each partition. */
const allRead = (offset: number): ExpectedEvent[] => Array(3).fill({ kind: "program", state: "done", offset });

export const group: Chapter = {
  id: "group",
  title: "Consumers share the partitions",
  copies: 3,
  partitions: 3,
  picture: "group",
  scene:
    "This topic has three partitions. Two consumers, Ann and Ben, will share the work of reading it, as one consumer group.",
  steps: [
    {
      button: "Start Ann, then send three orders",
      do: [join("Ann"), awaitEvents(1), ...orders("soup", "rice", "pie")],
      expect: [ASSIGNED, ...allRead(0)],
      say: "Ann is alone in the group, so she reads all three partitions.",
    },
    {
      ask: "Ben joins the group. Who gets the next three orders?",
      answers: [
        {
          say: "They split them",
          right: true,
          reply: "The group divides the partitions again (it rebalances). Each partition gets one owner.",
        },
        { say: "Both get all three", reply: "If they were in different groups, you would be right." },
        { say: "Only Ann", reply: "With one partition, you would be right." },
      ],
      button: "Start Ben, then send",
      do: [join("Ben"), awaitEvents(2), ...orders("tea", "jam", "egg")],
      expect: [ASSIGNED, ASSIGNED, ...allRead(1)],
      say: "Each partition has one consumer in the group, so each order is read once.",
    },
    {
      button: "Let Ben leave",
      do: [leave("Ben")],
      expect: [{ ...ASSIGNED, name: "Ann" }],
      say: "Ben said that he was leaving, so Ann took over at once.",
    },
    {
      button: "Let Ben come back",
      do: [join("Ben")],
      expect: [ASSIGNED, ASSIGNED],
      say: "The group divided the partitions again, and Ben has a partition again.",
    },
    {
      ask: "Ann is killed, so she cannot say that she is leaving. When does Ben take over?",
      answers: [
        { say: "Immediately", reply: "If she had said that she was leaving, you would be right." },
        { say: "Never", reply: "If the group waited for her for ever, you would be right." },
        {
          say: "After a timeout",
          right: true,
          reply: "She may just be slow. So the group waits for a sign of life, called a heartbeat.",
        },
      ],
      button: "Kill Ann, then send",
      do: [die("Ann"), ...orders("fish", "cake", "nuts")],
      expect: allRead(2),
      say: "Ben took over after six seconds without a sign from Ann. By default, this session timeout is 45 seconds.",
      danger: true,
    },
  ],
  end: "A group divides the partitions among its members. When members come or go, a partition's new owner continues where the last one committed.",
};

export const queue: Chapter = {
  id: "queue",
  title: "A worker dies with a job in her hands",
  copies: 3,
  picture: "queue",
  scene: "Ann and Ben use this topic as a queue: each takes one job at a time. Kafka calls such workers a share group.",
  steps: [
    {
      button: "Send two jobs",
      do: [send("cake"), send("tea")],
      expect: [{ kind: "acknowledged", offset: 1 }],
      say: "Two jobs are waiting in one partition.",
    },
    {
      button: "Let Ann take a job",
      do: [take("Ann")],
      expect: [{ kind: "program", offset: 0, name: "Ann", state: "working" }],
      say: "Ann is baking the cake. The leader has locked that job for her.",
    },
    {
      ask: "Ben asks for a job too. What does he get?",
      answers: [
        { say: "Nothing", reply: "In a consumer group, you would be right.", see: "group" },
        { say: "The cake", reply: "If Ann's lock had expired, you would be right." },
        { say: "The tea", right: true, reply: "A share group locks single messages, not whole partitions." },
      ],
      button: "Let Ben do a job",
      do: [take("Ben"), accept("Ben")],
      expect: [{ kind: "program", offset: 1, name: "Ben", state: "done" }],
      say: "Ben made the tea, and reported that job as done. Ann is still baking.",
    },
    {
      ask: "Ann is killed before the cake is done. Which jobs are delivered again?",
      answers: [
        { say: "None", reply: "If taking a job also finished it, you would be right.", see: "hasty" },
        { say: "Only the cake", right: true, reply: "The brokers remember each job that is done." },
        { say: "The cake and the tea", reply: "If the brokers remembered only one position, you would be right." },
      ],
      button: "Kill Ann, and let Ben ask",
      do: [die("Ann"), take("Ben")],
      expect: [
        { kind: "program", offset: 0, name: "Ann", state: "crashed" },
        { kind: "program", offset: 0, name: "Ben", state: "working" },
      ],
      say: "Ann's connection closed, so her lock ended. Ben has the cake now.",
      danger: true,
    },
    {
      button: "Let Ben finish",
      do: [accept("Ben")],
      expect: [{ kind: "program", offset: 0, name: "Ben", state: "done" }],
      say: "The cake is done. It was started twice, and finished after the tea.",
    },
  ],
  end: "A dead worker's job goes to another worker. So jobs can start twice, and finish out of order.",
};

const tea = (price: number) => send(`tea ${price}`, { key: "tea" });

export const last: Chapter = {
  id: "last",
  title: "The last value of each key",
  copies: 3,
  picture: "compaction",
  // Each new message closes the previous segment, because Kafka compacts only closed segments.
  configs: { "cleanup.policy": "compact", "segment.ms": "1", "min.cleanable.dirty.ratio": "0" },
  scene:
    "This topic stores prices. Each message has a key: its product. From time to time, the brokers clean up (compact) the topic.",
  steps: [
    {
      button: "Change the price of tea twice",
      do: [tea(4), tea(5), tea(6)],
      expect: [{ kind: "acknowledged", offset: 2 }],
      say: "The topic has three messages with the key “tea”.",
    },
    {
      ask: "The brokers compact the log. What is left for the key “tea”?",
      answers: [
        { say: "All three", reply: "Without compaction, you would be right.", see: "learn" },
        { say: "The last one", right: true, reply: "Compaction keeps the last value of each key." },
        { say: "Nothing", reply: "If old messages were deleted by age, you might be right." },
      ],
      button: "Send a price for pie, and wait",
      do: [send("pie 3", { key: "pie" }), read(0)],
      expect: [
        { kind: "acknowledged", offset: 3 },
        { kind: "compacted", broker: "leader" },
        { kind: "read", offset: 0, failed: true },
      ],
      say: "The log is compacted. The old prices of tea are gone.",
    },
    {
      button: "Read the last one",
      do: [read(2)],
      expect: [{ kind: "read", offset: 2, equal: true }],
      say: "Tea costs 6. That message is still at offset 2.",
    },
  ],
  end: "Compaction keeps the last value of each key. It leaves gaps, because offsets never change.",
};

export const half: Chapter = {
  id: "half",
  title: "Half a payment",
  copies: 3,
  picture: "transactions",
  scene:
    "A payment is two messages: Ann pays, and Ben is paid. A transaction ties them together, so that both count or neither does.",
  steps: [
    {
      ask: "The program crashes between the two. What does a consumer with the setting read_committed get?",
      answers: [
        {
          say: "Nothing",
          right: true,
          reply: "It stops before the first unfinished transaction. That place is the last stable offset.",
        },
        { say: "Half a payment", reply: "With read_uncommitted, you would be right." },
      ],
      button: "Send the first half, then crash",
      do: [payHalf("Ann -5"), inspect("transactions")],
      expect: [{ kind: "program", state: "inspected", offset: 0 }],
      say: "The first half is in the log, but its transaction is still open (unfinished).",
      danger: true,
    },
    {
      ask: "Another producer sends a message without a transaction. Does the read_committed consumer get it?",
      answers: [
        { say: "Yes, at once", reply: "Without an open transaction before it, you would be right." },
        { say: "Not yet", right: true, reply: "Consumers read in order, so it waits behind the open transaction." },
      ],
      button: "Send “Hello”",
      do: [send("Hello"), inspect("transactions")],
      expect: [{ kind: "program", state: "inspected", offset: 0 }],
      say: "The open transaction holds back everything after it.",
    },
    {
      button: "Start the program again",
      do: [pay("Ann -5", "Ben +5"), inspect("transactions")],
      expect: [{ kind: "program", state: "inspected", offset: 6 }],
      say: "The restart aborted (cancelled) the open transaction. The second attempt was committed (completed).",
    },
  ],
  end: "With read_committed, a transaction is all or nothing. Aborted messages stay in the log, but are skipped.",
};
