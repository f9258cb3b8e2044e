import assert from "node:assert/strict";
import { appendFileSync } from "node:fs";
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import type { LocalCluster } from "../../src/cluster/local-cluster.ts";
import { ConnectClient } from "../../src/console/server/connect/connect-client.ts";
import { formatProperties } from "../../src/core/config/properties.ts";
import { makeTopic, startCluster, until } from "../support/cluster.ts";
import type { ExchangeClient } from "../support/exchange-client.ts";
import { frameworkProgram } from "../support/java.ts";
import { freePorts } from "../support/node-group.ts";
import { allRecords, untilCommitted, WAIT_MS } from "../support/records.ts";
import { killEachInTurn } from "../support/rolling-kills.ts";

// Runs a distributed Kafka Connect worker with `exactly.once.source.support=enabled` and Apache
// Kafka's file source connector.

const LINES_EACH_TIME = 5;
const PAUSE_MS = 50;
let cluster: LocalCluster;
let directory = "";
let writing: NodeJS.Timeout | undefined;
const workers: ExchangeClient[] = [];

before(async () => {
  directory = await mkdtemp(join(tmpdir(), "holdfast-connect-"));
  cluster = await startCluster();
});
after(async () => {
  clearInterval(writing);
  for (const worker of workers) worker.stop();
  await cluster?.stop();
  await rm(directory, { recursive: true, force: true, maxRetries: 5 });
});

test("each line of a growing file arrives once and in order, even if the worker and the brokers are killed", async () => {
  const topic = await makeTopic(cluster, "lines:1:3");
  const [port] = (await freePorts(1)).http;
  const file = join(directory, "lines.txt");
  const config = await workerConfig(port);
  const start = async (): Promise<ExchangeClient> => {
    const started = await frameworkProgram("Attached", ["org.apache.kafka.connect.cli.ConnectDistributed", config]);
    workers.push(started);
    return started;
  };
  let count = 0;
  const append = () => {
    const lines = Array.from({ length: LINES_EACH_TIME }, () => `line ${count++}\n`);
    appendFileSync(file, lines.join(""));
  };
  append();
  const first = await start();
  writing = setInterval(append, PAUSE_MS);
  await createConnector(port, "file", {
    "connector.class": "FileStreamSource",
    "exactly.once.support": "required",
    "tasks.max": "1",
    file,
    topic,
  });
  await untilCommitted(cluster, topic, 1);
  first.stop();
  const second = await start();
  await killEachInTurn(cluster, topic, 1);
  clearInterval(writing);

  const read = async () => (await allRecords(cluster, topic, "read_committed")).map(({ value }) => value);
  await until("all lines have arrived", WAIT_MS, async () => (await read()).length >= count);
  await manageConnector(new ConnectClient(new URL(`http://127.0.0.1:${port}`)), topic);
  // Kill the worker, because its HTTP server may take a minute to shut down, or hang.
  second.stop();
  assert.deepEqual([...first.complaints, ...second.complaints], []);
  assert.deepEqual(await read(), (await readFile(file, "utf8")).trimEnd().split("\n"));
});

/** Manages the connector through the same functions that the console's page uses. */
async function manageConnector(client: ConnectClient, topic: string): Promise<void> {
  const stateOf = async () => (await client.describe("file")).state;
  assert.deepEqual(
    (await client.list()).map(({ name, type }) => [name, type]),
    [["file", "source"]],
  );
  const problems = await client.configure("file", { topic: null });
  assert.ok(problems.some(({ name }) => name === "topic"));
  await client.act("file", "pause");
  await until("the connector is paused", WAIT_MS, async () => (await stateOf()) === "PAUSED");
  await client.act("file", "restart");
  await client.act("file", "resume");
  await until("the connector is running", WAIT_MS, async () => (await stateOf()) === "RUNNING");
  const plugin = (await client.plugins()).find(({ name }) => name.endsWith("FileStreamSinkConnector"));
  const config = { "connector.class": plugin?.name ?? "", topics: topic, file: join(directory, "copy.txt") };
  assert.deepEqual(await client.create("copy", config), []);
  await until("the new connector is listed", WAIT_MS, async () => (await client.list()).length === 2);
  await until("both connectors use the topic", WAIT_MS, async () => (await client.listForTopic(topic)).length === 2);
  assert.deepEqual(await client.listForTopic("connect-status"), []);
  await client.delete("copy");
}

async function workerConfig(port: number): Promise<string> {
  const path = join(directory, "worker.properties");
  const properties = {
    "bootstrap.servers": cluster.bootstrapServers,
    "group.id": "connect",
    listeners: `http://127.0.0.1:${port}`,
    "exactly.once.source.support": "enabled",
    "key.converter": "org.apache.kafka.connect.storage.StringConverter",
    "value.converter": "org.apache.kafka.connect.storage.StringConverter",
    "config.storage.topic": "connect-configs",
    "offset.storage.topic": "connect-offsets",
    "offset.storage.partitions": "1",
    "status.storage.topic": "connect-status",
    "status.storage.partitions": "1",
    // With these values, the tasks of a killed worker are reassigned as soon as its death is
    // detected.
    "scheduled.rebalance.max.delay.ms": "0",
    "session.timeout.ms": "6000",
    "heartbeat.interval.ms": "2000",
    // Scanning the class path for connectors would take much longer.
    "plugin.discovery": "service_load",
  };
  await writeFile(path, formatProperties(properties));
  return path;
}

/** Creates a connector. Retries until the worker is listening and its group has formed. */
async function createConnector(port: number, name: string, config: Readonly<Record<string, string>>): Promise<void> {
  await until(`the connector ${name} is created`, WAIT_MS, async () => {
    const response = await fetch(`http://127.0.0.1:${port}/connectors/${name}/config`, {
      method: "PUT",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify(config),
    });
    if (!response.ok) throw new Error(await response.text());
    return true;
  });
}
