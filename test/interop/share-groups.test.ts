import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { makeTopic, until } from "../support/cluster.ts";
import { javaClient, javaClients, KafkaTools } from "../support/java.ts";
import { repositoryRoot } from "../support/repository.ts";
import { sendBatches, startAtEarliest, testShareConsumers } from "../support/share-tests.ts";
import { unlessAllVariants } from "../support/variants.ts";

// Tests Apache Kafka's share consumer and kafka-share-groups.sh. share-groups-tool.txt contains the
// tool's commands and their indented output, first for a group with a member, then for one without.

const TOOL = "org.apache.kafka.tools.consumer.group.ShareGroupCommand";

const clusterOf = testShareConsumers("java", javaClients, unlessAllVariants);

test("every kafka-share-groups.sh command prints the same output as it does against Apache Kafka", {
  skip: unlessAllVariants,
}, async (t) => {
  const cluster = clusterOf();
  const tools = await KafkaTools.start();
  t.after(() => tools.stop());
  /** Returns the lines of the tool's output that concern group g, without stack traces, ids, addresses and epochs. */
  const runTool = async (command: string): Promise<string[]> => {
    const common = ["--bootstrap-server", cluster.bootstrapServers, "--timeout", "60000"];
    const { output } = await tools.outcome(TOOL, [...common, ...command.split(" ")]);
    return output
      .replaceAll(/^(\s+at |java\.|org\.|Caused by: |workers|survivors).*/gm, "")
      .replaceAll(/127\.0\.0\.1:\d+\s+\(\d\)/g, "COORDINATOR")
      .replaceAll(/\S+(?=\s+\/127\.0\.0\.1)/g, "MEMBER")
      .split("\n")
      .map((line) => line.trim().replaceAll(/\s+/g, " "))
      .filter((line) => line !== "");
  };
  const replay = async (transcript: string): Promise<void> => {
    const lines: string[] = [];
    for (const command of transcript.split("\n").filter((line) => line.startsWith("--")))
      lines.push(command, ...(await runTool(command)).map((line) => `  ${line}`));
    assert.deepEqual(lines, transcript.split("\n"));
  };

  await makeTopic(cluster, "t:2:3");
  await startAtEarliest(cluster, "g");
  // With a second batch, the stored start offset would depend on when the client acknowledges the first.
  for (const partition of [0, 1]) await sendBatches(cluster, "t", partition, 1);
  const file = readFileSync(join(repositoryRoot(), "test", "interop", "share-groups-tool.txt"), "utf8");
  const [withMember, withoutMember] = file.trimEnd().split("\n\n");
  const member = await javaClient(["share", cluster.bootstrapServers, "t", "g", "accept"]);
  try {
    await until("all records are accepted", 120_000, async () => member.acknowledged.length === 10);
    await replay(withMember);
  } finally {
    await member.leave();
  }
  await replay(withoutMember);
});
