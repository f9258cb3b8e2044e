import { type Chapter, kill, send, start } from "./chapter.ts";
import { FAILOVER } from "./differences.ts";

/**
 * A chapter in which messages survive the failure of a follower and of the leader. Each step begins
 * with a question.
 */
export const learn: Chapter = {
  id: "learn",
  title: "Guess what happens",
  copies: 3,
  shows: "time",
  scene: "Here are five questions. Guess each answer, then try it on the cluster.",
  steps: [
    {
      ask: "Who gets your message first?",
      answers: [
        { say: "All three", reply: "All get it, but not from you: the followers fetch it from the leader." },
        { say: "The leader", right: true, reply: "Each partition has one leader. The followers fetch from it." },
        { say: "Any of them", reply: "Any broker can be a leader, but this partition has only one at a time." },
      ],
      button: "Send",
      do: [send("Hello.")],
      expect: [
        { kind: "produce-received", broker: "leader" },
        { kind: "acknowledged", offset: 0 },
      ],
      say: "Broker {leader}, the leader, got it first. The followers copied it from there.",
    },
    {
      ask: "When does the leader acknowledge a message?",
      answers: [
        {
          say: "Immediately",
          reply: "With the setting acks=0, the producer would not wait for an acknowledgement at all.",
        },
        { say: "Once the leader has it", reply: "With the setting acks=1, you would be right.", see: "early" },
        {
          say: "Once the followers have it too",
          right: true,
          reply:
            "This producer uses the setting acks=all. So every in-sync (up-to-date) replica must have the message first.",
        },
      ],
      button: "Send another",
      do: [send("Hello again.")],
      expect: [
        { kind: "replica-appended" },
        { kind: "high-watermark", broker: "leader" },
        { kind: "acknowledged", offset: 1 },
      ],
      say: "The message was copied first, and then acknowledged.",
    },
    {
      ask: "A follower fails. What stops?",
      answers: [
        { say: "Nothing", right: true, reply: "Two in-sync replicas are left, and two are enough." },
        { say: "Writing", reply: "If the topic required three in-sync replicas, you would be right.", see: "refused" },
        { say: "Reading", reply: "If that broker had the only replica, you would be right.", see: "alone" },
      ],
      button: "Kill broker {copy}, then send",
      do: [kill("copy"), send("Two are enough.")],
      expect: [
        { kind: "isr", isr: ["leader", "third"] },
        { kind: "acknowledged", offset: 2 },
      ],
      say: "The message was acknowledged, although only two replicas have it.",
    },
    {
      ask: "The follower comes back. What does it do first?",
      answers: [
        {
          say: "It becomes leader",
          reply: "If somebody forced an outdated replica to lead, you would be right.",
          see: "late/force",
        },
        { say: "It starts empty", reply: "With a wiped disk, you would be right.", see: "destroy" },
        { say: "It copies what it missed", right: true, reply: "Until then, it is not in sync." },
      ],
      button: "Start broker {copy}",
      do: [start("copy")],
      expect: [{ kind: "isr", isr: ["leader", "copy", "third"] }],
      say: "Broker {copy} has all three messages again.",
    },
    {
      ask: "The leader fails. Who becomes leader?",
      answers: [
        { say: "An in-sync replica", right: true, reply: "It has every acknowledged message, so none is lost." },
        {
          say: "The fastest",
          reply: "Being fast is not enough. A leader must have every acknowledged message.",
          see: "late",
        },
        { say: "Nobody", reply: "With one replica, you would be right.", see: "alone" },
      ],
      button: "Kill broker {leader}",
      do: [kill("leader")],
      expect: [{ kind: "leader", notLeader: "leader" }],
      say: "An in-sync replica is the new leader.",
    },
  ],
  end: "A message survives because it is replicated before it is acknowledged.",
  difference: FAILOVER,
};
