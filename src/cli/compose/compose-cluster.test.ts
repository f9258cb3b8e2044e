import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import { Failure } from "../../runtime/failure.js";
import { type ComposeCluster, readComposeCluster } from "./compose-cluster.js";
import { interpolate } from "./interpolation.js";

function clusterIn(compose: string | Buffer, others: Record<string, string> = {}): ComposeCluster {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-compose-"));
  try {
    for (const [name, text] of Object.entries({ ...others, "compose.yaml": compose }))
      writeFileSync(join(folder, name), text);
    return readComposeCluster(join(folder, "compose.yaml"), {}, false);
  } finally {
    rmSync(folder, { recursive: true });
  }
}

const CONFLUENT = `services:
  zookeeper: { image: confluentinc/cp-zookeeper }
  kafka:
    image: confluentinc/cp-kafka:7.5.0
    ports: ["9092:9092", "127.0.0.1:\${PORT:-29092}:29092"]
    environment:
      KAFKA_ZOOKEEPER_CONNECT: zookeeper:2181
      KAFKA_ADVERTISED_LISTENERS: INSIDE://kafka:9092,HOST://localhost:\${PORT:-29092}
      KAFKA_LOG_RETENTION_BYTES: 9223372036854775807
      KAFKA_CREATE_TOPICS: prices:2:1:compact
  registry: { image: confluentinc/cp-schema-registry, ports: [{ published: 8085, target: 8081 }] }
  init: { image: confluentinc/cp-kafka, command: bash /scripts/init.sh, volumes: [".:/scripts"] }
`;

test("a ZooKeeper setup gives the host's port, a generated id, the registry and the topics of its script", () => {
  const script = `# kafka-topics --create --topic old
for topic in orders "invoices"; do\r
  kafka-topics --create --topic "$topic" \\\r
    --partitions=3 --config retention.ms=5
done
kafka-topics --create --topic $OTHER`;
  const cluster = clusterIn(CONFLUENT, { ".env": "PORT=19092\r\n", "init.sh": script });
  assert.deepEqual([cluster.brokerIds, cluster.brokerPorts, cluster.registryPort], [[1001], [19092], 8085]);
  assert.equal(cluster.properties["log.retention.bytes"], "9223372036854775807");
  assert.deepEqual(
    cluster.topics.map(({ name, partitions, configs }) => `${name} ${partitions} ${Object.entries(configs)}`),
    ["prices 2 cleanup.policy,compact", "orders 3 retention.ms,5", "invoices 3 retention.ms,5"],
  );
  assert.deepEqual(cluster.notes, [
    "kafka listens on port 19092, but not on 9092.",
    "Not started: zookeeper, init.",
    "init: cannot tell what `kafka-topics --create --topic $OTHER` creates. Add it with --topic.",
  ]);
});

test("a file in UTF-16 with CRLF is read", () => {
  assert.deepEqual(
    clusterIn(Buffer.from(`\ufeff${CONFLUENT.replaceAll("\n", "\r\n")}`, "utf16le")).brokerPorts,
    [29092],
  );
});

test("anchors and env files count, but controllers and inactive profiles do not", () => {
  const compose = `x-kafka: &kafka { image: bitnami/kafka, env_file: kafka.env }
services:
  a: { <<: *kafka, ports: ["9192:9092"], environment: [KAFKA_CFG_NODE_ID=0] }
  b: { <<: *kafka, ports: ["9292-9293:9092-9093"], environment: [KAFKA_CFG_NODE_ID=5, KAFKA_CFG_BROKER_RACK=b] }
  c: { <<: *kafka, environment: [KAFKA_CFG_PROCESS_ROLES=controller] }
  d: { <<: *kafka, profiles: [large] }`;
  const { brokerIds, brokerPorts, properties, notes } = clusterIn(compose, {
    "kafka.env": "KAFKA_CFG_NUM_PARTITIONS=6",
  });
  assert.equal(`${brokerIds} ${brokerPorts} ${properties["num.partitions"]}`, "0,5 9192,9292 6");
  assert.match(notes.join(" "), /Not started: c, d\. .* differ in broker.rack/);
});

test("Redpanda's options give the ports", () => {
  const { brokerIds, brokerPorts, registryPort } = clusterIn(`services:
  panda:
    image: redpandadata/redpanda:v24.1.2
    command: [redpanda, start, "--advertise-kafka-addr in://panda:9092,out://localhost:19092", "--schema-registry-addr 0.0.0.0:18081"]
    ports: ["18081:18081", "19092:19092"]`);
  assert.deepEqual([brokerIds, brokerPorts, registryPort], [[0], [19092], 18081]);
});

test("a file that cannot be used is refused with the reason", () => {
  for (const [text, reason] of [
    ["", /compose.yaml: The file has 0 brokers/],
    ["services: [", /Invalid YAML/],
    ["services: { a: { extends: b } }", /`extends` are not supported/],
    ["services: { a: { image: kafka }, b: { image: kafka } }", /Two brokers have the port 9092/],
    ["services: { a: { image: kafka, environment: [KAFKA_NODE_ID=one] } }", /id is "one"/],
    ["services: { a: { environment: ['KAFKA_LISTENERS=SASL_SSL://:9092'] } }", /a accepts clients with SASL_SSL/],
  ] as const)
    assert.throws(() => clusterIn(text), reason);
});

test("variables follow the rules of Compose", () => {
  const text = `$A \${B-x} \${B:-\${C:-y}} \${A:+z} \${C+z} $$A`;
  assert.equal(interpolate(text, { A: "$B", B: "" }), "$B  y z  $A");
  assert.throws(() => interpolate(`\${A:?}`, {}), /A is required/);
});

test("every short text survives escaping, and is either interpolated or refused", () => {
  let texts = [""];
  for (let length = 0; length < 6; length++) texts = texts.flatMap((text) => [..."$}{A:-"].map((next) => text + next));
  for (const text of texts) {
    assert.equal(interpolate(text.split("$").join("$$"), {}), text);
    try {
      assert.ok(interpolate(text, {}).length <= text.length);
    } catch (error) {
      assert.ok(error instanceof Failure, text);
    }
  }
});
