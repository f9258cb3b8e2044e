import assert from "node:assert/strict";
import { test } from "node:test";
import { MetadataDelta } from "../../metadata/delta.ts";
import { type Api, Apis } from "../../protocol/apis.ts";
import { ErrorCode, errorName } from "../../protocol/errors.ts";
import { encodeRequest } from "../../protocol/frames.ts";
import { StandardAuthorizer } from "../../security/authorizer.ts";
import { batchOf } from "../../storage/testing/batches.ts";
import { FrontBench, type TestClient } from "../front/front.test.support.ts";
import { handler } from "../front/handler.ts";

const ALTER_CLIENT_QUOTAS = 49;
/** Client id of `TestClient`. */
const CLIENT_ID = "tester";
const SECOND_MS = 1000;

type Entity = Readonly<Record<string, string | null>>;

/** Sets a quota, or removes it if `value` is null. */
function setQuota(bench: FrontBench, of: Entity, key: string, value: number | null): void {
  const entity = Object.entries(of).map(([entityType, entityName]) => ({ entityType, entityName }));
  const ops = [{ key, value: value ?? 0, remove: value === null }];
  bench.cluster.send(ALTER_CLIENT_QUOTAS, 1, { entries: [{ entity, ops }], validateOnly: false });
}

/** Returns a broker that leads the topic "orders". */
function brokerWithTopic(): FrontBench {
  const bench = new FrontBench();
  bench.startReplicas();
  bench.cluster.join(1);
  bench.cluster.createTopicWithReplicas("orders", [1]);
  bench.testPorts.settle();
  return bench;
}

/** Produces a record of size `bytes` and returns the throttle time in ms. */
function produce(bench: FrontBench, client: TestClient, bytes: number): number {
  const topicData = [{ name: "orders", partitionData: [{ index: 0, records: batchOf(["x".repeat(bytes)]) }] }];
  client.send(Apis.Produce, 9, { acks: 1, timeoutMs: 1000, topicData });
  bench.testPorts.settle();
  const { responses, throttleTimeMs } = client.receive(Apis.Produce, 9);
  assert.equal(responses[0].partitionResponses[0].errorCode, ErrorCode.NONE);
  return throttleTimeMs;
}

function fetch(bench: FrontBench, client: TestClient): { bytes: number; throttleTimeMs: number } {
  const partitions = [{ partition: 0, fetchOffset: 0, partitionMaxBytes: 1_000_000 }];
  const topics = [{ topic: "orders", partitions }];
  client.send(Apis.Fetch, 11, { maxWaitMs: 0, minBytes: 1, maxBytes: 1_000_000, topics });
  bench.testPorts.settle();
  const { responses, throttleTimeMs } = client.receive(Apis.Fetch, 11);
  return { bytes: responses[0]?.partitions[0].records?.length ?? 0, throttleTimeMs };
}

test("a producer that exceeds its quota is throttled until its rate drops back to the quota", () => {
  const bench = brokerWithTopic();
  const client = bench.connect();
  assert.equal(produce(bench, client, 100_000), 0, "without a quota");
  setQuota(bench, { "client-id": CLIENT_ID }, "producer_byte_rate", 1000);
  assert.equal(produce(bench, client, 9000), 0, "a burst of ten seconds' records is allowed");
  const throttleTimeMs = produce(bench, client, 3000);
  assert.ok(throttleTimeMs > 2 * SECOND_MS && throttleTimeMs < 3 * SECOND_MS, String(throttleTimeMs));
  assert.equal(client.socket.isPaused, true);
  bench.testPorts.advance(throttleTimeMs);
  assert.equal(client.socket.isPaused, false);
  bench.testPorts.advance(11 * SECOND_MS);
  assert.equal(produce(bench, client, 9000), 0, "older records no longer count");
  assert.equal(bench.front.metrics.requestsThrottled, 1);
});

test("a producer with acks=0 is also throttled", () => {
  const bench = brokerWithTopic();
  setQuota(bench, { "client-id": CLIENT_ID }, "producer_byte_rate", 1000);
  const client = bench.connect();
  const topicData = [{ name: "orders", partitionData: [{ index: 0, records: batchOf(["x".repeat(20_000)]) }] }];
  client.send(Apis.Produce, 9, { acks: 0, timeoutMs: 1000, topicData });
  bench.testPorts.settle();
  assert.equal(client.socket.isPaused, true);
});

test("a consumer that exceeds its quota is throttled, and fetches at most ten seconds' worth of quota at a time", () => {
  const bench = brokerWithTopic();
  const client = bench.connect();
  for (let i = 0; i < 10; i++) produce(bench, client, 3000);
  setQuota(bench, { "client-id": CLIENT_ID }, "consumer_byte_rate", 1000);
  const first = fetch(bench, client);
  assert.ok(first.bytes > 6000 && first.bytes <= 10_000, String(first.bytes));
  assert.equal(first.throttleTimeMs, 0);
  const second = fetch(bench, bench.connect());
  assert.equal(second.bytes, 0, "a new connection gets no records either");
  assert.ok(second.throttleTimeMs > 5 * SECOND_MS);
});

test("a batch above ten seconds' worth of quota is delivered, and then paid for on every connection", () => {
  const bench = brokerWithTopic();
  produce(bench, bench.connect(), 60_000);
  setQuota(bench, { "client-id": CLIENT_ID }, "consumer_byte_rate", 1000);
  const receivedAfter = (seconds: number): boolean => {
    bench.testPorts.advance(seconds * SECOND_MS);
    const { bytes, throttleTimeMs } = fetch(bench, bench.connect());
    assert.ok(throttleTimeMs <= 11 * SECOND_MS, "heartbeats on the same connection would come too late");
    return bytes > 0;
  };
  assert.deepEqual([0, 20, 20, 20].map(receivedAfter), [true, false, false, true]);
});

test("the most specific quota applies, and a default quota is tracked per client", () => {
  const user = { user: "ANONYMOUS" };
  const steps: readonly (readonly [Entity, number])[] = [
    [{ "client-id": null }, 100],
    [{ "client-id": CLIENT_ID }, 200],
    [{ user: null }, 300],
    [{ user: null, "client-id": null }, 400],
    [{ user: null, "client-id": CLIENT_ID }, 500],
    [user, 600],
    [{ ...user, "client-id": null }, 700],
    [{ "client-id": CLIENT_ID, ...user }, 800],
  ];
  const bench = brokerWithTopic();
  const request = {
    caller: { principal: { type: "User", name: "ANONYMOUS" }, host: "", listener: "" },
    clientId: CLIENT_ID,
  };
  for (const [entity, limit] of steps) {
    setQuota(bench, entity, "consumer_byte_rate", limit);
    const { quotas } = bench.services;
    assert.equal(quotas.maxFetchBytes(request, bench.cluster.image.clientQuotas), 10 * limit, JSON.stringify(entity));
  }
});

test("a default user quota is tracked per user and shared by that user's clients", () => {
  const bench = brokerWithTopic();
  const { quotas } = bench.services;
  const produceAs = (name: string, clientId: string): number => {
    const request = { caller: { principal: { type: "User", name }, host: "", listener: "" }, clientId };
    return quotas.countProduced(8000, request, bench.cluster.image.clientQuotas);
  };
  setQuota(bench, { user: null }, "producer_byte_rate", 1000);
  assert.deepEqual([produceAs("alice", "a"), produceAs("bob", "a")], [0, 0]);
  assert.ok(produceAs("alice", "b") > 0);
});

test("requests that use too much event loop time are throttled, unless they come from other brokers", () => {
  const bench = new FrontBench(
    {},
    [Apis.Heartbeat, Apis.WriteTxnMarkers].map((api) => slowHandler(api, () => bench)),
  );
  setQuota(bench, { user: null }, "request_percentage", 10);
  const client = bench.connect();
  const call = () => client.call(Apis.Heartbeat, 4, {}).throttleTimeMs;
  assert.equal(call(), 0);
  assert.equal(call(), 0, "the first request took 6 % of ten seconds");
  assert.equal(call(), SECOND_MS, "both took 12 %, but nobody pauses for more than a second");
  const other = bench.connect();
  other.call(Apis.WriteTxnMarkers, 1, {});
  assert.equal(other.socket.isPaused, false);
});

/** Returns a broker on which the third request of this API exceeds every user's `request_percentage`. */
function slowBroker(api: Api, properties: Record<string, string> = {}): FrontBench {
  const bench: FrontBench = new FrontBench(properties, [slowHandler(api, () => bench)]);
  setQuota(bench, { user: null }, "request_percentage", 10);
  return bench;
}

test("ApiVersions counts against the request quota, unless a node sends it", () => {
  const bench = slowBroker(Apis.ApiVersions);
  const client = bench.connect();
  const times = [1, 2, 3].map(() => client.call(Apis.ApiVersions, 2, {}).throttleTimeMs);
  assert.deepEqual(times, [0, 0, SECOND_MS]);
  const follower = bench.connect();
  for (const chunk of encodeRequest(Apis.ApiVersions, 2, 0, "broker-2-fetcher-1", {})) follower.sendRaw(chunk);
  assert.equal(follower.receive(Apis.ApiVersions, 2).throttleTimeMs, 0);
});

test("a replica id exempts a request from the request quota only with the right ClusterAction", () => {
  for (const isAllowed of [false, true]) {
    const bench = slowBroker(Apis.ListOffsets);
    const options = { superUsers: [], allowEveryoneIfNoAclFound: isAllowed, isComplete: () => true };
    bench.authorizer = new StandardAuthorizer(options);
    bench.authorizer.onMetadata(new MetadataDelta(bench.cluster.image), bench.cluster.image);
    const client = bench.connect();
    const times = [1, 2, 3].map(() => client.call(Apis.ListOffsets, 5, { replicaId: 2 }).throttleTimeMs);
    assert.deepEqual(times, [0, 0, isAllowed ? 0 : SECOND_MS]);
  }
});

test("logins do not share the request quota of the anonymous user", () => {
  const bench = slowBroker(Apis.SaslHandshake, {
    listeners: "SASL_PLAINTEXT://127.0.0.1:9092,CONTROLLER://127.0.0.1:9093",
    "listener.security.protocol.map": "SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
    "inter.broker.listener.name": "SASL_PLAINTEXT",
    "sasl.mechanism.inter.broker.protocol": "PLAIN",
    "sasl.enabled.mechanisms": "PLAIN",
    "listener.name.sasl_plaintext.plain.sasl.jaas.config":
      'org.apache.kafka.common.security.plain.PlainLoginModule required username="b" password="c" user_b="c";',
  });
  for (const client of [1, 2, 3].map(() => bench.connect())) {
    client.call(Apis.SaslHandshake, 1, { mechanism: "PLAIN" });
    assert.equal(client.socket.isPaused, false);
  }
});

/** Returns a handler that takes 0.6 s to respond. */
function slowHandler(api: Api, bench: () => FrontBench) {
  return handler({
    api,
    onBroker(request) {
      bench().testPorts.clock.monotonic += 600;
      request.respond({});
    },
  });
}

test("a client that creates too many partitions gets THROTTLING_QUOTA_EXCEEDED", () => {
  const bench = new FrontBench();
  bench.cluster.join(1);
  setQuota(bench, { "client-id": CLIENT_ID }, "controller_mutation_rate", 1);
  const controller = bench.connect("controller");
  const create = (version: number, name: string, numPartitions: number): (string | number)[] => {
    const topics = [{ name, numPartitions, replicationFactor: 1 }];
    const response = controller.call(Apis.CreateTopics, version, { topics, timeoutMs: 1000 });
    return [errorName(response.topics[0].errorCode), response.throttleTimeMs];
  };
  assert.deepEqual(create(7, "a", 15), ["NONE", 0], "11 saved permits and 4 borrowed ones");
  assert.deepEqual(create(7, "b", 1), ["THROTTLING_QUOTA_EXCEEDED", 4000]);
  bench.testPorts.advance(4000);
  assert.deepEqual(create(7, "b", 1), ["NONE", 0]);
  assert.deepEqual(create(5, "c", 2), ["NONE", 3000], "clients that do not know the error only pause");
  setQuota(bench, { "client-id": CLIENT_ID }, "controller_mutation_rate", 0.000001);
  bench.testPorts.advance(3000);
  assert.deepEqual(create(5, "d", 30), ["NONE", 2 ** 31 - 1], "the longest pause that a response can hold");
});

test("connections that exceed an IP address's connection rate quota are closed after a delay", () => {
  const bench = new FrontBench();
  setQuota(bench, { ip: "10.0.0.9" }, "connection_creation_rate", 1);
  const clients = Array.from({ length: 12 }, () => bench.connect());
  assert.deepEqual(clients.map(({ socket }) => socket.isPaused).indexOf(true), 10);
  assert.equal(bench.connect("broker", "10.0.0.8").socket.isPaused, false);
  bench.testPorts.advance(SECOND_MS);
  assert.deepEqual(clients.map(({ isClosed }) => isClosed).indexOf(true), 10);
  assert.equal(clients.filter(({ isClosed }) => isClosed).length, 2);
});

test("a connection that barely exceeds its address's quota waits half a second, which slows a reconnecting client", () => {
  const bench = new FrontBench();
  setQuota(bench, { ip: "10.0.0.9" }, "connection_creation_rate", 10);
  const rejected = Array.from({ length: 101 }, () => bench.connect())[100];
  bench.testPorts.advance(499);
  assert.equal(rejected.isClosed, false);
  bench.testPorts.advance(1);
  assert.equal(rejected.isClosed, true);
});
