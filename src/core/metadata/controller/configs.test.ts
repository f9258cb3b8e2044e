import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../protocol/errors.ts";
import { TestCluster } from "../controller.test.support.ts";
import { ConfigResource } from "../image.ts";

interface Reply {
  responses: { errorCode: number; errorMessage: string | null; resourceType: number; resourceName: string }[];
}

function createCluster(): TestCluster {
  const created = new TestCluster();
  for (const id of [1, 2, 3]) created.join(id);
  created.createTopic("t");
  return created;
}

function alterIncrementally(
  c: TestCluster,
  type: number,
  name: string,
  ...changes: [string, number, string | null][]
): number {
  const configs = changes.map(([key, configOperation, value]) => ({ name: key, configOperation, value }));
  const reply = c.send(44, 1, {
    resources: [{ resourceType: type, resourceName: name, configs }],
    validateOnly: false,
  });
  return (reply as Reply).responses[0].errorCode;
}

const [SET, DELETE, APPEND, SUBTRACT] = [0, 1, 2, 3];
const { topic, broker, group, clientMetrics, brokerLogger } = ConfigResource;

test("IncrementalAlterConfigs supports the SET, DELETE, APPEND and SUBTRACT operations", () => {
  const c = createCluster();
  assert.equal(alterIncrementally(c, topic, "t", ["retention.ms", SET, "5"], ["cleanup.policy", APPEND, "compact"]), 0);
  assert.deepEqual(Object.fromEntries(c.image.configs.of(topic, "t")), {
    "retention.ms": "5",
    "cleanup.policy": "delete,compact",
  });
  assert.equal(
    alterIncrementally(c, topic, "t", ["retention.ms", DELETE, null], ["cleanup.policy", SUBTRACT, "delete"]),
    0,
  );
  assert.deepEqual(Object.fromEntries(c.image.configs.of(topic, "t")), { "cleanup.policy": "compact" });
});

test("an invalid config change is rejected with a specific error code", () => {
  const c = createCluster();
  assert.equal(alterIncrementally(c, topic, "none", ["retention.ms", SET, "5"]), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  assert.equal(alterIncrementally(c, topic, "", ["retention.ms", SET, "5"]), ErrorCode.INVALID_REQUEST);
  assert.equal(alterIncrementally(c, topic, "a b", ["retention.ms", SET, "5"]), ErrorCode.INVALID_TOPIC_EXCEPTION);
  assert.equal(alterIncrementally(c, topic, "t", ["retention.ms", SET, "soon"]), ErrorCode.INVALID_CONFIG);
  assert.equal(alterIncrementally(c, topic, "t", ["retention.ms", SET, null]), ErrorCode.INVALID_REQUEST);
  assert.equal(alterIncrementally(c, topic, "t", ["retention.ms", APPEND, "5"]), ErrorCode.INVALID_CONFIG);
  assert.equal(alterIncrementally(c, topic, "t", ["retention.ms", 9, "5"]), ErrorCode.INVALID_REQUEST);
  assert.equal(alterIncrementally(c, broker, "x", ["log.retention.ms", SET, "5"]), ErrorCode.INVALID_REQUEST);
  assert.equal(alterIncrementally(c, broker, "9", ["log.retention.ms", SET, "5"]), ErrorCode.BROKER_ID_NOT_REGISTERED);
  assert.equal(alterIncrementally(c, group, "", ["consumer.session.timeout.ms", SET, "5"]), ErrorCode.INVALID_REQUEST);
  assert.equal(alterIncrementally(c, brokerLogger, "1", ["root", SET, "DEBUG"]), ErrorCode.INVALID_REQUEST);
  assert.equal(alterIncrementally(c, 99, "x", ["a", SET, "b"]), ErrorCode.UNSUPPORTED_VERSION);
  assert.equal(alterIncrementally(c, broker, "1", ["min.insync.replicas", SET, "1"]), ErrorCode.INVALID_CONFIG);
  assert.equal(alterIncrementally(c, broker, "", ["min.insync.replicas", DELETE, null]), ErrorCode.INVALID_CONFIG);
  assert.equal(alterIncrementally(c, broker, "1", ["retention.ms", SET, "soon"]), ErrorCode.INVALID_REQUEST);
  assert.equal(alterIncrementally(c, topic, "t", ["a", SET, "x".repeat(40_000)]), ErrorCode.INVALID_CONFIG);
});

test("config changes are atomic per resource", () => {
  const c = createCluster();
  c.createTopic("u");
  const resource = (resourceName: string, value: string) => ({
    resourceType: topic,
    resourceName,
    configs: [
      { name: "segment.bytes", configOperation: SET, value: "1" },
      { name: "retention.ms", configOperation: SET, value },
    ],
  });
  const resources = [resource("t", "bad"), resource("u", "7")];
  const reply = c.send(44, 1, { resources, validateOnly: false }) as Reply;
  assert.deepEqual(
    reply.responses.map((r) => [r.resourceName, r.errorCode]),
    [
      ["t", ErrorCode.INVALID_CONFIG],
      ["u", ErrorCode.NONE],
    ],
  );
  assert.equal(c.image.configs.of(topic, "t").size, 0);
  assert.equal(c.image.configs.of(topic, "u").size, 2);
});

test("a cluster-wide config is stored under the broker resource with an empty name", () => {
  const c = createCluster();
  assert.equal(alterIncrementally(c, broker, "", ["holdfast.ack.after", SET, "fsync"]), 0);
  assert.equal(c.image.configs.of(broker, "").get("holdfast.ack.after"), "fsync");
  c.failOver();
  assert.equal(c.controller.state?.configsOf(broker, "").get("holdfast.ack.after"), "fsync");
});

test("group configs and client metrics configs can be altered", () => {
  const c = createCluster();
  assert.equal(alterIncrementally(c, group, "g", ["consumer.session.timeout.ms", SET, "50000"]), 0);
  assert.equal(alterIncrementally(c, clientMetrics, "m", ["interval.ms", SET, "1000"]), 0);
  assert.equal(c.image.configs.of(group, "g").size, 1);
  assert.equal(c.image.configs.of(clientMetrics, "m").size, 1);
});

test("the deprecated AlterConfigs resets every config that it does not list", () => {
  const c = createCluster();
  alterIncrementally(c, topic, "t", ["retention.ms", SET, "5"], ["segment.bytes", SET, "9"]);
  const resources = [{ resourceType: topic, resourceName: "t", configs: [{ name: "retention.ms", value: "6" }] }];
  assert.equal((c.send(33, 2, { resources, validateOnly: true }) as Reply).responses[0].errorCode, 0);
  assert.equal(c.image.configs.of(topic, "t").size, 2);
  assert.equal((c.send(33, 2, { resources, validateOnly: false }) as Reply).responses[0].errorCode, 0);
  assert.deepEqual([...c.image.configs.of(topic, "t")], [["retention.ms", "6"]]);
});
