import assert from "node:assert/strict";
import { test } from "node:test";
import { DiskError } from "../../ports/index.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { checksum } from "../files/checksum.ts";
import type { StorageConfig } from "../log-config.ts";
import { OffsetLookup } from "../log-read.ts";
import { batchOf, offsetsOf, readNow, TestRead } from "../testing/batches.ts";
import { closeCleanly, type OpenedLog, openLog } from "../testing/opened.ts";
import { TestPorts } from "../testing/ports.ts";
import { IndexPages } from "./index-pages.ts";
import { OffsetIndex } from "./offset-index.ts";

const CONFIG = { indexIntervalBytes: 1, retentionMs: -1 };
/** Number of batches in a segment, whose indexes then have several pages. */
const BATCHES = 4500;

class Lookup extends OffsetLookup {
  calls = 0;

  override onOffsetFound(): void {
    this.calls++;
  }
}

/** Returns a restarted log of two segments, with a record at every `step`th offset. Timestamps equal offsets. */
function largeLog(storage: Partial<StorageConfig> = {}, step = 1): OpenedLog {
  const first = openLog(CONFIG);
  for (let i = 0; i < 2 * BATCHES; i++) {
    if (i === BATCHES) first.log.roll();
    first.log.appendAsFollower(batchOf(["x"], { baseOffset: i * step, timestamp: i * step, leaderEpoch: 0 }));
  }
  first.ports.settle();
  closeCleanly(first);
  return openLog(CONFIG, storage, first.ports.afterCrash());
}

/** Returns a list that collects the names of the operations that read an index from now on. */
function watchIndexReads({ disk }: TestPorts): string[] {
  const reads: string[] = [];
  disk.fail = (name, path) => {
    if (name.startsWith("read") && path.endsWith("index")) reads.push(name);
    return null;
  };
  return reads;
}

function startLookup({ log }: OpenedLog, timestamp: number): Lookup {
  const lookup = Object.assign(new Lookup(), { timestamp });
  if (log.offsetForTimestamp(lookup)) lookup.calls++;
  return lookup;
}

for (const [kind, step] of [
  ["a log", 1],
  ["a compacted log", 2],
] as const) {
  test(`reads and lookups in ${kind} keep within the limits, and read no index on the event loop`, () => {
    const opened = largeLog({ indexCacheBytes: 60_000, maxOpenFiles: 1 }, step);
    const { ports, log } = opened;
    const [reads, openFiles] = [watchIndexReads(ports), ports.disk.openFiles];
    for (const offset of [8999, 1, 2047, 7000, 2048, 2049, 3072, 3073, 4499, 4500, 0].map((batch) => batch * step)) {
      assert.deepEqual(offsetsOf(readNow(ports, log, offset, 1)), [[offset, offset]]);
      const lookup = startLookup(opened, offset);
      ports.settle();
      assert.deepEqual([lookup.calls, lookup.offset], [1, offset]);
      assert.ok(log.context.indexPages.bytes <= 60_000);
      assert.equal(ports.disk.openFiles, openFiles + 1);
    }
    assert.deepEqual([...new Set(reads)], ["read"]);
  });
}

test("appends to a quiet log read no index", () => {
  const { ports, log } = largeLog({ indexCacheBytes: 0 });
  const reads = watchIndexReads(ports);
  for (let i = 0; i < 3; i++) {
    assert.equal(log.appendAsLeader(batchOf(["y"], { timestamp: 10_000 + i }), 0).error, 0);
    ports.advance(6000);
  }
  log.roll();
  assert.deepEqual(reads, []);
});

test("retention reads only the last index entry of an expired segment", () => {
  const { ports, log } = largeLog();
  const { path } = log.segments.first.offsetIndex;
  ports.disk.flip(path, 100);
  log.setHighWatermark(BATCHES);
  log.updateConfig({ ...log.config, retentionMs: 1 });
  log.removeOldSegments();
  assert.equal(log.logStartOffset, BATCHES);
  assert.ok(!ports.logger.lines.some(({ fields }) => fields.path === path));
});

test("a page that is damaged after its file was checked is not used, and the index is rebuilt", () => {
  const { ports, log } = largeLog();
  readNow(ports, log, 10, 1);
  ports.disk.flip(log.segments.first.offsetIndex.path, 3999 * 8 + 7);
  assert.deepEqual(offsetsOf(readNow(ports, log, 4000, 1)), [[4000, 4000]]);
  assert.equal(log.holes.stateOf(log.segments.first), "bad-index");
});

test("an index that cannot be read fails the lookup and the log", () => {
  const opened = largeLog();
  opened.ports.disk.fail = (name, path) => (name.startsWith("read") ? new DiskError("EIO", path, "bad") : null);
  const lookup = startLookup(opened, 3000);
  opened.ports.settle();
  assert.deepEqual([lookup.calls, lookup.error, opened.log.failure?.code], [1, ErrorCode.KAFKA_STORAGE_ERROR, "EIO"]);
});

const CHANGES: Record<string, { change(opened: OpenedLog): void; error: number; found: number }> = {
  "a truncation": {
    change({ log }) {
      log.truncateTo(2900, "diverged");
      for (let i = 0; i < 200; i++) log.appendAsLeader(batchOf(["longer"], { timestamp: 2950 + i }), 1);
    },
    error: ErrorCode.NONE,
    found: 2950,
  },
  "the removal of the segment": {
    change({ log }) {
      log.setHighWatermark(BATCHES);
      log.advanceStart(BATCHES, "retention");
      log.removeOldSegments();
    },
    error: ErrorCode.OFFSET_OUT_OF_RANGE,
    found: BATCHES,
  },
  "the deletion of the log": {
    change: ({ manager }) => manager.delete("t", 0, "topic-deleted"),
    error: ErrorCode.KAFKA_STORAGE_ERROR,
    found: -1,
  },
};

for (const [name, { change, error, found }] of Object.entries(CHANGES)) {
  test(`a read and a lookup that wait for an index see ${name}`, () => {
    for (const operations of [0, 2]) {
      const opened = largeLog();
      const { ports, log } = opened;
      const read = new TestRead(3000, 1);
      assert.equal(log.read(read), false);
      const lookup = startLookup(opened, 3000);
      for (let i = 0; i < operations; i++) ports.disk.runOne();
      change(opened);
      ports.settle();
      assert.deepEqual([read.isDone, read.error, lookup.calls, lookup.offset], [true, error, 1, found]);
      assert.deepEqual(log.holes.segments, []);
    }
  });
}

test("an index agrees with a list after any mix of appends, saves, truncations, restarts and prefetches", () => {
  const ports = new TestPorts();
  const { disk, random } = ports;
  const pages = new IndexPages({ ...ports, smallSizes: { segmentBytes: 0 } }, 0);
  let index = new OffsetIndex(pages, "/0.index", 0);
  let list: { offset: number; position: number }[] = [];
  let waiting = 0;
  const anyOffset = (): number => random.below((list.at(-1)?.offset ?? 0) + 3);
  const append = (): void => {
    const last = list.at(-1) ?? { offset: 0, position: 0 };
    const entry = { offset: last.offset + 1 + random.below(3), position: last.position + 1 + random.below(99) };
    list.push(entry);
    index.append(entry.offset, entry.position);
  };
  const steps: (() => unknown)[] = [
    () => Array.from({ length: random.below(20) }, append),
    () => index.save(),
    () => index.prefetchOffset(anyOffset(), () => waiting--) || waiting++,
    () => [disk.runOne(), ports.loop.endTurn(), disk.runOne()],
    () => {
      const end = Math.max(anyOffset(), anyOffset());
      index.truncateTo(end);
      list = list.filter(({ offset }) => offset < end);
    },
    () => {
      index.save();
      const { seal } = index;
      assert.deepEqual(seal, { count: list.length, checksum: checksum(disk.readFile(index.path)) });
      index = new OffsetIndex(pages, index.path, 0);
      assert.ok(index.attach() && index.expect(seal));
    },
    () => {
      const target = anyOffset();
      const expected = list.findLast(({ offset }) => offset <= target) ?? { offset: -1, position: 0 };
      const position = index.positionFor(target);
      assert.deepEqual({ offset: index.offsetAtPosition(position), position }, expected);
      assert.equal(index.lastPosition, list.at(-1)?.position ?? 0);
    },
  ];
  for (let i = 0; i < 20_000; i++) steps[random.below(steps.length)]();
  ports.settle();
  assert.deepEqual([waiting, disk.openFiles], [0, 0]);
});
