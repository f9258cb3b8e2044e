import {
  awaitEvents,
  type Chapter,
  elect,
  firstMessage,
  kill,
  make,
  read,
  reread,
  send,
  setting,
  start,
  wipe,
} from "./chapter.ts";
import { EMPTY_DISK, SILENT_FOLLOWER, UNCLEAN_ELECTION } from "./differences.ts";

// Chapters in which the learner must repair something or prevent a failure. A wrong move is played
// to its end, and then the chapter starts over.

export const failingDisk: Chapter = {
  id: "sixty",
  title: "A failing disk",
  copies: 1,
  scene: "Broker {leader} has the only replica of a topic. Its disk is about to fail.",
  steps: [
    {
      button: "Begin",
      do: [send("Only copy.")],
      expect: [{ kind: "acknowledged", offset: 0 }],
      say: "The disk is about to fail. Save the message.",
    },
    {
      button: "Copy it to a topic with three replicas",
      do: [make("safe", 3), read(0), send("Only copy.", { to: "safe" }), read(0, "safe")],
      expect: [
        { kind: "read", equal: true },
        { kind: "answer", topic: "safe", offset: 0 },
        { kind: "read", topic: "safe", offset: 0, equal: true },
      ],
      say: "A new topic with three replicas has it now.",
      alternatives: [
        {
          button: "Restart broker {leader}",
          do: [kill("leader"), start("leader"), wipe("leader"), start("leader"), read(0)],
          expect: [
            { kind: "process", broker: "leader", state: "killed" },
            { kind: "read", failed: true },
          ],
          say: "Broker {leader} came back, and then its disk failed. The message is lost.",
          isTrap: true,
        },
      ],
    },
    {
      button: "Let the disk fail",
      do: [wipe("leader"), start("leader"), read(0, "safe")],
      expect: [{ kind: "read", topic: "safe", offset: 0, equal: true }],
      say: "That replica is gone, but the new topic still has the message.",
      danger: true,
    },
  ],
  end: "With a single replica, losing data is only a matter of time.",
  difference: EMPTY_DISK,
};

export const blocked: Chapter = {
  id: "blocked",
  title: "Nobody can write",
  copies: 3,
  configs: { "min.insync.replicas": "3" },
  scene: "Somebody complains that every message is rejected.",
  steps: [
    {
      button: "See for yourself",
      do: [kill("copy"), awaitEvents(1), send("Is anybody there?")],
      // The producer retries until its timeout and then gives up.
      expect: [{ kind: "isr", isr: ["leader", "third"] }, { kind: "refused" }, { kind: "answer" }],
      say: "Your message was rejected too. Find out why, and make it work again.",
    },
    {
      button: "Start broker {copy}, then send",
      do: [start("copy"), awaitEvents(1), send("It works again."), read(0)],
      expect: [
        { kind: "isr", isr: ["leader", "copy", "third"] },
        { kind: "acknowledged" },
        { kind: "read", equal: true },
      ],
      say: "This topic requires three in-sync replicas, and now it has three again.",
      alternatives: [
        {
          button: "Require only two replicas, then send",
          do: [setting("min.insync.replicas", "2"), send("It works again."), read(0)],
          expect: [{ kind: "acknowledged" }, { kind: "read", equal: true }],
          say: "There are two in-sync replicas, and two are enough now.",
        },
        {
          button: "Send with acks=1",
          do: [send("It works again.", { acks: 1 }), read(0)],
          expect: [{ kind: "acknowledged" }, { kind: "read", failed: true }],
          say: "The message is acknowledged, but no consumer can read it.",
          isTrap: true,
        },
      ],
    },
  ],
  end: "The error said that a replica was missing. Sending with acks=1 hides that error, but repairs nothing.",
  difference: SILENT_FOLLOWER,
};

export const lying: Chapter = {
  id: "lying",
  title: "Who is lying?",
  copies: 2,
  configs: { "min.insync.replicas": "1" },
  scene: "A customer ordered a pencil and got a piano. Yet all four checks of the cluster are green.",
  hidesLoss: true,
  steps: [
    {
      button: "Replay what happened",
      do: [
        send("A book."),
        kill("copy"),
        send("A piano."),
        read(1),
        kill("leader"),
        start("copy"),
        elect(),
        send("A pencil."),
        start("leader"),
      ],
      expect: [
        { kind: "acknowledged", offset: 0 },
        { kind: "acknowledged", offset: 1 },
        { kind: "read", offset: 1, equal: true },
        { kind: "process", broker: "leader", state: "killed" },
        { kind: "unfenced", peer: "copy" },
        { kind: "leader", leader: "copy", unclean: true },
        { kind: "acknowledged", offset: 1 },
        { kind: "isr", isr: ["leader", "copy"] },
      ],
      say: "Here are the four checks. Each of them is correct.",
    },
    {
      ask: "Which green check hides the order that nobody read?",
      showsIndicators: true,
      answers: [
        { say: "Health", reply: "It shows which replicas are in sync now, not what was lost before." },
        { say: "Copies", reply: "The copies are equal, because both lack the piano." },
        {
          say: "Shop",
          right: true,
          reply: "The shop read two orders, and there are two. But the second was replaced after the shop had read it.",
        },
        { say: "Writer", reply: "Two of its messages were acknowledged with the same offset. That is the evidence." },
      ],
      button: "Restart the shop",
      do: [reread(0)],
      expect: [{ kind: "offset-committed", offset: 2 }],
      say: "The shop continues from its committed offset. The pencil stays unread.",
      isTrap: true,
      alternatives: [
        {
          button: "Rewind the shop by one order, then read",
          do: [reread(-1), read(1)],
          expect: [{ kind: "read", offset: 1 }],
          say: "The shop reads “a pencil”. Every check was correct, and still this order was missed.",
        },
      ],
    },
  ],
  end: "An unclean election lost the piano order, and the pencil order took its offset. None of the checks looks for that. Always ask what a check really compares.",
  difference: UNCLEAN_ELECTION,
};

export const destroy: Chapter = {
  id: "destroy",
  title: "Destroy every disk",
  copies: 2,
  configs: { "min.insync.replicas": "1" },
  scene: "Wipe every disk that has your message, without losing it.",
  steps: [
    firstMessage("Catch me.", "Brokers {leader} and {copy} have your message. Now wipe their disks."),
    {
      button: "Wipe both, one right after the other",
      do: [wipe("copy"), start("copy"), wipe("leader"), start("leader"), read(0)],
      expect: [{ kind: "read", failed: true }],
      say: "That was too fast. The second disk was wiped before the first had the message again.",
      danger: true,
      isTrap: true,
      alternatives: [
        {
          button: "Wipe the disk of broker {copy}",
          do: [wipe("copy"), start("copy")],
          expect: [
            { kind: "isr", isr: ["leader"] },
            { kind: "isr", isr: ["leader", "copy"] },
          ],
          say: "The disk of broker {copy} was empty. Now it has the message again.",
          danger: true,
        },
      ],
    },
    {
      button: "Wipe the disk of broker {leader}",
      do: [wipe("leader"), start("leader"), read(0)],
      expect: [
        { kind: "leader", leader: "copy" },
        { kind: "read", equal: true },
      ],
      say: "Every disk that had it was wiped, and it is still there.",
      danger: true,
    },
  ],
  end: "A message can outlive every disk. Replace one disk at a time, and wait until its broker is in sync again.",
  difference: EMPTY_DISK,
};
