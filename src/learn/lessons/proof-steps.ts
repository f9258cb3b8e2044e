import type { Account } from "./account.ts";
import { checkAllRead, done, missedKillHint, notYet, type ProgramStep } from "./checks.ts";
import { consumerCode } from "./code-steps.ts";

export const PROOF_TOPIC = "proof";
const LINE_COUNT = 60;
const MIN_ACKNOWLEDGED = 5;

/**
 * Matches client ids of the console's own producers. In a proof, another program must send the
 * messages.
 */
const CONSOLE_CLIENT = /^holdfast-breakdown-/;

export const PROOF_STEPS = proofSteps(false);
export const SIMULATED_PROOF_STEPS = proofSteps(true);

/**
 * Returns the steps of the proof. If `countsConsoleClients` is true, messages from the console's
 * own producer are accepted as proof. A page with simulated brokers needs this option, because it
 * has no other producer.
 */
function proofSteps(countsConsoleClients: boolean): readonly ProgramStep[] {
  return [
    {
      heading: "Create a topic with three replicas.",
      text: `A topic is a named list of messages. This one is called “${PROOF_TOPIC}”, and three brokers store it.`,
      commands: (holdfast) => [holdfast("topic", "create", `${PROOF_TOPIC}:1:3`)],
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
        `for i in $(seq ${LINE_COUNT}); do echo "line $i"; sleep 1; done | ${holdfast("produce", PROOF_TOPIC)}`,
      ],
      code: `const producer = kafka.producer();
await producer.connect();
for (let n = 1; n <= ${LINE_COUNT}; n++) {
  await producer.send({ topic: "${PROOF_TOPIC}", messages: [{ value: "line " + n }] });
  await new Promise((go) => setTimeout(go, 500));
}`,
      check({ acknowledgements, storedWithoutAcks }) {
        const others = acknowledgements.filter(({ client }) => countsConsoleClients || !CONSOLE_CLIENT.test(client));
        const withAcksAll = others.filter(({ acks }) => acks === -1);
        if (withAcksAll.length >= MIN_ACKNOWLEDGED)
          return done(`${withAcksAll.length} lines are acknowledged. Keep your program running.`);
        if (withAcksAll.length > 0)
          return notYet(`${withAcksAll.length} of ${MIN_ACKNOWLEDGED} lines are acknowledged.`);
        if (others.length > 0) return notYet("Your producer uses acks=1. Use acks=all.");
        if (storedWithoutAcks > 0)
          return notYet("Your producer uses acks=0, so nothing is acknowledged. Use acks=all.");
        return notYet(acknowledgements.length > 0 ? "This page sent those messages. Use your own program." : "");
      },
    },
    {
      heading: "Kill the leader while your program writes.",
      text: "The leader is the broker that receives your lines. Your program may wait for a moment.",
      commands: (holdfast, leader) => [
        holdfast("topic", "describe", PROOF_TOPIC),
        holdfast("fault", "kill", leader < 0 ? "N" : String(leader)),
      ],
      check(account) {
        const { survivedElection, failovers } = account;
        if (survivedElection !== null)
          return done(
            `Broker ${survivedElection.previousLeader} was killed, broker ${survivedElection.leader} took over, and your program continued.`,
          );
        const leader = failovers.at(-1)?.leader;
        if (leader === undefined) return notYet(missedKillHint(account));
        return notYet(`Broker ${leader} is the new leader. Is your program still writing, with acks=all?`);
      },
    },
    {
      heading: "Count the messages.",
      text: "Read the whole topic. Your consumer commits (saves) how far it has read. This page counts the messages that it has fetched and then committed.",
      commands: (holdfast) => [`${holdfast("consume", PROOF_TOPIC, "--group", "me", "--from-beginning")} | wc -l`],
      code: consumerCode(PROOF_TOPIC),
      check: (account) => checkAllRead(account, (all) => `${all} of ${all} messages were read: nothing is missing.`),
    },
  ];
}

/** Returns the facts that the steps have proved. */
export function proofLines(
  account: Account,
  isSimulated: boolean,
): { readonly name: string; readonly value: string }[] {
  const { survivedElection, acknowledgedCount, start, end, reads } = account;
  const ms = survivedElection?.ms ?? null;
  return [
    { name: "in the log", value: String(end - start) },
    { name: "acknowledged", value: String(acknowledgedCount) },
    { name: "read", value: String(reads.count({ from: start, to: end }).read) },
    ...(survivedElection === null
      ? []
      : [{ name: "killed", value: `broker ${survivedElection.previousLeader}, the leader` }]),
    ...(ms === null
      ? []
      : [{ name: "without a leader for", value: `${Math.round(ms)} ms, ${isSimulated ? "simulated" : "real"} time` }]),
  ];
}
