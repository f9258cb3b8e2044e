import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { batchOf } from "../../storage/testing/batches.ts";
import { FrontBench, type TestClient } from "../front/front.test.support.ts";

/** Minimum number of records for a batch to be validated in the worker thread. */
const LARGE = 101;
const TIMEOUT_MS = 1000;

/** Returns a broker whose worker thread is blocked until `finish` is called. */
function benchWithBlockedWorker() {
  const bench = new FrontBench();
  bench.startReplicas();
  bench.cluster.join(2);
  bench.cluster.createTopicWithReplicas("a", [1, 2], [1, 2], [1, 2]);
  bench.testPorts.settle();
  const { worker } = bench.testPorts;
  worker.isHeld = true;
  worker.loopLoad = 0.001;
  const finish = () => {
    worker.isHeld = false;
    bench.testPorts.settle();
    worker.isHeld = true;
  };
  return { bench, worker, finish };
}

function largeBatch(): Uint8Array {
  return batchOf(Array(LARGE).fill(""));
}

/** Sends one batch per partition, starting with partition 0. */
function send(bench: FrontBench, client: TestClient, ...batches: Uint8Array[]): void {
  const topicData = [{ name: "a", partitionData: batches.map((records, index) => ({ index, records })) }];
  client.send(Apis.Produce, 9, { acks: 1, timeoutMs: TIMEOUT_MS, topicData });
  bench.testPorts.settle();
}

/** Returns the error code and base offset of each partition in the next response. */
function receiveResults(client: TestClient): [number, number][] {
  const [{ partitionResponses }] = client.receive(Apis.Produce, 9).responses;
  return partitionResponses.map(({ errorCode, baseOffset }) => [errorCode, baseOffset]);
}

test("a large batch delays later requests only on its own connection", () => {
  const { bench, worker, finish } = benchWithBlockedWorker();
  const [client, other] = [bench.connect(), bench.connect()];
  send(bench, client, largeBatch());
  send(bench, client, batchOf(["behind it"]));
  assert.deepEqual(worker.kinds, ["check batches"]);
  send(bench, other, batchOf(["elsewhere"]));
  assert.deepEqual(receiveResults(other), [[ErrorCode.NONE, 0]]);
  finish();
  assert.deepEqual(receiveResults(client), [[ErrorCode.NONE, 1]]);
  assert.deepEqual(receiveResults(client), [[ErrorCode.NONE, 1 + LARGE]]);
});

test("a large batch is not appended if it is corrupt or its client disconnects", () => {
  const { bench, finish } = benchWithBlockedWorker();
  const damaged = largeBatch();
  damaged[500] ^= 1;
  const client = bench.connect();
  send(bench, client, damaged);
  finish();
  assert.deepEqual(receiveResults(client), [[ErrorCode.CORRUPT_MESSAGE, -1]]);
  send(bench, client, largeBatch());
  client.close();
  finish();
  const next = bench.connect();
  send(bench, next, batchOf(["x"]));
  assert.deepEqual(receiveResults(next), [[ErrorCode.NONE, 0]]);
});

test("the worker thread also validates small batches if their total size is large", () => {
  const { bench, worker, finish } = benchWithBlockedWorker();
  const client = bench.connect();
  const half = () => batchOf(Array(LARGE >> 1).fill(""));
  send(bench, client, half());
  assert.deepEqual(receiveResults(client), [[ErrorCode.NONE, 0]]);
  assert.deepEqual(worker.kinds, []);
  send(bench, client, half(), half(), half());
  assert.equal(client.nextFrame(), null);
  finish();
  assert.deepEqual(receiveResults(client), [
    [ErrorCode.NONE, LARGE >> 1],
    [ErrorCode.NONE, 0],
    [ErrorCode.NONE, 0],
  ]);
});

test("closing a connection cancels its queued batch validations", () => {
  const { bench, worker, finish } = benchWithBlockedWorker();
  const clients = Array.from({ length: 5 }, () => bench.connect());
  for (const client of clients) send(bench, client, largeBatch());
  for (const client of clients.slice(0, 4)) client.close();
  finish();
  // Validation of the first batch had already started when its client disconnected.
  assert.equal(worker.kinds.length, 2);
  assert.deepEqual(receiveResults(clients[4]), [[ErrorCode.NONE, 0]]);
});

test("a batch that waits too long for validation fails with a retriable timeout", () => {
  const { bench, finish } = benchWithBlockedWorker();
  const [first, second] = [bench.connect(), bench.connect()];
  send(bench, first, largeBatch());
  send(bench, second, largeBatch());
  bench.testPorts.advance(TIMEOUT_MS - 1);
  assert.equal(second.nextFrame(), null);
  bench.testPorts.advance(1);
  assert.deepEqual(receiveResults(second), [[ErrorCode.REQUEST_TIMED_OUT, -1]]);
  // The first batch is already being validated, so its client gets the result.
  finish();
  assert.deepEqual(receiveResults(first), [[ErrorCode.NONE, 0]]);
  send(bench, second, batchOf(["again"]));
  assert.deepEqual(receiveResults(second), [[ErrorCode.NONE, LARGE]]);
});

test("a batch fails with a retriable error if the worker thread never finishes validating it", () => {
  const { bench, worker } = benchWithBlockedWorker();
  const client = bench.connect();
  send(bench, client, largeBatch());
  worker.loseOne();
  assert.deepEqual(receiveResults(client), [[ErrorCode.REQUEST_TIMED_OUT, -1]]);
});

test("a batch is not appended if its partition is moved or deleted during validation", () => {
  const { bench, finish } = benchWithBlockedWorker();
  const client = bench.connect();
  send(bench, client, largeBatch());
  bench.cluster.heartbeat(1, { wantFence: true });
  finish();
  assert.deepEqual(receiveResults(client), [[ErrorCode.NOT_LEADER_OR_FOLLOWER, -1]]);
  bench.cluster.heartbeat(1);
  bench.cluster.heartbeat(2, { wantFence: true });
  bench.testPorts.settle();
  send(bench, client, largeBatch());
  bench.cluster.send(Apis.DeleteTopics.key, 5, { topics: [], topicNames: ["a"], timeoutMs: 1000 });
  finish();
  assert.deepEqual(receiveResults(client), [[ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, -1]]);
});
