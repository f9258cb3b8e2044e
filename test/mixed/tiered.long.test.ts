import assert from "node:assert/strict";
import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { reassign } from "../../src/admin/topics/reassignments.ts";
import { describeTopicsWithTiers } from "../../src/admin/topics/tiers.ts";
import { deleteTopicAndWait } from "../../src/admin/topics/topics.ts";
import { clusterDefaults } from "../../src/cluster/cluster-defaults.ts";
import { leaderOf, makeTopic, until, untilInSync, untilServing, withAdmin } from "../support/cluster.ts";
import { freePorts, NodeGroup } from "../support/node-group.ts";
import { Archive, EAGER_TIERS, kafkaDirectoryStore, LIMIT_MS, TIERED_TOPIC } from "../support/tiered-storage.ts";

async function contentsOf(folder: string): Promise<[name: string, bytes: Buffer][]> {
  return Promise.all((await readdir(folder)).map(async (name) => [name, await readFile(join(folder, name))]));
}

test("a tiered topic travels between Apache Kafka and Holdfast, in a directory and through replication", async (t) => {
  const { brokers: ports, controllers } = await freePorts(2);
  const common = {
    ...clusterDefaults(1),
    ...EAGER_TIERS,
    ...(await kafkaDirectoryStore()),
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.voters": `1@127.0.0.1:${controllers[0]}`,
    "rsm.config.dir": "$DIR/remote",
    "rlmm.config.remote.log.metadata.topic.replication.factor": "1",
    "rlmm.config.remote.log.metadata.topic.min.isr": "1",
  };
  const listeners = ports.map((port) => `PLAINTEXT://127.0.0.1:${port}`);
  const controller = {
    "process.roles": "broker,controller",
    listeners: `${listeners[0]},CONTROLLER://127.0.0.1:${controllers[0]}`,
  };
  const nodes = await NodeGroup.make([
    { id: 1, port: ports[0], properties: { ...common, ...controller } },
    { id: 2, port: ports[1], properties: { ...common, "process.roles": "broker", listeners: listeners[1] } },
  ]);
  t.after(() => nodes.end());
  await mkdir(join(nodes.directory, "remote"));
  const first = {
    bootstrapServers: `127.0.0.1:${ports[0]}`,
    plan: nodes.plan,
    get brokers() {
      return [nodes.node(1)];
    },
  };
  const { configFile, dataDir } = nodes.node(1).plan;
  const tiered = await readFile(configFile, "utf8");
  const run = async (id: number, engine: "kafka" | "holdfast"): Promise<void> => {
    await nodes.node(id).stop(LIMIT_MS);
    await nodes.setEngine(id, engine);
    await nodes.node(id).start();
  };
  const archive = new Archive(first, "archive");
  const extendOn = async (id: number): Promise<void> => {
    await untilInSync(first, "archive", LIMIT_MS);
    await archive.write();
    // Apache Kafka fails reads of remote records until it has loaded their metadata, which it has once it offloads.
    await archive.untilOffloaded(nodes.node(id).plan.dataDir);
    await archive.verify();
    const [{ partitions }] = await withAdmin(first, (admin) => describeTopicsWithTiers(admin, ["archive"]));
    const { remoteOnly, localOnly } = partitions[0].tiers ?? assert.fail("no tiers are reported");
    assert.ok(remoteOnly.from === 0 && remoteOnly.to > archive.end - 16 && localOnly.from < localOnly.to);
  };
  const moveTo = async (id: number): Promise<void> => {
    await withAdmin(first, (admin) => reassign(admin, "archive", [{ partition: 0, replicas: [id] }]));
    await until(`broker ${id} leads`, LIMIT_MS, async () => (await leaderOf(first, "archive")) === id);
  };

  for (const id of [1, 2]) await nodes.format(id);
  await run(1, "kafka");
  await untilServing(first, LIMIT_MS);
  await makeTopic(first, "archive:1:1", TIERED_TOPIC);
  await extendOn(1);

  await t.test("without tiered storage, Holdfast refuses the directory and leaves it unchanged", async () => {
    await nodes.node(1).stop(LIMIT_MS);
    const before = await contentsOf(join(dataDir, "archive-0"));
    await writeFile(configFile, tiered.replace("system.enable=true", "system.enable=false"));
    await run(1, "holdfast");
    await until("the broker exits", LIMIT_MS, async () => !nodes.node(1).isUp);
    assert.match(await nodes.logOf(1), /this broker does not have tiered storage: archive\. /);
    assert.deepEqual(await contentsOf(join(dataDir, "archive-0")), before);
    await writeFile(configFile, tiered);
  });

  await t.test("Holdfast continues Apache Kafka's directory", async () => {
    await run(1, "holdfast");
    await untilServing(first, LIMIT_MS);
    await extendOn(1);
  });

  await t.test("a new replica on each engine starts after the other's remote segments", async () => {
    await run(2, "kafka");
    await untilServing(nodes, LIMIT_MS);
    await moveTo(2);
    await extendOn(2);
    await moveTo(1);
    await nodes.node(2).stop(LIMIT_MS);
    await extendOn(1);
  });

  await t.test("Apache Kafka continues Holdfast's directory", async () => {
    await run(1, "kafka");
    await untilServing(first, LIMIT_MS);
    await extendOn(1);
  });

  await t.test("Holdfast deletes the segments of both engines", async () => {
    await run(1, "holdfast");
    await untilServing(first, LIMIT_MS);
    await withAdmin(first, (admin) => deleteTopicAndWait(admin, "archive"));
    const store = join(nodes.directory, "remote", "kafka-tiered-storage");
    await until("the store is empty", LIMIT_MS, async () => {
      const left = await readdir(store, { recursive: true });
      return left.length === 0 || assert.fail(`${left.join("\n")}\n${(await nodes.logOf(1)).slice(-2000)}`);
    });
  });
});
