import assert from "node:assert/strict";
import { test } from "node:test";
import { MemoryTail, TailEntry } from "./memory-tail.ts";
import { offsetsOf, readNow } from "./testing/batches.ts";
import { appendTexts, openLog, TEST_TOPIC_ID } from "./testing/opened.ts";

const { log } = openLog();

function addEntry(tail: MemoryTail, bytes: Uint8Array): Uint8Array {
  const entry = new TailEntry(log.tail, log.activeSegment, 0, bytes, 0, 1, tail.age);
  tail.add(entry);
  return entry.bytes;
}

test("records do not pin their receive buffer unless they are huge and fill most of it", () => {
  const tail = new MemoryTail(1_000_000);
  const message = new Uint8Array(6_000_000).fill(7);
  for (const end of [16_100, 300_100, 2_500_100]) {
    const batch = message.subarray(100, end);
    const copy = addEntry(tail, batch);
    assert.notEqual(copy.buffer, message.buffer);
    assert.deepEqual(copy, batch);
  }
  assert.equal(tail.keptCount, 0);
  const most = message.subarray(100, 5_000_000);
  assert.equal(addEntry(tail, most), most);
  assert.equal(tail.keptCount, 1, "the caller can see that its buffer is still in use");
});

test("a log with a hung write does not keep other logs' records in memory", () => {
  const { ports, manager, log: stalled } = openLog({}, { memoryTailBytes: 100_000 });
  const quick = manager.create("quick", TEST_TOPIC_ID, 0, { config: stalled.config });
  const { tail } = manager.context;
  const { waiting } = ports.disk;
  const settleOthers = (): void => {
    ports.loop.endTurn();
    for (let at = 0; at < waiting.length;) {
      if (waiting[at].path.startsWith(stalled.directory)) at++;
      else {
        waiting.splice(at, 1)[0].run();
        ports.loop.endTurn();
      }
    }
  };
  appendTexts(stalled, "in flight");
  settleOthers();
  for (let i = 0; i < 100; i++) {
    if (i < 10) appendTexts(stalled, `waits ${i}`);
    appendTexts(quick, "x".repeat(10_000));
    settleOthers();
  }
  assert.equal(stalled.logEndOffset, 0);
  assert.equal(quick.logEndOffset, 100);
  assert.ok(tail.bytes <= 110_000, `${tail.bytes} bytes are in memory`);
  assert.ok(!manager.isBackedUp);
  const pinned = new Set(Array.from({ length: 9 }, (_, i) => stalled.tail.at(i + 1).bytes.buffer));
  const pinnedBytes = [...pinned].reduce((sum, { byteLength }) => sum + byteLength, 0);
  assert.ok(pinnedBytes < 2_000, `small records that wait for the disk pin ${pinnedBytes} bytes`);
  assert.equal(offsetsOf(readNow(ports, stalled, 0)).length, 11);

  ports.settle();
  assert.equal(stalled.logEndOffset, 11);
  assert.equal(offsetsOf(readNow(ports, stalled, 0)).length, 11, "evicted records are read from the disk");
  tail.age += 100;
  tail.tick();
  assert.equal(tail.bytes, 0);
  assert.equal(tail.unwrittenBytes, 0);
});

test("logs on a hung disk leave memory for other logs, even after appending large batches", () => {
  const { ports, manager, log: first } = openLog({}, { memoryTailBytes: 100_000 });
  const { tail } = manager.context;
  const create = (name: string) => manager.create(name, TEST_TOPIC_ID, 0, { config: first.config });
  const large = [first, create("large-1"), create("large-2")];
  for (const log of large) appendTexts(log, "x".repeat(1_000_000));
  for (const name of ["second", "third"]) {
    const log = create(name);
    assert.ok(!tail.isBackedUpFor(log), name);
    while (!tail.isBackedUpFor(log)) appendTexts(log, "x".repeat(1000));
  }
  for (const log of large) assert.ok(tail.isBackedUpFor(log));
  assert.ok(!manager.isBackedUp);
  assert.ok(tail.unwrittenBytes < 3_110_000);

  for (let i = 0; !manager.isBackedUp; i++) appendTexts(create(`more-${i}`), "x".repeat(100_000));
  assert.ok(tail.unwrittenBytes < 4_000_000, `${tail.unwrittenBytes} bytes wait for disks`);
  ports.settle();
  assert.ok(!tail.isNearlyFull);
});

test("records that are truncated before they are written release their memory", () => {
  const { ports, manager, log } = openLog({}, { memoryTailBytes: 100_000 });
  appendTexts(log, "in flight");
  ports.loop.endTurn();
  for (let i = 0; i < 20; i++) appendTexts(log, "x".repeat(10_000));
  const { tail } = manager.context;
  assert.ok(tail.isBackedUpFor(log));
  log.truncateTo(1, "diverged");
  assert.ok(!tail.isBackedUpFor(log));
  ports.settle();
  assert.equal(log.logEndOffset, 1);
  assert.ok(manager.context.tail.bytes < 100);
});

test("large batches stay in memory until they are committed, and their memory is then reused", () => {
  const { ports, log } = openLog();
  const blocks = new Set<ArrayBufferLike>();
  const append = (): void => {
    appendTexts(log, "x".repeat(1_000_000));
    blocks.add(log.tail.at(log.tail.length - 1).bytes.buffer);
    ports.settle();
  };
  for (let i = 0; i < 20; i++) append();
  assert.equal(log.tail.startOffset, 0, "followers need not wait for a read from the disk");
  for (let i = 0; i < 20; i++) {
    log.setHighWatermark(log.appendEndOffset);
    append();
  }
  assert.equal(log.tail.length, 8);
  assert.ok(blocks.size <= 6, `${blocks.size} blocks`);
});
