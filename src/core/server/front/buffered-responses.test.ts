import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../protocol/apis.ts";
import { batchOf } from "../../storage/testing/batches.ts";
import { FrontBench, type TestClient } from "./front.test.support.ts";

const MB = 1048576;
const BATCHES = 6;
const BATCH_BYTES = 900_000;

/** A broker whose topic "a" is on its disk, unless `memoryTailBytes` has room for it. */
class Broker extends FrontBench {
  constructor(limitMb: number, memoryTailBytes = 1000) {
    super({ "holdfast.buffered.responses.max.bytes": String(limitMb * MB) });
    this.startReplicas({ memoryTailBytes });
    this.cluster.join(2);
    this.cluster.createTopicWithReplicas("a", [1, 2]);
    this.testPorts.settle();
    const producer = this.connect();
    for (let i = 0; i < BATCHES; i++) {
      const partitionData = [{ index: 0, records: batchOf(["x".repeat(BATCH_BYTES)]) }];
      producer.send(Apis.Produce, 9, { acks: 1, timeoutMs: 1000, topicData: [{ name: "a", partitionData }] });
      this.testPorts.settle();
    }
    this.fetch({ replicaId: 2, maxWaitMs: 0 }, BATCHES);
  }

  /** Returns a client that has asked for everything, and whose socket does not take the response. */
  fetch(
    fields: { replicaId?: number; minBytes?: number; maxWaitMs?: number } = {},
    fetchOffset = 0,
    client = this.connect(),
  ): TestClient {
    client.socket.bufferedBytes = BATCH_BYTES;
    const topics = [{ topic: "a", partitions: [{ partition: 0, fetchOffset, partitionMaxBytes: 50 * MB }] }];
    client.send(Apis.Fetch, 11, { maxWaitMs: 500, minBytes: 1, maxBytes: 50 * MB, topics, ...fields });
    this.testPorts.settle();
    return client;
  }

  crowd(size: number): TestClient[] {
    return Array.from({ length: size }, () => this.fetch());
  }

  drain({ socket }: TestClient): void {
    socket.bufferedBytes = 0;
    socket.handler?.onDrain();
    this.testPorts.settle();
  }
}

function batchesSent({ socket }: TestClient): number {
  return Math.floor(socket.sent.reduce((sum, { length }) => sum + length, 0) / BATCH_BYTES);
}

test("responses shrink as the memory fills, and grow again once clients have read them", () => {
  const broker = new Broker(24);
  const clients = broker.crowd(5);
  assert.deepEqual(clients.map(batchesSent), [6, 3, 1, 1, 1]);
  for (const client of clients) broker.drain(client);
  assert.equal(batchesSent(broker.fetch()), 6);
});

test("at the limit, consumers wait in order of arrival, but followers do not", () => {
  const broker = new Broker(2);
  const clients = broker.crowd(5);
  assert.deepEqual(clients.map(batchesSent), [1, 1, 0, 0, 0]);
  assert.equal(batchesSent(broker.fetch({ replicaId: 2 })), BATCHES);
  broker.testPorts.advance(1000);
  clients[2].close();
  broker.drain(clients[0]);
  assert.deepEqual(clients.map(batchesSent), [1, 1, 0, 1, 0]);
  clients[1].close();
  broker.testPorts.settle();
  assert.equal(batchesSent(clients[4]), 1);
});

test("a consumer that has waited long is throttled, and keeps its place", () => {
  const broker = new Broker(1);
  const [reading, early] = broker.crowd(2);
  broker.testPorts.advance(2200);
  const { errorCode, throttleTimeMs, responses } = early.receive(Apis.Fetch, 11);
  assert.deepEqual([errorCode, throttleTimeMs, responses], [0, 1, []]);
  const late = broker.fetch();
  broker.fetch({}, 0, early);
  broker.drain(reading);
  assert.deepEqual([early, late].map(batchesSent), [1, 0]);
});

test("a client is disconnected only if it reads nothing while others wait", () => {
  const broker = new Broker(2);
  const [slow, stopped] = broker.crowd(2);
  const pass = (seconds: number): void => {
    for (let i = 0; i < seconds; i++) {
      slow.socket.bufferedBytes--;
      broker.testPorts.advance(1000);
    }
  };
  pass(25);
  assert.equal(stopped.isClosed, false);
  const waiting = broker.fetch();
  pass(6);
  assert.deepEqual([slow.isClosed, stopped.isClosed, batchesSent(waiting)], [false, true, 1]);
});

test("a response that was sent without a drain event makes room too", () => {
  const broker = new Broker(1);
  const [first, second] = broker.crowd(2);
  first.socket.bufferedBytes = 0;
  broker.testPorts.advance(200);
  assert.deepEqual([first.isClosed, batchesSent(second)], [false, 1]);
});

test("consumers of the newest records share their memory", () => {
  assert.deepEqual(new Broker(5, 32 * MB).crowd(20).map(batchesSent), Array(20).fill(1));
});

test("a fetch holds no memory while it waits for more records", () => {
  const broker = new Broker(1);
  const patient = [1, 2, 3].map(() => broker.fetch({ minBytes: MB }, BATCHES - 1));
  const eager = broker.fetch();
  assert.deepEqual([...patient, eager].map(batchesSent), [0, 0, 0, 1]);
  broker.drain(eager);
  broker.testPorts.advance(500);
  assert.equal(batchesSent(patient[0]), 1);
});
