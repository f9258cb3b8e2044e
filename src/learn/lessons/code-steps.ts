import type { Step } from "../chapters/step.ts";
import { checkAllRead, done, missedKillHint, notYet, type ProgramStep } from "./checks.ts";

export const TOPIC = "mine";
const MESSAGE_COUNT = 20;

export const SEND = `const producer = kafka.producer();
await producer.connect();
const [result] = await producer.send({
  topic: "${TOPIC}",
  acks: -1,
  messages: [{ value: "hello" }],
});
if (result) console.log("acknowledged at offset", result.baseOffset);
else console.log("sent, but not acknowledged");`;

export const SEND_MANY = `const producer = kafka.producer();
await producer.connect();
for (let n = 1; n <= ${MESSAGE_COUNT}; n++) {
  const [result] = await producer.send({
    topic: "${TOPIC}",
    acks: -1,
    messages: [{ value: "hello " + n }],
  });
  if (result) console.log("acknowledged at offset", result.baseOffset);
  else console.log("sent, but not acknowledged");
  await new Promise((go) => setTimeout(go, 300));
}`;

/** Returns example code that reads a topic from its beginning. */
export const consumerCode = (topic: string): string => `const consumer = kafka.consumer({ groupId: "me" });
await consumer.connect();
await consumer.subscribe({ topic: "${topic}", fromBeginning: true });
await consumer.run({
  eachMessage: async ({ message }) => console.log(String(message.value)),
});`;

export const READ = consumerCode(TOPIC);

export const CODE_STEPS: readonly ProgramStep[] = [
  {
    heading: "Run this code.",
    text: `It sends the message “hello” to the topic “${TOPIC}”. A topic is a named list of messages. The setting acks: -1 means “all”. So the leader acknowledges (confirms) the message once all in-sync replicas have it.`,
    note: `You can also replace the code with one line: producer.send(topic, message). This page has already set its two variables: topic = "${TOPIC}" and message = "hello".`,
    code: SEND,
    check({ acknowledgements, storedWithoutAcks }) {
      const yes = acknowledgements.findLast(({ acks }) => acks === -1);
      if (yes !== undefined)
        return done(`Broker ${yes.broker} acknowledged it. Its offset, or position in the topic, is ${yes.offset}.`);
      const hasSent = acknowledgements.length + storedWithoutAcks > 0;
      return notYet(hasSent ? "This step needs acks: -1. Change it back, and run the code again." : "");
    },
  },
  {
    heading: "Change acks from -1 to 0.",
    text: `With acks: 0, your program does not wait for an acknowledgement. Run it, and see what it prints. In the short form, write producer.send("${TOPIC}", "hello", { acks: 0 }).`,
    check({ storedWithoutAcks, acknowledgements }) {
      if (storedWithoutAcks > 0) return done("The message was stored anyway, but your program cannot know that.");
      return notYet(acknowledgements.length === 0 ? "" : "That message was acknowledged. Set acks to 0.");
    },
  },
  {
    heading: `Send ${MESSAGE_COUNT} messages, and kill the leader meanwhile.`,
    text: "Change acks back to -1, and put “send” in a loop with a short pause. While it runs, press “Kill” next to the leader below.",
    offered: { label: "Write the loop for me", code: SEND_MANY },
    check(account) {
      const { acknowledgements, acknowledgedCount, storedWithoutAcks, survivedElection, failedValues } = account;
      const lastAcks = acknowledgements.at(-1)?.acks ?? (storedWithoutAcks > 0 ? 0 : -1);
      if (lastAcks !== -1) return notYet(`Your code uses acks: ${lastAcks}. Change it back to -1, and run it again.`);
      if (failedValues.length > 0) return notYet(`Not acknowledged: “${failedValues[0]}”. Send it again.`);
      if (acknowledgedCount === 0) return notYet("");
      if (acknowledgedCount < MESSAGE_COUNT)
        return notYet(`${acknowledgedCount} of ${MESSAGE_COUNT} messages are acknowledged with acks: -1.`);
      if (survivedElection === null)
        return notYet(
          missedKillHint(account) ||
            "All are acknowledged, but the leader was not killed in between. Run the code again, and kill the leader while it runs.",
        );
      return done(
        `${acknowledgedCount} messages, all acknowledged. Broker ${survivedElection.leader} became the leader in between.`,
      );
    },
  },
  {
    heading: "Read your messages.",
    text: "A consumer is a program that reads messages. Press “Show consumer code” to put one in the editor, and run it.",
    offered: { label: "Show consumer code", code: READ },
    check: (account) =>
      checkAllRead(account, (all) => `All ${all} messages are there, including those from the first two steps.`),
  },
];

export const CODE_ENDING: Step = {
  heading: "The leader died, and your consumer missed nothing.",
  text: "With acks: -1, each message was replicated before it was acknowledged. With acks: 0, nothing was acknowledged, so your program would not have noticed a loss.",
};
