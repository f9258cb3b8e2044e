import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, type TestContext, test } from "node:test";
import kafkajs from "kafkajs";
import type { ClusterStatus } from "../../src/admin/reports.ts";
import { newUuid } from "../../src/cluster/engines/meta-properties.ts";
import {
  brokerSettings,
  clientSettings,
  javaSettings,
  newSecurity,
  securityProperties,
} from "../../src/cluster/security/cluster-security.ts";
import { formatProperties } from "../../src/core/config/properties.ts";
import { until } from "../support/cluster.ts";
import { CommandLine } from "../support/command-line.ts";
import { METRICS_LOGIN, metricsAt } from "../support/http-port.ts";
import { freePorts, NodeGroup } from "../support/node-group.ts";

// Backs up three `serve` nodes with TLS, logins and ACLs while kafkajs runs transactions. The backup
// is restored on nodes with other addresses, two log directories and a dynamic quorum.

const IDS = [11, 12, 13];
const INPUTS = Array.from({ length: 30 }, (_, index) => String(index));
const security = newSecurity(["127.0.0.1"]);
const cli = await CommandLine.open();
after(() => cli.close());

async function makeNodes(context: TestContext, isDynamic: boolean) {
  const { brokers, controllers, http } = await freePorts(3);
  const voters = IDS.map((id, at) => `${id}@127.0.0.1:${controllers[at]}`);
  const specs = IDS.map((id, at) => {
    const properties: Record<string, string> = {
      ...securityProperties(security, ["CLIENTS", "CONTROLLER"], "CONTROLLER"),
      "process.roles": "broker,controller",
      listeners: `CLIENTS://127.0.0.1:${brokers[at]},CONTROLLER://127.0.0.1:${controllers[at]}`,
      "http.listeners": `http://127.0.0.1:${http[at]}`,
      ...METRICS_LOGIN,
      "listener.security.protocol.map": "CLIENTS:SASL_SSL,CONTROLLER:SASL_SSL",
      "inter.broker.listener.name": "CLIENTS",
      "controller.listener.names": "CONTROLLER",
      "offsets.topic.num.partitions": "3",
      "transaction.state.log.num.partitions": "3",
      "group.initial.rebalance.delay.ms": "0",
    };
    if (isDynamic) {
      properties["controller.quorum.bootstrap.servers"] = controllers.map((port) => `127.0.0.1:${port}`).join();
      properties["log.dirs"] = `$DIR/first-${id},$DIR/second-${id}`;
      properties["metadata.log.dir"] = `$DIR/metadata-${id}`;
    } else properties["controller.quorum.voters"] = voters.join();
    return { id, port: brokers[at], properties };
  });
  const group = await NodeGroup.make(specs);
  context.after(() => group.end());
  const loginOptions = (name: string, settings: Record<string, string>): string[] => {
    writeFileSync(join(group.directory, name), formatProperties(settings));
    return ["--bootstrap-server", group.bootstrapServers, "--command-config", join(group.directory, name)];
  };
  const asOperator = loginOptions("operator", brokerSettings(security));
  const run = (line: string): Promise<string> => cli.out(...line.split(" "), ...asOperator);
  return {
    group,
    run,
    http,
    initialControllers: voters.map((voter) => `${voter}:${newUuid()}`).join(),
    asBackup: loginOptions("backup", javaSettings({ ...security, username: "backup", password: "secret" })),
    kafka: new kafkajs.Kafka({
      ...clientSettings(security).kafkajs,
      brokers: group.bootstrapServers.split(","),
      logLevel: kafkajs.logLevel.NOTHING,
      connectionTimeout: 10_000,
      retry: { retries: 10 },
    }),
    async start(): Promise<void> {
      await group.start();
      for (const port of http)
        await until("the node is ready", 60_000, async () => (await fetch(`http://127.0.0.1:${port}/readyz`)).ok);
      await until("the cluster is healthy", 60_000, async () => JSON.parse(await run("status --json")).healthy);
    },
  };
}

/** Copies each input to all partitions of the output, exactly once. Returns the inputs that it read. */
async function copyInputs(kafka: kafkajs.Kafka, beforeCommit: (value: string) => Promise<unknown>): Promise<string[]> {
  const consumer = kafka.consumer({ groupId: "copier", maxWaitTimeInMs: 100, sessionTimeout: 120_000 });
  const producer = kafka.producer({
    transactionalId: "copier",
    idempotent: true,
    createPartitioner: kafkajs.Partitioners.DefaultPartitioner,
  });
  const read: string[] = [];
  const eachMessage = async ({
    topic,
    partition,
    message: { value, offset },
  }: kafkajs.EachMessagePayload): Promise<void> => {
    const transaction = await producer.transaction();
    await transaction.send({ topic: "output", messages: [0, 1, 2].map((each) => ({ partition: each, value })) });
    const partitions = [{ partition, offset: String(Number(offset) + 1) }];
    await transaction.sendOffsets({ consumerGroupId: "copier", topics: [{ topic, partitions }] });
    await beforeCommit(String(value));
    await transaction.commit();
    read.push(String(value));
  };
  try {
    await Promise.all([consumer.connect(), producer.connect()]);
    await consumer.subscribe({ topic: "input", fromBeginning: true });
    await consumer.run({ autoCommit: false, eachMessage });
    await until("the last input is copied", 60_000, async () => read.at(-1) === INPUTS.at(-1));
  } finally {
    await Promise.all([consumer.disconnect(), producer.disconnect()]);
  }
  return read;
}

test("an exactly-once application resumes on restored nodes, with the same users, ACLs and configs", async (context) => {
  const original = await makeNodes(context, false);
  for (const id of IDS) await original.group.format(id);
  await original.start();
  await original.run(`user create admin --force --password=${security.password}`);
  await original.run("user create backup --password secret");
  await original.run("topic create input --partitions 1 --replication-factor 2");
  await original.run("topic create output --partitions 3 --replication-factor 3");
  await original.run("config alter topic/output retention.ms=123456789");
  await original.run(`produce input ${INPUTS.join(" ")}`);

  const directory = join(cli.scratch, "backups");
  const create = ["backup", "create", directory, ...original.asBackup];
  assert.match((await cli.run(create)).stderr, /lacks ClusterAction on the cluster/);
  await original.run("acl create --principal User:backup --operation cluster-action --on-cluster");
  assert.match((await cli.run(create)).stderr, /lacks Read on all topics/);
  assert.match((await cli.start(create.with(1, "run")).ended).stderr, /lacks Read on all topics/);
  await original.run("acl create --principal User:backup --operation read --topic *");
  await copyInputs(original.kafka, async (value) => (value === "10" || value === "20") && cli.out(...create));
  assert.equal(JSON.parse(await original.run("status --json")).backupAgeMs, null, "this user may not report");
  await Promise.all(original.group.nodes.map((node) => node.kill()));

  const restored = await makeNodes(context, true);
  const restore = (id: number): string[] => [
    "backup",
    "restore",
    directory,
    "--config",
    restored.group.node(id).plan.configFile,
  ];
  assert.match(
    (await cli.run([...restore(11), "--set", "node.id=1", "--standalone"])).stderr,
    /brokers of the backup are 11, 12, 13/,
  );
  for (const id of IDS) await cli.out(...restore(id), "--initial-controllers", restored.initialControllers);
  await restored.start();
  await until("each broker leads partitions", 60_000, async () => {
    const { brokers } = JSON.parse(await restored.run("status --json")) as ClusterStatus;
    return brokers.every(({ leaders }) => leaders > 0);
  });
  assert.deepEqual(await copyInputs(restored.kafka, async () => undefined), INPUTS.slice(20));
  // A backup also waits for the markers of the last commit.
  await cli.out("backup", "create", join(cli.scratch, "next"), ...restored.asBackup);
  const output = await restored.run("consume output --from-beginning --isolation read_committed");
  assert.deepEqual(output.trim().split("\n").sort(), [...INPUTS, ...INPUTS, ...INPUTS].sort());
  assert.match(await restored.run("config describe topic/output"), /123456789/);
  for (const port of restored.http) {
    const metrics = await metricsAt(port);
    assert.doesNotMatch(metrics, /^\w+(uncleanleaderelections|logs_damaged|holes_found)_total\S* [1-9]/m);
  }
});
