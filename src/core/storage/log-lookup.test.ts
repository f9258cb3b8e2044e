import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../protocol/errors.ts";
import type { Log } from "./log.ts";
import { OffsetLookup } from "./log-read.ts";
import { batchOf } from "./testing/batches.ts";
import { openLog } from "./testing/opened.ts";

const BASE = 1_700_000_000_000;
/** Number of records that makes a batch large enough for the worker thread. */
const LARGE = 200;

class Lookup extends OffsetLookup {
  isDone = false;

  constructor(timestamp: number) {
    super();
    this.timestamp = timestamp;
  }

  override onOffsetFound(): void {
    this.isDone = true;
  }
}

/**
 * Returns a log of three batches whose timestamps are one second apart. The middle batch is large,
 * and the worker thread is paused.
 */
function openLogWithHeldWorker() {
  const opened = openLog();
  const { ports, log } = opened;
  ports.worker.loopLoad = 0.001;
  ports.worker.isHeld = true;
  append(log, ["first"], BASE);
  append(log, Array(LARGE).fill(""), BASE + 1000);
  append(log, ["last"], BASE + 2000);
  ports.settle();
  const finish = () => {
    ports.worker.isHeld = false;
    ports.settle();
  };
  return { ...opened, finish };
}

function append(log: Log, texts: string[], timestamp: number): void {
  assert.equal(log.appendAsLeader(batchOf(texts, { timestamp }), 0, "coordinator").error, 0);
}

test("a worker thread searches large batches, and the main thread searches small batches", () => {
  const { ports, log, finish } = openLogWithHeldWorker();
  const small = new Lookup(BASE);
  assert.ok(log.offsetForTimestamp(small));
  assert.equal(small.offset, 0);
  assert.deepEqual(ports.worker.kinds, []);
  const large = new Lookup(BASE + 500);
  assert.equal(log.offsetForTimestamp(large), false);
  finish();
  assert.ok(large.isDone);
  assert.deepEqual([large.offset, large.foundTimestamp], [1, BASE + 1000]);
  assert.deepEqual(ports.worker.kinds, ["search batch"]);
});

test("small batches also go to a worker thread if many are searched in one turn", () => {
  const { ports, log, finish } = openLogWithHeldWorker();
  ports.worker.loopLoad = 0.00005;
  const lookups = Array.from({ length: 20 }, () => new Lookup(BASE));
  const immediateCount = lookups.filter((lookup) => log.offsetForTimestamp(lookup)).length;
  finish();
  assert.ok(immediateCount > 0 && immediateCount < 10, `${immediateCount}`);
  assert.equal(ports.worker.kinds.length, lookups.length - immediateCount);
  assert.ok(lookups.every(({ offset }) => offset === 0));
});

test("a search does not return a record that is truncated while the search is running", () => {
  const { ports, log, finish } = openLogWithHeldWorker();
  const lookup = new Lookup(BASE + 500);
  log.offsetForTimestamp(lookup);
  log.truncateTo(1, "diverged");
  append(log, ["instead"], BASE + 700);
  finish();
  ports.advance(1);
  assert.ok(lookup.isDone);
  assert.deepEqual([lookup.error, lookup.offset, lookup.foundTimestamp], [0, 1, BASE + 700]);
});

test("a search does not return records that are deleted while the search is running", () => {
  const { ports, log, finish } = openLogWithHeldWorker();
  const [inside, beyond] = [new Lookup(BASE + 500), new Lookup(BASE + 500)];
  log.offsetForTimestamp(inside);
  log.setHighWatermark(log.appendEndOffset);
  log.advanceStart(50, "leader-start");
  finish();
  assert.deepEqual([inside.isDone, inside.offset], [true, 50]);
  ports.worker.isHeld = true;
  log.offsetForTimestamp(beyond);
  log.advanceStart(LARGE + 1, "leader-start");
  finish();
  assert.deepEqual([beyond.isDone, beyond.offset], [true, LARGE + 1]);
});

test("a search fails if its log is deleted or its job is lost, but ends silently if cancelled", () => {
  const { ports, manager, log, finish } = openLogWithHeldWorker();
  const [lost, cancelled, deleted] = [1, 2, 3].map(() => new Lookup(BASE + 500));
  for (const lookup of [lost, cancelled, deleted]) log.offsetForTimestamp(lookup);
  cancelled.cancel();
  ports.worker.loseOne();
  assert.deepEqual([lost.isDone, lost.error], [true, ErrorCode.REQUEST_TIMED_OUT]);
  manager.delete("t", 0, "topic-deleted");
  finish();
  assert.deepEqual([deleted.isDone, deleted.error], [true, ErrorCode.KAFKA_STORAGE_ERROR]);
  assert.equal(cancelled.isDone, false);
  assert.equal(ports.worker.kinds.length, 2);
});
