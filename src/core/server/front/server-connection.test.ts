import assert from "node:assert/strict";
import { test } from "node:test";
import { AssertionError } from "../../base/assert.ts";
import { readInt16, readInt32, writeInt32 } from "../../base/bytes.ts";
import { fatal } from "../../base/containment.ts";
import { Apis } from "../../protocol/apis.ts";
import { asHandler, FrontBench, Keeper, type TestClient } from "./front.test.support.ts";
import type { Handler } from "./handler.ts";

const PRODUCE = { acks: -1, timeoutMs: 1000, topicData: [] };

function bench(...keepers: Keeper<never>[]): FrontBench {
  return new FrontBench({}, keepers.map(asHandler));
}

/**
 * Returns a front that keeps Produce requests (pipelined) and Heartbeat requests (not pipelined)
 * pending.
 */
function keepingBench() {
  const produce = new Keeper(Apis.Produce, true);
  const heartbeat = new Keeper(Apis.Heartbeat);
  const front = bench(produce as never, heartbeat as never);
  return { front, produce, heartbeat, client: front.connect() };
}

function sendHeartbeat(client: TestClient): void {
  client.send(Apis.Heartbeat, 4, { groupId: "g", generationId: 1, memberId: "m" });
}

function correlationIds(client: TestClient): number[] {
  const ids: number[] = [];
  for (let frame = client.nextFrame(); frame !== null; frame = client.nextFrame()) ids.push(readInt32(frame, 0));
  return ids;
}

test("a request that arrives byte by byte is handled once it is complete", () => {
  const { client, heartbeat } = keepingBench();
  const bytes = client.encode(Apis.Heartbeat, 4, { groupId: "g", generationId: 1, memberId: "m" });
  for (let i = 0; i < bytes.length; i++) {
    assert.equal(heartbeat.requests.length, 0);
    client.sendRaw(bytes.slice(i, i + 1));
  }
  const [request] = heartbeat.requests;
  assert.deepEqual([request.body.groupId, request.clientId], ["g", "tester"]);
  assert.deepEqual(request.caller.principal, { type: "User", name: "ANONYMOUS" });
  request.respond({});
  assert.equal(client.receive(Apis.Heartbeat, 4).errorCode, 0);
});

test("the event loop is notified of which request and client are being processed", () => {
  const { front, client } = keepingBench();
  sendHeartbeat(client);
  assert.deepEqual(front.startedWork, [["request", "Heartbeat", "tester"]]);
});

test("responses are sent in request order, even when requests complete out of order", () => {
  const { client, produce } = keepingBench();
  for (let i = 0; i < 4; i++) client.send(Apis.Produce, 9, PRODUCE);
  assert.equal(produce.requests.length, 4, "produce requests are started while others wait");
  produce.requests[2].respond({});
  produce.requests[1].respond({});
  assert.deepEqual(correlationIds(client), []);
  produce.requests[0].respond({});
  assert.deepEqual(correlationIds(client), [0, 1, 2]);
  produce.requests[3].respond({});
  assert.deepEqual(correlationIds(client), [3]);
});

test("a request that is not pipelined waits for earlier responses and blocks later requests", () => {
  const { front, client, produce, heartbeat } = keepingBench();
  client.send(Apis.Produce, 9, PRODUCE);
  sendHeartbeat(client);
  client.send(Apis.Produce, 9, PRODUCE);
  assert.deepEqual([produce.requests.length, heartbeat.requests.length], [1, 0]);
  produce.requests[0].respond({});
  assert.equal(heartbeat.requests.length, 0, "the next request does not interrupt the handler that responds");
  front.testPorts.settle();
  assert.deepEqual([produce.requests.length, heartbeat.requests.length], [1, 1]);
  heartbeat.requests[0].respond({});
  front.testPorts.settle();
  assert.equal(produce.requests.length, 2);
  produce.requests[1].respond({});
  assert.deepEqual(correlationIds(client), [0, 1, 2]);
});

test("a produce request with acks=0 gets no response and does not delay the next request", () => {
  const { front, client, produce, heartbeat } = keepingBench();
  client.send(Apis.Produce, 9, { ...PRODUCE, acks: 0 });
  sendHeartbeat(client);
  produce.requests[0].finish();
  front.testPorts.settle();
  heartbeat.requests[0].respond({});
  assert.deepEqual(correlationIds(client), [1]);
});

test("a second response to a request is ignored", () => {
  const { client, heartbeat } = keepingBench();
  sendHeartbeat(client);
  heartbeat.requests[0].respond({});
  heartbeat.requests[0].respond({ errorCode: 25 });
  heartbeat.requests[0].abort("too late");
  assert.deepEqual(correlationIds(client), [0]);
  assert.equal(client.isClosed, false);
});

test("the broker stops reading from a client while too many of its requests are waiting", () => {
  const { front, client, heartbeat } = keepingBench();
  sendHeartbeat(client);
  const more = client.encode(Apis.Heartbeat, 4, { groupId: "g".repeat(20_000), generationId: 1, memberId: "m" });
  for (let i = 0; i < 20; i++) client.sendRaw(more);
  assert.equal(client.socket.isPaused, true);
  assert.equal(heartbeat.requests.length, 1);
  for (let i = 0; i <= 20; i++) {
    heartbeat.requests[i].respond({});
    front.testPorts.settle();
  }
  assert.equal(client.socket.isPaused, false);
  assert.equal(correlationIds(client).length, 21);
});

test("a connection has at most 64 produce requests in progress", () => {
  const { front, client, produce } = keepingBench();
  for (let i = 0; i < 100; i++) client.send(Apis.Produce, 9, PRODUCE);
  assert.equal(produce.requests.length, 64);
  produce.requests[0].respond({});
  front.testPorts.settle();
  assert.equal(produce.requests.length, 65);
});

test("a client's requests are not processed while it leaves its responses unread", () => {
  const { client, heartbeat } = keepingBench();
  client.socket.bufferedBytes = 2_000_000;
  sendHeartbeat(client);
  assert.equal(heartbeat.requests.length, 0);
  client.socket.bufferedBytes = 0;
  client.socket.handler?.onDrain();
  assert.equal(heartbeat.requests.length, 1);
});

test("closing a connection drops its responses and notifies its observers", () => {
  const { client, front, heartbeat } = keepingBench();
  sendHeartbeat(client);
  const closed: number[] = [];
  heartbeat.requests[0].connection.observe({ onConnectionClosed: ({ id }) => closed.push(id) });
  client.close();
  assert.deepEqual(closed, [0]);
  assert.equal(heartbeat.requests[0].connection.isOpen, false);
  heartbeat.requests[0].respond({});
  assert.deepEqual(correlationIds(client), []);
  const { metrics } = front.front;
  assert.deepEqual([metrics.connections, metrics.requestsInFlight, metrics.requestBytesInFlight], [0, 0, 0]);
});

function frame(...bytes: number[]): Uint8Array {
  const all = new Uint8Array(4 + bytes.length);
  writeInt32(all, 0, bytes.length);
  all.set(bytes, 4);
  return all;
}

for (const [input, bytes] of [
  ["a request of another protocol", Buffer.from("GET / HTTP/1.1\r\nHost: localhost\r\n\r\n")],
  ["garbage", frame(...new Uint8Array(200).fill(0xa7))],
  ["a negative length", new Uint8Array([0xff, 0xff, 0xff, 0xff])],
  ["a length of two gigabytes", new Uint8Array([0x7f, 0xff, 0xff, 0xff])],
  ["an empty frame", frame()],
  ["an unknown API", frame(3, 231, 0, 0, 0, 0, 0, 7, 255, 255)],
  ["an API that this listener does not serve", frame(0, 58, 0, 0, 0, 0, 0, 7, 255, 255, 0, 0)],
  ["an unknown version", frame(0, 3, 3, 231, 0, 0, 0, 7, 255, 255)],
  ["a Produce version that is advertised but not supported", frame(0, 0, 0, 2, 0, 0, 0, 7, 255, 255)],
  ["an array longer than the request", frame(0, 3, 0, 4, 0, 0, 0, 7, 255, 255, 127, 255, 255, 255, 0)],
] as const) {
  test(`${input} closes the connection without a response and logs a warning`, () => {
    const front = new FrontBench();
    const client = front.connect();
    client.sendRaw(bytes);
    assert.equal(client.isClosed, true);
    assert.equal(client.nextFrame(), null);
    assert.equal(front.front.metrics.protocolErrors, 1);
    // An outdated client gets a second line, with the way out.
    const warnings = front.testPorts.logger.lines.filter(({ level }) => level === "warn");
    assert.equal(warnings.length, input.includes("Produce version") ? 2 : 1);
  });
}

test("requests that arrived before invalid data still get their responses", () => {
  const client = new FrontBench().connect();
  client.sendRaw(Buffer.concat([client.encode(Apis.ApiVersions, 0, {}), frame(9, 9, 9, 9)]));
  assert.equal(client.receive(Apis.ApiVersions, 0).errorCode, 0);
  assert.equal(client.isClosed, true);
});

test("many connections with invalid data do not flood the log", () => {
  const front = new FrontBench();
  for (let i = 0; i < 1000; i++) front.connect().sendRaw(frame());
  assert.ok(front.testPorts.logger.lines.length <= 20);
});

test("an unknown ApiVersions version gets a version 0 UNSUPPORTED_VERSION response without closing the connection", () => {
  const client = new FrontBench().connect();
  client.sendRaw(frame(0, 18, 3, 231, 0, 0, 0, 7, 0));
  const answer = client.nextFrame() as Uint8Array;
  assert.equal(readInt32(answer, 0), 7);
  assert.equal(readInt16(answer, 4), 35);
  assert.deepEqual([...answer.subarray(6)], [0, 0, 0, 1, 0, 18, 0, 0, 0, 5], "it lists ApiVersions itself");
  assert.equal(client.call(Apis.ApiVersions, 0, {}).errorCode, 0);
});

function throwing(error: Error): Handler {
  return {
    api: Apis.Heartbeat,
    onBroker: () => {
      throw error;
    },
  };
}

test("a failed assertion in a handler closes only the connection, unless it concerns shared state", () => {
  const front = new FrontBench({}, [throwing(new AssertionError("oops"))]);
  const client = front.connect();
  sendHeartbeat(client);
  assert.equal(client.isClosed, true);
  assert.equal(front.front.metrics.handlerFailures, 1);
  const strict = new FrontBench({}, [throwing(fatal(new AssertionError("broken"), { job: "append" }))]).connect();
  assert.throws(() => sendHeartbeat(strict), /broken/);
});

test("a response that cannot be encoded in the requested version closes the connection", () => {
  const { front } = keepingBench();
  const keeper = new Keeper(Apis.ListGroups);
  const other = bench(keeper as never).connect();
  other.send(Apis.ListGroups, 0, {});
  keeper.requests[0].respond({ groups: [{ groupId: "g".repeat(40_000), protocolType: "" }] });
  assert.equal(other.isClosed, true);
  assert.equal(front.front.metrics.handlerFailures, 0);
});

test("a throttled client's next request starts only after the reported throttle time", () => {
  const { front, client, heartbeat } = keepingBench();
  sendHeartbeat(client);
  const [first] = heartbeat.requests;
  first.throttleMs = 400;
  first.respond({});
  assert.equal(client.receive(Apis.Heartbeat, 4).throttleTimeMs, 400);
  assert.equal(client.socket.isPaused, true);
  // This request was already in transit when the client was muted.
  sendHeartbeat(client);
  front.testPorts.advance(399);
  assert.equal(heartbeat.requests.length, 1);
  front.testPorts.advance(1);
  assert.equal(heartbeat.requests.length, 2);
  assert.equal(client.socket.isPaused, false);
  heartbeat.requests[1].respond({});
  assert.equal(client.receive(Apis.Heartbeat, 4).throttleTimeMs, 0);
});
