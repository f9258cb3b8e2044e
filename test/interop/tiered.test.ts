import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { mkdir, readdir, readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { test } from "node:test";
import { deleteTopicAndWait } from "../../src/admin/topics/topics.js";
import { clusterDefaults } from "../../src/cluster/cluster-defaults.js";
import { KAFKA_VERSION, runProgram } from "../../src/cluster/engines/kafka.js";
import { makeTopic, until, untilInSync, untilServing, withAdmin } from "../support/cluster.js";
import { freePorts, NodeGroup } from "../support/node-group.js";
import { CACHE, createOnce } from "../support/tools.js";
import { Workload } from "../support/workload.js";

const LIMIT_MS = 180_000;

/** Returns the jar with Apache Kafka's LocalTieredStorage, which keeps remote segments in a folder. */
async function storageJar(): Promise<string> {
  const folder = await createOnce(join(CACHE, `kafka-storage-test-${KAFKA_VERSION}`), async (target) => {
    const artifact = `-Dartifact=org.apache.kafka:kafka-storage:${KAFKA_VERSION}:jar:test`;
    const args = ["-q", "-B", "dependency:copy", artifact, `-DoutputDirectory=${target}`];
    const { code, output } = await runProgram("mvn", args);
    assert.equal(code, 0, output);
  });
  return join(folder, `kafka-storage-${KAFKA_VERSION}-test.jar`);
}

async function contentsOf(folder: string): Promise<[name: string, bytes: Buffer][]> {
  return Promise.all((await readdir(folder)).map(async (name) => [name, await readFile(join(folder, name))]));
}

test("a broker refuses Apache Kafka's tiered topic without changing it, and starts once the topic is gone", async (t) => {
  const ports = await freePorts(1);
  const [port, controllerPort] = [ports.brokers[0], ports.controllers[0]];
  const properties = {
    ...clusterDefaults(1),
    "process.roles": "broker,controller",
    "controller.listener.names": "CONTROLLER",
    "controller.quorum.voters": `1@127.0.0.1:${controllerPort}`,
    listeners: `PLAINTEXT://127.0.0.1:${port},CONTROLLER://127.0.0.1:${controllerPort}`,
    "remote.log.storage.system.enable": "true",
    "remote.log.storage.manager.class.path": await storageJar(),
    "remote.log.storage.manager.class.name": "org.apache.kafka.server.log.remote.storage.LocalTieredStorage",
    "remote.log.metadata.manager.listener.name": "PLAINTEXT",
    "remote.log.manager.task.interval.ms": "500",
    "log.retention.check.interval.ms": "500",
    "log.initial.task.delay.ms": "500",
    "rsm.config.dir": "$DIR/remote",
    "rlmm.config.remote.log.metadata.topic.num.partitions": "1",
    "rlmm.config.remote.log.metadata.topic.replication.factor": "1",
    "rlmm.config.remote.log.metadata.topic.min.isr": "1",
  };
  const nodes = await NodeGroup.make([{ id: 1, port, properties }]);
  t.after(() => nodes.end());
  await mkdir(join(nodes.directory, "remote"));
  const { configFile, dataDir } = nodes.node(1).plan;
  const tiered = await readFile(configFile, "utf8");
  const switchTo = async (engine: "kafka" | "holdfast"): Promise<void> => {
    await nodes.node(1).stop(LIMIT_MS);
    await writeFile(
      configFile,
      engine === "kafka" ? tiered : tiered.replace("system.enable=true", "system.enable=false"),
    );
    await nodes.setEngine(1, engine);
    await nodes.start();
  };
  const fill = async (topic: string): Promise<Workload> => {
    const workload = await Workload.start(nodes, topic, 1, 50);
    await workload.progress(30);
    await workload.stop();
    return workload;
  };

  await writeFile(configFile, tiered.replace("system.enable=true", "system.enable=false"));
  await nodes.format(1);
  await switchTo("kafka");
  await untilServing(nodes, LIMIT_MS);
  const local = await fill(await makeTopic(nodes, "local:1:1"));
  const configs = { "remote.storage.enable": "true", "segment.ms": "200", "local.retention.bytes": "1" };
  const archive = await fill(await makeTopic(nodes, "archive:1:1", configs));
  const folder = join(dataDir, "archive-0");
  const firstSegment = join(folder, `${"0".repeat(20)}.log`);
  await until("the first segment is only remote", LIMIT_MS, async () => !existsSync(firstSegment));
  await nodes.node(1).stop(LIMIT_MS);
  const before = await contentsOf(folder);

  await switchTo("holdfast");
  await until("the broker exits", LIMIT_MS, async () => !nodes.node(1).isUp);
  assert.match(await nodes.logOf(1), /Holdfast cannot read tiered storage: archive\. /);
  assert.deepEqual(await contentsOf(folder), before);

  await switchTo("kafka");
  await untilServing(nodes, LIMIT_MS);
  await untilInSync(nodes, "archive");
  // Apache Kafka fails reads of remote records until it has loaded their metadata.
  await until("the remote records can be read", LIMIT_MS, () => archive.verify().then(() => true));
  await withAdmin(nodes, (admin) => deleteTopicAndWait(admin, "archive"));

  await switchTo("holdfast");
  await untilServing(nodes, LIMIT_MS);
  await untilInSync(nodes, "local");
  await local.verify();
});
