import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { test } from "node:test";
import { makeTopic, startCluster, withAdmin } from "../support/cluster.ts";
import { KafkaTools } from "../support/java.ts";
import { repositoryRoot } from "../support/repository.ts";
import { ScriptedStreamsMember, STREAMS_PROPERTIES } from "../support/scripted-streams-member.ts";
import { sendBatches } from "../support/share-tests.ts";

// streams-groups-tool.txt contains commands of kafka-streams-groups.sh and their indented output,
// first for a group with a member, then for one without.

const TOOL = "org.apache.kafka.tools.streams.StreamsGroupCommand";

test("every kafka-streams-groups.sh command prints the same output as it does against Apache Kafka", async (t) => {
  const cluster = await startCluster({ brokers: 1, properties: STREAMS_PROPERTIES });
  t.after(() => cluster.stop());
  const tools = await KafkaTools.start();
  t.after(() => tools.stop());
  /** Returns the lines of the tool's output, without stack traces and addresses. */
  const runTool = async (command: string): Promise<string[]> => {
    const common = ["--bootstrap-server", cluster.bootstrapServers, "--timeout", "60000"];
    const { output } = await tools.outcome(TOOL, [...common, ...command.split(" ")]);
    return output
      .replaceAll(/^(\s+at |\s+\.\.\. |java\.|org\.|Caused by: ).*/gm, "")
      .replaceAll(/127\.0\.0\.1:\d+\s+\(\d\)/g, "COORDINATOR")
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

  await makeTopic(cluster, "t:2:1");
  await sendBatches(cluster, "t", 0, 1);
  const file = readFileSync(join(repositoryRoot(), "test", "interop", "streams-groups-tool.txt"), "utf8");
  const [withMember, withoutMember] = file.trimEnd().split("\n\n");
  await withAdmin(cluster, async (admin) => {
    const member = new ScriptedStreamsMember(admin, "g", "t", "ann");
    await member.untilAssigned("active 0,1 standby -");
    await member.commit(2);
    await replay(withMember);
    await member.heartbeat(-1);
  });
  await replay(withoutMember);
});
