import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../protocol/errors.ts";
import { offsetsOf } from "../storage/testing/batches.ts";
import { appendFetchedRecords, divergingOffset, nextFetchOffset, truncateDamage } from "./fetcher/follower-log.ts";
import { FetchPart } from "./operations/fetch-part.ts";
import { TestFetch, TestReplicas, TOPIC, TOPIC_ID } from "./replica-manager.test.support.ts";

test("consumers get records as soon as they are committed", () => {
  const replicas = new TestReplicas();
  replicas.create({ leader: 1 });
  replicas.append(1);
  replicas.ports.settle();
  assert.equal(replicas.consumerFetch(0).only.bytes, 0);
  const waiting = replicas.consumerFetch(0, { maxWaitMs: 500 });
  replicas.replicaFetch(2, 1);
  replicas.ports.settle();
  assert.equal(waiting.isCompleted, false);
  replicas.replicaFetch(3, 1);
  replicas.ports.settle();
  assert.equal(waiting.isCompleted, true);
  assert.deepEqual(offsetsOf(waiting.only), [[0, 0]]);
  assert.equal(waiting.only.highWatermark, 1);
});

test("a follower's waiting fetch reads all records appended in a turn from memory", () => {
  const replicas = new TestReplicas();
  replicas.create({ leader: 1 });
  const waiting = replicas.replicaFetch(2, 0, { maxWaitMs: 500 });
  replicas.append(1);
  replicas.append(1);
  assert.equal(waiting.isCompleted, false);
  replicas.ports.loop.endTurn();
  assert.deepEqual(offsetsOf(waiting.only), [
    [0, 0],
    [1, 1],
  ]);
});

test("a fetch without new data returns after its maximum wait time", () => {
  const replicas = new TestReplicas();
  replicas.create({ leader: 1 });
  const waiting = replicas.consumerFetch(0, { maxWaitMs: 500 });
  replicas.ports.advance(499);
  assert.equal(waiting.isCompleted, false);
  replicas.ports.advance(1);
  assert.equal(waiting.isCompleted, true);
  assert.equal(waiting.only.errorCode, ErrorCode.NONE);
  assert.equal(replicas.manager.partition(TOPIC, 0)?.consumerFetches.length, 0);
});

test("a consumer's fetch counts the bytes that fit towards its minimum", () => {
  const replicas = new TestReplicas({ minInsyncReplicas: 1 });
  replicas.create({ leader: 1, replicas: [1] });
  for (let i = 0; i < 10; i++) replicas.append(1, "x".repeat(1000));
  replicas.ports.settle();
  const read = (offset: number, minBytes: number, maxBytes: number) =>
    replicas.consumerFetch(offset, { maxWaitMs: 500, minBytes, maxBytes });
  // Two batches and the start of the third fit. Apache Kafka also sends the partial batch, which is
  // enough to reach `minBytes`.
  assert.deepEqual(offsetsOf(read(0, 3000, 3000).only), [
    [0, 0],
    [1, 1],
  ]);
  assert.equal(read(0, 5000, 3000).isCompleted, false, "minBytes is larger than the partition's limit");
  assert.equal(read(0, 2_000_000, 2_000_000).isCompleted, false, "the response has room for more records");
  assert.equal(read(8, 3000, 3000).isCompleted, false, "the remaining records are fewer than minBytes");
});

test("a follower's waiting fetch returns a new high watermark within 25 ms, even without new data", () => {
  const replicas = new TestReplicas();
  replicas.create({ leader: 1 });
  replicas.append(1);
  replicas.ports.settle();
  replicas.replicaFetch(3, 1);
  const waiting = replicas.replicaFetch(2, 1, { maxWaitMs: 500 });
  replicas.ports.advance(25);
  assert.equal(waiting.isCompleted, true);
  assert.equal(waiting.only.highWatermark, 1);
});

test("a fetch returns only the first batch if that batch exceeds the size limit", () => {
  const replicas = new TestReplicas();
  replicas.create({ leader: 1, replicas: [1] });
  replicas.append(1);
  replicas.append(1);
  replicas.ports.settle();
  const fetch = replicas.consumerFetch(0, { maxBytes: 1 });
  assert.deepEqual(offsetsOf(fetch.only), [[0, 0]]);
});

test("a fetch with a wrong leader epoch gets different errors for older and newer epochs", () => {
  const replicas = new TestReplicas();
  replicas.create({ leader: 1, leaderEpoch: 5 });
  const old = replicas.replicaFetch(2, 0, { epoch: 4 });
  assert.equal(old.only.errorCode, ErrorCode.FENCED_LEADER_EPOCH);
  assert.equal(old.only.leaderId, 1);
  assert.equal(replicas.replicaFetch(2, 0, { epoch: 6 }).only.errorCode, ErrorCode.UNKNOWN_LEADER_EPOCH);
  assert.equal(replicas.replicaFetch(7, 0).only.errorCode, ErrorCode.UNKNOWN_LEADER_EPOCH, "no replica yet");
});

test("a follower that has diverged or is ahead of its leader learns where to truncate", () => {
  const replicas = new TestReplicas();
  const partition = replicas.create({ leader: 1, leaderEpoch: 3 });
  replicas.append(1);
  replicas.ports.settle();
  replicas.change({ leader: 1 });
  replicas.append(1);
  replicas.ports.settle();
  const diverging = replicas.replicaFetch(2, 2, { lastEpoch: 3 });
  assert.equal(diverging.only.divergingEpoch, 3);
  assert.equal(diverging.only.divergingEndOffset, 1);
  assert.equal(diverging.only.bytes, 0);
  assert.equal(replicas.replicaFetch(2, 9, { lastEpoch: 3 }).only.divergingEndOffset, 1);
  assert.equal(partition.replica(2)?.endOffset, -1, "the follower's end is unknown");
  assert.equal(replicas.replicaFetch(2, 1, { lastEpoch: 3 }).only.divergingEpoch, -1);
  assert.equal(partition.replica(2)?.endOffset, 1);
});

test("fetches fail for offsets outside the log, unknown topics and missing partitions", () => {
  const replicas = new TestReplicas();
  replicas.create({ leader: 1 });
  assert.equal(replicas.consumerFetch(5).only.errorCode, ErrorCode.OFFSET_OUT_OF_RANGE);
  const errorOf = (part: FetchPart): number => {
    const fetch = new TestFetch(18, -1, -1, 0, 1, 1000, false, "");
    fetch.parts = [part];
    replicas.manager.fetch(fetch);
    return part.errorCode;
  };
  assert.equal(errorOf(new FetchPart("", "QZH3TQyVTOCWWpLhbxpxjQ", 0)), ErrorCode.UNKNOWN_TOPIC_ID);
  assert.equal(errorOf(new FetchPart("", TOPIC_ID, 1)), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  assert.equal(errorOf(new FetchPart("nope", "", 0)), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
});

test("a diverging follower truncates its log to the end of the common epoch", () => {
  const replicas = new TestReplicas();
  const partition = replicas.create({ leader: 1, leaderEpoch: 1 });
  const { log } = partition;
  assert.ok(log !== null);
  for (let i = 0; i < 4; i++) replicas.append(1);
  replicas.change({ leader: 1 });
  replicas.append(1);
  replicas.ports.settle();
  replicas.change({ leader: -1 });
  // In this log, epoch 1 ends at offset 4 and epoch 2 at 5. On the leader, epoch 1 ends at 2.
  log.truncateTo(divergingOffset(log, 1, 2), "diverged");
  assert.equal(log.appendEndOffset, 2);
  assert.equal(log.latestEpoch, 1);
});

test("a damaged log is not truncated until a leader responds to a fetch from the first damaged offset", () => {
  const replicas = new TestReplicas();
  const partition = replicas.create({ leader: 1, leaderEpoch: 1 });
  const { log } = partition;
  assert.ok(log !== null);
  for (let i = 0; i < 3; i++) replicas.append(1);
  replicas.ports.settle();
  const batch = replicas.replicaFetch(2, 1).only.chunks[0].slice();
  log.markDamaged({ offset: 1, reason: "bad bytes", expectedEnd: 3, detail: "of a test" });
  replicas.ports.settle();
  assert.equal(partition.isLeader, false, "a replica with a damaged log must not lead");
  assert.equal(replicas.controller.requests.at(-1)?.api.name, "AssignReplicasToDirs");
  assert.equal(nextFetchOffset(partition, log), 1);
  assert.equal(log.appendEndOffset, 3);
  truncateDamage(partition, log);
  assert.equal(appendFetchedRecords(partition, log, batch), ErrorCode.NONE);
  assert.ok(log.appendEndOffset > 1);
  assert.equal(nextFetchOffset(partition, log), log.appendEndOffset);
});

test("a broker with a damaged log finishes starting only once the controller knows about the damage", () => {
  const replicas = new TestReplicas();
  const { log } = replicas.create({ leader: 1, leaderEpoch: 1 });
  assert.ok(log !== null);
  for (let i = 0; i < 3; i++) replicas.append(1);
  replicas.ports.settle();
  replicas.restart();
  assert.equal(replicas.started, 1, "undamaged");
  log.markDamaged({ offset: 1, reason: "bad bytes", expectedEnd: 3, detail: "of a test" });
  replicas.ports.settle();
  replicas.restart();
  const [{ api, handler }] = replicas.controller.requests;
  assert.equal(api.name, "AssignReplicasToDirs");
  assert.equal(replicas.started, 0);
  handler.onResponse({ throttleTimeMs: 0, errorCode: ErrorCode.NONE, directories: [] } as never, 0);
  assert.equal(replicas.started, 1);
});

test("DeleteRecords advances the log start offset, so earlier records can no longer be fetched", () => {
  const replicas = new TestReplicas();
  const partition = replicas.create({ leader: 1, replicas: [1] });
  for (let i = 0; i < 3; i++) replicas.append(1);
  replicas.ports.settle();
  assert.equal(partition.highWatermark, 3);
  assert.equal(partition.log?.logStartOffset, 0);
  assert.equal(replicas.consumerFetch(1).only.errorCode, ErrorCode.NONE);
  const done = replicas.deleteRecords(2);
  assert.equal(done.parts[0].error, ErrorCode.NONE);
  assert.equal(done.parts[0].lowWatermark, 2);
  assert.equal(replicas.consumerFetch(1).only.errorCode, ErrorCode.OFFSET_OUT_OF_RANGE);
  assert.equal(replicas.deleteRecords(9).parts[0].error, ErrorCode.OFFSET_OUT_OF_RANGE);
  assert.equal(replicas.deleteRecords(-1).parts[0].lowWatermark, 3);
});

test("a batch that does not fit into a fetch is returned once its partition is listed first", () => {
  const replicas = new TestReplicas();
  replicas.create({ leader: 1, replicas: [1] });
  const other = "KZH3TQyVTOCWWpLhbxpxjQ";
  replicas.create({ leader: 1, replicas: [1] }, other, "u");
  replicas.append(1, "small");
  replicas.append(1, "x".repeat(2000), {}, "u");
  replicas.ports.settle();
  const fetch = (...topicIds: string[]): TestFetch => {
    const operation = new TestFetch(18, -1, -1, 0, 1, 1048576, false, "");
    operation.parts = topicIds.map((topicId) => {
      const part = new FetchPart("", topicId, 0);
      part.fetchOffset = 0;
      part.partitionMaxBytes = 1000;
      return part;
    });
    replicas.manager.fetch(operation);
    return operation;
  };
  const starving = fetch(TOPIC_ID, other);
  assert.ok(starving.parts[0].bytes > 0);
  assert.equal(starving.parts[1].bytes, 0, "the batch exceeds the partition's limit");
  const turned = fetch(other, TOPIC_ID);
  assert.ok(turned.parts[0].bytes > 2000);
});

test("DeleteRecords is rejected for a compact-only topic", () => {
  const replicas = new TestReplicas({ minInsyncReplicas: 1 });
  const partition = replicas.create({ leader: 1, replicas: [1] });
  for (let i = 0; i < 4; i++) replicas.append(1);
  replicas.ports.settle();
  const log = partition.log as NonNullable<typeof partition.log>;
  const errorWith = (compacts: boolean, deletes: boolean, offset: number) => {
    log.updateConfig({ ...log.config, compact: compacts, delete: deletes });
    return replicas.deleteRecords(offset).parts[0].error;
  };
  assert.equal(errorWith(true, false, 1), ErrorCode.POLICY_VIOLATION);
  assert.equal(errorWith(true, true, 1), ErrorCode.NONE);
  assert.equal(errorWith(false, false, 2), ErrorCode.NONE, "an empty cleanup.policy");
  assert.equal(log.logStartOffset, 2);
});
