import assert from "node:assert/strict";
import { execFile } from "node:child_process";
import { join } from "node:path";
import { after, before, test } from "node:test";
import type { LocalCluster } from "../../src/cluster/local-cluster.js";
import { startCluster } from "../support/cluster.js";
import { KafkaTools } from "../support/java.js";
import { repositoryRoot } from "../support/repository.js";

// Compares the image's stand-ins for Kafka's scripts with the real ones.

const CLASSES: Record<string, string> = {
  "kafka-topics": "org.apache.kafka.tools.TopicCommand",
  "kafka-cluster": "org.apache.kafka.tools.ClusterTool",
  "kafka-broker-api-versions": "org.apache.kafka.tools.BrokerApiVersionsCommand",
  "kafka-configs": "org.apache.kafka.tools.ConfigCommand",
};

let cluster: LocalCluster;
let tools: KafkaTools;

before(async () => {
  tools = await KafkaTools.start();
  cluster = await startCluster({ brokers: 1 });
});
after(async () => {
  tools.stop();
  await cluster.stop();
});

const wordsOf = (line: string): string[] => [...line.split(" "), "--bootstrap-server", cluster.bootstrapServers];

function standIn(line: string, input = ""): Promise<{ code: number; output: string }> {
  const program = join(repositoryRoot(), "dist", "lib", "kafka-tools.js");
  return new Promise((resolve) => {
    const child = execFile(process.execPath, [program, ...wordsOf(line)], (error, stdout, stderr) =>
      resolve({ code: Number(error?.code ?? 0), output: error === null ? stdout : stderr }),
    );
    child.stdin?.end(input);
  });
}

async function real(line: string): Promise<{ code: number; output: string }> {
  const [name, ...args] = wordsOf(line);
  const { code, output } = await tools.outcome(CLASSES[name], args);
  // The tool reports the exception with which the test's JVM intercepts its exit.
  return { code, output: output.replace(/^null\nTools\$Ended[\s\S]*/m, "") };
}

/** Runs the line with both, each for its own NAME, and asserts equal outcomes. */
async function assertSame(line: string, normalize = (text: string): string => text): Promise<void> {
  const [ours, theirs] = [await standIn(line.replace("NAME", "ours")), await real(line.replace("NAME", "real"))];
  const shown = ({ code, output }: typeof ours, name: string) =>
    code === 0 ? normalize(output.replaceAll(name, "NAME")).trim() : `exit code ${code}`;
  assert.equal(shown(ours, "ours"), shown(theirs, "real"), line);
}

test("kafka-topics and kafka-configs print what Kafka's tools print, and fail when they fail", async () => {
  const create = "kafka-topics --create --topic NAME --partitions 2 --replication-factor 1 --config retention.ms=60000";
  // The stand-in omits the eligible leader replicas, and sorts the configs.
  const comparable = (text: string): string =>
    text
      .replace(/TopicId: \S+|\tElr: .*/g, "")
      .replace(/(?<=Configs: ).*/, (configs) => configs.split(",").sort().join());
  await assertSame("kafka-topics --describe --topic NAME");
  await assertSame(create);
  await assertSame(create);
  await assertSame(`${create} --if-not-exists`);
  await assertSame("kafka-topics --alter --topic NAME --partitions 3");
  await assertSame(
    "kafka-configs --alter --entity-type topics --entity-name NAME --add-config cleanup.policy=[compact,delete],segment.ms=9000000",
  );
  await assertSame("kafka-topics --describe --topic NAME", comparable);
  await assertSame("kafka-topics --list --topic=NAME.*");
  await assertSame("kafka-topics --delete --topic NAME");
  await assertSame("kafka-topics --delete --topic NAME");
  await assertSame("kafka-topics --delete --topic NAME --if-exists");
  await assertSame(
    "kafka-configs --alter --entity-type users --entity-name NAME --add-config SCRAM-SHA-512=[password=a]",
  );
});

test("kafka-cluster and kafka-broker-api-versions print what Kafka's tools print", async () => {
  await assertSame("kafka-cluster cluster-id");
  await assertSame("kafka-broker-api-versions", (text) => text.split("\n").slice(0, 5).join("\n"));
});

test("the console producer and consumer carry keys", async () => {
  const keys = "--property key.separator=:";
  assert.equal(
    (await standIn(`kafka-console-producer --topic t --property parse.key=true ${keys}`, "a:1\nb:2\n")).code,
    0,
  );
  const read = "kafka-console-consumer --topic t --from-beginning --max-messages 2";
  assert.deepEqual(await standIn(read), { code: 0, output: "1\n2\n" });
  assert.deepEqual(await standIn(`${read} --group g --property print.key=true ${keys}`), {
    code: 0,
    output: "a:1\nb:2\n",
  });
});

test("what is not implemented is refused by name", async () => {
  for (const [line, message] of [
    [
      "kafka-topics --describe --under-replicated-partitions",
      /^kafka-topics: Unsupported option: --under-replicated-partitions\n.*--list/,
    ],
    ["kafka-topics --list --zookeeper a:2181", /does not use ZooKeeper/],
    ["kafka-topics --alter --topic t --config a=b", /--config cannot be used with --alter/],
    [
      "kafka-configs --alter --entity-type users --entity-name a --add-config producer_byte_rate=1",
      /producer_byte_rate is not supported/,
    ],
    ["kafka-console-consumer --topic t --property print.offset=true", /Unsupported property: print.offset/],
    ["kafka-acls --list", /does not have this tool.*\n.*holdfast acl/],
  ] as const) {
    const { code, output } = await standIn(line);
    assert.equal(code, 2, line);
    assert.match(output, message);
  }
});
