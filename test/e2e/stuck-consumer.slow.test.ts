import assert from "node:assert/strict";
import { test } from "node:test";
import { setTimeout } from "node:timers/promises";
import { Kafka, logLevel } from "kafkajs";
import { GROUP_CAUSES } from "../../src/core/server/applications/group-verdict.ts";
import { read } from "../house/source.ts";
import { engine, until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";

// Follows docs/guide/consumers.md with a consumer whose handler hangs at the third record.

const PAGE = read("docs/guide/consumers.md");
const steps = [...PAGE.matchAll(/```sh\nnpx --no-install holdfast (.*)\n```(?:\s+```text\n([^`]*)```)?/g)].map(
  ([, line, shown = ""]) => ({ words: line.split(" "), shown }),
);

/** Asserts that `output` has the text that the page shows, apart from times and the coordinator. "…" is any text. */
function assertShows(output: string, shown: string): void {
  const generalize = (text: string): string => text.replace(/\d+ s\b|coordinator \d/g, "N");
  for (const part of generalize(shown).split("…")) assert.ok(generalize(output).includes(part.trim()), output);
}

test("the guide finds the record at which a consumer hangs, and skips it", {
  skip: engine === "kafka" && "Apache Kafka does not report stuck groups",
}, async (context) => {
  const cli = await CommandLine.open();
  const cluster = cli.start(["up", "--any-port", "--json", "--no-console", "--topic", "orders:1:3"]);
  const [ready] = await cluster.lines(1);
  const brokers = (JSON.parse(ready) as { bootstrapServers: string }).bootstrapServers.split(",");
  const kafka = new Kafka({ clientId: "billing-app", brokers, logLevel: logLevel.NOTHING });
  // The hanging handler sends no heartbeats, and its session must outlast the test.
  const consumer = kafka.consumer({ groupId: "billing", sessionTimeout: 600_000, maxWaitTimeInMs: 100 });
  const hang = Promise.withResolvers<void>();
  context.after(async () => {
    hang.resolve();
    await consumer.disconnect();
    cluster.child.kill("SIGTERM");
    await cluster.ended;
    await cli.close();
  });
  await cli.out("produce", "orders", "a", "b", "poison", "c", "d");
  await consumer.subscribe({ topic: "orders", fromBeginning: true });
  await consumer.run({
    autoCommit: false,
    eachMessage: async ({ topic, partition, message }) => {
      if (Number(message.offset) >= 2) await hang.promise;
      else await consumer.commitOffsets([{ topic, partition, offset: String(Number(message.offset) + 1) }]);
    },
  });
  const [status, describe, why, consume, reset] = steps;
  // A group counts as stuck only after 15 s, and each poll starts a process.
  const untilReported = (isReported: boolean): Promise<void> =>
    until(`status ${isReported ? "names" : "no longer names"} the group`, 180_000, async () => {
      return (await cli.out(...status.words)).includes("billing") === isReported || setTimeout(2_000, false);
    });
  await untilReported(true);
  for (const { words, shown } of [status, describe, why]) assertShows(await cli.out(...words), shown);
  assert.equal((await cli.out(...consume.words)).trim(), "poison");

  hang.resolve();
  await consumer.disconnect();
  await cli.out(...reset.words);
  assert.equal((await cli.out("consume", "orders", "--group", "billing", "--max-messages", "2")).trim(), "c\nd");
  await untilReported(false);
});

test("the guide has a remedy for every cause that a coordinator reports", () => {
  assert.deepEqual(
    GROUP_CAUSES.filter((cause) => !PAGE.includes(`| \`${cause}\` |`)),
    [],
  );
});
