import {
  awaitEvents,
  type Chapter,
  cut,
  elect,
  firstMessage,
  freeze,
  inspect,
  kill,
  read,
  send,
  start,
  wipe,
} from "./chapter.ts";
import { EMPTY_DISK, FAILOVER, SILENT_FOLLOWER, UNCLEAN_ELECTION } from "./differences.ts";

// Chapters in which machines fail.

export const alone: Chapter = {
  id: "alone",
  title: "Only one replica",
  copies: 1,
  scene: "This topic has one replica, on broker {leader}. The other two brokers have none.",
  steps: [
    firstMessage("My only copy.", "The only replica has the message, and has acknowledged it."),
    {
      ask: "Broker {leader} fails. What happens to the message?",
      answers: [
        { say: "Another broker has it", reply: "With three replicas, you would be right.", see: "learn" },
        { say: "It is lost", reply: "Its disk still has it. If the disk is wiped, you are right.", see: "alone/wipe" },
        {
          say: "It waits until the broker returns",
          right: true,
          reply: "Nobody can read it meanwhile, but it is not lost.",
        },
      ],
      button: "Kill broker {leader}",
      do: [kill("leader"), read(0)],
      expect: [
        { kind: "leader", leader: -1 },
        { kind: "read", failed: true },
      ],
      say: "There is no leader, so nobody can read or write.",
    },
    {
      button: "Start it again",
      do: [start("leader"), read(0)],
      expect: [
        { kind: "leader", leader: "leader" },
        { kind: "read", equal: true },
      ],
      say: "The message was still on the disk.",
      alternatives: [
        {
          id: "wipe",
          button: "Wipe its disk, then start it",
          do: [wipe("leader"), start("leader"), read(0)],
          expect: [
            { kind: "unfenced", peer: "leader" },
            { kind: "read", failed: true },
          ],
          say: "Now it is lost. The only replica was on that disk.",
          danger: true,
        },
      ],
    },
  ],
  end: "Several replicas protect against a broken disk. With only one replica, there is no other copy to fall back on.",
  difference: EMPTY_DISK,
};

export const late: Chapter = {
  id: "late",
  title: "The outdated replica returns first",
  copies: 2,
  configs: { "min.insync.replicas": "1" },
  scene: "This topic has two replicas. It accepts messages even if only one is in sync (min.insync.replicas is 1).",
  steps: [
    firstMessage("Rent paid", "Both replicas have it."),
    {
      button: "Kill broker {copy}",
      do: [kill("copy")],
      expect: [{ kind: "isr", isr: ["leader"] }],
      say: "Broker {copy} is no longer in sync, and will miss the next message.",
    },
    {
      button: "Send another",
      do: [send("Ann paid 20")],
      expect: [{ kind: "acknowledged", offset: 1 }],
      say: "The message was acknowledged, although only broker {leader} has it.",
    },
    {
      button: "Kill broker {leader}",
      do: [kill("leader")],
      expect: [{ kind: "process", broker: "leader", state: "killed" }],
      say: "Both replicas are down.",
    },
    {
      ask: "Broker {copy} starts first. Does it become leader?",
      answers: [
        {
          say: "Yes, it is the only one running",
          reply: "Only if you force it to. That is called an unclean election.",
          see: "late/force",
        },
        { say: "No, it missed a message", right: true, reply: "As leader, it would lose an acknowledged message." },
      ],
      button: "Start broker {copy}",
      do: [start("copy")],
      expect: [{ kind: "unfenced", peer: "copy" }],
      never: [{ kind: "leader", leader: "copy", unclean: false }],
      say: "Broker {copy} is running, but must wait for the other replica.",
    },
    {
      button: "Start broker {leader}",
      do: [start("leader"), read(1)],
      expect: [
        { kind: "leader", leader: "leader" },
        { kind: "read", equal: true },
      ],
      say: "Both messages are there. Waiting saved the second one.",
      alternatives: [
        {
          id: "force",
          button: "Force broker {copy} to lead",
          do: [elect(), send("Bob paid 50"), start("leader")],
          expect: [
            { kind: "leader", unclean: true },
            { kind: "acknowledged", offset: 1 },
            { kind: "isr", isr: ["leader", "copy"] },
          ],
          say: "“Ann paid 20” was acknowledged, but is lost. A new message has taken its place, offset 1.",
          danger: true,
        },
      ],
    },
  ],
  end: "A safe leader has every acknowledged message. Forcing an outdated replica to lead, an unclean election, loses messages.",
  difference: UNCLEAN_ELECTION,
};

export const early: Chapter = {
  id: "early",
  title: "Acknowledged too early",
  copies: 3,
  scene:
    "This producer uses the setting acks=1. So the leader acknowledges a message without waiting for the followers to copy it.",
  steps: [
    {
      button: "Send",
      do: [send("Rent paid", { acks: 1 })],
      // Wait for the followers, because the text mentions them and acks=1 does not wait for
      // them.
      expect: [{ kind: "high-watermark", offset: 1 }],
      say: "All three replicas have it.",
    },
    {
      ask: "The leader is cut off from its followers, acknowledges another message, and fails. Does that message survive?",
      answers: [
        { say: "No", right: true, reply: "Only the leader ever had it." },
        { say: "Yes, it was acknowledged", reply: "With acks=all, you would be right.", see: "learn" },
      ],
      button: "Cut off broker {leader}, send, then kill it",
      do: [cut("leader"), send("Ann paid 20", { acks: 1 }), kill("leader")],
      expect: [
        { kind: "acknowledged", offset: 1 },
        { kind: "leader", notLeader: "leader" },
      ],
      say: "The message was acknowledged, but no other replica has it.",
      danger: true,
    },
    {
      button: "Send the next one",
      do: [send("Bob paid 50", { acks: 1 })],
      expect: [{ kind: "acknowledged", offset: 1 }],
      say: "The new leader stored this message at offset 1, where “Ann paid 20” was.",
    },
    {
      button: "Start broker {leader}",
      do: [start("leader")],
      expect: [{ kind: "truncated", offset: 1 }],
      say: "Broker {leader} deleted what the new leader does not have. “Ann paid 20” was acknowledged, but is gone.",
    },
  ],
  end: "With acks=1, an acknowledged message can be lost. With acks=all, the in-sync replicas have it first.",
  difference:
    "A Holdfast leader stops acknowledging once it notices that it is cut off. An Apache Kafka leader goes on acknowledging, and can lose more.",
};

export const all: Chapter = {
  id: "all",
  title: "All at once",
  copies: 3,
  scene: "All three replicas will fail at the same moment.",
  steps: [
    firstMessage("See you later.", "Your message is on three disks, one for each replica."),
    {
      ask: "All three are killed at once. Is the message lost?",
      answers: [
        { say: "No, it comes back with them", right: true, reply: "Killing a process does not delete its data." },
        { say: "Yes", reply: "If their disks failed too, you would be right.", see: "alone/wipe" },
      ],
      button: "Kill all three",
      do: [kill("all"), read(0)],
      expect: [{ kind: "read", failed: true }],
      say: "No broker responds.",
      danger: true,
    },
    {
      button: "Start all three",
      do: [start("all"), read(0)],
      expect: [{ kind: "read", equal: true }],
      say: "They are back, and so is your message.",
    },
  ],
  end: "While every broker is down, nobody can read a message. But it is not lost, because it is still on their disks.",
};

const COUNTED = { kind: "program", state: "inspected" } as const;

export const quorum: Chapter = {
  id: "quorum",
  title: "A majority decides",
  copies: 3,
  picture: "quorum",
  // One move kills both the active controller and the partition's leader.
  needsQuorum: true,
  scene:
    "Each broker here is also a controller. The controllers vote for one of themselves, the active controller. It chooses every partition's leader.",
  steps: [
    {
      button: "Count the votes",
      do: [inspect("quorum")],
      expect: [COUNTED],
      say: "Broker {leader} is the active controller. It also leads this partition.",
    },
    {
      ask: "Broker {leader} fails. Can the other two elect a new active controller?",
      answers: [
        { say: "Yes, two votes are enough", right: true, reply: "Two of three are a majority, also called a quorum." },
        { say: "No, all three must vote", reply: "Then any failure would stop the cluster." },
      ],
      button: "Kill broker {leader}",
      do: [kill("leader"), awaitEvents(1), inspect("quorum")],
      expect: [{ kind: "leader", leader: "copy" }, COUNTED],
      say: "Two votes elected a controller. It made broker {copy} the partition's leader.",
    },
    {
      ask: "Broker {copy} fails too. Does broker {third} take over?",
      answers: [
        { say: "Yes, it is in sync", reply: "With a majority of the controllers, you would be right.", see: "learn" },
        {
          say: "No",
          right: true,
          reply: "It cannot tell whether the other two have failed, or are running without it.",
        },
      ],
      button: "Kill broker {copy}",
      do: [kill("copy"), inspect("quorum")],
      expect: [{ ...COUNTED, leader: -1 }],
      never: [{ kind: "leader", leader: "third" }],
      say: "One vote of three is not a majority. Nobody can choose a new leader.",
    },
    {
      button: "Start broker {leader}",
      do: [start("leader"), awaitEvents(1), inspect("quorum")],
      expect: [{ kind: "leader", leader: "third" }, COUNTED],
      say: "Two controllers are running again, which is a majority. The new controller made broker {third} the partition's leader.",
    },
  ],
  end: "A new leader needs a majority of the controllers. Two majorities cannot exist at once, so two leaders are never chosen.",
  difference: FAILOVER,
};

export const refused: Chapter = {
  id: "refused",
  title: "Three replicas required",
  copies: 3,
  configs: { "min.insync.replicas": "3" },
  scene:
    "This topic accepts a message only if all three replicas are in sync. The setting for that is min.insync.replicas.",
  steps: [
    {
      ask: "One replica fails. What happens to new messages?",
      answers: [
        { say: "They are rejected", right: true, reply: "Three in-sync replicas are required, and two are left." },
        { say: "They take longer", reply: "If two in-sync replicas were enough, you would be right.", see: "slow" },
      ],
      button: "Kill broker {copy}, then send",
      // Wait until the broker has left the ISR, because the leader would otherwise store the
      // message. Also wait until the producer gives up, because a retry could otherwise succeed
      // during the next move.
      do: [kill("copy"), awaitEvents(1), send("First try")],
      expect: [{ kind: "isr", isr: ["leader", "third"] }, { kind: "refused" }, { kind: "answer" }],
      never: [{ kind: "acknowledged" }],
      say: "The message was rejected: only two replicas are in sync, and three are required.",
    },
    {
      button: "Start broker {copy}, then send",
      do: [start("copy"), awaitEvents(1), send("Second try")],
      expect: [{ kind: "isr", isr: ["leader", "copy", "third"] }, { kind: "acknowledged" }],
      say: "All three replicas are in sync again, so the message was acknowledged.",
    },
  ],
  end: "An error is better than a silent loss: you know that you must send again.",
  difference: SILENT_FOLLOWER,
};

export const slow: Chapter = {
  id: "slow",
  title: "Too slow to count",
  copies: 3,
  shows: "time",
  scene: "Broker {copy} will stop responding. It is paused, not killed.",
  steps: [
    {
      ask: "You send a message now. Who waits for broker {copy}?",
      answers: [
        {
          say: "You, for ever",
          reply: "If the topic required three in-sync replicas, no acknowledgement would come.",
          see: "refused",
        },
        { say: "Nobody", reply: "With acks=1, you would be right.", see: "early" },
        {
          say: "You, for a while",
          right: true,
          reply: "Then it no longer counts as in sync, and the leader stops waiting for it.",
        },
      ],
      button: "Pause broker {copy}, then send",
      do: [freeze("copy"), send("Worth the wait.")],
      expect: [
        { kind: "isr", isr: ["leader", "third"] },
        { kind: "acknowledged", offset: 0 },
      ],
      say: "The message was acknowledged once broker {copy} no longer counted as in sync.",
    },
    {
      button: "Resume broker {copy}",
      do: [start("copy")],
      expect: [{ kind: "isr", isr: ["leader", "copy", "third"] }],
      say: "Broker {copy} caught up, and is in sync again.",
    },
  ],
  end: "An acknowledgement waits for every in-sync replica. A replica that is too slow is taken off that list, called the ISR.",
  difference: SILENT_FOLLOWER,
};

export const sleep: Chapter = {
  id: "sleep",
  title: "The leader was only paused",
  copies: 3,
  shows: "epoch",
  scene: "Broker {leader} is the leader. It will be paused, not killed.",
  steps: [
    firstMessage("Good night."),
    {
      button: "Pause broker {leader}, then send",
      do: [freeze("leader"), send("Are you awake?")],
      expect: [
        { kind: "leader", notLeader: "leader" },
        { kind: "acknowledged", offset: 1 },
      ],
      say: "Broker {leader} stopped responding, so another broker became leader.",
    },
    {
      ask: "Broker {leader} resumes, and believes that it is still the leader. Are there two leaders now?",
      answers: [
        {
          say: "No, only one",
          right: true,
          reply: "Each new leader gets a higher number, its epoch. Only the highest counts.",
        },
        { say: "Yes, two", reply: "The old leader may believe so, but no other broker does." },
      ],
      button: "Resume broker {leader}",
      do: [start("leader")],
      expect: [{ kind: "caught-up", broker: "leader" }],
      never: [{ kind: "leader", leader: "leader" }],
      say: "Broker {leader} saw that the new leader has a higher number (epoch), and became a follower.",
    },
  ],
  end: "Each new leader gets a higher epoch. So an old leader that returns cannot take over again.",
  difference: FAILOVER,
};

export const twice: Chapter = {
  id: "twice",
  title: "Sent twice, stored once",
  copies: 2,
  picture: "retries",
  scene: "This topic has two replicas. Broker {copy} will be paused for a while, so the acknowledgement will be late.",
  steps: [
    {
      ask: "No acknowledgement comes, so the producer retries. How many times is the message stored?",
      answers: [
        { say: "Once", right: true, reply: "The producer numbers its messages, so the leader recognizes the repeat." },
        { say: "Twice", reply: "If the producer did not number its messages, you would be right." },
      ],
      button: "Pause broker {copy}, send, resume it",
      do: [freeze("copy"), send("Pay 5 to Ann.", { isAsync: true }), awaitEvents(3), start("copy")],
      expect: [
        { kind: "produce-received" },
        { kind: "appended", offset: 0 },
        { kind: "produce-received" },
        { kind: "acknowledged", offset: 0 },
      ],
      never: [{ kind: "appended", offset: 1 }],
      say: "The producer retried, and the broker stored it once.",
    },
    {
      button: "Read it back",
      do: [read(0)],
      expect: [{ kind: "read", offset: 0, equal: true }],
      say: "There is only one payment, so the retry did no harm.",
    },
  ],
  end: "A message may be stored even if no response comes. A producer that numbers its messages (an idempotent producer) can safely retry.",
};
