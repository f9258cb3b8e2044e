import assert from "node:assert/strict";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, before, test } from "node:test";
import kafkajs from "kafkajs";
import { banner } from "../../src/cli/launch/banner.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { makeTopic, startCluster } from "../support/cluster.ts";
import { KafkaTools } from "../support/java.ts";
import { type PrintedSettings, printedSettings } from "../support/printed-settings.ts";

// Tests clients with the settings that `holdfast up --secure` prints.

const LINES = ["one", "two", "three"];
let cluster: LocalCluster;
let settings: PrintedSettings;
let tools: KafkaTools;

before(async () => {
  cluster = await startCluster({ secure: true });
  settings = printedSettings(banner(cluster, null, 0));
  tools = await KafkaTools.start();
});
after(async () => {
  tools.stop();
  await cluster.stop();
});

test("Java: a client produces and consumes with the printed settings", async () => {
  const topic = await makeTopic(cluster, "java:1:3");
  const common = ["--bootstrap-server", cluster.bootstrapServers, "--topic", topic];
  const file = join(cluster.plan.directory, "pasted.properties");
  await writeFile(file, settings.java);
  const config = ["--command-config", file];
  await tools.run("org.apache.kafka.tools.ConsoleProducer", [...common, ...config], `${LINES.join("\n")}\n`);
  const reading = [...common, ...config, "--from-beginning", "--max-messages", String(LINES.length)];
  const read = await tools.run("org.apache.kafka.tools.consumer.ConsoleConsumer", reading);
  // The tool also prints other lines, which are ignored.
  const lines = read.split("\n").filter((line) => LINES.includes(line));
  assert.deepEqual(lines, LINES);
});

test("kafkajs: a client produces and consumes with the printed settings", async () => {
  const topic = await makeTopic(cluster, "kafkajs:1:3");
  const kafka = new kafkajs.Kafka({
    brokers: cluster.bootstrapServers.split(","),
    logLevel: kafkajs.logLevel.NOTHING,
    ...settings.kafkajs,
  });
  const producer = kafka.producer();
  await producer.connect();
  await producer.send({ topic, messages: LINES.map((value) => ({ value })) });
  await producer.disconnect();
  const consumer = kafka.consumer({ groupId: "secured" });
  await consumer.connect();
  await consumer.subscribe({ topic, fromBeginning: true });
  const read: string[] = [];
  await new Promise<void>((resolve, reject) => {
    const eachMessage = async ({ message }: { message: { value: Buffer | null } }): Promise<void> => {
      read.push(String(message.value));
      if (read.length === LINES.length) resolve();
    };
    consumer.run({ eachMessage }).catch(reject);
  });
  await consumer.disconnect();
  assert.deepEqual(read, LINES);
});
