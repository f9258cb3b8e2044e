import assert from "node:assert/strict";
import { test } from "node:test";
import type { NodeConfig } from "../../core/config/node-config.ts";
import { nodeConfigOf } from "../../core/config/node-config-from.ts";
import { newClusterId } from "./container-cluster-id.ts";
import { containerProperties } from "./container-properties.ts";
import { takeSeed } from "./container-seed.ts";

const OLD_NONCE = "holdfast.scram.legacy.nonce.enable";

function configWith(given: Record<string, string>): NodeConfig {
  return nodeConfigOf({ ...given, ...Object.fromEntries(containerProperties(new Map(Object.entries(given)))) });
}

test("a container without a quorum is its own controller, on a port that its listeners leave free", () => {
  const cases: readonly [Record<string, string>, number, number][] = [
    [{}, 1, 29093],
    [{ "broker.id": "7", "advertised.listeners": "PLAINTEXT://kafka:29093" }, 7, 29094],
    [{ listeners: "PLAINTEXT://:9092, controller://:9093" }, 1, 9093],
    [
      { listeners: "A://:1", "listener.security.protocol.map": "A:PLAINTEXT", "inter.broker.listener.name": "A" },
      1,
      29093,
    ],
  ];
  for (const [given, id, port] of cases)
    assert.deepEqual(configWith(given).quorumVoters, [{ id, host: "127.0.0.1", port }]);
});

test("a container of a larger cluster keeps Kafka's replication defaults and gets no quorum of its own", () => {
  for (const name of ["controller.quorum.voters", "controller.quorum.bootstrap.servers", "process.roles"])
    assert.deepEqual([...containerProperties(new Map([[name, "broker"]])).keys()], ["log.dirs", OLD_NONCE]);
});

test("the image accepts old SCRAM logins, and with ZooKeeper's variables has the defaults of Kafka 3", () => {
  const valuesWith = (given: Record<string, string>) => {
    const config = configWith(given);
    const allowsAnyTime = config.number("log.message.timestamp.after.max.ms") > 2 ** 52;
    return [config.boolean(OLD_NONCE), config.number("holdfast.offsets.record.version"), allowsAnyTime];
  };
  assert.deepEqual(valuesWith({}), [true, 4, false]);
  assert.deepEqual(valuesWith({ "zookeeper.connect": "zk:2181" }), [true, 3, true]);
  assert.deepEqual(valuesWith({ [OLD_NONCE]: "false" }), [false, 4, false]);
});

test("the only voter has internal topics with one replica, unless a property expects other brokers", () => {
  const voter = { "node.id": "0", "process.roles": "controller,broker", "controller.quorum.voters": "0@kafka:9093" };
  const replicasWith = (more: Record<string, string>) =>
    containerProperties(new Map(Object.entries({ ...voter, ...more }))).get("offsets.topic.replication.factor");
  assert.equal(replicasWith({}), "1");
  assert.equal(replicasWith({ "default.replication.factor": "3" }), undefined);
  assert.equal(replicasWith({ "node.id": "1", "process.roles": "broker" }), undefined);
});

test("KAFKA_ADVERTISED_HOST_NAME and KAFKA_ADVERTISED_PORT change only the advertised address", () => {
  const { listeners, advertisedListeners } = configWith({
    "advertised.host.name": "kafka",
    "advertised.port": "19092",
  });
  assert.deepEqual(
    [listeners[0].port, advertisedListeners[0].host, advertisedListeners[0].port],
    [9092, "kafka", 19092],
  );
});

test("containers with the same voters agree on a cluster id, and single nodes differ", () => {
  assert.equal(newClusterId("1@a:1,2@b:1"), newClusterId("2@b:1, 1@a:1"));
  assert.notEqual(newClusterId("1@a:1"), newClusterId("1@b:1"));
  assert.notEqual(newClusterId("1@localhost:1"), newClusterId("1@localhost:1"));
});

test("KAFKA_CREATE_TOPICS has cleanup policies and a separator, and its errors name it", async () => {
  const seed = await takeSeed({
    KAFKA_CREATE_TOPICS: "a\r\n b:2:1:compact,delete\n",
    KAFKA_CREATE_TOPICS_SEPARATOR: "\n",
  });
  assert.deepEqual(
    seed?.topics.map(({ name, partitions, configs }) => [name, partitions, configs]),
    [
      ["a", null, {}],
      ["b", 2, { "cleanup.policy": "compact,delete" }],
    ],
  );
  for (const KAFKA_CREATE_TOPICS of ["a:x", "a b", "a:1:1:tidy", "a:1:1:compact:x", "a,a:2"])
    await assert.rejects(takeSeed({ KAFKA_CREATE_TOPICS }), { message: /^KAFKA_CREATE_TOPICS/, exitCode: 2 });
});
