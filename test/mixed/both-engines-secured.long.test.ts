import assert from "node:assert/strict";
import { type SpawnSyncReturns, spawnSync } from "node:child_process";
import { X509Certificate } from "node:crypto";
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { connect } from "node:tls";
import kafkajs from "kafkajs";
import { securedRuntime } from "../../src/admin/client/client-security.ts";
import { alterConfigs } from "../../src/admin/configs.ts";
import type { EngineName } from "../../src/cluster/engine.ts";
import { CertificateAuthority, type CertifiedKey } from "../../src/cluster/security/certificates.ts";
import { Apis } from "../../src/core/protocol/apis.ts";
import { makeTopic, until, untilServing, withAdmin } from "../support/cluster.ts";
import { ExchangeClient } from "../support/exchange-client.ts";
import { KafkaTools } from "../support/java.ts";
import { type FreePorts, freePorts, NodeGroup, type NodeSpec } from "../support/node-group.ts";
import { repositoryRoot } from "../support/repository.ts";
import { goProgram, pythonClients, pythonPath } from "../support/tools.ts";

// Tests a secured cluster of Holdfast and Apache Kafka nodes that start from the same
// server.properties. Nodes authenticate each other with certificates. Each node leads some of the
// topic's partitions, so a client that produces to all partitions has logged in to both engines.

const MECHANISMS = ["PLAIN", "SCRAM-SHA-256", "SCRAM-SHA-512"];
const PASSWORD = "secret";
const MODULES = "org.apache.kafka.common.security";
const SCRAM = `${MODULES}.scram.ScramLoginModule required`;
const PLAIN = `${MODULES}.plain.PlainLoginModule required`;
const PARTITIONS = 6;
const SESSION_MS = 3_600_000;
const STORE = "node.pem";
const authority = new CertificateAuthority("CA");
let nodes: NodeGroup;
let topic: string;
/** Number of records that each partition must contain. */
let sent = 0;

function nodeSpec(id: number, ports: FreePorts, engine: EngineName): NodeSpec {
  const [clients, internal, controller] = [ports.brokers, ports.http, ports.controllers].map((each) => each[id - 1]);
  const brokers = `CLIENTS://127.0.0.1:${clients},INTERNAL://127.0.0.1:${internal}`;
  return {
    id,
    port: clients,
    engine,
    properties: {
      "process.roles": "broker,controller",
      "controller.quorum.voters": ports.controllers.map((each, index) => `${index + 1}@127.0.0.1:${each}`).join(","),
      listeners: `${brokers},CONTROLLER://127.0.0.1:${controller}`,
      "listener.security.protocol.map": "CLIENTS:SASL_SSL,INTERNAL:SSL,CONTROLLER:SSL",
      "inter.broker.listener.name": "INTERNAL",
      "controller.listener.names": "CONTROLLER",
      "default.replication.factor": "3",
      "min.insync.replicas": "2",
      "offsets.topic.replication.factor": "3",
      "ssl.keystore.type": "PEM",
      "ssl.keystore.location": `$DIR/${STORE}`,
      "ssl.truststore.type": "PEM",
      "ssl.truststore.certificates": authority.certificate,
      "ssl.client.auth": "required",
      "ssl.principal.mapping.rules": "RULE:^CN=([^,]*).*$/$1/U",
      "listener.name.clients.sasl.enabled.mechanisms": MECHANISMS.join(),
      "listener.name.clients.plain.sasl.jaas.config": `${PLAIN} user_admin="${PASSWORD}";`,
      "listener.name.clients.scram-sha-256.sasl.jaas.config": `${SCRAM};`,
      "listener.name.clients.scram-sha-512.sasl.jaas.config": `${SCRAM};`,
      "connections.max.reauth.ms": String(SESSION_MS),
      "authorizer.class.name": "org.apache.kafka.metadata.authorizer.StandardAuthorizer",
      "super.users": "User:NODE;User:admin",
    },
  };
}

/** Returns the properties of a Java client. */
function javaSettings(mechanism: string): Map<string, string> {
  const module = mechanism === "PLAIN" ? PLAIN : SCRAM;
  return new Map([
    ["security.protocol", "SASL_SSL"],
    ["sasl.mechanism", mechanism],
    ["sasl.jaas.config", `${module} username="admin" password="${PASSWORD}";`],
    ["ssl.truststore.type", "PEM"],
    ["ssl.truststore.location", join(nodes.directory, "ca.pem")],
  ]);
}

function writeStore({ key, certificate }: CertifiedKey): Promise<void> {
  return writeFile(join(nodes.directory, STORE), key + certificate);
}

before(async () => {
  const ports = await freePorts(3);
  const engines = ["holdfast", "kafka", "holdfast"] as const;
  nodes = await NodeGroup.make(engines.map((engine, index) => nodeSpec(index + 1, ports, engine)));
  await writeStore(authority.issue("node", ["127.0.0.1"]));
  await writeFile(join(nodes.directory, "ca.pem"), authority.certificate);
  const users = MECHANISMS.slice(1).flatMap((name) => ["--add-scram", `${name}=[name=admin,password=${PASSWORD}]`]);
  await Promise.all(nodes.nodes.map(({ plan }) => nodes.format(plan.id, ...users)));
  await nodes.start();
  nodes.runtime = securedRuntime(javaSettings("SCRAM-SHA-512"), "test");
  await untilServing(nodes, 120_000);
  topic = await makeTopic(nodes, `mixed:${PARTITIONS}:3`);
});
after(() => nodes?.end());

/** Asserts that each partition contains one more record than before. */
async function assertOneMoreRecord(admin: kafkajs.Admin): Promise<void> {
  sent++;
  const ends = await admin.fetchTopicOffsets(topic);
  assert.deepEqual(new Set(ends.map(({ high }) => high)), new Set([String(sent)]));
}

function kafkajsWith(mechanism: string, changes: Partial<kafkajs.KafkaConfig> = {}): kafkajs.Kafka {
  const name = mechanism.toLowerCase() as "plain";
  return new kafkajs.Kafka({
    brokers: nodes.bootstrapServers.split(","),
    logLevel: kafkajs.logLevel.NOTHING,
    ssl: { ca: [authority.certificate] },
    sasl: { mechanism: name, username: "admin", password: PASSWORD },
    ...changes,
  });
}

for (const mechanism of MECHANISMS) {
  test(`kafkajs produces to both engines with ${mechanism}`, async () => {
    const kafka = kafkajsWith(mechanism);
    const [producer, admin] = [kafka.producer({ idempotent: true }), kafka.admin()];
    await Promise.all([producer.connect(), admin.connect()]);
    // The records use the format that the test programs expect when they read them later.
    const messages = Array.from({ length: PARTITIONS }, (_, partition) => ({
      partition,
      value: `${partition} x`,
      headers: { sequence: String(partition) },
    }));
    // Each request has one partition, because kafkajs duplicates records if one of several leaders
    // is not ready yet.
    for (const message of messages) await producer.send({ topic, acks: -1, messages: [message] });
    await assertOneMoreRecord(admin);
    await Promise.all([producer.disconnect(), admin.disconnect()]);
  });
}

test("kafkajs reauthenticates on its open connections to both engines (KIP-368)", async () => {
  /** Number of logins minus the number of connections, by broker address. */
  const renewals = new Map<string, number>();
  const count = (broker: string, change: number) => renewals.set(broker, (renewals.get(broker) ?? 0) + change);
  const admin = kafkajsWith("SCRAM-SHA-512", {
    // kafkajs reauthenticates this many ms before its session expires. Brokers allow one
    // reauthentication per second.
    reauthenticationThreshold: SESSION_MS - 1500,
    logLevel: kafkajs.logLevel.DEBUG,
    logCreator:
      () =>
      ({ log }) => {
        if (log.message === "Connecting") count(log.broker, -1);
        if (log.message.endsWith("authentication successful")) count(log.broker, 1);
      },
  }).admin();
  await admin.connect();
  try {
    await until("every broker has renewed a session", 60_000, async () => {
      assert.equal((await admin.fetchTopicOffsets(topic)).length, PARTITIONS);
      return nodes.bootstrapServers.split(",").every((broker) => (renewals.get(broker) ?? 0) > 0);
    });
  } finally {
    await admin.disconnect();
  }
});

test("Apache Kafka's tools connect to both engines with every SASL mechanism", async () => {
  const tools = await KafkaTools.start();
  try {
    for (const mechanism of MECHANISMS) {
      const file = join(nodes.directory, `${mechanism}.properties`);
      await writeFile(file, [...javaSettings(mechanism)].map(([name, value]) => `${name}=${value}\n`).join(""));
      const common = ["--bootstrap-server", nodes.bootstrapServers, "--topic", topic, "--command-config", file];
      const offsets = await tools.run("org.apache.kafka.tools.GetOffsetShell", common);
      assert.equal(offsets.match(new RegExp(`^${topic}:\\d:${sent}$`, "gm"))?.length, PARTITIONS, offsets);
    }
  } finally {
    tools.stop();
  }
});

/**
 * Runs a test program once per SASL mechanism; each run sends one record to each partition. Then
 * reads all records with the last mechanism.
 */
async function exchangeWith(
  start: (args: readonly string[], environment: Record<string, string>) => ExchangeClient,
  more: (mechanism: string) => Readonly<Record<string, string>> = () => ({}),
): Promise<void> {
  const run = async (mechanism: string, ...args: (string | number)[]): Promise<ExchangeClient> => {
    const settings = {
      "security.protocol": "SASL_SSL",
      "sasl.mechanism": mechanism,
      "sasl.username": "admin",
      "sasl.password": PASSWORD,
      "ssl.ca.location": join(nodes.directory, "ca.pem"),
      ...more(mechanism),
    };
    const client = start(args.map(String), { CLIENT_SETTINGS: JSON.stringify(settings) });
    await client.ended;
    return client;
  };
  const target = [nodes.bootstrapServers, topic, PARTITIONS];
  for (const mechanism of MECHANISMS) {
    const client = await run(mechanism, "produce", ...target, PARTITIONS, 10, "none", 0);
    assert.deepEqual([client.complaints, client.acknowledged.length], [[], PARTITIONS], mechanism);
    sent++;
  }
  const reader = await run(MECHANISMS[MECHANISMS.length - 1], "read", ...target, sent * PARTITIONS);
  assert.deepEqual([reader.complaints, reader.read.length], [[], sent * PARTITIONS]);
}

function reasonIfMissing({ status }: SpawnSyncReturns<Buffer>, tool: string): string | false {
  return status === 0 ? false : `${tool} is not installed`;
}

const noPython = reasonIfMissing(spawnSync("python3", ["-m", "pip", "--version"]), "Python's pip");
test("librdkafka produces to and consumes from both engines with every mechanism", { skip: noPython }, async () => {
  const program = join(repositoryRoot(), "test", "interop", "python", "exchange_librdkafka.py");
  const path = pythonPath(await pythonClients());
  await exchangeWith((args, settings) => ExchangeClient.start("python3", [program, ...args], { ...path, ...settings }));
});

const noGo = reasonIfMissing(spawnSync("go", ["version"]), "Go");
test("sarama produces to and consumes from both engines with every mechanism and SaslHandshake v0", {
  skip: noGo,
}, async () => {
  const program = await goProgram();
  const start = (args: readonly string[], settings: Record<string, string>): ExchangeClient =>
    ExchangeClient.start(program, args, settings);
  await exchangeWith(start, (mechanism) => ({ "sasl.handshake.version": mechanism === "SCRAM-SHA-512" ? "1" : "0" }));
});

/** Returns the serial number of the certificate that a node presents to clients. */
function serialNumberAt(port: number): Promise<string | undefined> {
  return new Promise((resolve, reject) => {
    const socket = connect({ host: "127.0.0.1", port, ca: authority.certificate }, () => {
      resolve(socket.getPeerX509Certificate()?.serialNumber);
      socket.destroy();
    });
    socket.once("error", reject);
  });
}

test("new connections get a renewed certificate, while existing clients stay connected", async () => {
  await withAdmin(nodes, async (admin) => {
    const links = await Promise.all(nodes.nodes.map(({ plan }) => admin.broker(plan.id)));
    const renewed = authority.issue("node", ["127.0.0.1"]);
    await writeStore(renewed);
    // A node reads the changed file only when the config is set again.
    const value = join(nodes.directory, STORE);
    const changes = ["clients", "internal"].map((name) => ({
      name: `listener.name.${name}.ssl.keystore.location`,
      value,
    }));
    for (const { plan } of nodes.nodes) await alterConfigs(admin, { type: "broker", name: String(plan.id) }, changes);
    const { serialNumber } = new X509Certificate(renewed.certificate);
    await until("all nodes have the new certificate", 60_000, async () => {
      const seen = await Promise.all(nodes.nodes.map(({ plan }) => serialNumberAt(plan.port)));
      return seen.every((each) => each === serialNumber);
    });
    for (const link of links) assert.equal((await link.call(Apis.Metadata, { topics: [] })).brokers.length, 3);
  });
});
