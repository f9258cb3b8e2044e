import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { RESOURCE_TYPES } from "../../src/admin/configs.ts";
import { fetchRates } from "../../src/admin/reassignments/throttles.ts";
import { describeTopics } from "../../src/admin/topics/topics.ts";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { read } from "../house/source.ts";
import { engine, leaderOf, makeTopic, startCluster, until, untilInSync, withAdmin } from "../support/cluster.ts";
import { KafkaTools, kafkaTool } from "../support/java.ts";

// Runs Apache Kafka's command-line tools. Their output must be the same as when they run against
// Apache Kafka's brokers.

const TOOLS = "org.apache.kafka.tools";
let cluster: LocalCluster;
let tools: KafkaTools;
let folder = "";

before(async () => {
  folder = mkdtempSync(join(tmpdir(), "tools-"));
  [cluster, tools] = await Promise.all([startCluster(), KafkaTools.start()]);
});
after(async () => {
  tools.stop();
  await cluster.stop();
  rmSync(folder, { recursive: true, force: true });
});

function run(tool: string, args: readonly string[], stdin?: string): Promise<string> {
  return tools.run(tool, ["--bootstrap-server", cluster.bootstrapServers, ...args], stdin);
}

/** Writes a JSON file with a plan for one of the tools. Returns its path. */
function file(name: string, content: unknown): string {
  const path = join(folder, name);
  writeFileSync(path, JSON.stringify(content));
  return path;
}

/** Finds the line of `output` that contains JSON and parses it. */
function json<T>(output: string): T {
  const line = output.split("\n").find((each) => each.startsWith("{"));
  assert.ok(line !== undefined, output);
  return JSON.parse(line);
}

test("lines with keys and headers pass unchanged from ConsoleProducer to ConsoleConsumer", async () => {
  const topic = await makeTopic(cluster, "typed:1:3");
  const typed = ["h:1\tone\tfirst line", "h:2\ttwo\tsecond line", "h:3\tthree\tÜmläut"];
  await run(
    `${TOOLS}.ConsoleProducer`,
    [
      ...["--topic", topic, "--compression-codec", "zstd", "--command-property", "acks=all"],
      ...["--reader-property", "parse.key=true", "--reader-property", "parse.headers=true"],
    ],
    `${typed.join("\n")}\n`,
  );
  const shown = await run(`${TOOLS}.consumer.ConsoleConsumer`, [
    ...["--topic", topic, "--from-beginning", "--max-messages", "3", "--timeout-ms", "20000"],
    ...["--formatter-property", "print.key=true", "--formatter-property", "print.headers=true"],
    ...["--formatter-property", "print.offset=true"],
  ]);
  const expected = typed.map((line, offset) => `Offset:${offset}\t${line}`);
  assert.deepEqual(
    shown.split("\n").filter((line) => line.startsWith("Offset:")),
    expected,
  );
});

test("VerifiableConsumer and ConsumerPerformance read all records that VerifiableProducer sends", async () => {
  const topic = await makeTopic(cluster, "verifiable:3:3");
  const produced = await kafkaTool(`${TOOLS}.VerifiableProducer`, [
    ...["--bootstrap-server", cluster.bootstrapServers, "--topic", topic],
    ...["--max-messages", "1000", "--acks", "-1"],
  ]);
  assert.match(produced, /"name":"tool_data".*"sent":1000,"acked":1000|"sent":1000,"acked":1000.*"name":"tool_data"/);
  assert.equal([...produced.matchAll(/"name":"producer_send_success"/g)].length, 1000);
  const consumed = await run(`${TOOLS}.VerifiableConsumer`, [
    ...["--topic", topic, "--group-id", "verifiers", "--max-messages", "1000", "--reset-policy", "earliest"],
  ]);
  const counts = [...consumed.matchAll(/"name":"records_consumed","count":(\d+)/g)].map(([, count]) => Number(count));
  const loose = [...consumed.matchAll(/"count":(\d+)[^{}]*"partitions"/g)].map(([, count]) => Number(count));
  assert.equal(
    [...counts, ...(counts.length === 0 ? loose : [])].reduce((sum, count) => sum + count, 0),
    1000,
    consumed.slice(-2000),
  );
  const performance = await run(`${TOOLS}.ConsumerPerformance`, [
    ...["--topic", topic, "--group", "performers", "--num-records", "1000", "--timeout", "20000", "--hide-header"],
  ]);
  assert.match(performance, /, 1000, /, performance);
});

test("ConfigCommand sets, shows and deletes topic and broker configs", async () => {
  const topic = await makeTopic(cluster, "configured:1:3");
  const configs = (...args: string[]) => run("org.apache.kafka.tools.ConfigCommand", args);
  const ofTopic = ["--entity-type", "topics", "--entity-name", topic];
  await configs("--alter", ...ofTopic, "--add-config", "retention.ms=123456,cleanup.policy=[compact,delete]");
  // Any broker may respond, with the metadata that it has replicated so far.
  const untilShown = (what: (shown: string) => boolean, ...args: string[]) =>
    until(args.join(" "), 60_000, async () => what(await configs("--describe", ...args)));
  const setting = /retention\.ms=123456 sensitive=false synonyms=\{DYNAMIC_TOPIC_CONFIG:retention\.ms=123456/;
  await untilShown((shown) => setting.test(shown) && /cleanup\.policy=compact,delete/.test(shown), ...ofTopic);
  await configs("--alter", ...ofTopic, "--delete-config", "retention.ms");
  await untilShown((shown) => /cleanup\.policy/.test(shown) && !/retention\.ms/.test(shown), ...ofTopic);
  const all = await configs("--describe", "--all", ...ofTopic);
  assert.match(all, /retention\.ms=604800000 .*DEFAULT_CONFIG:log\.retention\.hours=168|retention\.ms=\d+/);
  const rejected = await tools.outcome("org.apache.kafka.tools.ConfigCommand", [
    ...["--bootstrap-server", cluster.bootstrapServers, "--alter", ...ofTopic, "--add-config", "retention.ms=soon"],
  ]);
  assert.notEqual(rejected.code, 0);
  assert.match(rejected.output, /Invalid value soon for configuration retention\.ms/);

  const ofBroker = ["--entity-type", "brokers", "--entity-name", "1"];
  await configs("--alter", ...ofBroker, "--add-config", "log.cleaner.threads=2");
  await untilShown((shown) => /log\.cleaner\.threads=2 .*DYNAMIC_BROKER_CONFIG/.test(shown), ...ofBroker);
  assert.match(await configs("--describe", "--all", ...ofBroker), /^\s+node\.id=1 /m);
  await configs("--alter", ...ofBroker, "--delete-config", "log.cleaner.threads");
  const forAll = ["--entity-type", "brokers", "--entity-default"];
  await configs("--alter", ...forAll, "--add-config", "log.retention.ms=7200000");
  await untilShown((shown) => /log\.retention\.ms=7200000/.test(shown), ...forAll);
  await configs("--alter", ...forAll, "--delete-config", "log.retention.ms");
});

test("DeleteRecordsCommand advances the log start offset, and GetOffsetShell shows it", async () => {
  const topic = await makeTopic(cluster, "shortened:1:3");
  await run(`${TOOLS}.ConsoleProducer`, ["--topic", topic], `${"a line\n".repeat(50)}`);
  const plan = file("delete.json", { version: 1, partitions: [{ topic, partition: 0, offset: 20 }] });
  assert.match(
    await run(`${TOOLS}.DeleteRecordsCommand`, ["--offset-json-file", plan]),
    /partition: shortened-0\tlow_watermark: 20/,
  );
  const offsets = (time: string) => run(`${TOOLS}.GetOffsetShell`, ["--topic", topic, "--time", time]);
  assert.match(await offsets("earliest"), /^shortened:0:20$/m);
  assert.match(await offsets("latest"), /^shortened:0:50$/m);
});

test("a protected topic rejects the deletions and shorter retentions of Kafka's tools", {
  skip: engine !== "holdfast" && "only Holdfast protects topics",
}, async () => {
  const topic = await makeTopic(cluster, "guarded:1:3");
  await run(`${TOOLS}.ConsoleProducer`, ["--topic", topic], "a line\n");
  const brokers = ["--bootstrap-server", cluster.bootstrapServers];
  const ofTopic = ["--alter", "--entity-type", "topics", "--entity-name", topic];
  const ofBrokers = ["--alter", "--entity-type", "brokers", "--entity-default", "--add-config", "log.retention.ms=60"];
  const controller = ["--bootstrap-controller", `127.0.0.1:${cluster.brokers[0].plan.controllerPort}`];
  await run("org.apache.kafka.tools.ConfigCommand", [...ofTopic, "--add-config", "holdfast.protected=true"]);
  // A strict broker learns of the protection a moment later.
  for (const broker of cluster.brokers)
    await until("each broker knows the protection", 30_000, async () => {
      const request = {
        resources: [{ resourceType: RESOURCE_TYPES.topic, resourceName: topic, configurationKeys: null }],
      };
      const { results } = await withAdmin(cluster, async (admin) =>
        (await admin.broker(broker.plan.id)).call(Apis.DescribeConfigs, request),
      );
      return results[0].configs.some(({ name, value }) => name === "holdfast.protected" && value === "true");
    });
  for (const [tool, ...args] of [
    [`${TOOLS}.TopicCommand`, ...brokers, "--delete", "--topic", topic],
    ["org.apache.kafka.tools.ConfigCommand", ...brokers, ...ofTopic, "--add-config", "retention.ms=60"],
    ["org.apache.kafka.tools.ConfigCommand", ...brokers, ...ofTopic, "--delete-config", "holdfast.protected"],
    ["org.apache.kafka.tools.ConfigCommand", ...brokers, ...ofBrokers],
    ["org.apache.kafka.tools.ConfigCommand", ...controller, ...ofBrokers],
  ]) {
    const { code, output } = await tools.outcome(tool, args);
    assert.notEqual(code, 0, output);
    assert.match(output, /Topic guarded is protected.*holdfast\.protected=false/);
  }
  const plan = file("guarded.json", { version: 1, partitions: [{ topic, partition: 0, offset: -1 }] });
  const { output } = await tools.outcome(`${TOOLS}.DeleteRecordsCommand`, [...brokers, "--offset-json-file", plan]);
  assert.match(output, /PolicyViolationException/);
  assert.match(await run(`${TOOLS}.GetOffsetShell`, ["--topic", topic, "--time", "earliest"]), /^guarded:0:0$/m);
  await run("org.apache.kafka.tools.ConfigCommand", [...ofTopic, "--add-config", "holdfast.protected=false"]);
  await run(`${TOOLS}.TopicCommand`, ["--delete", "--topic", topic]);
});

test("LeaderElectionCommand elects a partition's preferred leader", async () => {
  const topic = await makeTopic(cluster, "elected:1:3");
  const preferred = await leaderOf(cluster, topic);
  await cluster.broker(preferred).kill();
  // A different leader in the metadata does not prove an election, because followers name
  // themselves as the leader while there is no controller.
  await until("the killed broker has left the ISR", 60_000, async () => {
    const [{ partitions }] = await withAdmin(cluster, (admin) => describeTopics(admin, [topic]));
    return !partitions[0].isr.includes(preferred);
  });
  await cluster.restart(preferred);
  await untilInSync(cluster, topic);
  const elect = () =>
    run(`${TOOLS}.LeaderElectionCommand`, [...["--election-type", "preferred", "--topic", topic, "--partition", "0"]]);
  assert.match(await elect(), /Successfully completed leader election \(PREFERRED\) for partitions elected-0/);
  assert.equal(await leaderOf(cluster, topic), preferred);
  assert.match(await elect(), /Valid replica already elected for partitions elected-0/);
});

test("LogDirsCommand shows each broker's replicas and their sizes", async () => {
  const topic = await makeTopic(cluster, "sized:2:3");
  await run(`${TOOLS}.ConsoleProducer`, ["--topic", topic], `${"a line\n".repeat(10)}`);
  const output = await run(`${TOOLS}.LogDirsCommand`, ["--describe", "--topic-list", topic, "--broker-list", "1,2,3"]);
  const { brokers } = json<{
    brokers: {
      broker: number;
      logDirs: { error: string | null; partitions: { partition: string; size: number; isFuture: boolean }[] }[];
    }[];
  }>(output);
  assert.deepEqual(brokers.map(({ broker }) => broker).sort(), [1, 2, 3]);
  for (const { logDirs } of brokers) {
    const replicas = logDirs.flatMap(({ partitions }) => partitions);
    assert.deepEqual(replicas.map(({ partition }) => partition).sort(), ["sized-0", "sized-1"]);
    assert.ok(replicas.some(({ size }) => size > 0));
    assert.ok(logDirs.every(({ error }) => error === null));
  }
});

test("ReassignPartitionsCommand throttles a move, changes its rate and removes the throttle", async () => {
  const topic = await makeTopic(cluster, "throttled:1:2");
  await run(`${TOOLS}.ConsoleProducer`, ["--topic", topic], `${"x".repeat(600_000)}\n`.repeat(8));
  const plan = file("throttled.json", { version: 1, partitions: [{ topic, partition: 0, replicas: [1, 2, 3] }] });
  const reassign = (...args: string[]) =>
    run(`${TOOLS}.reassign.ReassignPartitionsCommand`, ["--reassignment-json-file", plan, ...args]);
  assert.match(await reassign("--execute", "--throttle", "1024"), /throttle limit was set to 1024 B\/s/);
  await until("all brokers have the rate", 30_000, async () => (await withAdmin(cluster, fetchRates)).length === 3);
  assert.match(await reassign("--verify"), /throttled-0 is still in progress/);
  await reassign("--execute", "--additional", "--throttle", "100000000");
  await until("the move is complete", 60_000, async () =>
    /Clearing topic-level throttles/.test(await reassign("--verify")),
  );
  await until("no broker has a rate", 30_000, async () => (await withAdmin(cluster, fetchRates)).length === 0);
});

test("ReassignPartitionsCommand reassigns a partition and reports completion", async () => {
  const topic = await makeTopic(cluster, "moved:1:2");
  await run(`${TOOLS}.ConsoleProducer`, ["--topic", topic], `${"a line\n".repeat(10)}`);
  const command = `${TOOLS}.reassign.ReassignPartitionsCommand`;
  const before = await run(`${TOOLS}.TopicCommand`, ["--describe", "--topic", topic]);
  const replicas = (/Replicas: ([\d,]+)/.exec(before)?.[1] ?? "").split(",").map(Number);
  const absent = [1, 2, 3].find((id) => !replicas.includes(id)) as number;
  const target = [absent, replicas[0]];
  const plan = file("move.json", { version: 1, partitions: [{ topic, partition: 0, replicas: target }] });
  assert.match(
    await run(command, ["--reassignment-json-file", plan, "--execute"]),
    /Successfully started partition reassignment for moved-0/,
  );
  await until("the move is complete", 60_000, async () => {
    return /Reassignment of partition moved-0 is completed/.test(
      await run(command, ["--reassignment-json-file", plan, "--verify"]),
    );
  });
  assert.match(await run(command, ["--list"]), /No partition reassignments found/);
  assert.match(
    await run(`${TOOLS}.TopicCommand`, ["--describe", "--topic", topic]),
    new RegExp(`Replicas: ${target.join(",")}\\s`),
  );
});

test("ClusterTool, FeatureCommand and BrokerApiVersionsCommand describe the cluster", async () => {
  const id = await tools.run(`${TOOLS}.ClusterTool`, ["cluster-id", "--bootstrap-server", cluster.bootstrapServers]);
  assert.match(id, new RegExp(`Cluster ID: ${cluster.plan.clusterId}`));
  const features = await run(`${TOOLS}.FeatureCommand`, ["describe"]);
  assert.match(features, /Feature: metadata\.version\s+SupportedMinVersion: \S+\s+SupportedMaxVersion: \S+\s/);
  assert.match(features, /Feature: kraft\.version\s/);
  const versions = await run(`${TOOLS}.BrokerApiVersionsCommand`, []);
  for (const id of [1, 2, 3]) assert.match(versions, new RegExp(`\\(id: ${id} rack: `));
  assert.match(versions, /Produce\(0\): \d+ to \d+ \[usable: \d+\]/);
});

test("DumpLogSegments --offsets-decoder reads the coordinators' records", async () => {
  const topic = await makeTopic(cluster, "decoded:1:3");
  await run(`${TOOLS}.ConsoleProducer`, ["--topic", topic], `${"a line\n".repeat(5)}`);
  await run(`${TOOLS}.consumer.ConsoleConsumer`, [
    ...["--topic", topic, "--group", "decoded-group", "--from-beginning", "--max-messages", "5"],
  ]);
  // The group's records are in partition abs(hash) % 50. The tool can read the file even while a
  // broker is writing to it.
  let hash = 0;
  for (const char of "decoded-group") hash = (Math.imul(31, hash) + char.charCodeAt(0)) | 0;
  const log = `__consumer_offsets-${Math.abs(hash) % 50}/00000000000000000000.log`;
  await until("the records are on the disk", 60_000, async () => {
    const output = await tools.run(`${TOOLS}.DumpLogSegments`, [
      ...["--offsets-decoder", "--files", join(cluster.broker(1).plan.dataDir, log)],
    ]);
    return (
      /"type":"1","data":\{"group":"decoded-group","topic":"decoded","partition":0\}.*"offset":5/.test(output) &&
      /"type":"2","data":\{"group":"decoded-group"\}.*"protocolType":"consumer"/.test(output)
    );
  });
});

for (const guide of ["upgrade", "troubleshooting"]) {
  test(`the kafka-features.sh command in ${guide}.md raises the feature's level`, async () => {
    const command = /^kafka-features\.sh --bootstrap-server \S+ (.* (\S+)=(\d+))$/m.exec(
      read(`docs/guide/${guide}.md`),
    );
    assert.ok(command !== null, `${guide}.md has no such command`);
    const [, args, feature, level] = command;
    const untilLevel = (wanted: string) =>
      until(`${feature} is ${wanted}`, 60_000, async () => {
        const features = await run(`${TOOLS}.FeatureCommand`, ["describe"]);
        return new RegExp(`Feature: ${feature}\\s.*FinalizedVersionLevel: ${wanted}\\s`).test(features);
      });
    // A cluster created by an earlier release has level 0.
    await run(`${TOOLS}.FeatureCommand`, ["downgrade", "--feature", `${feature}=0`]);
    await untilLevel("0");
    await run(`${TOOLS}.FeatureCommand`, args.split(" "));
    await untilLevel(level);
  });
}
