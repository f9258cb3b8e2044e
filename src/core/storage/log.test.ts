import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../protocol/errors.ts";
import type { Log } from "./log.ts";
import type { LogListener } from "./log-listener.ts";
import { batchOf, batchOfBytes, offsetsOf, readNow, TestRead } from "./testing/batches.ts";
import { appendTexts, closeCleanly, crashAt, openLog, reopenAfterCrash } from "./testing/opened.ts";

test("appended records are readable immediately and written at the end of the turn", () => {
  const { ports, log } = openLog();
  appendTexts(log, "a", "b");
  appendTexts(log, "c");
  assert.equal(log.appendEndOffset, 3);
  assert.equal(log.logEndOffset, 0);
  assert.deepEqual(offsetsOf(readNow(ports, log, 0)), [
    [0, 1],
    [2, 2],
  ]);
  const writes = ports.disk.counts.get("write") ?? 0;
  ports.settle();
  assert.equal(log.logEndOffset, 3);
  assert.equal((ports.disk.counts.get("write") ?? 0) - writes, 1);
});

test("a follower's log evicts written records from memory unless a client is reading the log", () => {
  const { ports, log } = openLog();
  const { tail } = log.context;
  const take = (text: string): { readonly message: Uint8Array; readonly reads: number } => {
    const message = new Uint8Array(65_536);
    const batch = batchOf([text], { baseOffset: log.appendEndOffset });
    message.set(batch, 100);
    const { reads } = log.tail;
    tail.isReceiving = true;
    assert.equal(log.appendAsFollower(message.subarray(100, 100 + batch.length)).error, 0);
    tail.isReceiving = false;
    return { message, reads };
  };
  const first = take("a");
  assert.equal(tail.releaseWritten(log, first.reads), false, "the record is not written yet");
  ports.settle();
  assert.equal(tail.releaseWritten(log, first.reads), true);
  first.message.fill(0);
  assert.equal(tail.bytes, 0);

  const second = take("b");
  ports.settle();
  const read = readNow(ports, log, 1);
  assert.equal(tail.releaseWritten(log, second.reads), false, "a reader may not have sent the record yet");
  assert.deepEqual(offsetsOf(read), [[1, 1]]);
  second.message.fill(0);
  assert.deepEqual(offsetsOf(readNow(ports, log, 1)), [[1, 1]], "the record in memory is a copy");
  assert.deepEqual(offsetsOf(readNow(ports, log, 0))[0], [0, 0], "the released record is read from the disk");
});

test("records that an empty segment has no room for survive retention and a restart", () => {
  // The first is a fetch that exceeds segment.bytes, and the second an index without room for an entry.
  for (const config of [{ segmentBytes: 1000 }, { segmentIndexBytes: 12 }]) {
    const opened = openLog(config, { flushAfterWrite: true });
    assert.equal(opened.log.appendAsFollower(batchOf(["x".repeat(2000)], { leaderEpoch: 0 })).error, 0);
    opened.ports.settle();
    opened.log.removeOldSegments();
    opened.ports.settle();
    const again = reopenAfterCrash(opened, config, { flushAfterWrite: true });
    assert.deepEqual(offsetsOf(readNow(again.ports, again.log, 0)), [[0, 0]]);
  }
});

test("the listener is notified of writes and flushes", () => {
  const { ports, log } = openLog({}, { flushAfterWrite: true });
  const calls: string[] = [];
  const listener: LogListener = {
    onLogWritten: () => calls.push(`written ${log.logEndOffset}`),
    onLogFlushed: () => calls.push(`flushed ${log.durableOffset}`),
    onLogFailed: () => calls.push("failed"),
    onLogDamaged: () => calls.push("damaged"),
  };
  log.setListener(listener);
  appendTexts(log, "a");
  appendTexts(log, "b");
  ports.settle();
  appendTexts(log, "c");
  ports.settle();
  assert.deepEqual(calls, ["written 2", "flushed 2", "written 3", "flushed 3"]);
});

test("one sync covers everything that was written during the previous sync", () => {
  const { ports, log } = openLog({}, { flushAfterWrite: true, journalBytes: 0 });
  for (const text of ["first", "second"]) appendTexts(log, text);
  ports.settle();
  const before = ports.disk.counts.get("sync") ?? 0;
  appendTexts(log, "a");
  ports.loop.endTurn();
  ports.disk.runOne();
  for (const text of ["b", "c", "d"]) {
    appendTexts(log, text);
    ports.loop.endTurn();
    const write = ports.disk.waiting.findIndex((operation) => operation.name === "write");
    ports.disk.waiting.splice(write, 1)[0].run();
  }
  assert.equal(log.logEndOffset, 6);
  assert.equal(log.flushedOffset, 2);
  ports.settle();
  assert.equal(log.flushedOffset, 6);
  assert.equal((ports.disk.counts.get("sync") ?? 0) - before, 2);
});

test("a disk read at any offset, in any segment, starts with the batch that contains the offset", () => {
  const opened = openLog({ segmentBytes: 1000, indexIntervalBytes: 300 });
  for (let i = 0; i < 60; i++) appendTexts(opened.log, `a${i}`, `b${i}`, `c${i}`);
  opened.ports.settle();
  assert.ok(opened.log.segments.all.length > 3);
  closeCleanly(opened);
  const { ports, log } = openLog({ segmentBytes: 1000, indexIntervalBytes: 300 }, {}, opened.ports);
  assert.equal(log.appendEndOffset, 180);
  for (let offset = 0; offset < 180; offset++) {
    const read = readNow(ports, log, offset);
    assert.equal(read.error, 0);
    const [first, last] = offsetsOf(read)[0];
    assert.ok(first <= offset && offset <= last, `offset ${offset} in [${first}, ${last}]`);
  }
  assert.deepEqual(offsetsOf(readNow(ports, log, 180)), []);
  assert.equal(readNow(ports, log, 181).error, ErrorCode.OFFSET_OUT_OF_RANGE);
});

test("a read respects maxOffset and maxBytes, but can return an oversized first batch on request", () => {
  for (const onDisk of [false, true]) {
    const opened = openLog();
    for (let i = 0; i < 5; i++) {
      assert.equal(opened.log.appendAsLeader(batchOfBytes(1000), 0).error, 0);
    }
    opened.ports.settle();
    if (onDisk) closeCleanly(opened);
    const { ports, log } = onDisk ? openLog({}, {}, opened.ports) : opened;
    assert.deepEqual(offsetsOf(readNow(ports, log, 1, 1048576, 3)), [
      [1, 1],
      [2, 2],
    ]);
    assert.deepEqual(offsetsOf(readNow(ports, log, 1, 2500)), [
      [1, 1],
      [2, 2],
    ]);
    assert.deepEqual(offsetsOf(readNow(ports, log, 1, 10)), [[1, 1]]);
    assert.deepEqual(offsetsOf(readNow(ports, log, 1, 10, 5, false)), []);
    assert.deepEqual(offsetsOf(readNow(ports, log, 3, 100, 3)), []);
  }
});

test("a batch larger than one disk read is returned in full", () => {
  const opened = openLog({ maxMessageBytes: 3000000 });
  assert.equal(opened.log.appendAsLeader(batchOf(["small"]), 0).error, 0);
  assert.equal(opened.log.appendAsLeader(batchOfBytes(2000000), 0).error, 0);
  opened.ports.settle();
  closeCleanly(opened);
  const { ports, log } = openLog({}, {}, opened.ports);
  const read = readNow(ports, log, 1, 1000);
  assert.deepEqual(offsetsOf(read), [[1, 1]]);
  assert.ok(read.bytes > 2000000);
});

test("crash recovery keeps complete records and truncates an incomplete final batch", () => {
  const opened = openLog();
  for (let i = 0; i < 10; i++) appendTexts(opened.log, `r${i}`);
  opened.ports.settle();
  const path = opened.log.activeSegment.path;
  const node = opened.ports.disk.node(path);
  node.resize(node.length - 5);
  const { ports, log } = reopenAfterCrash(opened, {}, {}, true);
  assert.equal(log.appendEndOffset, 9);
  assert.equal(log.damage, null);
  assert.ok(log.recovery.truncatedBytes > 0);
  appendTexts(log, "again");
  ports.settle();
  assert.deepEqual(offsetsOf(readNow(ports, log, 8)).at(-1), [9, 9]);
  assert.equal(reopenAfterCrash({ ports, manager: opened.manager, log }).log.appendEndOffset, 10);
});

test("a log with a corrupt durable tail is marked as damaged rather than truncated, and stays so after a restart", () => {
  const opened = openLog({ segmentBytes: 1000 }, { flushAfterWrite: true });
  for (let i = 0; i < 30; i++) appendTexts(opened.log, `record ${i}`);
  opened.ports.settle();
  opened.ports.advance(5000);
  opened.ports.advance(5000);
  const bad = opened.log.activeSegment;
  const node = opened.ports.disk.node(bad.path);
  for (let at = 0; at < node.length; at++) opened.ports.disk.flip(bad.path, at);
  const size = node.length;
  let again = reopenAfterCrash(opened, { segmentBytes: 1000 }, { flushAfterWrite: true });
  assert.equal(again.log.damage?.offset, bad.baseOffset);
  assert.equal(again.log.appendEndOffset, bad.baseOffset);
  again.ports.advance(10000);
  assert.equal(again.ports.disk.node(bad.path).length, size);
  again = reopenAfterCrash(again, { segmentBytes: 1000 }, { flushAfterWrite: true });
  assert.equal(again.log.damage?.offset, bad.baseOffset);
  closeCleanly(again);
  again = openLog({ segmentBytes: 1000 }, { flushAfterWrite: true }, again.ports);
  assert.equal(again.log.damage?.offset, bad.baseOffset);
  // A follower refetches the data from a healthy leader, which repairs the damage.
  for (let i = bad.baseOffset; i < 30; i++) {
    assert.equal(again.log.appendAsFollower(batchOf([`record ${i}`], { baseOffset: i, leaderEpoch: 0 })).error, 0);
  }
  again.ports.settle();
  again.log.clearDamage();
  closeCleanly(again);
  again = openLog({ segmentBytes: 1000 }, { flushAfterWrite: true }, again.ports);
  assert.equal(again.log.damage, null);
  assert.equal(again.log.appendEndOffset, 30);
});

test("repairing a log removes the damaged tail, even if the refetched records go into a new segment", () => {
  const config = { segmentBytes: 1000 };
  const opened = openLog(config, { flushAfterWrite: true });
  for (let i = 0; i < 6; i++) appendTexts(opened.log, `record ${i}`);
  opened.ports.settle();
  closeCleanly(opened);
  const node = opened.ports.disk.node(opened.log.activeSegment.path);
  for (let at = node.length / 2; at < node.length; at++) opened.ports.disk.flip(opened.log.activeSegment.path, at);
  let again = openLog(config, { flushAfterWrite: true }, opened.ports);
  again = reopenAfterCrash(again, config, { flushAfterWrite: true });
  assert.equal(again.log.damage?.offset, 3);
  // This batch is too large for the segment of the first three records, so the log rolls.
  const rest = batchOf(["x".repeat(900), "", ""], { baseOffset: 3, leaderEpoch: 0 });
  assert.equal(again.log.appendAsFollower(rest).error, 0);
  assert.equal(again.log.segments.all.length, 2);
  again.ports.settle();
  again.log.clearDamage();
  closeCleanly(again);
  again = openLog(config, { flushAfterWrite: true }, again.ports);
  assert.deepEqual(offsetsOf(readNow(again.ports, again.log, 0)), [
    [0, 0],
    [1, 1],
    [2, 2],
  ]);
  assert.deepEqual(offsetsOf(readNow(again.ports, again.log, 3)), [[3, 5]]);
  assert.equal(again.log.damage, null);
});

test("a log that is missing durable records at its end is marked as damaged", () => {
  const opened = openLog();
  for (let i = 0; i < 10; i++) appendTexts(opened.log, `r${i}`);
  opened.ports.settle();
  closeCleanly(opened);
  const node = opened.ports.disk.node(opened.log.activeSegment.path);
  node.resize(0);
  const { log } = openLog({}, {}, opened.ports);
  assert.equal(log.damage?.reason, "missing bytes");
  assert.equal(log.damage?.offset, 0);
});

test("a read of corrupt data finds a hole and does not return that data", () => {
  const opened = openLog();
  for (let i = 0; i < 10; i++) appendTexts(opened.log, `r${i}`);
  opened.ports.settle();
  closeCleanly(opened);
  const { ports, log } = openLog({}, {}, opened.ports);
  const size = ports.disk.node(log.activeSegment.path).length / 10;
  ports.disk.flip(log.activeSegment.path, size * 4 + 65);
  const read = readNow(ports, log, 0);
  assert.deepEqual(offsetsOf(read).at(-1), [3, 3]);
  assert.equal(log.holes.all[0].from, 4);
  assert.equal(log.damage, null);
  assert.equal(readNow(ports, log, 4).error, ErrorCode.CORRUPT_MESSAGE);
});

test("truncation removes batches in memory, on disk and in earlier segments", () => {
  for (const settled of [false, true]) {
    for (const target of [0, 1, 5, 17, 23, 29, 30]) {
      const opened = openLog({ segmentBytes: 1000 });
      for (let i = 0; i < 30; i++) appendTexts(opened.log, `record ${i}`);
      if (settled) opened.ports.settle();
      opened.log.truncateTo(target, "diverged");
      assert.equal(opened.log.appendEndOffset, target);
      appendTexts(opened.log, "new");
      opened.ports.settle();
      assert.equal(opened.log.logEndOffset, target + 1);
      for (const again of [opened, reopenAfterCrash(opened, { segmentBytes: 1000 })]) {
        assert.equal(again.log.damage, null);
        assert.equal(again.log.appendEndOffset, target + 1);
        for (let offset = 0; offset <= target; offset++) {
          assert.deepEqual(offsetsOf(readNow(again.ports, again.log, offset, 1))[0], [offset, offset]);
        }
      }
    }
  }
});

test("a truncation takes effect even while a write is in progress", () => {
  const { ports, log, manager } = openLog();
  appendTexts(log, "a");
  ports.settle();
  appendTexts(log, "b");
  appendTexts(log, "c");
  ports.loop.endTurn();
  log.truncateTo(1, "diverged");
  appendTexts(log, "x");
  ports.settle();
  assert.equal(log.logEndOffset, 2);
  assert.equal(log.appendEndOffset, 2);
  const again = reopenAfterCrash({ ports, manager, log });
  assert.equal(again.log.appendEndOffset, 2);
  const read = readNow(again.ports, again.log, 1);
  assert.equal(String.fromCharCode(read.chunks[0][read.chunks[0].length - 2]), "x");
});

test("records that a crash keeps from being truncated do not count as committed", () => {
  const opened = openLog();
  const { ports, log } = opened;
  for (const text of ["kept", "diverged", "diverged"]) appendTexts(log, text);
  ports.settle();
  ports.advance(120_000);
  const hasCrashed = crashAt(ports, "truncate", ".log");
  log.truncateTo(1, "diverged");
  appendTexts(log, "new", "new");
  log.setHighWatermark(3);
  ports.settle();
  assert.ok(hasCrashed());
  const again = reopenAfterCrash(opened).log;
  assert.equal(again.appendEndOffset, 3);
  assert.ok(again.highWatermark <= 1, `the high watermark is ${again.highWatermark}`);
});

test("a read during a truncation returns only the remaining records", () => {
  const opened = openLog();
  for (let i = 0; i < 10; i++) appendTexts(opened.log, `r${i}`);
  opened.ports.settle();
  closeCleanly(opened);
  const { ports, log } = openLog({}, {}, opened.ports);
  const read = new TestRead(2);
  assert.equal(log.read(read), false);
  log.truncateTo(4, "diverged");
  appendTexts(log, "new");
  ports.settle();
  assert.ok(read.isDone);
  const found = offsetsOf(read);
  assert.deepEqual(found[0], [2, 2]);
  assert.ok(found.every(([, last]) => last <= 4));
});

test("a log can be deleted while it is being read and written", () => {
  const opened = openLog();
  for (let i = 0; i < 10; i++) appendTexts(opened.log, `r${i}`);
  opened.ports.settle();
  closeCleanly(opened);
  const { ports, log, manager } = openLog({ fileDeleteDelayMs: 1000 }, {}, opened.ports);
  const calls: number[] = [];
  const read = readLater(log, 2, calls);
  appendTexts(log, "more");
  ports.loop.endTurn();
  manager.delete("t", 0, "topic-deleted");
  ports.settle();
  assert.deepEqual(calls, [ErrorCode.KAFKA_STORAGE_ERROR]);
  assert.equal(read.chunks.length, 0);
  assert.equal(manager.log("t", 0), undefined);
  assert.ok(ports.disk.list("/data").some((entry) => entry.name.endsWith("-delete")));
  ports.advance(100000);
  assert.ok(!ports.disk.list("/data").some((entry) => entry.isDirectory));
});

function readLater(log: Log, offset: number, calls: number[]): TestRead {
  const read = new Later(offset, calls);
  assert.equal(log.read(read), false);
  return read;
}

class Later extends TestRead {
  private readonly calls: number[];

  constructor(offset: number, calls: number[]) {
    super(offset);
    this.calls = calls;
  }

  override onLogRead(): void {
    this.calls.push(this.error);
  }
}

test("after the process is killed, logs are synced at startup only if something was truncated", () => {
  const opened = openLog();
  appendTexts(opened.log, "a");
  opened.ports.settle();
  const whole = reopenAfterCrash(opened);
  whole.ports.settle();
  assert.equal(whole.log.recovery.needsSync, false);
  const inventorySyncs = whole.ports.disk.counts.get("sync") ?? 0;
  appendTexts(whole.log, "b");
  whole.ports.settle();
  // The process is killed during a truncation.
  whole.log.truncateTo(1, "diverged");
  const truncated = reopenAfterCrash(whole);
  truncated.ports.settle();
  assert.equal(truncated.log.recovery.needsSync, true);
  assert.ok((truncated.ports.disk.counts.get("sync") ?? 0) > inventorySyncs);
  assert.equal(reopenAfterCrash(truncated).log.recovery.needsSync, false);
});
