import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { recordPorts } from "../../src/admin/client/record-ports.ts";
import { RecordSender } from "../../src/admin/records/record-sender.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { makeTopic, startCluster, until, withAdmin } from "../support/cluster.ts";
import { javaClient, KafkaTools } from "../support/java.ts";
import { repositoryRoot } from "../support/repository.ts";

// Tests that kafka-consumer-groups.sh prints the same output as it does against Apache Kafka's
// brokers. consumer-groups-tool.txt contains the commands and their indented output, first for a
// group with a member, then for one without. `--validate-regex` is omitted, because it does not
// contact the brokers.

const TOOL = "org.apache.kafka.tools.consumer.group.ConsumerGroupCommand";
const PARTITIONS = 3;
const RECORDS = 10;

let cluster: LocalCluster;
let tools: KafkaTools;
let folder = "";

before(async () => {
  folder = mkdtempSync(join(tmpdir(), "groups-tool-"));
  writeFileSync(join(folder, "plan.csv"), "t,0,1\nt,2,3\n");
  [cluster, tools] = await Promise.all([startCluster(), KafkaTools.start()]);
  await makeTopic(cluster, `t:${PARTITIONS}:3`);
  await produceRecords("t");
});
after(async () => {
  tools.stop();
  await cluster.stop();
  rmSync(folder, { recursive: true, force: true });
});

/**
 * Returns the lines of the tool's output, without stack traces and with placeholders for ids and
 * addresses.
 */
async function runTool(command: string): Promise<string[]> {
  const words = command.replace("FILE", join(folder, "plan.csv")).split(" ");
  const { output } = await tools.outcome(TOOL, [
    ...["--bootstrap-server", cluster.bootstrapServers, "--timeout", "60000"],
    ...words,
  ]);
  return output
    .replaceAll(/^(\s+at |java\.|Caused by: ).*/gm, "")
    .replaceAll(/127\.0\.0\.1:\d+\s+\(\d\)/g, "COORDINATOR")
    .replaceAll(/\S+(?=\s+\/127\.0\.0\.1)/g, "MEMBER")
    .split("\n")
    .map((line) => line.trim().replaceAll(/\s+/g, " "))
    .filter((line) => line !== "");
}

/** Runs the transcript's commands, and compares their output with the transcript. */
async function replay(transcript: string): Promise<void> {
  const lines: string[] = [];
  for (const command of transcript.split("\n").filter((line) => line.startsWith("--"))) {
    lines.push(command, ...(await runTool(command)).map((line) => `  ${line}`));
  }
  assert.deepEqual(lines, transcript.split("\n"));
}

async function produceRecords(topic: string): Promise<void> {
  await withAdmin(cluster, async (admin) => {
    const sender = new RecordSender(admin, topic, await recordPorts(), 0);
    await sender.open();
    const records = Array.from({ length: RECORDS }, () => ({ key: null, value: Uint8Array.of(48, 32) }));
    for (let partition = 0; partition < PARTITIONS; partition++) await sender.sendTo(partition, records);
  });
}

/** Words that differ between the group protocols, by placeholder. */
const WORDS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  classic: {
    type: "Classic",
    assignor: "range",
    assignorWhenEmpty: "-",
    assignment: "- t:0,1,2 - -",
    epochs: "- -",
  },
  consumer: {
    type: "Consumer",
    assignor: "uniform",
    assignorWhenEmpty: "uniform",
    assignment: "2 t:0,1,2 2 t:0,1,2",
    epochs: "2 2",
  },
};

for (const [protocol, words] of Object.entries(WORDS)) {
  test(`${protocol} protocol: every kafka-consumer-groups.sh command prints the same output as it does against Apache Kafka`, async () => {
    const file = readFileSync(join(repositoryRoot(), "test", "interop", "consumer-groups-tool.txt"), "utf8");
    const text = file.replaceAll(/\{(\w+)\}/g, (_, name) => words[name] ?? protocol);
    const [withMember, withoutMember] = text.trimEnd().split("\n\n");
    const member = await javaClient(["group", cluster.bootstrapServers, "t", "g", protocol]);
    try {
      await until("everything is read and committed", 60_000, async () => {
        const lags = (await runTool("--describe --group g")).map((line) => line.split(" ")[5]);
        return lags.join() === "LAG,0,0,0";
      });
      await replay(withMember);
      const all = await tools.run("org.apache.kafka.tools.GroupsCommand", [
        ...["--bootstrap-server", cluster.bootstrapServers, "--list"],
      ]);
      assert.match(all, new RegExp(`^g\\s+${words.type}\\s+consumer`, "m"));
    } finally {
      await member.leave();
    }
    await replay(withoutMember);
  });
}
