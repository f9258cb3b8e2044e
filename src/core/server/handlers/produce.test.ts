import assert from "node:assert/strict";
import { test } from "node:test";
import type { BrokerEvent } from "../../base/events.ts";
import { ConfigResource } from "../../metadata/image.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { Log } from "../../storage/log.ts";
import { batchOf, readNow } from "../../storage/testing/batches.ts";
import { FrontBench, type TestClient } from "../front/front.test.support.ts";

// Such records bypassed the ACLs of Apache Kafka before the fix for CVE-2018-17196.
test("transactional records without a transactional id fail the whole request", () => {
  const bench = new FrontBench();
  bench.startReplicas();
  bench.cluster.join(1);
  bench.cluster.createTopicWithReplicas("a", [1], [1]);
  bench.testPorts.settle();
  const client = bench.connect();
  const produce = (...batches: Uint8Array[]) => {
    const partitionData = batches.map((records, index) => ({ index, records }));
    client.send(Apis.Produce, 9, { acks: 1, timeoutMs: 1000, topicData: [{ name: "a", partitionData }] });
    bench.testPorts.settle();
    const { responses } = client.receive(Apis.Produce, 9);
    return responses[0].partitionResponses.map(({ errorCode, baseOffset }) => [errorCode, baseOffset]);
  };
  const { TRANSACTIONAL_ID_AUTHORIZATION_FAILED: denied } = ErrorCode;
  const open = batchOf(["x"], { producerId: 7, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  assert.deepEqual(produce(batchOf(["before"]), open), [
    [denied, -1],
    [denied, -1],
  ]);
  assert.deepEqual(produce(batchOf(["after"])), [[0, 0]]);
});

test("a transactional batch that arrives before this broker becomes the leader fails with a retriable error", () => {
  const bench = new FrontBench();
  bench.startReplicas();
  bench.cluster.join(2);
  // Broker 2 coordinates all transactions but does not respond.
  bench.cluster.createTopicWithReplicas("__transaction_state", [2]);
  bench.cluster.createTopicWithReplicas("elsewhere", [2, 1]);
  bench.cluster.createTopicWithReplicas("here", [1]);
  bench.testPorts.settle();
  const client = bench.connect();
  const records = batchOf(["x"], { producerId: 7, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  const topicData = ["elsewhere", "here"].map((name) => ({ name, partitionData: [{ index: 0, records }] }));
  client.send(Apis.Produce, 12, { transactionalId: "t", acks: 1, timeoutMs: 1000, topicData });
  bench.cluster.heartbeat(2, { wantShutDown: true });
  bench.testPorts.settle();
  assert.equal(bench.cluster.partition("elsewhere").leader, 1);
  assert.equal(client.nextFrame(), null, "the coordinator has not responded yet");
  bench.testPorts.advance(60_000);
  assert.deepEqual(
    client
      .receive(Apis.Produce, 12)
      .responses.map(({ name, partitionResponses: [{ errorCode }] }) => [name, errorCode]),
    [
      ["elsewhere", ErrorCode.NOT_LEADER_OR_FOLLOWER],
      ["here", ErrorCode.NOT_ENOUGH_REPLICAS],
    ],
  );
});

test("the event feed reports why a produce request was rejected, even with acks=0", () => {
  const bench = new FrontBench();
  bench.startReplicas();
  bench.cluster.join(2);
  bench.cluster.createTopicWithReplicas("a", [1, 2]);
  bench.cluster.alterPartition("a", 0, [1]);
  bench.cluster.setConfig(ConfigResource.topic, "a", "min.insync.replicas", "2");
  bench.testPorts.settle();
  const events: BrokerEvent[] = [];
  bench.events.subscribe({ onEvent: (event) => events.push(event) });
  const produce = (acks: number, name: string): (string | undefined)[][] => {
    const topicData = [{ name, partitionData: [{ index: 0, records: batchOf(["x"]) }] }];
    bench.connect().send(Apis.Produce, 9, { acks, timeoutMs: 1000, topicData });
    bench.testPorts.settle();
    return events.splice(0).map(({ kind, cause, detail }) => [kind, cause, detail?.error as string | undefined]);
  };
  const received = ["produce-received", undefined, undefined];
  const unknown = "Unknown topic or partition";
  assert.deepEqual(produce(-1, "a"), [
    received,
    ["refused", "1 replica is in sync, but min.insync.replicas requires 2", "NOT_ENOUGH_REPLICAS"],
  ]);
  assert.deepEqual(produce(0, "b"), [received, ["refused", unknown, "UNKNOWN_TOPIC_OR_PARTITION"]]);
  assert.deepEqual(produce(7, "a"), [received, ["refused", "acks must be -1, 0 or 1", "INVALID_REQUIRED_ACKS"]]);
});

/**
 * Returns a broker on which writes to the topic "a" hang. The topic has enough unwritten records to
 * block further appends.
 */
function withHangingDisk() {
  const bench = new FrontBench();
  bench.startReplicas({ memoryTailBytes: 1000 });
  bench.cluster.join(1);
  bench.cluster.createTopicWithReplicas("a", [1]);
  bench.testPorts.settle();
  const hung: (() => void)[] = [];
  const { disk } = bench.testPorts;
  disk.schedule = (run, path) => {
    if (path.includes("/a-0")) hung.push(run);
    else disk.waiting.push({ name: "", path, run });
  };
  const produce = (client: TestClient, records: Uint8Array, acks = 1, timeoutMs = 30_000, name = "a"): void => {
    const topicData = [{ name, partitionData: [{ index: 0, records }] }];
    client.send(Apis.Produce, 9, { acks, timeoutMs, topicData });
    bench.testPorts.settle();
  };
  const results = (client: TestClient): number[] => {
    const { errorCode, baseOffset } = client.receive(Apis.Produce, 9).responses[0].partitionResponses[0];
    return [errorCode, baseOffset];
  };
  const recover = (): void => {
    disk.schedule = null;
    for (const run of hung.splice(0)) run();
    bench.testPorts.settle();
  };
  const log = () => bench.replicas?.partition("a", 0)?.log as Log;
  produce(bench.connect(), batchOf(["x".repeat(1000)]));
  return { bench, produce, results, recover, log };
}

test("a produce request that waits for the disk longer than its timeout fails and is never appended", () => {
  const { bench, produce, results, recover, log } = withHangingDisk();
  const [hasty, patient] = [bench.connect(), bench.connect()];
  produce(hasty, batchOf(["hasty"]), -1, 5000);
  produce(patient, batchOf(["patient"]), -1, 30_000);
  bench.testPorts.advance(4900);
  assert.equal(hasty.nextFrame(), null);
  bench.testPorts.advance(200);
  assert.deepEqual(results(hasty), [ErrorCode.REQUEST_TIMED_OUT, -1]);
  assert.equal(patient.nextFrame(), null);
  recover();
  assert.deepEqual(results(patient), [0, 1]);
  assert.equal(log().appendEndOffset, 2);
});

test("a hung write to one log does not delay other clients' writes to other logs", () => {
  const { bench, produce, results, recover } = withHangingDisk();
  bench.cluster.createTopicWithReplicas("b", [1]);
  bench.testPorts.settle();
  const [stuck, other] = [bench.connect(), bench.connect()];
  produce(stuck, batchOf(["stuck"]));
  produce(other, batchOf(["other"]), 1, 30_000, "b");
  assert.equal(stuck.nextFrame(), null);
  assert.deepEqual(results(other), [0, 0]);
  recover();
  assert.deepEqual(results(stuck), [0, 1]);
});

test("a produce request that waits for the disk is dropped when its client disconnects, unless it is small and has acks=0", () => {
  const { bench, produce, recover, log } = withHangingDisk();
  for (const [acks, text] of [
    [1, "gone"],
    [-1, "gone"],
    [0, "sent and closed"],
    [0, "too much".repeat(200)],
  ] as const) {
    const client = bench.connect();
    produce(client, batchOf([text]), acks);
    client.close();
  }
  recover();
  assert.equal(log().appendEndOffset, 2);
});

test("after a timeout, an idempotent producer's later batch is not appended before the earlier batch", () => {
  const { bench, produce, results, recover, log } = withHangingDisk();
  const client = bench.connect();
  const batch = (baseSequence: number) =>
    batchOf([`number ${baseSequence}`], { producerId: 7, producerEpoch: 0, baseSequence });
  produce(client, batch(0), -1, 1000);
  produce(client, batch(1), -1, 30_000);
  bench.testPorts.advance(1100);
  assert.deepEqual(results(client), [ErrorCode.REQUEST_TIMED_OUT, -1]);
  recover();
  assert.deepEqual(results(client), [ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER, -1]);
  for (const sequence of [0, 1]) {
    produce(client, batch(sequence), -1);
    assert.deepEqual(results(client), [0, sequence + 1]);
  }
  assert.equal(log().appendEndOffset, 3);
});

test("large requests share their memory, unless a log still uses it", (t) => {
  const bench = new FrontBench({ "message.max.bytes": "10000000" });
  bench.startReplicas();
  bench.cluster.join(1);
  bench.cluster.createTopicWithReplicas("a", [1]);
  bench.testPorts.settle();
  const take = t.mock.method(bench.front.requestBuffers, "take");
  const client = bench.connect();
  const values = [900_000, 600_000, 900_000, 2_500_000, 2_500_000].map((bytes, at) => String(at).repeat(bytes));
  for (const value of values) {
    const topicData = [{ name: "a", partitionData: [{ index: 0, records: batchOf([value]) }] }];
    const request = client.encode(Apis.Produce, 9, { acks: 1, timeoutMs: 1000, topicData });
    for (let at = 0; at < request.length; at += 100_000) client.sendRaw(request.slice(at, at + 100_000));
    bench.testPorts.settle();
  }
  assert.equal(new Set(take.mock.calls.map(({ result }) => result)).size, 3);
  const log = bench.replicas?.partition("a", 0)?.log as Log;
  for (const [offset, value] of values.entries()) {
    const [batch] = readNow(bench.testPorts, log, offset).chunks;
    assert.ok(Buffer.from(batch.subarray(-1 - value.length, -1)).toString() === value, `record ${offset} has changed`);
  }
});
