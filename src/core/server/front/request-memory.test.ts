import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../protocol/apis.ts";
import { asHandler, FrontBench, Keeper, type TestClient } from "./front.test.support.ts";

/** These limits leave room for two requests of 2.9 MB. */
const LIMITS = { "queued.max.request.bytes": "8000000", "socket.request.max.bytes": "8000000" };

function bench() {
  const produce = new Keeper(Apis.Produce, true);
  const heartbeat = new Keeper(Apis.Heartbeat);
  const fetch = new Keeper(Apis.Fetch);
  const front = new FrontBench(
    LIMITS,
    [produce, heartbeat, fetch].map((keeper) => asHandler(keeper as never)),
  );
  return { front, produce, heartbeat, fetch };
}

function recordsOf(bytes: number): Uint8Array {
  return new Uint8Array(Buffer.alloc(bytes, "some records of a prime length").buffer);
}

function produceOf(client: TestClient, bytes: number): Uint8Array {
  const records = recordsOf(bytes);
  const topicData = [{ name: "a", partitionData: [{ index: 0, records }] }];
  return client.encode(Apis.Produce, 9, { acks: -1, timeoutMs: 1000, topicData });
}

/** Returns a client that has sent the first 10 kB of a request. */
function startUpload(front: FrontBench, bytes: number) {
  const client = front.connect();
  const request = produceOf(client, bytes);
  client.sendRaw(request.slice(0, 10_000));
  return {
    client,
    finish: () => client.sendRaw(request.slice(10_000)),
  };
}

test("a large request that does not fit in memory is not read until earlier requests have finished", () => {
  const { front, produce } = bench();
  const uploaders = Array.from({ length: 5 }, () => startUpload(front, 2_900_000));
  const paused = (): boolean[] => uploaders.map(({ client }) => client.socket.isPaused);
  assert.deepEqual(paused(), [false, false, true, true, true]);
  uploaders[1].finish();
  assert.equal(produce.requests.length, 1);
  const { records } = produce.requests[0].body.topicData[0].partitionData[0];
  assert.equal(Buffer.compare(records as Uint8Array, recordsOf(2_900_000)), 0);
  front.testPorts.settle();
  assert.deepEqual(paused(), [false, false, true, true, true], "the memory is in use until the response");
  produce.requests[0].respond({});
  front.testPorts.settle();
  assert.deepEqual(paused(), [false, false, false, true, true]);
  uploaders[0].client.close();
  assert.ok(uploaders[0].client.socket.freedBytes >= 2_900_000);
  front.testPorts.settle();
  assert.deepEqual(paused().slice(2), [false, false, true]);
  for (const at of [2, 3, 4]) {
    uploaders[at].finish();
    produce.requests[at - 1].respond({});
    front.testPorts.settle();
  }
  assert.equal(front.front.memory.usedBytes, 0);
});

test("incomplete large requests do not block small requests, ordinary producers or followers", () => {
  const { front, produce, heartbeat, fetch } = bench();
  for (let i = 0; i < 5; i++) startUpload(front, 2_900_000);
  const member = front.connect();
  for (let i = 0; i < 2; i++) {
    member.send(Apis.Heartbeat, 4, { groupId: "g", generationId: 1, memberId: "m" });
    heartbeat.requests[i].respond({});
    front.testPorts.settle();
  }
  const ordinary = startUpload(front, 900_000);
  assert.equal(startUpload(front, 900_000).client.socket.isPaused, true, "producers leave room for others");
  ordinary.finish();
  assert.equal(produce.requests.length, 1);
  const follower = front.connect();
  const partitions = Array.from({ length: 10_000 }, (_, partition) => ({ partition, partitionMaxBytes: 1 }));
  const request = follower.encode(Apis.Fetch, 12, { topics: [{ topic: "a", partitions }] });
  assert.ok(request.length > 300_000);
  follower.sendRaw(request.slice(0, 10_000));
  follower.sendRaw(request.slice(10_000));
  assert.equal(fetch.requests.length, 1);
});

test("a request larger than the free memory is read once no other large request is in memory", () => {
  const { front, produce } = bench();
  const first = startUpload(front, 2_900_000);
  const largest = startUpload(front, 7_900_000);
  const later = startUpload(front, 2_900_000);
  assert.equal(largest.client.socket.isPaused, true);
  assert.equal(later.client.socket.isPaused, true, "it does not overtake the larger one");
  first.client.close();
  front.testPorts.settle();
  assert.equal(largest.client.socket.isPaused, false);
  largest.finish();
  assert.equal(produce.requests.length, 1);
});

test("a slow request that fills the memory does not block other producers", () => {
  const { front, produce } = bench();
  startUpload(front, 7_900_000);
  const ordinary = startUpload(front, 500_000);
  assert.equal(ordinary.client.socket.isPaused, false);
  ordinary.finish();
  assert.equal(produce.requests.length, 1);
});

test("a client that stalls mid-request is disconnected if other clients are waiting for memory", () => {
  const { front } = bench();
  const [stopped, slow] = [startUpload(front, 2_900_000), startUpload(front, 2_900_000)];
  front.testPorts.advance(60_000);
  assert.equal(stopped.client.isClosed, false, "no other client waits");
  const waiting = startUpload(front, 2_900_000);
  for (let i = 1; i <= 4; i++) {
    front.testPorts.advance(9_000);
    slow.client.sendRaw(new Uint8Array(100_000));
    front.testPorts.advance(1_000);
  }
  assert.deepEqual([stopped.client.isClosed, slow.client.isClosed], [true, false]);
  assert.equal(waiting.client.socket.isPaused, false);
  assert.match(String(front.testPorts.logger.lines.at(-1)?.fields.reason), /stopped in the middle of a request/);
});

test("clients are not disconnected when the broker itself stalls", () => {
  const { front } = bench();
  const uploaders = Array.from({ length: 3 }, () => startUpload(front, 2_900_000));
  front.testPorts.advance(10_000);
  front.stalledMs = 9_000;
  front.testPorts.advance(10_000);
  assert.deepEqual(
    uploaders.map(({ client }) => client.isClosed),
    [false, false, false],
  );
});

test("while memory is full, each connection is limited to one pending request", () => {
  const { front, produce } = bench();
  const clients = [front.connect(), front.connect()];
  const request = produceOf(clients[0], 200_000);
  for (let i = 0; i < 40; i++) for (const client of clients) client.sendRaw(request.slice());
  assert.equal(produce.requests.length, 35);
  const late = front.connect();
  late.sendRaw(request.slice());
  late.sendRaw(request.slice());
  assert.equal(produce.requests.length, 36);
  for (let i = 0; i < produce.requests.length; i++) {
    produce.requests[i].respond({});
    front.testPorts.settle();
  }
  assert.equal(produce.requests.length, 82);
  assert.equal(front.front.memory.usedBytes, 0);
});

test("requests to controllers do not wait for memory", () => {
  const { front } = bench();
  for (let i = 0; i < 5; i++) startUpload(front, 2_900_000);
  const controller = front.connect("controller");
  controller.sendRaw(produceOf(controller, 2_900_000).slice(0, 10_000));
  assert.equal(controller.socket.isPaused, false);
});
