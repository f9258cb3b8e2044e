import assert from "node:assert/strict";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { Holdfast } from "../../src/index.ts";
import { kafkaJs } from "../support/kafkajs.ts";
import { freePorts } from "../support/node-group.ts";

const folder = mkdtempSync(join(tmpdir(), "holdfast-compose-"));
after(() => rmSync(folder, { recursive: true }));

function fileOf(name: string, services: object): string {
  writeFileSync(join(folder, name), JSON.stringify({ services }));
  return join(folder, name);
}

test("the option `compose` starts a file's broker, ACLs, topics and registry on the file's ports", async (context) => {
  const [port, registryPort] = (await freePorts(2)).brokers;
  const script = `kafka-topics --create --topic orders; kafka-topics --create --topic salaries
    kafka-acls --add --allow-principal User:ANONYMOUS --producer --topic orders`;
  const files = fileOf("shop.yaml", {
    kafka: {
      image: "confluentinc/cp-kafka:7.6.0",
      ports: ["$PORT:29092"],
      environment: {
        KAFKA_BROKER_ID: 7,
        KAFKA_ADVERTISED_LISTENERS: "INSIDE://kafka:9092,HOST://localhost:$PORT",
        KAFKA_LISTENERS: "INSIDE://:9092,HOST://:29092",
        KAFKA_AUTHORIZER_CLASS_NAME: "kafka.security.authorizer.AclAuthorizer",
      },
    },
    registry: { image: "confluentinc/cp-schema-registry", ports: [`${registryPort}:8081`] },
    init: { command: ["sh", "-c", script] },
  });
  const cluster = await Holdfast.start({ compose: { files, environment: { PORT: String(port) } } });
  const admin = kafkaJs(`localhost:${port}`).admin();
  context.after(() => admin.disconnect().then(() => cluster.stop()));
  assert.deepEqual([await admin.listTopics(), cluster.brokerIds], [["orders"], [7]]);
  assert.deepEqual(
    [cluster.servicePort("kafka-1", 29092), cluster.servicePort("registry", 8081)],
    [port, registryPort],
  );
  assert.equal((await fetch(`http://127.0.0.1:${registryPort}/subjects`)).status, 200);
  assert.deepEqual(cluster.warnings, ["Not started: init."]);
  assert.throws(() => cluster.servicePort("init", 1), /"init", but must be one that was started: kafka, registry/);
  assert.throws(() => cluster.servicePort("kafka", 9092), /9092, but must be 29092/);

  await using second = await Holdfast.start({
    compose: { files, environment: { PORT: String(port) } },
    ports: "any",
    secure: true,
  });
  assert.equal(second.bootstrapServers, `localhost:${second.servicePort("kafka", 29092)}`);
  assert.notEqual(second.bootstrapServers, cluster.bootstrapServers);
  assert.deepEqual(second.warnings, ["Not started: init."]);
});

test("of several clusters, one is started, and the others are named", async () => {
  const broker = (topic: string) => ({
    image: "apache/kafka",
    ports: ["9092"],
    environment: { KAFKA_CREATE_TOPICS: topic },
  });
  const files = [fileOf("a.yaml", { a: broker("first") }), fileOf("b.yaml", { b: broker("second") })];
  await using first = await Holdfast.start({ compose: files });
  assert.match(first.warnings.join(), /Not started: b\. Start that cluster with `compose.service`/);
  await using second = await Holdfast.start({ compose: { files, service: "b" } });
  assert.deepEqual([await first.records("first"), await second.records("second")], [[], []]);
  await assert.rejects(
    Holdfast.start({ compose: { files, service: "c" } }),
    /"c", but must be one of the brokers: a, b/,
  );
  await assert.rejects(Holdfast.start({ compose: files, brokers: 3 }), /`compose` and `brokers` cannot be combined/);
  await assert.rejects(Holdfast.start({ compose: join(folder, "none.yaml") }), {
    code: "INVALID_OPTION",
    message: /none\.yaml/,
  });
});
