import assert from "node:assert/strict";
import { after, before, test } from "node:test";
import kafkajs from "kafkajs";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { ConsoleFeed } from "../../src/console/server/feed/feed.ts";
import { Target } from "../../src/console/server/target.ts";
import { Account } from "../../src/learn/lessons/account.ts";
import { PROOF_STEPS } from "../../src/learn/lessons/proof-steps.ts";
import { engine, makeTopic, startCluster, until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";

// The lessons count a message as read once it is fetched and committed. When that happens is up to the client.

const skip = engine !== "holdfast" && "the lessons need the brokers' events";
let cluster: LocalCluster;
let shell: CommandLine;
let target: Target;
let feed: ConsoleFeed;

before(async () => {
  if (skip) return;
  [cluster, shell] = await Promise.all([startCluster({ brokers: 1 }), CommandLine.open()]);
  target = new Target(cluster.bootstrapServers, cluster, false, []);
  feed = new ConsoleFeed(target, true);
});
after(async () => {
  feed?.close();
  await target?.close();
  await shell?.close();
  await cluster?.stopNow();
});

/** Writes five lines to a new topic. Returns a function that waits for the last step's result. */
async function begin(topic: string): Promise<(says: RegExp, isDone?: boolean) => Promise<void>> {
  await makeTopic(cluster, `${topic}:1:1`);
  const account = new Account(topic, null);
  let markers = 0;
  feed.watch(feed.newest, {
    topic,
    partition: 0,
    onEvent: (event) => {
      account.apply(event);
      if (event.kind === "group" && event.detail?.members === 0) markers++;
    },
  });
  assert.ok(await feed.whenConnected(30_000));
  await shell.run(["produce", topic, "--bootstrap-server", cluster.bootstrapServers], "a\nb\nc\nd\ne\n");
  let seen = 0;
  return async (says, isDone = false) => {
    // A consumer leaves its group after its last fetch and commit.
    await until("the consumer has left", 30_000, async () => markers > seen);
    seen = markers;
    const result = PROOF_STEPS[3].check(account);
    assert.match(result.says, says);
    assert.equal(result.isDone, isDone);
  };
}

test("holdfast consume completes the proof only with --from-beginning", { skip }, async () => {
  const expect = await begin("proof");
  const consume = ["consume", "proof", "--bootstrap-server", cluster.bootstrapServers];
  const waiting = shell.start([...consume, "--group", "me"]);
  await until("the consumer commits the end", 30_000, async () =>
    /proof.* 5 /.test((await shell.run(["group", "describe", "me", ...consume.slice(2)])).stdout),
  );
  waiting.child.kill("SIGINT");
  assert.equal((await waiting.ended).stdout, "");
  await expect(/^0 of 5 messages were read\. .* from the beginning\?/);
  await shell.out(...consume, "--group", "few", "--from-beginning", "--max-messages", "3");
  await expect(/^3 of 5 /);
  await shell.out(...consume, "--group", "all", "--from-beginning");
  await expect(/^5 of 5 /, true);
});

test("a kafkajs consumer that crashes has read only what it handled before", { skip }, async () => {
  const expect = await begin("mine");
  const kafka = new kafkajs.Kafka({ brokers: cluster.bootstrapServers.split(","), logLevel: kafkajs.logLevel.NOTHING });
  const consume = async (crashesAt: string): Promise<void> => {
    const retry = { retries: 0, restartOnFailure: async () => false };
    const consumer = kafka.consumer({ groupId: "typo", maxWaitTimeInMs: 100, retry });
    const ended = Promise.withResolvers<unknown>();
    consumer.on(consumer.events.CRASH, ended.resolve);
    consumer.on(consumer.events.END_BATCH_PROCESS, ended.resolve);
    await consumer.subscribe({ topic: "mine", fromBeginning: true });
    await consumer.run({
      eachMessage: async ({ message }) => assert.notEqual(String(message.value), crashesAt),
    });
    await ended.promise;
    await consumer.disconnect();
  };
  await consume("a");
  await expect(/^0 of 5 messages were read\. .* crashed/);
  await consume("c");
  await expect(/^2 of 5 /);
  await consume("");
  await expect(/^5 of 5 /, true);
});
