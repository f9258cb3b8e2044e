import assert from "node:assert/strict";
import { test } from "node:test";
import { ZERO_UUID } from "../../base/uuid.ts";
import { testUuid } from "../../metadata/controller.test.support.ts";
import { ConfigResource } from "../../metadata/image.ts";
import { Apis } from "../../protocol/apis.ts";
import { FrontBench, type TestClient } from "../front/front.test.support.ts";

/** Returns three brokers that host the two-partition topic `a`. */
function threeBrokers(properties: Record<string, string> = {}) {
  const bench = new FrontBench(properties);
  for (const id of [1, 2, 3]) bench.cluster.join(id);
  const topicId = bench.cluster.createTopicWithReplicas("a", [1, 2, 3], [2, 3, 1]);
  return { bench, topicId, client: bench.connect() };
}

function requestTopics(client: TestClient, version: number, ...names: string[]) {
  return client.call(Apis.Metadata, version, {
    topics: names.map((name) => ({ name })),
    ...(version >= 4 ? { allowAutoTopicCreation: false } : {}),
  });
}

for (let version = 0; version <= Apis.Metadata.maxVersion; version++) {
  test(`Metadata v${version} returns broker addresses for the client's listener, partition leaders and replicas`, () => {
    const { client } = threeBrokers();
    const { brokers, topics } = requestTopics(client, version, "a");
    assert.deepEqual(
      brokers.map(({ nodeId, host, port }) => `${nodeId} ${host}:${port}`),
      ["1 localhost:9093", "2 localhost:9094", "3 localhost:9095"],
    );
    const [{ errorCode, name, partitions }] = topics;
    assert.deepEqual([errorCode, name], [0, "a"]);
    assert.deepEqual(
      partitions.map(({ errorCode: error, leaderId, replicaNodes, isrNodes }) => [
        error,
        leaderId,
        replicaNodes,
        isrNodes,
      ]),
      [
        [0, 1, [1, 2, 3], [1, 2, 3]],
        [0, 2, [2, 3, 1], [2, 3, 1]],
      ],
    );
  });
}

test("a broker lists itself while all brokers are fenced, so that librdkafka keeps a connection", () => {
  const { bench, client } = threeBrokers();
  bench.cluster.controller.fenceDead([1, 2, 3]);
  bench.cluster.commit();
  client.send(Apis.Metadata, 12, { topics: [] });
  bench.testPorts.advance(1000);
  const { controllerId, brokers } = client.receive(Apis.Metadata, 12);
  assert.deepEqual([controllerId, brokers.map(({ nodeId }) => nodeId)], [-1, [1]]);
});

test("a client waits for the first unfenced broker, so that kafkajs finds a controller, but Holdfast's tools do not", () => {
  const { bench, client } = threeBrokers();
  bench.cluster.controller.fenceDead([1, 2, 3]);
  bench.cluster.commit();
  client.send(Apis.Metadata, 12, { topics: [] });
  const own = bench.connect();
  own.call(Apis.ApiVersions, 3, { clientSoftwareName: "holdfast", clientSoftwareVersion: "0" });
  assert.deepEqual([client.nextFrame(), requestTopics(own, 12).controllerId], [null, -1]);
  bench.cluster.join(4);
  bench.testPorts.advance(0);
  assert.equal(client.receive(Apis.Metadata, 12).controllerId, 4);
});

test("the Metadata response contains the cluster id and reports a live broker as the controller", () => {
  const { bench, client } = threeBrokers();
  bench.cluster.controller.fenceDead([1, 2]);
  bench.cluster.commit();
  const { clusterId, controllerId, brokers } = requestTopics(client, 12, "a");
  assert.equal(clusterId, "cluster");
  assert.equal(controllerId, 3);
  assert.deepEqual(
    brokers.map(({ nodeId }) => nodeId),
    [3],
  );
});

test("a null topic list requests all topics, while an empty list does so only in version 0", () => {
  const { client } = threeBrokers();
  assert.equal(client.call(Apis.Metadata, 0, { topics: [] }).topics.length, 1);
  assert.equal(client.call(Apis.Metadata, 1, { topics: null }).topics.length, 1);
  assert.equal(client.call(Apis.Metadata, 1, { topics: [] }).topics.length, 0);
});

test("topics can be requested by id, and an unknown id returns an error", () => {
  const { client, topicId } = threeBrokers();
  const unknown = testUuid("nothing", 1);
  const { topics } = client.call(Apis.Metadata, 12, {
    topics: [
      { topicId, name: null },
      { topicId: unknown, name: null },
    ],
  });
  assert.deepEqual(
    topics.map((topic) => [topic.errorCode, topic.name, topic.topicId]),
    [
      [0, "a", topicId],
      [100, null, unknown],
    ],
  );
});

test("a request by topic id is rejected in Metadata versions without topic id support", () => {
  const { client, topicId } = threeBrokers();
  const { topics } = client.call(Apis.Metadata, 10, { topics: [{ topicId, name: null }] });
  assert.deepEqual([topics[0].errorCode, topics[0].name], [42, ""]);
});

test("a missing topic is reported as unknown, and an invalid name as invalid", () => {
  const { bench, client } = threeBrokers();
  const { topics } = requestTopics(client, 12, "a", "b", "not good", "b");
  assert.deepEqual(
    topics.map(({ name, errorCode, topicId }) => [name, errorCode, topicId === ZERO_UUID]),
    [
      ["a", 0, false],
      ["b", 3, true],
      ["not good", 17, true],
    ],
  );
  assert.equal(bench.calls.length, 0, "nothing is created");
});

test("a leaderless partition is reported with LEADER_NOT_AVAILABLE and its offline replicas", () => {
  const { bench, client } = threeBrokers();
  bench.cluster.controller.fenceDead([1, 2, 3]);
  bench.cluster.commit();
  client.send(Apis.Metadata, 12, { topics: [{ name: "a" }] });
  bench.testPorts.advance(1000);
  const [partition] = client.receive(Apis.Metadata, 12).topics[0].partitions;
  assert.deepEqual([partition.errorCode, partition.leaderId, partition.offlineReplicas], [5, -1, [1, 2, 3]]);
});

test("Metadata v0 omits offline replicas and returns REPLICA_NOT_AVAILABLE", () => {
  const { bench, client } = threeBrokers();
  bench.cluster.controller.fenceDead([3]);
  bench.cluster.commit();
  const [partition] = requestTopics(client, 0, "a").topics[0].partitions;
  assert.deepEqual([partition.errorCode, partition.replicaNodes], [9, [1, 2]]);
  assert.deepEqual(requestTopics(client, 5, "a").topics[0].partitions[0].offlineReplicas, [3]);
});

test("from version 6 on, LISTENER_NOT_FOUND is returned if the leader lacks the client's listener", () => {
  const { bench, client } = threeBrokers();
  const other = { name: "OTHER", host: "localhost", port: 1, securityProtocol: 0 };
  bench.cluster.join(4, { listeners: [other] } as never);
  bench.cluster.createTopicWithReplicas("b", [4]);
  assert.equal(requestTopics(client, 5, "b").topics[0].partitions[0].errorCode, 5);
  assert.equal(requestTopics(client, 6, "b").topics[0].partitions[0].errorCode, 72);
});

test("authorized operations are returned on request", () => {
  const { client } = threeBrokers();
  const request = { topics: [{ name: "a" }], includeTopicAuthorizedOperations: true };
  assert.equal(client.call(Apis.Metadata, 12, request).topics[0].topicAuthorizedOperations, 3576);
  assert.equal(requestTopics(client, 12, "a").topics[0].topicAuthorizedOperations, -2147483648);
  const cluster = { topics: [], includeClusterAuthorizedOperations: true };
  assert.equal(client.call(Apis.Metadata, 8, cluster).clusterAuthorizedOperations, 8096);
});

test("a topic that several clients request is created once, and every client waits until it exists", () => {
  const { bench, client } = threeBrokers();
  const clients = [client, bench.connect()];
  for (const each of clients) each.send(Apis.Metadata, 12, { topics: [{ name: "new" }, { name: "not good" }] });
  for (const each of clients) assert.equal(each.nextFrame(), null);
  assert.equal(bench.calls.length, 1, "only one request to create it");
  bench.forwardCalls();
  for (const each of clients) {
    const { topics } = each.receive(Apis.Metadata, 12);
    assert.deepEqual(
      topics.map(({ errorCode, partitions }) => [errorCode, partitions.length]),
      [
        [0, 1],
        [17, 0],
      ],
    );
  }
});

test("an internal topic requested by a client is created with its coordinator's settings", () => {
  const { bench, client } = threeBrokers({ "transaction.state.log.num.partitions": "4", "num.partitions": "2" });
  client.send(Apis.Metadata, 12, { topics: [{ name: "__transaction_state" }] });
  bench.forwardCalls();
  const [topic] = client.receive(Apis.Metadata, 12).topics;
  assert.deepEqual([topic.errorCode, topic.partitions.length, topic.isInternal], [0, 4, true]);
  const configs = bench.cluster.image.configs.of(ConfigResource.topic, "__transaction_state");
  assert.equal(configs.get("cleanup.policy"), "compact");
});

test("a failed topic creation is reported immediately, logged with its reason, and retried on the next request", () => {
  const { bench, client } = threeBrokers({ "default.replication.factor": "9" });
  for (let i = 0; i < 2; i++) {
    client.send(Apis.Metadata, 12, { topics: [{ name: "new" }] });
    assert.equal(bench.calls.length, 1);
    bench.forwardCalls();
    assert.equal(client.receive(Apis.Metadata, 12).topics[0].errorCode, 3);
  }
  const line = bench.testPorts.logger.lines.find(({ fields }) => fields.topic === "new");
  assert.equal(line?.fields.error, "INVALID_REPLICATION_FACTOR");
});

test("if no controller creates a topic, only the first request waits a second before reporting it as unknown", () => {
  const { bench, client } = threeBrokers();
  client.send(Apis.Metadata, 12, { topics: [{ name: "new" }] });
  bench.testPorts.advance(999);
  assert.equal(client.nextFrame(), null);
  bench.testPorts.advance(1);
  assert.equal(client.receive(Apis.Metadata, 12).topics[0].errorCode, 3);
  assert.equal(requestTopics(client, 12, "new").topics[0].errorCode, 3);
  assert.equal(client.call(Apis.Metadata, 12, { topics: [{ name: "new" }] }).topics[0].errorCode, 3);
});

test("topics are not created automatically if auto.create.topics.enable=false", () => {
  const { bench, client } = threeBrokers({ "auto.create.topics.enable": "false" });
  assert.equal(client.call(Apis.Metadata, 12, { topics: [{ name: "new" }] }).topics[0].errorCode, 3);
  assert.equal(bench.calls.length, 0);
});

test("an isolated leader disconnects a client that keeps asking it for the leader, and no other client", () => {
  const { bench, client } = threeBrokers();
  bench.cluster.createTopicWithReplicas("elsewhere", [2, 3, 1]);
  const [other, own] = [bench.connect(), bench.connect()];
  own.call(Apis.ApiVersions, 3, { clientSoftwareName: "holdfast", clientSoftwareVersion: "0" });
  const effectiveLeader = (_id: string, { leader }: { leader: number }) => (leader === 1 ? -1 : leader);
  bench.replicas = { mayReportOtherLeaders: true, effectiveLeader } as never;
  const closedAfterAsking = () => {
    assert.equal(requestTopics(client, 12, "a").topics[0].partitions[0].leaderId, -1);
    requestTopics(other, 12, "elsewhere");
    requestTopics(own, 12, "a");
    return [client, other, own].map(({ isClosed }) => isClosed);
  };
  assert.deepEqual(closedAfterAsking(), [false, false, false]);
  bench.testPorts.advance(2000);
  assert.deepEqual(closedAfterAsking(), [true, false, false]);
});
