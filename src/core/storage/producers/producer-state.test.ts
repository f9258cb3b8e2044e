import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../protocol/errors.ts";
import type { AppendResult } from "../append-result.ts";
import type { Log } from "../log.ts";
import { batchOf, markerOf } from "../testing/batches.ts";
import { appendTexts, closeCleanly, openLog, reopenAfterCrash } from "../testing/opened.ts";

function produce(log: Log, sequence: number, epoch = 0, count = 1, isTransactional = false, id = 9): AppendResult {
  const texts = Array.from({ length: count }, (_, i) => `s${sequence + i}`);
  const batch = batchOf(texts, { producerId: id, producerEpoch: epoch, baseSequence: sequence, isTransactional });
  return log.appendAsLeader(batch, 0);
}

function mark(log: Log, commit: boolean, epoch = 0, coordinatorEpoch = 0, id = 9): AppendResult {
  const marker = markerOf({ producerId: id, producerEpoch: epoch, coordinatorEpoch, commit });
  return log.appendAsLeader(marker, 0, "coordinator");
}

test("a retry returns the original offset only for the last five batches, and is rejected otherwise", () => {
  const { log } = openLog();
  for (let i = 0; i < 7; i++) assert.equal(produce(log, i * 2, 0, 2).error, 0);
  for (let i = 2; i < 7; i++) {
    const result = produce(log, i * 2, 0, 2);
    assert.equal(result.error, 0);
    assert.ok(result.isDuplicate);
    assert.deepEqual([result.firstOffset, result.lastOffset], [i * 2, i * 2 + 1]);
  }
  assert.equal(produce(log, 2, 0, 2).error, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
  assert.equal(log.appendEndOffset, 14);
});

test("a batch is rejected for a sequence gap, a stale epoch, or a new epoch that does not start at sequence 0", () => {
  const { log } = openLog();
  assert.equal(produce(log, 0).error, 0);
  assert.equal(produce(log, 2).error, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
  assert.equal(produce(log, 1).error, 0);
  assert.equal(produce(log, 2, 1).error, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
  assert.equal(produce(log, 0, 1).error, 0);
  assert.equal(produce(log, 2, 0).error, ErrorCode.INVALID_PRODUCER_EPOCH);
  // An unknown producer may have been writing for longer than the log has existed, so any first
  // sequence number is accepted. Later sequence numbers are checked.
  assert.equal(produce(log, 55, 3, 1, false, 10).error, 0);
  assert.equal(produce(log, 57, 3, 1, false, 10).error, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
});

test("producer sequence numbers wrap around from 2^31 − 1 to 0", () => {
  const { log } = openLog();
  assert.equal(produce(log, 2147483646, 0, 3).error, 0);
  assert.equal(log.producers.lastEntry(9)?.lastSequence, 0);
  assert.ok(produce(log, 2147483646, 0, 3).isDuplicate);
  assert.equal(produce(log, 1).error, 0);
});

test("the last five batches are remembered by followers and across crashes, power failures and clean shutdowns", () => {
  const opened = openLog({ segmentBytes: 400 });
  for (let i = 0; i < 8; i++) assert.equal(produce(opened.log, i).error, 0);
  opened.ports.settle();
  opened.ports.advance(10000);
  assert.equal(produce(opened.log, 8).error, 0);
  opened.ports.settle();
  const follower = openLog();
  for (const chunk of chunksOf(opened.log)) assert.equal(follower.log.appendAsFollower(chunk.slice()).error, 0);
  const killed = reopenAfterCrash(opened, { segmentBytes: 400 });
  const unplugged = reopenAfterCrash(opened, { segmentBytes: 400 }, {}, true);
  const restarted = reopenAfterCrash(opened, { segmentBytes: 400 });
  closeCleanly(restarted);
  for (const log of [killed.log, unplugged.log, openLog({}, {}, restarted.ports).log, follower.log]) {
    for (let i = 4; i < 9; i++) assert.ok(produce(log, i).isDuplicate, `sequence ${i}`);
    assert.equal(produce(log, 10).error, ErrorCode.OUT_OF_ORDER_SEQUENCE_NUMBER);
    assert.equal(produce(log, 9).error, 0);
  }
});

function chunksOf(log: Log): Uint8Array[] {
  const chunks: Uint8Array[] = [];
  for (let i = 0; i < log.tail.length; i++) chunks.push(log.tail.at(i).bytes);
  return chunks;
}

test("truncation rebuilds the producer state from the remaining log", () => {
  for (const settled of [false, true]) {
    const { ports, log } = openLog({ segmentBytes: 400 });
    for (let i = 0; i < 9; i++) produce(log, i);
    if (settled) ports.advance(5000);
    log.truncateTo(6, "diverged");
    assert.equal(log.producers.lastEntry(9)?.lastSequence, 5);
    assert.equal(produce(log, 6).error, 0);
    assert.equal(log.appendEndOffset, 7);
  }
});

test("a transaction stays open after a truncation, although the log starts within its only batch", () => {
  const { log } = openLog();
  produce(log, 0, 0, 3, true);
  appendTexts(log, "plain");
  log.setHighWatermark(3);
  log.advanceStart(1, "delete-records");
  log.truncateTo(3, "diverged");
  assert.equal(mark(log, false).error, 0);
  assert.deepEqual(log.abortedTransactions(1, 4), [{ producerId: 9, firstOffset: 0 }]);
});

test("the last stable offset does not pass a transaction until its marker is replicated", () => {
  const { log } = openLog();
  appendTexts(log, "plain");
  assert.equal(produce(log, 0, 0, 1, true).error, 0);
  assert.equal(produce(log, 0, 0, 1, true, 10).error, 0);
  log.setHighWatermark(3);
  assert.equal(log.lastStableOffset, 1);
  assert.equal(mark(log, false).error, 0);
  log.setHighWatermark(4);
  assert.equal(log.lastStableOffset, 2);
  assert.equal(mark(log, true, 0, 0, 10).error, 0);
  assert.equal(log.lastStableOffset, 2);
  log.setHighWatermark(5);
  assert.equal(log.lastStableOffset, 5);
  assert.deepEqual(log.abortedTransactions(0, 5), [{ producerId: 9, firstOffset: 1 }]);
  assert.deepEqual(log.abortedTransactions(4, 5), []);
});

test("aborted transactions are found after every kind of restart", () => {
  const opened = openLog({ segmentBytes: 500 });
  for (let i = 0; i < 12; i++) {
    assert.equal(produce(opened.log, i, 0, 1, true).error, 0);
    assert.equal(mark(opened.log, i % 3 === 0).error, 0);
    if (i === 6) opened.ports.advance(9000);
  }
  opened.ports.settle();
  const expected = opened.log.abortedTransactions(0, 24);
  assert.equal(expected.length, 8);
  const config = { segmentBytes: 500 };
  const killed = reopenAfterCrash(opened, config);
  assert.deepEqual(killed.log.abortedTransactions(0, 24), expected);
  assert.deepEqual(reopenAfterCrash(opened, config, {}, true).log.abortedTransactions(0, 24), expected);
  closeCleanly(killed);
  assert.deepEqual(openLog(config, {}, killed.ports).log.abortedTransactions(0, 24), expected);
});

test("an open transaction is still open after a restart", () => {
  const opened = openLog();
  produce(opened.log, 0, 0, 1, true);
  opened.ports.settle();
  const { log } = reopenAfterCrash(opened);
  log.setHighWatermark(1);
  assert.equal(log.lastStableOffset, 0);
  assert.ok(log.producers.hasOngoingTransaction(9, 0));
  assert.equal(produce(log, 1).error, ErrorCode.INVALID_TXN_STATE);
});

test("markers with a stale coordinator epoch or producer epoch are rejected", () => {
  const { log } = openLog();
  produce(log, 0, 5, 1, true);
  assert.equal(mark(log, true, 4).error, ErrorCode.INVALID_PRODUCER_EPOCH);
  assert.equal(mark(log, true, 5, 8).error, 0);
  produce(log, 1, 5, 1, true);
  assert.equal(mark(log, true, 5, 7).error, ErrorCode.TRANSACTION_COORDINATOR_FENCED);
});

test("if a producer snapshot is damaged, the previous snapshot is used", () => {
  const opened = openLog({ segmentBytes: 400 });
  for (let i = 0; i < 9; i++) produce(opened.log, i);
  opened.ports.settle();
  closeCleanly(opened);
  const { disk } = opened.ports;
  const last = [...disk.files.keys()]
    .filter((path) => path.endsWith(".snapshot"))
    .sort()
    .at(-1) as string;
  disk.flip(last, 12);
  const { log } = openLog({ segmentBytes: 400 }, {}, opened.ports);
  assert.equal(log.producers.lastEntry(9)?.lastSequence, 8);
});

test("idle producers expire unless they have an open transaction", () => {
  const { log } = openLog();
  produce(log, 0);
  produce(log, 0, 0, 1, true, 10);
  const nextDayMs = log.context.ports.clock.wallMs() + 86400000;
  log.producers.removeExpired({ wallMs: () => nextDayMs, clusterTimeOf: (timestamp) => timestamp }, 86400000);
  assert.equal(log.producers.lastEntry(9), undefined);
  assert.notEqual(log.producers.lastEntry(10), undefined);
});

test("aborted transactions are still found if a power failure destroys their index but not a later producer snapshot", () => {
  const first = openLog();
  produce(first.log, 0, 0, 2, true);
  mark(first.log, false);
  closeCleanly(first);
  const second = openLog({}, {}, first.ports.afterCrash());
  assert.deepEqual(second.log.abortedTransactions(0, 3), [{ producerId: 9, firstOffset: 0 }]);
  appendTexts(second.log, "later");
  second.ports.settle();
  second.ports.disk.remove("/data/t-0/00000000000000000000.txnindex");
  const { log } = reopenAfterCrash(second, {}, {}, true);
  assert.deepEqual(log.abortedTransactions(0, 3), [{ producerId: 9, firstOffset: 0 }]);
});

test("aborted transactions are still found if the process is killed soon after recovering from a power failure", () => {
  const storage = { flushAfterWrite: true };
  const first = openLog({}, storage);
  produce(first.log, 0, 0, 2, true);
  mark(first.log, false);
  for (let i = 0; i < 3; i++) first.ports.advance(5000);
  const second = reopenAfterCrash(first, {}, storage, true);
  // A truncation is one of the things that write the inventory before the first checkpoint.
  second.log.context.onTruncated?.(second.log, () => {});
  second.ports.settle();
  const { log } = reopenAfterCrash(second, {}, storage);
  assert.deepEqual(log.abortedTransactions(0, 3), [{ producerId: 9, firstOffset: 0 }]);
});

test("aborted transactions are still found if the log rolls at its recovery point and the process is killed", () => {
  const storage = { flushAfterWrite: true };
  const opened = openLog({}, storage);
  appendTexts(opened.log, "first");
  for (let i = 0; i < 3; i++) opened.ports.advance(5000);
  produce(opened.log, 0, 0, 2, true);
  mark(opened.log, false);
  while (opened.log.checkpoint.recoveryPoint < 4) opened.ports.advance(100);
  opened.log.roll();
  opened.ports.settle();
  const { log } = reopenAfterCrash(opened, {}, storage);
  assert.deepEqual(log.abortedTransactions(0, 4), [{ producerId: 9, firstOffset: 1 }]);
});
