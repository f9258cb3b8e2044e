import assert from "node:assert/strict";
import { readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { newUuid } from "../../src/cluster/engines/meta-properties.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { ErrorCode } from "../../src/core/protocol/errors.ts";
import { engine, makeTopic, until, untilInSync, untilServing, withAdmin } from "../support/cluster.ts";
import { freePorts, NodeGroup, type NodeSpec } from "../support/node-group.ts";
import { produceOnce } from "../support/produce-once.ts";
import { readAll, Workload } from "../support/workload.ts";

// Tests three controllers and three brokers in separate processes. The dynamic quorum is formatted
// with the same command that operators use.

const skip = engine === "holdfast" ? false : "needs Holdfast's own commands";
const CONTROLLERS = [101, 102, 103];
const BROKERS = [1, 2, 3];
let group: NodeGroup;

before(async () => {
  if (skip !== false) return;
  const ports = await freePorts(3);
  const common = {
    "controller.quorum.bootstrap.servers": ports.controllers.map((port) => `127.0.0.1:${port}`).join(","),
    "controller.listener.names": "CONTROLLER",
    "default.replication.factor": "3",
    "min.insync.replicas": "2",
    "broker.session.timeout.ms": "4000",
    "broker.heartbeat.interval.ms": "500",
  };
  const controllers = CONTROLLERS.map(
    (id, index): NodeSpec => ({
      id,
      port: ports.controllers[index],
      properties: {
        ...common,
        "process.roles": "controller",
        "controller.quorum.auto.join.enable": "true",
        listeners: `CONTROLLER://127.0.0.1:${ports.controllers[index]}`,
      },
    }),
  );
  const brokers = BROKERS.map(
    (id, index): NodeSpec => ({
      id,
      port: ports.brokers[index],
      properties: { ...common, "process.roles": "broker", listeners: `PLAINTEXT://127.0.0.1:${ports.brokers[index]}` },
    }),
  );
  group = await NodeGroup.make([...controllers, ...brokers]);
  const voters = controllers.map(({ id, port }) => `${id}@127.0.0.1:${port}:${newUuid()}`).join(",");
  await Promise.all(group.nodes.map(({ plan }) => group.format(plan.id, "--initial-controllers", voters)));
  await group.start();
  await untilServing(group, 60_000);
});
after(() => group?.end());

interface Quorum {
  readonly leader: number;
  /** Each voter as `ID DIRECTORY`, sorted by id. */
  readonly voters: readonly string[];
}

async function describeQuorum(nodes = group): Promise<Quorum> {
  return withAdmin(nodes, async (admin) => {
    const topics = [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0 }] }];
    const response = await (await admin.any()).call(Apis.DescribeQuorum, { topics });
    const [{ errorCode, leaderId, currentVoters }] = response.topics[0].partitions;
    assert.equal(errorCode, 0);
    const voters = currentVoters.map(({ replicaId, replicaDirectoryId }) => `${replicaId} ${replicaDirectoryId}`);
    return { leader: leaderId, voters: voters.sort() };
  });
}

function votersOnDisk(): string[] {
  return CONTROLLERS.map((id) => {
    const text = readFileSync(join(group.node(id).plan.dataDir, "meta.properties"), "utf8");
    return `${id} ${/^directory\.id=(.*)$/m.exec(text)?.[1]}`;
  });
}

/**
 * Makes one attempt to create a topic, with a short timeout. Also succeeds if an earlier attempt
 * already created the topic.
 */
function tryCreateTopic(name: string): Promise<boolean> {
  return withAdmin(group, async (admin) => {
    // The broker's timeout is much longer, so that the client's always expires first.
    const request = { topics: [{ name, numPartitions: 1, replicationFactor: 3 }], timeoutMs: 10_000 };
    const { topics } = await (await admin.any()).call(Apis.CreateTopics, request, 1000);
    const { errorCode } = topics[0];
    return errorCode === ErrorCode.NONE || errorCode === ErrorCode.TOPIC_ALREADY_EXISTS;
  });
}

test("when the active controller is killed, records keep flowing and another controller takes over", {
  skip,
}, async () => {
  assert.deepEqual((await describeQuorum()).voters, votersOnDisk());
  const workload = await Workload.start(group, await makeTopic(group, "active:3:3"), 3, 100);
  await workload.progress(5);
  const { leader } = await describeQuorum();
  await group.node(leader).kill();
  await until("another controller leads", 20_000, async () => ![leader, -1].includes((await describeQuorum()).leader));
  await makeTopic(group, "after:3:3");
  await workload.progress(5);
  await group.node(leader).start();
  await workload.stop();
  await workload.verify();
});

test("with two of three brokers down, reads continue while writes fail with NOT_ENOUGH_REPLICAS", {
  skip,
}, async () => {
  const topic = await makeTopic(group, "few:1:3");
  const workload = await Workload.start(group, topic, 1, 100);
  await workload.progress(10);
  await workload.stop();
  const survivor = group.node(1);
  // The active controller is killed too, so its successor must detect the dead brokers itself.
  const { leader } = await describeQuorum();
  await Promise.all([2, 3, leader].map((id) => group.node(id).kill()));
  const tryToProduce = () => produceOnce(survivor.plan.port, topic, 0, { acks: -1, timeoutMs: 1000 });
  await until("writes fail with NOT_ENOUGH_REPLICAS", 30_000, async () => {
    const error = await tryToProduce();
    assert.notEqual(error, "NONE");
    return error === "NOT_ENOUGH_REPLICAS";
  });
  await until("every record can be read from the survivor", 20_000, async () => {
    const read = await readAll(group, topic);
    return workload.acknowledged.every((each) => read.some(({ sequence }) => sequence === each.sequence));
  });
  await group.node(2).start();
  await until("writes are accepted again", 20_000, async () => (await tryToProduce()) === "NONE");
  await Promise.all([3, leader].map((id) => group.node(id).start()));
  await untilInSync(group, topic);
});

test("with two of three controllers down, records keep flowing while metadata changes are blocked", {
  skip,
}, async () => {
  const workload = await Workload.start(group, await makeTopic(group, "minority:3:3"), 3, 100);
  await workload.progress(5);
  const { leader } = await describeQuorum();
  const other = CONTROLLERS.find((id) => id !== leader) as number;
  await Promise.all([leader, other].map((id) => group.node(id).kill()));
  await workload.progress(10);
  await assert.rejects(tryCreateTopic("nobody"), /no response to CreateTopics/);
  await group.node(other).start();
  await until("topics can be created again", 30_000, () => tryCreateTopic("made"));
  await group.node(leader).start();
  await workload.progress(5);
  await workload.stop();
  await workload.verify();
});

test("a second controller automatically joins a standalone controller's quorum", { skip }, async () => {
  const ports = await freePorts(2);
  const nodes = await NodeGroup.make(
    [1, 2].map((id, index) => ({
      id,
      port: ports.brokers[index],
      properties: {
        "process.roles": "broker,controller",
        "controller.quorum.bootstrap.servers": ports.controllers.map((port) => `127.0.0.1:${port}`).join(","),
        "controller.quorum.auto.join.enable": "true",
        "controller.listener.names": "CONTROLLER",
        listeners: `PLAINTEXT://127.0.0.1:${ports.brokers[index]},CONTROLLER://127.0.0.1:${ports.controllers[index]}`,
      },
    })),
  );
  try {
    await assert.rejects(nodes.format(1), /exited with code 2.*--standalone/);
    await nodes.format(1, "--standalone");
    await nodes.format(2, "--no-initial-controllers");
    await nodes.start();
    await until("both are voters", 30_000, async () => (await describeQuorum(nodes)).voters.length === 2);
    await makeTopic(nodes, "alone:1:2");
  } finally {
    await nodes.end();
  }
});

test("a controller that lost its directory automatically becomes a voter again with a new directory id", {
  skip,
}, async () => {
  const before = votersOnDisk();
  const { leader } = await describeQuorum();
  const lost = CONTROLLERS.find((id) => id !== leader) as number;
  const node = group.node(lost);
  await node.kill();
  await rm(node.plan.dataDir, { recursive: true });
  await group.format(lost, "--no-initial-controllers");
  const now = votersOnDisk();
  assert.notDeepEqual(now, before);
  await node.start();
  await until(
    "the controller is a voter again",
    30_000,
    async () => String((await describeQuorum()).voters) === String(now),
  );
  // DescribeQuorum lists a new voter before the change is committed. A later record commits it.
  await until("the new voter is committed", 20_000, () => tryCreateTopic("joined"));
  await group.node(leader).kill();
  await until("a topic can be created with its vote", 20_000, () => tryCreateTopic("voted"));
  await group.node(leader).start();
});
