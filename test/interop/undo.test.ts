import assert from "node:assert/strict";
import { join } from "node:path";
import { test } from "node:test";
import { engine, makeTopic, startCluster, until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { KafkaTools } from "../support/java.ts";

const TOOLS = "org.apache.kafka.tools";

test("a topic that Apache Kafka's tool has deleted is restored with every record at its old offset", {
  skip: engine === "kafka" && "Apache Kafka has no undo",
}, async (context) => {
  const [cli, tools] = await Promise.all([CommandLine.open(), KafkaTools.start()]);
  const cluster = await startCluster({ dataDir: join(cli.scratch, "data") });
  context.after(async () => {
    tools.stop();
    await cluster.stopNow();
    await cli.close();
  });
  const server = ["--bootstrap-server", cluster.bootstrapServers];
  const topic = await makeTopic(cluster, "orders:3:3");
  const lines = Array.from({ length: 300 }, (_, at) => `key ${at}\tvalue ${at}\n`).join("");
  const producer = ["--topic", topic, "--compression-codec", "zstd", "--reader-property", "parse.key=true"];
  await tools.run(`${TOOLS}.ConsoleProducer`, [...server, ...producer], lines);
  const consume = async (): Promise<string[]> => {
    const shown = await tools.run(`${TOOLS}.consumer.ConsoleConsumer`, [
      ...[...server, "--topic", topic, "--from-beginning", "--max-messages", "300", "--timeout-ms", "60000"],
      ...["timestamp", "partition", "offset", "key"].flatMap((name) => ["--formatter-property", `print.${name}=true`]),
    ]);
    return shown
      .split("\n")
      .filter((line) => line.includes("Offset:"))
      .sort();
  };
  const before = await consume();
  assert.equal(before.length, 300);

  await tools.run(`${TOOLS}.TopicCommand`, [...server, "--delete", "--topic", topic]);
  // As in Apache Kafka, a strict broker may list the topic for a moment longer.
  await until("the topic is gone", 60_000, async () => {
    const topics = await tools.run(`${TOOLS}.TopicCommand`, [...server, "--list"]);
    return !topics.includes(topic) && /orders +topic deleted/.test(await cli.out("undo", ...server));
  });
  assert.match(await cli.out("undo", "restore", topic, ...server), /Restored orders: 300 offsets in 3 partitions/);
  assert.deepEqual(await consume(), before);
});
