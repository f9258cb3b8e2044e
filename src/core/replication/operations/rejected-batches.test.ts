import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../protocol/errors.ts";
import { batchOf } from "../../storage/testing/batches.ts";
import { TestAppend, TestReplicas, TOPIC, TOPIC_ID } from "../replica-manager.test.support.ts";
import { RejectedBatches } from "./rejected-batches.ts";

/** Sends a batch with one record as producer 7, and returns the error. */
function send(replicas: TestReplicas, connection: RejectedBatches, sequence: number, epoch = 0): number {
  const options = { producerId: 7, producerEpoch: epoch, baseSequence: sequence };
  return replicas.append(-1, `s${sequence}`, options, TOPIC, connection).only.error;
}

test("an unknown producer may start at any sequence, for example after its topic was recreated", () => {
  const replicas = new TestReplicas();
  replicas.create({ leader: 1 });
  const connection = new RejectedBatches();
  assert.equal(send(replicas, connection, 4711), ErrorCode.NONE);
  assert.equal(send(replicas, connection, 4713), ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
  assert.equal(send(replicas, connection, 4712), ErrorCode.NONE);
});

test("batches that follow a rejected batch are rejected until that batch has been resent", () => {
  for (const [first, second] of [
    [0, 1],
    [500, 501],
    [2147483647, 0],
  ]) {
    const replicas = new TestReplicas();
    replicas.create({ leader: 1, isr: [1] });
    const connection = new RejectedBatches();
    assert.equal(send(replicas, connection, first), ErrorCode.NOT_ENOUGH_REPLICAS);
    replicas.change({ isr: [1, 2, 3] });
    assert.equal(send(replicas, connection, second), ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assert.equal(send(replicas, connection, first), ErrorCode.NONE);
    assert.equal(send(replicas, connection, second), ErrorCode.NONE);
  }
});

test("a batch counts as rejected if the broker does not yet know or lead the batch's partition", () => {
  const replicas = new TestReplicas();
  const connection = new RejectedBatches();
  assert.equal(send(replicas, connection, 3), ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  replicas.create({ leader: -1 });
  assert.equal(send(replicas, connection, 4), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  replicas.change({ leader: 1 });
  assert.equal(send(replicas, connection, 5), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(send(replicas, connection, 6), ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
  assert.equal(send(replicas, connection, 3), ErrorCode.NONE);
});

test("only a retriable rejection blocks later batches, and only on the same connection and topic", () => {
  const replicas = new TestReplicas();
  replicas.create({ leader: -1 });
  const connection = new RejectedBatches();
  assert.equal(send(replicas, connection, 3), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  replicas.change({ leader: 1 });
  // The producer has reconnected, so its batches on the old connection are no longer in flight. But
  // it may still have batches in flight to the previous leader.
  const reconnected = new RejectedBatches();
  assert.equal(send(replicas, reconnected, 4), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  assert.equal(send(replicas, reconnected, 4), ErrorCode.NONE);

  const again = new TestReplicas();
  again.create({ leader: -1 });
  const other = new RejectedBatches();
  assert.equal(send(again, other, 3), ErrorCode.NOT_LEADER_OR_FOLLOWER);
  again.apply([{ kind: "RemoveTopicRecord", version: 0, value: { topicId: TOPIC_ID } }]);
  again.create({ leader: 1 }, "AAAAAAAAAAAAAAAAAAAAAQ");
  assert.equal(send(again, other, 9), ErrorCode.NONE, "the rejected batch belongs to the deleted topic");

  const third = new TestReplicas();
  third.create({ leader: 1 });
  const old = { producerId: 7, producerEpoch: 0, baseSequence: 0, timestamp: 9e15 };
  assert.equal(third.append(-1, "x", old, TOPIC, other).only.error, ErrorCode.INVALID_TIMESTAMP);
  assert.equal(send(third, other, 1), ErrorCode.NONE);
});

// aiokafka goes on with the next sequence, and Java's producer resends a split batch.
test("a batch that is too large blocks later batches only if it can be split", () => {
  for (const [count, error] of [
    [1, ErrorCode.NONE],
    [2, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER],
  ] as const) {
    const replicas = new TestReplicas();
    replicas.create({ leader: 1 });
    const connection = new RejectedBatches();
    const large = new TestAppend(-1, 1000, "client", 12, 0, connection);
    const values = Array.from({ length: count }, () => "x".repeat(1_100_000));
    large.add(TOPIC, 0, batchOf(values, { producerId: 7, producerEpoch: 0, baseSequence: 0 }));
    replicas.manager.operations.append(large);
    assert.equal(large.only.error, ErrorCode.MESSAGE_TOO_LARGE);
    assert.equal(send(replicas, connection, count), error);
  }
});
