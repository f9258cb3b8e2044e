import type { Account } from "./account.ts";
import { consumerCode, done, notYet, type ProgramStep } from "./code-steps.ts";

export const PROOF_TOPIC = "proof";
const LINE_COUNT = 60;
const MIN_ACKNOWLEDGED = 5;

/**
 * Matches client ids of the console's own producers. In a proof, another program must send the
 * messages.
 */
const CONSOLE_CLIENT = /^holdfast-breakdown-/;

/**
 * Returns the steps of the proof. If `countsConsoleClients` is true, messages from the console's
 * own producer are accepted as proof. A page with simulated brokers needs this option, because it
 * has no other producer.
 */
export function proofSteps(countsConsoleClients: boolean): readonly ProgramStep[] {
  return [
    {
      heading: "Create a topic with three replicas.",
      text: `A topic is a named list of messages. This one is called “${PROOF_TOPIC}”, and three brokers store it.`,
      commands: (holdfast) => [`${holdfast} topic create ${PROOF_TOPIC}:1:3`],
      code: `await kafka.admin().createTopics({
  topics: [{ topic: "${PROOF_TOPIC}", replicationFactor: 3 }],
});`,
      check({ replicas, partitions }) {
        if (replicas === 0) return notYet("");
        if (partitions !== null && partitions > 1)
          return notYet(`The topic has ${partitions} partitions. Delete it, and create it with one partition.`);
        if (replicas < 3)
          return notYet(
            "The topic has fewer than three replicas in sync. Start all brokers, or delete the topic and create it with three replicas.",
          );
        return done(`It exists, with ${replicas} replicas.`);
      },
    },
    {
      heading: "Write one line after another.",
      text: "Each line becomes a message. Leave the program running during the next step.",
      commands: (holdfast) => [
        `for i in $(seq ${LINE_COUNT}); do echo "line $i"; sleep 1; done | ${holdfast} produce ${PROOF_TOPIC}`,
      ],
      code: `const producer = kafka.producer();
await producer.connect();
for (let n = 1; n <= ${LINE_COUNT}; n++) {
  await producer.send({ topic: "${PROOF_TOPIC}", messages: [{ value: "line " + n }] });
  await new Promise((go) => setTimeout(go, 500));
}`,
      check({ acknowledgements }) {
        const others = acknowledgements.filter(({ client }) => countsConsoleClients || !CONSOLE_CLIENT.test(client));
        const withAcksAll = others.filter(({ acks }) => acks === -1);
        if (withAcksAll.length >= MIN_ACKNOWLEDGED)
          return done(`${withAcksAll.length} lines are acknowledged, and more are coming.`);
        if (withAcksAll.length > 0)
          return notYet(`${withAcksAll.length} of ${MIN_ACKNOWLEDGED} lines are acknowledged.`);
        if (others.length > 0) return notYet("Your producer uses acks=1. Use acks=all.");
        return notYet(acknowledgements.length > 0 ? "This page sent those messages. Use your own program." : "");
      },
    },
    {
      heading: "Kill the leader while your program writes.",
      text: "The leader is the broker that receives your lines. Your program may wait for a moment.",
      commands: (holdfast, leader) => [
        `${holdfast} topic describe ${PROOF_TOPIC}`,
        `${holdfast} fault kill ${leader < 0 ? "N" : leader}`,
      ],
      check({ survivedElection, elections, death }) {
        if (survivedElection !== null)
          return done(
            `Broker ${survivedElection.previousLeader} is down, broker ${survivedElection.leader} is the new leader, and your program continues.`,
          );
        if (elections.length > 0)
          return notYet(`Broker ${elections.at(-1)?.leader} is the new leader. Is your program still writing?`);
        return notYet(
          death !== null && !death.wasLeader
            ? "That was a follower. Start it again, and check which broker is the leader."
            : "",
        );
      },
    },
    {
      heading: "Count the messages.",
      text: "Read the whole topic. Your consumer commits (saves) how far it has read. This page compares that with the topic's length.",
      commands: (holdfast) => [`${holdfast} consume ${PROOF_TOPIC} --group me --from-beginning | wc -l`],
      code: consumerCode(PROOF_TOPIC),
      check(account) {
        const { end } = account;
        const at = Math.max(0, ...account.committedOffsets.values());
        if (at === 0) return notYet("");
        if (at < end) return notYet(`${at} of ${end} messages were read. Is your program still writing?`);
        return done(`${at} of ${end} messages were read: nothing is missing.`);
      },
    },
  ];
}

/** Returns the facts that the steps have proved. */
export function proofLines(
  account: Account,
  isSimulated: boolean,
): { readonly name: string; readonly value: string }[] {
  const { survivedElection, acknowledgedCount, end, committedOffsets } = account;
  const ms = survivedElection?.ms ?? null;
  return [
    { name: "in the log", value: String(end) },
    { name: "acknowledged", value: String(acknowledgedCount) },
    { name: "read", value: String(Math.max(0, ...committedOffsets.values())) },
    ...(survivedElection === null
      ? []
      : [{ name: "killed", value: `broker ${survivedElection.previousLeader}, the leader` }]),
    ...(ms === null
      ? []
      : [{ name: "without a leader for", value: `${Math.round(ms)} ms, ${isSimulated ? "simulated" : "real"} time` }]),
  ];
}
