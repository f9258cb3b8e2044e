import assert from "node:assert/strict";
import { test } from "node:test";
import { concatBytes } from "../../base/bytes.ts";
import { addressFromBytes, addressToBytes } from "../../base/network-address.ts";
import { Apis, type RequestOf } from "../../protocol/apis.ts";
import { encodeRequest, encodeResponse } from "../../protocol/frames.ts";
import { ANONYMOUS, userPrincipal } from "../../security/principal.ts";
import { FrontBench } from "./front.test.support.ts";
import { decodePrincipal, encodePrincipal } from "./principal.ts";

const TOPIC = {
  topics: [{ name: "t", numPartitions: 2, replicationFactor: 1, assignments: [], configs: [] }],
  timeoutMs: 1000,
};

test("a broker forwards an admin request with the sender's identity and relays the controller's response", () => {
  const bench = new FrontBench();
  bench.cluster.join(1);
  const client = bench.connect("broker", "::ffff:192.168.7.9");
  client.send(Apis.CreateTopics, 7, TOPIC);
  const envelope = bench.lastCall().body as RequestOf<typeof Apis.Envelope>;
  assert.deepEqual([...(envelope.clientHostAddress as Uint8Array)], [192, 168, 7, 9]);
  assert.deepEqual(decodePrincipal(envelope.requestPrincipal as Uint8Array), ANONYMOUS);
  bench.forwardCalls();
  const { topics } = client.receive(Apis.CreateTopics, 7);
  assert.deepEqual([topics[0].name, topics[0].errorCode, topics[0].numPartitions], ["t", 0, 2]);
  assert.equal(bench.cluster.topic("t").partitions.length, 2);
});

test("the forwarding broker mutes a client that exceeds the controller's quota", () => {
  const bench = new FrontBench();
  const client = bench.connect();
  client.send(Apis.CreateTopics, 7, TOPIC);
  const response = encodeResponse(Apis.CreateTopics, 7, 0, { throttleTimeMs: 300, topics: [{ name: "t" }] });
  const responseData = concatBytes(response).subarray(4);
  bench.lastCall().respond(Apis.Envelope, { errorCode: 0, responseData });
  assert.equal(client.receive(Apis.CreateTopics, 7).throttleTimeMs, 300);
  assert.equal(client.socket.isPaused, true);
  bench.testPorts.advance(300);
  assert.equal(client.socket.isPaused, false);
});

test("the controller's errors are returned unchanged", () => {
  const bench = new FrontBench();
  bench.cluster.join(1);
  const client = bench.connect();
  client.send(Apis.CreateTopics, 7, { ...TOPIC, topics: [{ ...TOPIC.topics[0], replicationFactor: 5 }] });
  bench.forwardCalls();
  assert.equal(client.receive(Apis.CreateTopics, 7).topics[0].errorCode, 38);
});

test("a forwarded request that no controller responds to fails with REQUEST_TIMED_OUT in its API's response format", () => {
  const bench = new FrontBench();
  const client = bench.connect();
  client.send(Apis.CreateTopics, 7, TOPIC);
  assert.equal(bench.lastCall().timeoutMs, TOPIC.timeoutMs, "no longer than the client's timeout");
  bench.lastCall().fail("timeout");
  const { topics } = client.receive(Apis.CreateTopics, 7);
  assert.deepEqual([topics[0].name, topics[0].errorCode], ["t", 7]);
});

test("envelope errors become UNKNOWN_SERVER_ERROR, and an unsupported version closes the connection", () => {
  const bench = new FrontBench();
  const client = bench.connect();
  client.send(Apis.CreateTopics, 7, TOPIC);
  bench.lastCall().respond(Apis.Envelope, { errorCode: 97, responseData: null });
  assert.equal(client.receive(Apis.CreateTopics, 7).topics[0].errorCode, -1);
  client.send(Apis.CreateTopics, 7, TOPIC);
  bench.lastCall().respond(Apis.Envelope, { errorCode: 35, responseData: null });
  assert.equal(client.isClosed, true);
});

test("an inactive controller returns NOT_CONTROLLER in the envelope, so that the broker looks for the active one", () => {
  const bench = new FrontBench();
  bench.cluster.controller.resign();
  bench.connect().send(Apis.CreateTopics, 7, TOPIC);
  const envelope = bench.lastCall().body as RequestOf<typeof Apis.Envelope>;
  const response = bench.connect("controller").call(Apis.Envelope, 0, envelope);
  assert.deepEqual([response.errorCode, response.responseData], [41, null]);
});

test("a forwarded quorum request gets NOT_CONTROLLER in the envelope if the controller is not the quorum leader", () => {
  const bench = new FrontBench();
  const topics = [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0, errorCode: 6 }] }];
  bench.raftResponse = { topics };
  const request = { topics: [{ topicName: "__cluster_metadata", partitions: [{ partitionIndex: 0 }] }] };
  bench.connect().send(Apis.DescribeQuorum, 2, request);
  const envelope = bench.lastCall().body as RequestOf<typeof Apis.Envelope>;
  const controller = bench.connect("controller");
  const { errorCode, responseData } = controller.call(Apis.Envelope, 0, envelope);
  assert.deepEqual([errorCode, responseData], [41, null]);
  // A request sent directly to this controller gets the same error as in Apache Kafka.
  assert.equal(controller.call(Apis.DescribeQuorum, 2, request).topics[0].partitions[0].errorCode, 6);
});

function sendEnvelope(change: Partial<RequestOf<typeof Apis.Envelope>>): number {
  const client = new FrontBench().connect("controller");
  const request = encodeRequest(Apis.CreateTopics, 7, 3, "c", TOPIC);
  const envelope = {
    requestData: concatBytes(request).subarray(4),
    requestPrincipal: encodePrincipal(userPrincipal("alice")),
    clientHostAddress: new Uint8Array([127, 0, 0, 1]),
  };
  const { errorCode } = client.call(Apis.Envelope, 0, { ...envelope, ...change });
  assert.equal(client.isClosed, false);
  return errorCode;
}

test("an invalid envelope gets Kafka's error code, and the connection stays open", () => {
  assert.equal(sendEnvelope({}), 0);
  assert.equal(sendEnvelope({ requestPrincipal: new Uint8Array([0, 9]) }), 97);
  assert.equal(sendEnvelope({ requestPrincipal: null }), 97);
  assert.equal(sendEnvelope({ clientHostAddress: new Uint8Array(5) }), 42);
  assert.equal(sendEnvelope({ requestData: new Uint8Array(3) }), 35);
  assert.equal(
    sendEnvelope({ requestData: concatBytes(encodeRequest(Apis.CreateTopics, 7, 3, "c", TOPIC)).slice(4, 20) }),
    35,
  );
  const vote = encodeRequest(Apis.Vote, 2, 3, "c", { clusterId: null, voterId: 1, topics: [] });
  assert.equal(sendEnvelope({ requestData: concatBytes(vote).subarray(4) }), 42);
});

test("addresses round-trip through their byte encoding", () => {
  for (const [text, bytes] of [
    ["10.1.2.255", [10, 1, 2, 255]],
    ["::ffff:10.1.2.3", [10, 1, 2, 3]],
    ["::1", [0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1]],
    ["fe80::1:2%eth0", [0xfe, 0x80, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0, 2]],
    ["1:2:3:4:5:6:7:8", [0, 1, 0, 2, 0, 3, 0, 4, 0, 5, 0, 6, 0, 7, 0, 8]],
  ] as const) {
    assert.deepEqual([...(addressToBytes(text) as Uint8Array)], bytes, text);
    assert.deepEqual(addressToBytes(addressFromBytes(new Uint8Array(bytes)) as string), new Uint8Array(bytes));
  }
  for (const text of ["", "host", "1.2.3", "1.2.3.256", "1::2::3", "1:2", "1:2:3:4:5:6:7:8:9", "::12345"]) {
    assert.equal(addressToBytes(text), null, text);
  }
  assert.equal(addressFromBytes(new Uint8Array(3)), null);
});
