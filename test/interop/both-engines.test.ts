import assert from "node:assert/strict";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { after, afterEach, before, describe, type TestContext, test } from "node:test";
import { Admin } from "../../src/admin/admin.ts";
import { describeGroup } from "../../src/admin/groups/group-description.ts";
import { callCoordinator } from "../../src/admin/groups/groups.ts";
import { fetchStopObstacles } from "../../src/admin/safe-to-stop.ts";
import { clusterStatus } from "../../src/admin/status.ts";
import { describeTopics } from "../../src/admin/topics/topics.ts";
import { clusterDefaults } from "../../src/cluster/cluster-defaults.ts";
import type { EngineName } from "../../src/cluster/engine.ts";
import { KAFKA_VERSION } from "../../src/cluster/engines/kafka-version.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { makeTopic, until, untilInSync, untilServing, withAdmin } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import type { ExchangeClient } from "../support/exchange-client.ts";
import { assertExactlyOnceInOrder } from "../support/history.ts";
import { javaClient, KafkaTools } from "../support/java.ts";
import { type FreePorts, freePorts, NodeGroup, type NodeSpec } from "../support/node-group.ts";
import { PREVIOUS_KAFKA_VERSION } from "../support/previous-kafka.ts";
import { ScriptedStreamsMember, STREAMS_PROPERTIES } from "../support/scripted-streams-member.ts";
import { SHARE_PROPERTIES } from "../support/share-tests.ts";
import { unlessAllVariants } from "../support/variants.ts";
import { Workload } from "../support/workload.ts";

// Tests a cluster of Holdfast and Apache Kafka nodes. Both engines start from the same
// server.properties, and each opens directories that the other has formatted. The nodes vote, lead
// and replicate together.

const COMMON = {
  "controller.listener.names": "CONTROLLER",
  "listener.security.protocol.map": "CONTROLLER:PLAINTEXT,PLAINTEXT:PLAINTEXT",
  "default.replication.factor": "3",
  "min.insync.replicas": "2",
  "offsets.topic.replication.factor": "3",
  "broker.session.timeout.ms": "4000",
  "broker.heartbeat.interval.ms": "500",
  // These configs are from Apache Kafka's sample file.
  "num.network.threads": "3",
  "num.io.threads": "8",
  "log.retention.hours": "168",
};
let tools: KafkaTools;
let group: NodeGroup | null = null;
const clients: ExchangeClient[] = [];

before(async () => {
  tools = await KafkaTools.start();
});
after(() => tools.stop());
afterEach(async () => {
  for (const client of clients) client.stop();
  await group?.end();
  group = null;
});

function combinedNode(id: number, ports: FreePorts): NodeSpec {
  const port = ports.brokers[id - 1];
  return {
    id,
    port,
    properties: {
      ...COMMON,
      "process.roles": "broker,controller",
      "controller.quorum.voters": ports.controllers.map((each, index) => `${index + 1}@127.0.0.1:${each}`).join(","),
      listeners: `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${ports.controllers[id - 1]}`,
    },
  };
}

/** Returns the configuration of controller 100 and two brokers. */
function separateNodes(ports: FreePorts, engines: ReadonlyMap<number, EngineName>): NodeSpec[] {
  const common = { ...COMMON, "controller.quorum.voters": `100@127.0.0.1:${ports.controllers[2]}` };
  const controller = {
    ...common,
    "process.roles": "controller",
    listeners: `CONTROLLER://127.0.0.1:${ports.controllers[2]}`,
  };
  const brokers = [1, 2].map((id) => ({
    id,
    port: ports.brokers[id - 1],
    engine: engines.get(id),
    properties: { ...common, "process.roles": "broker", listeners: `PLAINTEXT://127.0.0.1:${ports.brokers[id - 1]}` },
  }));
  return [{ id: 100, port: ports.controllers[2], engine: engines.get(100), properties: controller }, ...brokers];
}

function formatWithKafka(nodes: NodeGroup, id: number, ...options: string[]): Promise<string> {
  const { configFile } = nodes.node(id).plan;
  return tools.run("kafka.tools.StorageTool", ["format", "-t", nodes.clusterId, "-c", configFile, ...options]);
}

test("each node of a cluster with a separate controller can switch engines and keep its files and directories", async () => {
  const engines = new Map<number, EngineName>([
    [100, "kafka"],
    [1, "holdfast"],
    [2, "kafka"],
  ]);
  const nodes = await NodeGroup.make(separateNodes(await freePorts(3), engines));
  group = nodes;
  await nodes.format(100);
  await formatWithKafka(nodes, 1);
  await nodes.format(2);
  await nodes.start();
  await untilServing(nodes, 120_000);
  const topic = await makeTopic(nodes, "apart:2:2");
  const before = await Workload.start(nodes, topic, 2, 200);
  await before.progress(50);
  await before.stop();
  await before.verify();
  await Promise.all([nodes.node(1).stop(30_000), nodes.node(2).stop(30_000)]);
  await nodes.node(100).stop(30_000);

  for (const [id, engine] of engines) await nodes.setEngine(id, engine === "kafka" ? "holdfast" : "kafka");
  await nodes.start();
  await untilServing(nodes, 120_000);
  await untilInSync(nodes, topic);
  await before.verify();
  const { ackAfter, warnings } = await withAdmin(nodes, clusterStatus);
  assert.deepEqual([ackAfter, warnings.length], ["write", 1], "a cluster that began on Apache Kafka keeps its setting");
  await until("a node of the mixed cluster can stop", 60_000, async () => {
    return (await withAdmin(nodes, (admin) => fetchStopObstacles(admin, true))).length === 0;
  });
  const later = await Workload.start(nodes, await makeTopic(nodes, "later:2:2"), 2, 200);
  await later.progress(50);
  await later.stop();
  await later.verify();
});

async function shareGroupTravels(release: string): Promise<void> {
  const ports = await freePorts(1);
  const spec = combinedNode(1, ports);
  const properties = { ...spec.properties, ...clusterDefaults(1), ...SHARE_PROPERTIES };
  const nodes = await NodeGroup.make([{ ...spec, properties }]);
  group = nodes;
  await nodes.format(1);
  await nodes.start();
  await untilServing(nodes, 120_000);
  const topic = await makeTopic(nodes, "queue:1:1");
  const line = await CommandLine.open();
  const holdfast = (...args: string[]) => line.out(...args, "--bootstrap-server", nodes.bootstrapServers);
  const consume = (...args: string[]) => holdfast("consume", topic, "--share", "workers", "--from-beginning", ...args);
  const switchTo = async (engine: EngineName): Promise<void> => {
    await nodes.node(1).stop(30_000);
    await nodes.setEngine(1, engine, release);
    await nodes.start();
    await untilServing(nodes, 120_000);
  };
  try {
    await holdfast("produce", topic, ..."abcdef");
    assert.equal(await consume("--max-messages", "2"), "a\nb\n");
    await switchTo("kafka");
    assert.equal(await consume("--max-messages", "2"), "c\nd\n");
    assert.match(await holdfast("why", `${topic}:0@3`, "--group", "workers"), /delivered once, then accepted/);
    await switchTo("holdfast");
    assert.equal(await consume(), "e\nf\n");
  } finally {
    await line.close();
  }
}

async function streamsGroupTravels(release: string, t: TestContext): Promise<void> {
  const spec = combinedNode(1, await freePorts(1));
  const own = { "offsets.topic.num.partitions": "1", "group.streams.num.standby.replicas": "1" };
  const properties = { ...spec.properties, ...clusterDefaults(1), ...STREAMS_PROPERTIES, ...own };
  const nodes = await NodeGroup.make([{ ...spec, properties }]);
  group = nodes;
  await nodes.format(1);
  await nodes.start();
  await untilServing(nodes, 120_000);
  const topic = await makeTopic(nodes, "lines:2:1");
  let admin = await Admin.connect(nodes.bootstrapServers);
  t.after(() => admin.close());
  const [ann, bob, cat] = ["ann", "bob", "cat"].map((id) => new ScriptedStreamsMember(admin, "count", topic, id));
  const switchTo = async (engine: EngineName): Promise<void> => {
    const before = await describeGroup(admin, "count");
    admin.close();
    await nodes.node(1).stop(30_000);
    await nodes.setEngine(1, engine, release);
    await nodes.start();
    await untilServing(nodes, 120_000);
    admin = await Admin.connect(nodes.bootstrapServers);
    for (const member of [ann, bob, cat]) member.admin = admin;
    const now = await describeGroup(admin, "count");
    const byId = ({ members }: typeof now) => members.toSorted((a, b) => a.memberId.localeCompare(b.memberId));
    assert.deepEqual({ ...now, members: byId(now) }, { ...before, members: byId(before) });
  };
  // Apache Kafka's coordinator fails to load tombstones that are in the wrong order.
  const gone = new ScriptedStreamsMember(admin, "gone", topic, "dan");
  await gone.heartbeat();
  await gone.heartbeat(-1);
  await callCoordinator(admin, "gone", async (link) => {
    const { results } = await link.call(Apis.DeleteGroups, { groupsNames: ["gone"] });
    return { errorCode: results[0].errorCode, result: null };
  });

  await ann.untilAssigned("active 0,1 standby -");
  const firstEpoch = ann.epoch;
  await bob.heartbeat();
  assert.equal(await ann.heartbeat(), "active 0 standby -");
  assert.equal(await ann.commit(1), "NONE");
  await switchTo("kafka");
  assert.equal(await bob.heartbeat(), "active - standby 0", "ann has not confirmed its revocation");
  await ann.untilAssigned("active 0 standby 1");
  await bob.untilAssigned("active 1 standby 0");
  assert.equal(await ann.commit(2, firstEpoch), "NONE");
  await cat.heartbeat();
  await cat.heartbeat(-1);
  await switchTo("holdfast");
  assert.equal(await ann.heartbeat(), "active 0 standby 1");
  assert.equal(await ann.commit(3, firstEpoch), "NONE");
  await ann.heartbeat(-1);
  await bob.untilAssigned("active 0,1 standby -");
  assert.equal(await cat.heartbeat(0), "active - standby 0");
}

async function mixedClusterSurvives(release: string): Promise<void> {
  const ports = await freePorts(3);
  const nodes = await NodeGroup.make([1, 2, 3].map((id) => combinedNode(id, ports)));
  group = nodes;
  await nodes.format(1);
  await formatWithKafka(nodes, 2, "--release-version", release);
  await nodes.format(3);
  await nodes.start();
  await untilServing(nodes, 120_000);
  const topic = await makeTopic(nodes, "mixed:3:3");
  const count = 6000;
  const client = async (...words: string[]): Promise<ExchangeClient> => {
    const [verb, ...rest] = words;
    const started = await javaClient([verb, nodes.bootstrapServers, topic, "3", String(count), ...rest]);
    clients.push(started);
    return started;
  };
  const producer = await client("produce", "200", "lz4", "400");
  await producer.untilAcknowledged(count / 10);
  await nodes.node(3).stop(30_000);
  await nodes.setEngine(3, "kafka", release);
  await nodes.node(3).start();
  await untilInSync(nodes, topic);
  const { controller } = await withAdmin(nodes, clusterStatus);
  const victim = controller === 1 ? 1 : 2;
  await nodes.node(victim).kill();
  await producer.untilAcknowledged(Math.min(count, producer.acknowledged.length + count / 10));
  await nodes.node(victim).start();
  await untilInSync(nodes, topic);
  await upgradeToDynamicQuorum(nodes);
  const seen = await Promise.all([1, 2, 3].map((id) => describeTopicBy(nodes, id, topic)));
  assert.deepEqual(seen[1], seen[0]);
  assert.deepEqual(seen[2], seen[0]);
  // Records that all three nodes have are committed. Later ones may be replaced by the next leader.
  const before = await Promise.all([1, 2, 3].map((id) => metadataLog(nodes, id)));
  const shared = Math.min(...before.map((log) => log.length));
  await nodes.node(3).kill();
  await producer.ended;
  assert.deepEqual(producer.complaints, []);
  const reader = await client("read");
  await reader.ended;
  assert.deepEqual(reader.complaints, []);
  assertExactlyOnceInOrder(producer.acknowledged, reader.read, count, 3);
  await Promise.all([nodes.node(1).kill(), nodes.node(2).kill()]);
  const logs = await Promise.all([1, 2, 3].map((id) => metadataLog(nodes, id)));
  assert.ok(shared > 5000, `${shared} bytes of the metadata log are on all nodes`);
  for (const log of logs)
    assert.ok(log.subarray(0, shared).equals(logs[0].subarray(0, shared)), "metadata logs are identical");
}

for (const release of [KAFKA_VERSION, PREVIOUS_KAFKA_VERSION]) {
  describe(`with Apache Kafka ${release}`, { skip: unlessAllVariants }, () => {
    test("a share group keeps its progress when its node switches engines and back", () => shareGroupTravels(release));
    test("a streams group keeps its members, tasks and offsets when its node switches engines and back", (t) =>
      streamsGroupTravels(release, t));
    test("a cluster in which one of three nodes switches engines under load survives the loss of a node of either engine", () =>
      mixedClusterSurvives(release));
  });
}

/**
 * Upgrades to kraft.version 1 with Apache Kafka's tool, which records the static quorum's voters
 * with their directory ids.
 */
async function upgradeToDynamicQuorum(nodes: NodeGroup): Promise<void> {
  const address = ["--bootstrap-server", nodes.bootstrapServers];
  const upgrade = [...address, "upgrade", "--feature", "kraft.version=1"];
  await until("the quorum is dynamic", 60_000, async () => {
    const { code, output } = await tools.outcome("org.apache.kafka.tools.FeatureCommand", upgrade);
    assert.equal(code, 0, output);
    return true;
  });
  const status = [...address, "describe", "--status"];
  const shown = await tools.run("org.apache.kafka.tools.MetadataQuorumCommand", status);
  for (const { plan } of nodes.nodes) {
    const properties = await readFile(join(plan.dataDir, "meta.properties"), "utf8");
    const directory = /^directory\.id=(.*)$/m.exec(properties)?.[1];
    assert.ok(shown.includes(`"id": ${plan.id}, "directoryId": "${directory}"`), shown);
  }
}

/** Returns the topic's id and replicas according to the metadata of one broker. */
async function describeTopicBy(nodes: NodeGroup, id: number, topic: string): Promise<unknown> {
  const only = { brokers: [nodes.node(id)], bootstrapServers: "", plan: nodes.plan };
  const [{ topicId, partitions }] = await withAdmin(only, (admin) => describeTopics(admin, [topic]));
  return { topicId, partitions: partitions.map(({ partition, replicas }) => ({ partition, replicas })) };
}

function metadataLog(nodes: NodeGroup, id: number): Promise<Buffer> {
  return readFile(join(nodes.node(id).plan.dataDir, "__cluster_metadata-0", "00000000000000000000.log"));
}
