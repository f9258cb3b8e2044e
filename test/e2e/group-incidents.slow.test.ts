import assert from "node:assert/strict";
import { test } from "node:test";
import type { ApplicationReport } from "../../src/admin/applications/incident.ts";
import { makeTopic, startCluster, until } from "../support/cluster.ts";
import { kafkaJs } from "../support/kafkajs.ts";
import { holdfast } from "../support/node-group.ts";

const LIMIT_MS = 120_000;
const TRAFFIC_MS = 500;

test("a consumer that crashes at one record is named in the metrics, in status and by why", async (t) => {
  const cluster = await startCluster({ brokers: 1 });
  await makeTopic(cluster, "orders:1:1");
  const kafka = kafkaJs(cluster.bootstrapServers);
  const producer = kafka.producer();
  const consumer = kafka.consumer({ groupId: "billing", maxWaitTimeInMs: 100, retry: { retries: 2 } });
  await producer.connect();
  const send = (...values: string[]) =>
    producer.send({ topic: "orders", messages: values.map((value) => ({ value })) });
  await send("tea", "jam", "poison");
  let sent: Promise<unknown> = Promise.resolve();
  const traffic = setInterval(() => (sent = sent.then(() => send("tea"))), TRAFFIC_MS);
  let isFixed = false;
  t.after(async () => {
    clearInterval(traffic);
    await sent;
    await Promise.all([consumer.disconnect(), producer.disconnect()]);
    await cluster.stop();
  });
  await consumer.subscribe({ topic: "orders", fromBeginning: true });
  await consumer.run({
    eachMessage: async ({ message }) => assert.ok(isFixed || String(message.value) !== "poison"),
  });
  const untilCounted = (count: number): Promise<void> =>
    until(`the metrics count ${count} crash loops`, LIMIT_MS, async () => {
      const text = await (await fetch(`http://127.0.0.1:${cluster.broker(1).plan.httpPort}/metrics`)).text();
      return text.includes(`holdfast_groups_in_trouble{cause="crash-loop"} ${count}\n`);
    });
  const run = async (...words: string[]): Promise<string> =>
    (await holdfast([...words, "--bootstrap-server", cluster.bootstrapServers])).stdout;
  const incidents = async () => (JSON.parse(await run("status", "--json")).applications as ApplicationReport).incidents;

  await untilCounted(1);
  assert.deepEqual(
    (await incidents()).map(({ cause, group, topics }) => ({ cause, group, topics })),
    [{ cause: "crash-loop", group: "billing", topics: ["orders"] }],
  );
  for (const text of [await run("status"), await run("why", "orders:0@2", "--group", "billing")])
    assert.match(
      text.replace(/\s+/g, " "),
      /Group billing keeps crashing at one record.*--offset 2.*holdfast group reset/,
    );
  isFixed = true;
  await untilCounted(0);
  assert.deepEqual(await incidents(), []);
});
