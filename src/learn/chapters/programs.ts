import {
  accept,
  awaitEvents,
  type Chapter,
  die,
  join,
  leave,
  pay,
  payHalf,
  read,
  readCommitted,
  send,
  take,
} from "./chapter.js";

// Chapters about programs that share their work in a consumer group or a share group, or that send
// messages in a transaction.

export const group: Chapter = {
  id: "group",
  title: "A consumer leaves its group",
  copies: 3,
  scene: "Ann and Ben are two consumers in one group. They share this topic.",
  steps: [
    {
      button: "Start both, then send",
      do: [join("Ann"), join("Ben"), awaitEvents(1), send("Order 1")],
      expect: [
        { kind: "group", state: "Stable", members: 2 },
        { kind: "program", offset: 0, name: "Ann" },
      ],
      say: "Ann got it. Each partition has one consumer in the group, so Ben waits.",
    },
    {
      ask: "Ann leaves the group. Who gets the next message?",
      answers: [
        { say: "It waits for Ann", reply: "If she were alone in the group, you would be right." },
        { say: "Ben", right: true, reply: "The group rebalances, and Ben gets the partition." },
      ],
      button: "Let Ann go, then send",
      do: [leave("Ann"), awaitEvents(1), send("Order 2")],
      expect: [
        { kind: "group", state: "Stable", members: 1 },
        { kind: "program", offset: 1, name: "Ben" },
      ],
      say: "She left the group, so Ben took over without waiting for a timeout.",
    },
    {
      button: "Let Ann come back",
      do: [join("Ann")],
      expect: [{ kind: "group", state: "Stable", members: 2 }],
      say: "Ann reads again, and Ben waits.",
    },
    {
      ask: "Now Ann is killed, and cannot leave the group. When does Ben take over?",
      answers: [
        { say: "Immediately", reply: "If she had left the group, you would be right." },
        {
          say: "After the session timeout",
          right: true,
          reply: "She may just be slow. The session timeout is six seconds.",
        },
        { say: "Never", reply: "Without a session timeout, you would be right." },
      ],
      button: "Kill Ann, then send",
      do: [die("Ann"), send("Order 3")],
      expect: [
        { kind: "group", state: "Stable", members: 1 },
        { kind: "program", offset: 2, name: "Ben" },
      ],
      say: "Six seconds without a heartbeat. Then Ben took over.",
      danger: true,
    },
  ],
  end: "Consumers come and go. The group rebalances and continues from the committed offset.",
  next: ["queue", "poison", "half"],
};

export const queue: Chapter = {
  id: "queue",
  title: "A worker dies with a job in her hands",
  copies: 3,
  scene: "Ann and Ben are workers in a share group. They use this topic as a queue.",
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
      say: "Ben made the tea, and accepted that job. Ann is still baking.",
    },
    {
      ask: "Ann is killed before the cake is done. Which jobs are delivered again?",
      answers: [
        { say: "None", reply: "If taking a job also finished it, you would be right.", see: "hasty" },
        { say: "Only the cake", right: true, reply: "The brokers remember each accepted job." },
        { say: "The cake and the tea", reply: "With only a committed offset, you would be right." },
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
      say: "The cake is done: after the tea, and on its second delivery.",
    },
  ],
  end: "A dead worker's job goes to another worker. So jobs can start twice, and finish out of order.",
  next: ["poison", "group"],
};

const tea = (price: number) => send(`tea ${price}`, { key: "tea" });

export const last: Chapter = {
  id: "last",
  title: "The last value of each key",
  copies: 3,
  // Each new message closes the previous segment, because Kafka compacts only closed segments.
  configs: { "cleanup.policy": "compact", "segment.ms": "1", "min.cleanable.dirty.ratio": "0" },
  scene: "This topic stores prices, keyed by product. The brokers compact it from time to time.",
  steps: [
    {
      button: "Change the price of tea twice",
      do: [tea(4), tea(5), tea(6)],
      expect: [{ kind: "acknowledged", offset: 2 }],
      say: "Three messages about tea.",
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
      say: "Compacted. The old prices of tea are gone.",
    },
    {
      button: "Read the last one",
      do: [read(2)],
      expect: [{ kind: "read", offset: 2, equal: true }],
      say: "Tea costs 6. It kept its offset, 2.",
    },
  ],
  end: "Offsets never change. Compaction leaves gaps.",
  next: ["half", "group"],
};

export const half: Chapter = {
  id: "half",
  title: "Half a payment",
  copies: 3,
  scene: "A payment is two messages: Ann pays, and Ben is paid. A transaction ties them together.",
  steps: [
    {
      ask: "The program crashes between the two. What does a consumer with read_committed get?",
      answers: [
        { say: "Half a payment", reply: "Without a transaction, you would be right.", see: "apart" },
        { say: "Nothing", right: true, reply: "A transaction is all or nothing." },
      ],
      button: "Send the first half, then crash",
      do: [payHalf("Ann pays 5"), readCommitted(0)],
      expect: [
        { kind: "appended", offset: 0 },
        { kind: "program", state: "crashed" },
        { kind: "read", offset: 0, failed: true },
      ],
      say: "All replicas have the first half, but no consumer with read_committed gets it.",
      danger: true,
    },
    {
      button: "Start the program again",
      do: [pay("Ann pays 5", "Ben gets 5"), readCommitted(2), readCommitted(3)],
      expect: [
        { kind: "transaction", state: "PrepareAbort" },
        { kind: "program", state: "done" },
        { kind: "read", offset: 2, equal: true },
        { kind: "read", offset: 3, equal: true },
      ],
      say: "The unfinished transaction was aborted. Now both messages are there.",
    },
  ],
  end: "A transaction is all or nothing. After a crash in between, it is nothing.",
  next: ["twice", "last"],
};

/** A chapter that shows how a consumer can end up reading only half of a payment. */
export const apart: Chapter = {
  id: "apart",
  title: "Two messages, each on its own",
  copies: 3,
  scene: "This payment is sent without a transaction.",
  steps: [
    {
      button: "Send the first half, then crash",
      do: [send("Ann pays 5"), read(0)],
      expect: [
        { kind: "acknowledged", offset: 0 },
        { kind: "read", offset: 0, equal: true },
      ],
      say: "Ann paid, Ben got nothing, and every consumer can see it.",
    },
  ],
  end: "Two acknowledgements are two separate guarantees.",
  next: ["half"],
};
