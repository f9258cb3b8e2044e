import { type Chapter, erase, kill, read, send, start } from "./chapter.js";

export const empty: Chapter = {
  id: "empty",
  title: "The disk that forgot",
  copies: 3,
  scene: "The leader will lose your message, and nobody will tell it.",
  steps: [
    {
      moves: [
        {
          button: "Send",
          do: [send("Remember me.")],
          expect: [{ kind: "acknowledged", offset: 0 }],
          say: "All three replicas have it.",
        },
      ],
    },
    {
      moves: [
        {
          button: "Kill all three",
          do: [kill("all"), read(0)],
          expect: [{ kind: "read", failed: true }],
          say: "All brokers are down. Each disk has your message.",
          danger: true,
        },
      ],
    },
    {
      moves: [
        {
          button: "Delete the topic's files on broker {leader}",
          do: [erase("leader")],
          expect: [{ kind: "fault", cause: "remove-folder" }],
          say: "Broker {leader} has lost it and doesn't know. It still counts as in sync.",
          danger: true,
        },
      ],
    },
    {
      moves: [
        {
          button: "Start broker {leader} first",
          do: [start("leader")],
          expect: [{ kind: "process", broker: "leader", state: "running" }],
          say: "The last leader is back, with an empty log. It waits for a majority.",
        },
      ],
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
      moves: [
        {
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
    },
  ],
  end: "A starting broker checks whether it still has its logs. If not, the other replicas repair them.",
  next: ["destroy", "force"],
};
