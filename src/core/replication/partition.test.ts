import assert from "node:assert/strict";
import { test } from "node:test";
import { fatalWorkOf } from "../base/containment.ts";
import { DiskError } from "../ports/index.ts";
import type { Apis, RequestOf } from "../protocol/apis.ts";
import { ErrorCode } from "../protocol/errors.ts";
import type { MetadataRecord } from "../protocol/metadata-records.ts";
import { removeSilentFollowers } from "./isr-changes.ts";
import { registration, TestReplicas, TOPIC } from "./replica-manager.test.support.ts";

test("an append with acks=all is acknowledged once every ISR member has the record", () => {
  const replicas = new TestReplicas();
  replicas.create({ leader: 1 });
  const append = replicas.append(-1);
  replicas.ports.settle();
  assert.equal(append.isCompleted, false);
  replicas.replicaFetch(2, 1);
  replicas.ports.settle();
  assert.equal(append.isCompleted, false, "the other follower does not have the record yet");
  replicas.replicaFetch(3, 1);
  replicas.ports.settle();
  assert.equal(append.isCompleted, true);
  assert.equal(append.only.error, ErrorCode.NONE);
  assert.equal(append.only.baseOffset, 0);
  assert.equal(replicas.manager.partition(TOPIC, 0)?.highWatermark, 1);
});

test("the high watermark waits for the leader's own write", () => {
  const replicas = new TestReplicas();
  const partition = replicas.create({ leader: 1 });
  const append = replicas.append(-1);
  // The leader has not written the record yet, because the turn has not ended.
  const read = replicas.replicaFetch(2, 0);
  assert.ok(read.only.bytes > 0, "followers are served from memory");
  replicas.replicaFetch(2, 1);
  replicas.replicaFetch(3, 1);
  assert.equal(partition.highWatermark, 0);
  replicas.ports.settle();
  assert.equal(partition.highWatermark, 1);
  assert.equal(append.isCompleted, true);
});

test("with ack.after=fsync, the leader syncs a record before committing it", () => {
  const replicas = new TestReplicas({ flushAfterWrite: true });
  const partition = replicas.create({ leader: 1 });
  replicas.append(-1);
  replicas.replicaFetch(2, 1);
  replicas.replicaFetch(3, 1);
  replicas.ports.settle();
  assert.equal(partition.log?.flushedOffset, 1);
  assert.equal(partition.highWatermark, 1);
});

test("an append completes after the leader's write with acks=1, and immediately with acks=0", () => {
  const replicas = new TestReplicas();
  replicas.create({ leader: 1 });
  const none = replicas.append(0);
  assert.equal(none.isCompleted, true);
  const one = replicas.append(1);
  assert.equal(one.isCompleted, false);
  replicas.ports.settle();
  assert.equal(one.isCompleted, true);
  assert.equal(one.only.baseOffset, 1);
});

test("with too few in-sync replicas, acks=all appends are rejected and the high watermark does not advance", () => {
  const replicas = new TestReplicas();
  const partition = replicas.create({ leader: 1, isr: [1] });
  const rejected = replicas.append(-1);
  assert.equal(rejected.only.error, ErrorCode.NOT_ENOUGH_REPLICAS);
  assert.equal(partition.log?.appendEndOffset, 0);
  const one = replicas.append(1);
  replicas.ports.settle();
  assert.equal(one.only.error, ErrorCode.NONE);
  assert.equal(partition.highWatermark, 0);
});

test("if min.insync.replicas exceeds the number of replicas, all replicas must be in sync", () => {
  const replicas = new TestReplicas({ minInsyncReplicas: 2 });
  replicas.create({ leader: 1, replicas: [1] });
  const append = replicas.append(-1);
  replicas.ports.settle();
  assert.equal(append.only.error, ErrorCode.NONE);
  assert.equal(append.isCompleted, true);
});

test("an append that times out leaves its record in the log", () => {
  const replicas = new TestReplicas();
  const partition = replicas.create({ leader: 1 });
  const append = replicas.append(-1);
  replicas.ports.advance(1200);
  assert.equal(append.only.error, ErrorCode.REQUEST_TIMED_OUT);
  assert.equal(partition.log?.logEndOffset, 1);
  assert.equal(partition.commitWaits.length, 0);
});

test("when the leader changes, waiting clients get NOT_LEADER_OR_FOLLOWER", () => {
  const replicas = new TestReplicas();
  replicas.create({ leader: 1 });
  const append = replicas.append(-1);
  const fetch = replicas.consumerFetch(0, { maxWaitMs: 500 });
  replicas.change({ leader: -1, isr: [2] });
  assert.equal(append.only.error, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(append.isCompleted, true);
  assert.equal(fetch.isCompleted, true);
  assert.equal(fetch.only.errorCode, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(replicas.append(-1).only.error, ErrorCode.NOT_LEADER_OR_FOLLOWER);
});

test("a retried batch waits for the high watermark, just like the first attempt", () => {
  const replicas = new TestReplicas();
  replicas.create({ leader: 1 });
  const producer = { producerId: 7, producerEpoch: 0, baseSequence: 0 };
  replicas.append(-1, "a", producer);
  const retry = replicas.append(-1, "a", producer);
  replicas.ports.settle();
  assert.equal(retry.isCompleted, false);
  replicas.replicaFetch(2, 1);
  replicas.replicaFetch(3, 1);
  replicas.ports.settle();
  assert.equal(retry.only.error, ErrorCode.NONE);
  assert.equal(retry.only.baseOffset, 0);
  assert.equal(replicas.manager.partition(TOPIC, 0)?.log?.appendEndOffset, 1);
});

test("the high watermark waits for a caught-up follower as soon as it is proposed for the ISR", () => {
  const replicas = new TestReplicas();
  const partition = replicas.create({ leader: 1, isr: [1, 2] });
  replicas.append(-1);
  replicas.replicaFetch(2, 1);
  replicas.ports.settle();
  assert.equal(partition.highWatermark, 1);
  replicas.replicaFetch(3, 1);
  replicas.ports.settle();
  assert.deepEqual(replicas.controller.isrs, [[1, 2, 3]]);
  assert.deepEqual([...partition.maximalIsr], [1, 2, 3]);
  // The controller may have accepted the change already, so records that follower 3 lacks are not
  // committed.
  replicas.append(-1);
  replicas.replicaFetch(2, 2);
  replicas.ports.settle();
  assert.equal(partition.highWatermark, 1);
  replicas.controller.respond({ isr: [1, 2, 3], partitionEpoch: 1 });
  replicas.change({ isr: [1, 2, 3] });
  assert.deepEqual([...partition.isr], [1, 2, 3]);
  assert.equal(partition.highWatermark, 1);
  replicas.replicaFetch(3, 2);
  assert.equal(partition.highWatermark, 2);
});

test("a follower that is fenced, has restarted or lacks the leader's epoch cannot join the ISR", () => {
  const replicas = new TestReplicas();
  const partition = replicas.create({ leader: 1, isr: [1, 2] });
  replicas.replicaFetch(3, 0, { brokerEpoch: 99 });
  replicas.ports.settle();
  assert.deepEqual(replicas.controller.isrs, [], "the broker epoch is outdated");
  replicas.apply([registration(3, { fenced: true, epoch: 104 })]);
  replicas.replicaFetch(3, 0, { brokerEpoch: 104 });
  replicas.ports.settle();
  assert.deepEqual(replicas.controller.isrs, [], "the broker is fenced");
  replicas.append(1);
  replicas.ports.settle();
  replicas.apply([registration(3, { epoch: 105 })]);
  replicas.change({ leader: 1 });
  assert.equal(partition.epochStartOffset, 1);
  replicas.replicaFetch(3, 0, { brokerEpoch: 105 });
  replicas.ports.settle();
  assert.deepEqual(replicas.controller.isrs, [], "the follower has not reached the start of the leader epoch");
  replicas.replicaFetch(3, 1, { brokerEpoch: 105 });
  replicas.ports.settle();
  assert.deepEqual(replicas.controller.isrs, [[1, 2, 3]]);
});

test("the high watermark waits for a slow follower until the controller has removed it from the ISR", () => {
  const replicas = new TestReplicas();
  const partition = replicas.create({ leader: 1 });
  const append = replicas.append(-1);
  replicas.ports.settle();
  for (let i = 0; i < 60; i++) {
    replicas.ports.advance(1000);
    replicas.replicaFetch(2, 1);
  }
  replicas.ports.settle();
  assert.deepEqual(replicas.controller.isrs, [[1, 2]]);
  assert.equal(partition.highWatermark, 0);
  replicas.controller.respond({ isr: [1, 2], partitionEpoch: 1 });
  replicas.change({ isr: [1, 2] });
  assert.equal(partition.highWatermark, 1);
  assert.equal(append.only.error, ErrorCode.REQUEST_TIMED_OUT, "the request had timed out before");
});

test("the high watermark waits for a returning follower only once it has nearly caught up", () => {
  const replicas = new TestReplicas();
  const partition = replicas.create({ leader: 1 });
  const fetchFromBoth = (offset: number): void => {
    replicas.ports.settle();
    for (const broker of [2, 3]) replicas.replicaFetch(broker, offset);
  };
  replicas.append(-1);
  fetchFromBoth(1);
  assert.equal(partition.highWatermark, 1);
  replicas.change({ isr: [1, 2] });
  for (let end = 2; end <= 10; end++) {
    replicas.append(-1);
    replicas.ports.settle();
    replicas.replicaFetch(2, end);
  }
  assert.equal(partition.highWatermark, 10);
  // Follower 3 returns after a few seconds and is far behind.
  replicas.ports.advance(5000);
  replicas.replicaFetch(3, 1);
  replicas.append(-1);
  replicas.ports.settle();
  replicas.replicaFetch(2, 11);
  assert.equal(partition.highWatermark, 11, "the high watermark does not wait for follower 3");
  // Follower 3 had reached the log end offset at its last fetch, so the high watermark waits for
  // it.
  replicas.replicaFetch(3, 10);
  replicas.append(-1);
  replicas.ports.settle();
  replicas.replicaFetch(2, 12);
  assert.equal(partition.highWatermark, 11);
  replicas.replicaFetch(3, 12);
  replicas.ports.settle();
  assert.deepEqual(replicas.controller.isrs, [[1, 2, 3]]);
});

test("the high watermark does not wait for a follower that has just restarted", () => {
  const replicas = new TestReplicas();
  const partition = replicas.create({ leader: 1 });
  replicas.append(-1);
  replicas.ports.settle();
  for (const broker of [2, 3]) replicas.replicaFetch(broker, 1);
  assert.equal(partition.highWatermark, 1);
  const leaving = {
    brokerId: 3,
    brokerEpoch: 103,
    fenced: 0,
    inControlledShutdown: 1,
    logDirs: [],
    cordonedLogDirs: null,
  };
  replicas.apply([{ kind: "BrokerRegistrationChangeRecord", version: 2, value: leaving }]);
  replicas.change({ isr: [1, 2] });
  // Broker 3 is shutting down. Its replicas have left the ISR, but keep fetching until its process
  // ends.
  replicas.replicaFetch(3, 1);
  replicas.apply([registration(3, { epoch: 203 })]);
  for (let end = 2; end <= 10; end++) {
    replicas.append(-1);
    replicas.ports.settle();
    replicas.replicaFetch(2, end);
  }
  replicas.replicaFetch(3, 1, { brokerEpoch: 203 });
  replicas.append(-1);
  replicas.ports.settle();
  replicas.replicaFetch(2, 11);
  assert.equal(partition.highWatermark, 11);
});

test("an ISR change is retried only if the controller's error is retriable", () => {
  const replicas = new TestReplicas();
  const partition = replicas.create({ leader: 1, isr: [1, 2] });
  replicas.replicaFetch(3, 0);
  replicas.ports.settle();
  replicas.controller.respond({ errorCode: ErrorCode.NOT_CONTROLLER });
  assert.deepEqual(replicas.controller.isrs, []);
  replicas.ports.advance(60);
  assert.deepEqual(replicas.controller.isrs, [[1, 2, 3]]);
  replicas.controller.respond({ errorCode: ErrorCode.INELIGIBLE_REPLICA });
  assert.deepEqual([...partition.maximalIsr], [1, 2]);
});

test("a retried ISR change does not vouch for a follower that has since restarted without its records", () => {
  const replicas = new TestReplicas();
  const partition = replicas.create({ leader: 1, isr: [1, 2] });
  replicas.apply([registration(3, { epoch: 104 })]);
  replicas.append(-1);
  replicas.replicaFetch(2, 1);
  replicas.replicaFetch(3, 1, { brokerEpoch: 104 });
  replicas.ports.settle();
  assert.equal(partition.highWatermark, 1);
  replicas.apply([registration(3, { epoch: 105 })]);
  replicas.replicaFetch(3, 0, { brokerEpoch: 105 });
  replicas.controller.respond({ errorCode: ErrorCode.NOT_CONTROLLER });
  replicas.ports.advance(60);
  // The controller rejects the old epoch, but would accept the new one.
  const { topics } = replicas.controller.requests[0].body as RequestOf<typeof Apis.AlterPartition>;
  assert.deepEqual(topics?.[0].partitions?.[0].newIsrWithEpochs?.at(-1), { brokerId: 3, brokerEpoch: 104 });
  replicas.controller.respond({ errorCode: ErrorCode.INELIGIBLE_REPLICA });
  replicas.replicaFetch(3, 1, { brokerEpoch: 105 });
  replicas.ports.settle();
  assert.deepEqual(replicas.controller.isrs, [[1, 2, 3]]);
});

test("a response that repeats the metadata does not cancel a newer ISR proposal", () => {
  const replicas = new TestReplicas();
  const partition = replicas.create({ leader: 1, isr: [1] });
  replicas.replicaFetch(2, 0);
  replicas.ports.settle();
  replicas.change({ isr: [1, 2] });
  replicas.replicaFetch(3, 0);
  replicas.controller.respond({ isr: [1, 2], partitionEpoch: 1 });
  replicas.ports.settle();
  assert.deepEqual([...partition.maximalIsr], [1, 2, 3]);
});

test("a failed write makes the leader step down and return KAFKA_STORAGE_ERROR", () => {
  const replicas = new TestReplicas();
  const partition = replicas.create({ leader: 1 });
  const append = replicas.append(-1);
  replicas.ports.disk.fail = (name, path) => (name === "write" ? new DiskError("EIO", path, "broken") : null);
  replicas.ports.settle();
  assert.equal(append.only.error, ErrorCode.KAFKA_STORAGE_ERROR);
  assert.equal(partition.isLeader, false);
  assert.equal(partition.log, null);
  assert.equal(replicas.replicaFetch(2, 0).only.errorCode, ErrorCode.KAFKA_STORAGE_ERROR);
});

test("a topic that is deleted and recreated starts with an empty log", () => {
  const replicas = new TestReplicas();
  replicas.create({ leader: 1, isr: [1], replicas: [1] });
  replicas.append(1);
  replicas.ports.settle();
  const before = replicas.manager.partitions();
  replicas.apply([
    { kind: "RemoveTopicRecord", version: 0, value: { topicId: replicas.image.topics.byName.get(TOPIC)?.id ?? "" } },
  ]);
  assert.equal(replicas.manager.partitions().length, 0);
  assert.notEqual(replicas.manager.partitions(), before);
  assert.equal(replicas.append(1).only.error, ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  const again = replicas.create({ leader: 1, replicas: [1] }, "KZH3TQyVTOCWWpLhbxpxjQ");
  assert.equal(again.log?.appendEndOffset, 0);
});

test("the high watermark waits for a silent follower until the controller has removed it from the ISR", () => {
  const replicas = new TestReplicas();
  const partition = replicas.create({ leader: 1, isr: [1, 2, 3] });
  replicas.replicaFetch(2, 0);
  replicas.replicaFetch(3, 0);
  const append = replicas.append(-1);
  replicas.ports.settle();
  replicas.replicaFetch(2, 1);
  removeSilentFollowers(partition, [3]);
  replicas.ports.settle();
  assert.equal(append.isCompleted, false);
  assert.deepEqual([...partition.maximalIsr], [1, 2, 3]);
  replicas.controller.respond({ isr: [1, 2], partitionEpoch: 1 });
  replicas.change({ isr: [1, 2] });
  assert.deepEqual([...partition.isr], [1, 2]);
  // Without follower 2, the ISR would have fewer members than min.insync.replicas.
  removeSilentFollowers(partition, [2]);
  assert.deepEqual([...partition.maximalIsr], [1, 2]);
  assert.equal(partition.proposal, null);
});

function setMinIsr(replicas: TestReplicas, minIsr: number): MetadataRecord {
  replicas.minInsyncReplicas = minIsr;
  const value = { resourceType: 2, resourceName: TOPIC, name: "min.insync.replicas", value: String(minIsr) };
  return { kind: "ConfigRecord", version: 0, value };
}

test("a leader commits nothing without a replica that a newly raised minimum has kept eligible", () => {
  const replicas = new TestReplicas();
  const partition = replicas.create({ leader: 1 });
  replicas.append(-1);
  replicas.replicaFetch(2, 1);
  removeSilentFollowers(partition, [3]);
  replicas.ports.settle();
  replicas.controller.respond({ isr: [1, 2], partitionEpoch: 1 });
  replicas.apply([setMinIsr(replicas, 3)]);
  replicas.change({ isr: [1, 2], eligibleLeaderReplicas: [3] });
  assert.equal(partition.highWatermark, 0);
  replicas.change({ eligibleLeaderReplicas: [] }, setMinIsr(replicas, 2));
  assert.equal(partition.highWatermark, 1);
});

test("a leader that learns of its replacement and of a lower minimum together commits nothing", () => {
  const replicas = new TestReplicas({ minInsyncReplicas: 3 });
  replicas.create({ leader: 1 });
  const append = replicas.append(-1);
  replicas.replicaFetch(2, 1);
  replicas.change({ isr: [1, 2], eligibleLeaderReplicas: [3] });
  replicas.change({ leader: -1, isr: [], eligibleLeaderReplicas: [1, 2, 3] }, setMinIsr(replicas, 2));
  assert.equal(append.only.error, ErrorCode.NOT_LEADER_OR_FOLLOWER);
});

test("no request can contain an error that interrupts a commit, an ISR change or a resignation", (t) => {
  const replicas = new TestReplicas();
  const partition = replicas.create({ leader: 1, isr: [1, 2] });
  replicas.append(-1);
  replicas.ports.settle();
  const fail = (): never => assert.fail("planted");
  const stopsNodeIn = (job: string) => (error: unknown) => fatalWorkOf(error)?.job === job;
  t.mock.method(partition.commitWaits, "completeTo", fail);
  assert.throws(() => replicas.replicaFetch(2, 1), stopsNodeIn("commit"));
  t.mock.method(partition.manager.proposals, "add", fail);
  assert.throws(() => replicas.replicaFetch(3, 1), stopsNodeIn("ISR change"));
  t.mock.method(partition.commitWaits, "fail", fail);
  assert.throws(() => partition.resignsFor(2, 5, 1), stopsNodeIn("resignation"));
});
