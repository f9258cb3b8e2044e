import { type Chapter, erase, firstMessage, kill, read, start, wipe } from "./chapter.js";

export const empty: Chapter = {
  id: "empty",
  title: "The disk that forgot",
  copies: 3,
  scene: "The leader will lose your message, and nobody will tell it.",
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
      say: "Broker {leader} has lost it and doesn't know. It still counts as in sync.",
      danger: true,
    },
    {
      button: "Start broker {leader} first",
      do: [start("leader")],
      expect: [{ kind: "process", broker: "leader", state: "running" }],
      say: "The last leader is back, with an empty log. It waits for a majority.",
    },
    {
      ask: "Followers copy their leader. What happens when the other two return?",
      answers: [
        {
          say: "They truncate to match it",
          reply: "If you forced an incomplete replica to lead, you would be right.",
          see: "force",
        },
        { say: "They keep the message", right: true, reply: "A replica that has lost messages may not lead." },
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
      say: "Broker {leader} noticed the loss and stepped down. It copied the message back.",
    },
  ],
  end: "A starting broker checks whether it still has its logs. If not, the other replicas repair them.",
  next: ["destroy", "force"],
};

export const wiped: Chapter = {
  id: "wiped",
  title: "Every disk at once",
  copies: 3,
  scene: "All three brokers of a temporary cluster will fail, and lose their disks.",
  needsScratch: true,
  steps: [
    firstMessage("Keep me."),
    {
      ask: "All three are killed, and their disks are wiped. What happens to the message?",
      answers: [
        { say: "It returns with the brokers", reply: "If the disks survived, you would be right.", see: "all" },
        { say: "It is lost", right: true, reply: "No replica is left to copy it from." },
      ],
      button: "Kill all three and wipe their disks",
      do: [wipe("all"), read(0)],
      expect: [{ kind: "read", failed: true }],
      say: "The message is lost, and so is the cluster's metadata.",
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
  next: ["destroy", "mistake"],
};
