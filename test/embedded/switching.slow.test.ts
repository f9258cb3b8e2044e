import assert from "node:assert/strict";
import { execFile, execFileSync } from "node:child_process";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { promisify } from "node:util";
import kafkajs, { type KafkaConfig } from "kafkajs";
import { reservePort } from "../../src/chaos/local-sockets.ts";
import { freePorts } from "../../src/cluster/port-blocks.ts";
import { CertificateAuthority } from "../../src/cluster/security/certificates.ts";
import { imageDefaults } from "../../src/embedded/switching/kafka-defaults.ts";
import {
  GenericContainer,
  KafkaContainer,
  Network,
  RedpandaContainer,
} from "../../src/embedded/switching/testcontainers.ts";
import { withTimeLeft } from "../../src/embedded/waiting/test-time.ts";
import { Holdfast, HoldfastError } from "../../src/index.ts";
import { consume } from "../support/embedded-cluster.ts";
import { kafkaJs } from "../support/kafkajs.ts";

test("KafkaContainer is one broker with the container's variables", async (context) => {
  const container = await new KafkaContainer("confluentinc/cp-kafka:7.8.0")
    .withKraft()
    .withExposedPorts(9093)
    .withEnvironment({ KAFKA_NUM_PARTITIONS: "4", KAFKA_LOG_DIRS: "/data", KAFKA_ZOOKEEPER_CONNECT: "zk:2181" })
    .start();
  context.after(() => container.stop());
  const kafka = kafkaJs(`${container.getHost()}:${container.getMappedPort(9093)}`);
  const producer = kafka.producer();
  context.after(() => producer.disconnect());
  await producer.connect();
  await producer.send({ topic: "orders", messages: [{ value: "tea" }] });
  await container.restart();
  assert.deepEqual(await consume(kafka, "orders", "readers", 1), ["tea"]);
  assert.equal((await container.cluster.leader("orders", 3)).id, 1);
  const admin = kafka.admin();
  context.after(() => admin.disconnect());
  assert.deepEqual((await admin.describeCluster()).brokers, [
    { nodeId: 1, host: "localhost", port: container.getMappedPort(9093) },
  ]);
  assert.deepEqual(container.cluster.warnings, []);
  assert.throws(() => container.exec(["ls"]), /exec\(\) needs a container.*Use `cluster`/);
});

test("the container's cluster has the whole API, and answers while the test is blocked", async (context) => {
  const container = await new KafkaContainer().start();
  context.after(() => container.stop());
  const { cluster } = container;
  const stopEvents = new AbortController();
  const events = cluster.events({ signal: stopEvents.signal });
  await cluster.createTopic("orders");
  for await (const _ of events) stopEvents.abort();
  assert.ok(cluster instanceof Holdfast);
  assert.equal(await cluster.leader("orders"), cluster.broker(1));
  assert.throws(
    () => cluster.broker(2),
    (error) => error instanceof HoldfastError && error.code === "UNKNOWN_BROKER",
  );

  const found = cluster.waitFor("record", { topic: "orders", where: (record) => record.headerText("a") === "b" });
  execFileSync(process.execPath, ["-e", "fetch(process.argv[1])", `${cluster.registryUrl}/config`], {
    timeout: 60_000,
  });
  const hold = await cluster.hold({
    api: "Produce",
    where: ({ records }) => cluster.now() > 0 && records[0].text() === "7",
  });
  const producer = kafkaJs(cluster.bootstrapServers).producer();
  context.after(() => producer.disconnect());
  await producer.connect();
  const sent = producer.send({ topic: "orders", messages: [{ value: "7", headers: { a: "b" } }] });
  const request = await hold.next();
  await Promise.all([request.release(), sent]);
  assert.deepEqual([request.state, (await found).json()], ["released", 7]);
  const own = new RangeError("own");
  await assert.rejects(cluster.waitFor("record", { topic: "orders", where: () => Promise.reject(own) }), own);

  assert.match((await cluster.namespace("own")).topic("orders"), /^own.*orders$/);
  await cluster.advance({ days: 2 });
  assert.ok(cluster.now() > Date.now() + 86_400_000);
  await container.stop();
  assert.equal(cluster.broker(1).isUp, false);
});

test("a process ends without stop(), and its broker with it", async (context) => {
  // Otherwise, another test's cluster can take the port as soon as this broker has ended.
  const port = await reservePort();
  context.after(() => freePorts([port]));
  const module = new URL("../../src/embedded/switching/testcontainers.ts", import.meta.url);
  const program = `const { KafkaContainer } = await import("${module}");
    const container = await new KafkaContainer().withExposedPorts({ container: 9093, host: ${port} }).start();
    console.log(container.cluster.bootstrapServers);`;
  // The broker's process shares the standard error, so this waits for its end too.
  const { stdout } = await promisify(execFile)(process.execPath, ["--input-type=module", "-e", program]);
  assert.equal(stdout.trim(), `localhost:${port}`);
  await assert.rejects(Holdfast.connect(stdout.trim()), HoldfastError);
});

test("only images of Kafka 4 limit timestamps", () => {
  const older = [
    "confluentinc/cp-kafka:7.6.0",
    "host:5000/bitnami/kafka:3",
    "wurstmeister/kafka:2.13-2.8.1",
    "strimzi/kafka:latest-kafka-3.9.0",
  ];
  const newer = [
    "confluentinc/cp-server:8.0.0",
    "apache/kafka@sha256:12",
    "strimzi/kafka:0.47.0-kafka-4.0.0",
    "shop/own-kafka-4.3.1",
    "holdfast:0.1.0",
    "",
  ];
  const isUnlimited = (image: string): boolean => imageDefaults(image, false).has("log.message.timestamp.after.max.ms");
  assert.deepEqual([...older, ...newer].filter(isUnlimited), older);
});

test("a config with a login does not silently become an open broker", async () => {
  const kafkaConfig = { listeners: "CLIENT://:9092", "listener.security.protocol.map": "CLIENT:SASL_PLAINTEXT" };
  await assert.rejects(Holdfast.start({ kafkaConfig }), /listener with SASL_PLAINTEXT.*`secure`/);
});

async function topicsAt(address: string, config: Partial<KafkaConfig> = {}): Promise<string[]> {
  const admin = new kafkajs.Kafka({
    brokers: [address],
    logLevel: 0,
    connectionTimeout: 30_000,
    retry: { retries: 0 },
    ...config,
  }).admin();
  return admin
    .connect()
    .then(() => admin.listTopics())
    .finally(() => admin.disconnect());
}

test("a container's own certificate, users and authorizer apply to clients, but not to its cluster", async (context) => {
  const authority = new CertificateAuthority("Shop");
  const { key, certificate } = authority.issue("kafka", ["localhost"]);
  const user = { name: "shop", password: "example" };
  const container = await new KafkaContainer("confluentinc/cp-kafka:7.8.0")
    .withSaslSslListener({
      port: 9096,
      sasl: { mechanism: "SCRAM-SHA-512", user },
      keystore: { content: key + certificate, passphrase: "" },
    })
    .withEnvironment({
      "ssl.keystore.type": "PEM",
      KAFKA_AUTHORIZER_CLASS_NAME: "kafka.security.authorizer.AclAuthorizer",
      KAFKA_SUPER_USERS: "User:shop",
    })
    .start();
  context.after(() => container.stop());
  const { cluster } = container;
  await cluster.createTopic("orders");
  await cluster.restore(await cluster.snapshot());
  const withPassword = (password: string): Promise<string[]> =>
    topicsAt(`localhost:${container.getMappedPort(9096)}`, {
      ssl: { ca: authority.certificate },
      sasl: { mechanism: "scram-sha-512", username: "shop", password },
    });
  assert.deepEqual(await withPassword("example"), ["orders"]);
  await assert.rejects(withPassword("other"), /authentication failed/i);
  assert.deepEqual(await topicsAt(cluster.bootstrapServers), []);
  assert.equal((await fetch(`${cluster.registryUrl}/config`)).status, 200);
  assert.deepEqual(cluster.warnings, []);
});

test("a container's cluster exchanges snapshots with clusters in the test's process", async (context) => {
  const container = await new KafkaContainer("confluentinc/cp-kafka:7.8.0").start();
  context.after(() => container.stop());
  await container.cluster.createTopic({ name: "orders", partitions: 1 });
  await container.cluster.produce("orders", [{ value: "one" }]);
  const copy = await Holdfast.start({ from: await container.cluster.snapshot() });
  context.after(() => copy.stop());
  await copy.produce("orders", [{ value: "two" }]);
  await container.cluster.restore(await copy.snapshot());
  const records = await container.cluster.records("orders");
  assert.deepEqual(
    records.map((record) => record.text()),
    ["one", "two"],
  );
});

test("a hold of a container's cluster times out before its test does", async (context) => {
  const container = await new KafkaContainer("confluentinc/cp-kafka:7.8.0").start();
  context.after(() => container.stop());
  const hold = await container.cluster.hold({ api: "Produce" });
  await assert.rejects(
    withTimeLeft(3000, () => hold.next(3_600_000)),
    /the test was about to time out/,
  );
});

test("a registry container joins the broker that its variables name", async (context) => {
  const network = await new Network().start();
  const kafka = await new KafkaContainer().withNetwork(network).withNetworkAliases("kafka").start();
  context.after(() => kafka.stop());
  const redpanda = await new RedpandaContainer().withNetwork(network).start();
  context.after(() => redpanda.stop());
  const container = new GenericContainer("confluentinc/cp-schema-registry:7.8.0").withNetwork(network);
  await assert.rejects(container.start(), /one running broker .* but there are 2/);
  const variables = {
    SCHEMA_REGISTRY_KAFKASTORE_BOOTSTRAP_SERVERS: "PLAINTEXT://kafka:9092",
    SCHEMA_REGISTRY_SCHEMA_COMPATIBILITY_LEVEL: "full",
  };
  const registry = await container.withEnvironment(variables).start();
  const configAt = async (url: string): Promise<string> => (await fetch(`${url}/config`)).text();
  assert.match(await configAt(`http://${registry.getHost()}:${registry.getMappedPort(8081)}`), /FULL/);
  assert.match(await configAt(redpanda.getSchemaRegistryAddress()), /BACKWARD/);
  await registry.stop();
  await assert.rejects(configAt(registry.getUrl()));
  assert.throws(() => new GenericContainer("postgres"), /only a schema registry, not postgres/);
});

test("a registry that asks for a login does not silently stay open", async () => {
  const properties = { "holdfast.schema.registry.protocol": "SASL_PLAINTEXT" };
  await assert.rejects(Holdfast.start({ brokers: 1, properties }), /registry.protocol.*no listener for clients has/);
});

test("chosen broker ids survive a failover, a restore and a snapshot file", async (context) => {
  const folder = await mkdtemp(join(tmpdir(), "holdfast-ids-"));
  context.after(() => rm(folder, { recursive: true }));
  const cluster = await Holdfast.start({ brokerIds: [1001, 0, 7], topics: ["orders:3:3"] });
  context.after(() => cluster.stop());
  await cluster.produce("orders", ["tea"]);
  const snapshot = await cluster.snapshot();
  await cluster.broker(0).kill();
  await cluster.produce(
    "orders",
    [0, 1, 2].map((partition) => ({ partition, value: "coffee" })),
  );
  await cluster.restore(snapshot);
  await snapshot.save(join(folder, "ids.snapshot"));
  const copy = await Holdfast.start({ from: join(folder, "ids.snapshot") });
  context.after(() => copy.stop());
  assert.deepEqual(copy.brokerIds, [1001, 0, 7]);
  for (const each of [cluster, copy])
    assert.deepEqual(
      (await each.records("orders")).map((record) => record.text()),
      ["tea"],
    );
});
