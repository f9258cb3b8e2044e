import assert from "node:assert/strict";
import { test } from "node:test";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { batchOf } from "../../storage/testing/batches.ts";
import { FrontBench, type TestClient } from "../front/front.test.support.ts";

const TIMESTAMP = 1_700_000_000_000;

/**
 * Returns a broker that has one large batch and whose worker thread is blocked until `finish` is
 * called.
 */
function benchWithBlockedWorker() {
  const bench = new FrontBench();
  bench.startReplicas();
  bench.cluster.join(2);
  bench.cluster.createTopicWithReplicas("a", [1, 2]);
  bench.testPorts.settle();
  const client = bench.connect();
  const records = batchOf(Array(200).fill(""), { timestamp: TIMESTAMP });
  const topicData = [{ name: "a", partitionData: [{ index: 0, records }] }];
  client.send(Apis.Produce, 9, { acks: 1, timeoutMs: 1000, topicData });
  bench.testPorts.settle();
  client.receive(Apis.Produce, 9);
  const { worker } = bench.testPorts;
  worker.loopLoad = 0.001;
  worker.isHeld = true;
  const finish = () => {
    worker.isHeld = false;
    bench.testPorts.settle();
    worker.isHeld = true;
  };
  return { bench, client, worker, finish };
}

function requestOffset(client: TestClient): void {
  const partitions = [{ partitionIndex: 0, timestamp: TIMESTAMP - 1 }];
  // Debugging tools send this replica id and read uncommitted records too.
  client.send(Apis.ListOffsets, 5, { replicaId: -2, isolationLevel: 0, topics: [{ name: "a", partitions }] });
}

function receiveOffset(client: TestClient): [number, number] {
  const [{ errorCode, offset }] = client.receive(Apis.ListOffsets, 5).topics[0].partitions;
  return [errorCode, offset];
}

test("an offset lookup by timestamp completes once the worker thread has searched the batch", () => {
  const { client, worker, finish } = benchWithBlockedWorker();
  requestOffset(client);
  assert.equal(client.nextFrame(), null);
  finish();
  assert.deepEqual(receiveOffset(client), [ErrorCode.NONE, 0]);
  assert.deepEqual(worker.kinds, ["search batch"]);
});

test("an offset lookup in progress fails if the broker loses leadership or the topic is deleted", () => {
  const { bench, client, finish } = benchWithBlockedWorker();
  requestOffset(client);
  bench.cluster.heartbeat(1, { wantFence: true });
  finish();
  assert.deepEqual(receiveOffset(client), [ErrorCode.NOT_LEADER_OR_FOLLOWER, -1]);
  requestOffset(client);
  bench.cluster.send(Apis.DeleteTopics.key, 5, { topics: [], topicNames: ["a"], timeoutMs: 1000 });
  finish();
  assert.notEqual(receiveOffset(client)[0], ErrorCode.NONE);
});

test("closing a connection cancels its offset lookups", () => {
  const { bench, client, worker, finish } = benchWithBlockedWorker();
  const clients = [client, bench.connect(), bench.connect()];
  for (const each of clients) requestOffset(each);
  clients[1].close();
  finish();
  assert.deepEqual(receiveOffset(clients[2]), [ErrorCode.NONE, 0]);
  assert.equal(worker.kinds.length, 2);
});
