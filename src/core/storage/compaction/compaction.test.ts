import assert from "node:assert/strict";
import { test } from "node:test";
import { writeBigInt64, writeInt32 } from "../../base/bytes.ts";
import { CompressionError } from "../../ports/index.ts";
import { ErrorCode, isRetriable } from "../../protocol/errors.ts";
import { baseOffset, batchBytes, CRC_AT, computeCrc, lastOffset, recordCount } from "../../protocol/records/batch.ts";
import { type BatchOptions, buildBatch } from "../../protocol/records/builder.ts";
import { buildEndTransactionMarker } from "../../protocol/records/control.ts";
import { RecordCursor } from "../../protocol/records/cursor.ts";
import type { Log } from "../log.ts";
import type { LogConfig, StorageConfig } from "../log-config.ts";
import { OffsetLookup } from "../log-read.ts";
import { ascii, readNow } from "../testing/batches.ts";
import { closeCleanly, crashAt, type OpenedLog, openLog, reopenAfterCrash } from "../testing/opened.ts";
import { TestPorts } from "../testing/ports.ts";

const COMPACT: Partial<LogConfig> = {
  compact: true,
  delete: false,
  segmentBytes: 400,
  indexIntervalBytes: 100,
  deleteRetentionMs: 100000,
  fileDeleteDelayMs: 1000,
};
const STORAGE: Partial<StorageConfig> = { backgroundFlushMs: 1000 };
/** Enough time for the cleaner to start and finish, in ms. */
const CLEANING_MS = 40000;

/** Parses records from a string such as `a=1 b`, where `k=v` is a record and `k` a tombstone. */
function parseRecords(text: string): { key: Uint8Array; value: Uint8Array | null }[] {
  return text.split(" ").map((each) => {
    const [key, value] = each.split("=");
    return { key: ascii(key), value: value === undefined ? null : ascii(value) };
  });
}

function append(opened: OpenedLog, text: string, options: Partial<BatchOptions> = {}): void {
  const timestamp = opened.ports.clock.wallMs();
  const batch = buildBatch({ timestamp, ...options }, parseRecords(text), opened.ports);
  const result = opened.log.appendAsLeader(batch, 0, "coordinator");
  assert.equal(result.error, 0, result.message ?? "");
  opened.ports.settle();
}

function endTransaction(opened: OpenedLog, producerId: number, commit: boolean): void {
  const { ports, log } = opened;
  const marker = buildEndTransactionMarker(
    { timestamp: ports.clock.wallMs(), producerId, producerEpoch: 0, coordinatorEpoch: 0, commit },
    ports,
  );
  assert.equal(log.appendAsLeader(marker, 0, "coordinator").error, 0);
  ports.settle();
}

/** Marks all records as replicated and runs the cleaner. */
function clean(opened: OpenedLog, rolls = true): void {
  const { log, ports } = opened;
  if (rolls) log.roll();
  ports.settle();
  log.setHighWatermark(log.appendEndOffset);
  ports.advance(CLEANING_MS);
}

/** Returns `offset:k=v` for each remaining record, and the offsets of empty batches. */
function contents(opened: OpenedLog): string {
  const { ports, log } = opened;
  const cursor = new RecordCursor(ports.compression);
  const found: string[] = [];
  for (let at = log.logStartOffset; at < log.appendEndOffset;) {
    const read = readNow(ports, log, at);
    assert.equal(read.error, 0);
    if (read.bytes === 0) break;
    for (const chunk of read.chunks) {
      for (let i = 0; i < chunk.length; i += batchBytes(chunk, i)) {
        if (recordCount(chunk, i) === 0) found.push(`${baseOffset(chunk, i)}-${lastOffset(chunk, i)}:`);
        cursor.reset(chunk, i);
        while (cursor.next()) {
          const key = String.fromCharCode(...(cursor.key ?? []));
          const value = cursor.value === null ? "" : `=${String.fromCharCode(...cursor.value)}`;
          found.push(`${cursor.offset}:${key.startsWith("\0") ? "marker" : key + value}`);
        }
        assert.equal(cursor.flaw, null);
      }
    }
    assert.ok(read.nextOffset > at, "the read makes progress");
    at = read.nextOffset;
  }
  return found.join(" ");
}

function baseOffsets(log: Log): number[] {
  return log.segments.all.map((segment) => segment.baseOffset);
}

class Lookup extends OffsetLookup {
  override onOffsetFound(): void {}
}

test("compaction keeps only the last record of each key, and leaves the active segment unchanged", () => {
  const opened = openLog({ ...COMPACT, minCleanableDirtyRatio: 0 }, STORAGE);
  append(opened, "a=1 b=1");
  append(opened, "a=2 c=1");
  append(opened, "b=2");
  opened.log.roll();
  append(opened, "c=2 a=3");
  opened.log.setHighWatermark(opened.log.appendEndOffset);
  opened.ports.advance(CLEANING_MS);
  // Keys in the active segment do not supersede earlier records yet.
  assert.equal(contents(opened), "2:a=2 3:c=1 4:b=2 5:c=2 6:a=3");
  assert.deepEqual(baseOffsets(opened.log), [0, 5]);
  clean(opened);
  assert.equal(contents(opened), "4:b=2 5:c=2 6:a=3");
  assert.equal(opened.log.logStartOffset, 0);
  assert.equal(opened.log.offsets.cleanedOffset, 7);
});

test("records above the high watermark and records of open transactions are not compacted", () => {
  const opened = openLog(COMPACT, STORAGE);
  append(opened, "a=1");
  append(opened, "a=2");
  opened.log.roll();
  opened.ports.advance(CLEANING_MS);
  assert.equal(contents(opened), "0:a=1 1:a=2");
  opened.log.setHighWatermark(1);
  opened.ports.advance(CLEANING_MS);
  assert.equal(contents(opened), "0:a=1 1:a=2");
  clean(opened);
  assert.equal(contents(opened), "1:a=2");
  append(opened, "t=1", { producerId: 5, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  append(opened, "a=3");
  clean(opened);
  assert.equal(contents(opened), "1:a=2 2:t=1 3:a=3");
  endTransaction(opened, 5, true);
  clean(opened);
  // The marker stays because it is the producer's last batch.
  assert.equal(contents(opened), "2:t=1 3:a=3 4:marker");
});

for (const commit of [true, false])
  test(`after a restart, a transaction is not compacted until its ${commit ? "commit" : "abort"} marker is replicated`, () => {
    const config = { ...COMPACT, minCleanableDirtyRatio: 0 };
    const opened = openLog(config, STORAGE);
    append(opened, "a=1");
    append(opened, "a=2 b=1", { producerId: 5, producerEpoch: 0, baseSequence: 0, isTransactional: true });
    opened.log.roll();
    endTransaction(opened, 5, commit);
    closeCleanly(opened);
    const again = openLog(config, STORAGE, opened.ports.afterCrash());
    again.log.setHighWatermark(3);
    again.ports.advance(CLEANING_MS);
    assert.equal(contents(again), "0:a=1 1:a=2 2:b=1 3:marker");
    clean(again);
    assert.equal(contents(again), commit ? "1:a=2 2:b=1 3:marker" : "0:a=1 1-2: 3:marker");
  });

test("a tombstone is retained for delete.retention.ms after its first compaction", () => {
  const opened = openLog({ ...COMPACT, minCleanableDirtyRatio: 0 }, STORAGE);
  append(opened, "a=1 b=1");
  append(opened, "a x=1");
  clean(opened);
  assert.equal(contents(opened), "1:b=1 2:a 3:x=1");
  append(opened, "y=1");
  clean(opened);
  assert.equal(contents(opened), "1:b=1 2:a 3:x=1 4:y=1");
  opened.ports.advance(100000);
  append(opened, "z=1");
  clean(opened);
  assert.equal(contents(opened), "1:b=1 3:x=1 4:y=1 5:z=1");
});

test("compaction preserves timestamps, even if a delete horizon replaces the base timestamp", () => {
  const opened = openLog(COMPACT, STORAGE);
  const start = opened.ports.clock.wallMs();
  append(opened, "a=1 b=1", { timestamp: start + 1000 });
  append(opened, "a b=2", { timestamp: start + 2000 });
  append(opened, "d=1", { timestamp: start + 3000 });
  clean(opened);
  assert.equal(contents(opened), "2:a 3:b=2 4:d=1");
  const lookup = new Lookup();
  for (const [timestamp, offset] of [
    [start, 2],
    [start + 2000, 2],
    [start + 2001, 4],
    [start + 3001, -1],
  ]) {
    lookup.timestamp = timestamp;
    if (!opened.log.offsetForTimestamp(lookup)) opened.ports.settle();
    assert.equal(lookup.offset, offset, `at ${timestamp - start}`);
  }
  if (!opened.log.offsetOfMaxTimestamp(lookup)) opened.ports.settle();
  assert.equal(lookup.offset, 4);
  assert.equal(lookup.foundTimestamp, start + 3000);
});

test("compaction removes aborted records but keeps the abort marker and each producer's last batch", () => {
  const opened = openLog({ ...COMPACT, minCleanableDirtyRatio: 0 }, STORAGE);
  append(opened, "a=1", { producerId: 5, producerEpoch: 0, baseSequence: 0, isTransactional: true });
  endTransaction(opened, 5, false);
  append(opened, "a=2", { producerId: 6, producerEpoch: 0, baseSequence: 0 });
  append(opened, "a=3 b=1");
  clean(opened);
  assert.equal(contents(opened), "0-0: 1:marker 2-2: 3:a=3 4:b=1");
  assert.deepEqual(opened.log.abortedTransactions(0, 5), [{ producerId: 5, firstOffset: 0 }]);
  assert.equal(opened.log.producers.lastEntry(6)?.lastSequence, 0);
  closeCleanly(opened);
  const again = openLog({ ...COMPACT, minCleanableDirtyRatio: 0 }, STORAGE, opened.ports.afterCrash());
  assert.equal(contents(again), "0-0: 1:marker 2-2: 3:a=3 4:b=1");
  assert.equal(again.log.producers.lastEntry(6)?.lastSequence, 0);
});

for (const uncommitted of [1, 5])
  test(`compaction keeps a producer's last committed batch, because the ${uncommitted} after it may be truncated`, () => {
    const opened = openLog({ ...COMPACT, minCleanableDirtyRatio: 0 }, STORAGE);
    const produce = (baseSequence: number): void =>
      append(opened, "a=1", { producerId: 6, producerEpoch: 0, baseSequence });
    produce(0);
    produce(1);
    append(opened, "a=2");
    opened.log.roll();
    for (let i = 0; i < uncommitted; i++) produce(2 + i);
    opened.log.setHighWatermark(3);
    opened.ports.advance(CLEANING_MS);
    assert.match(contents(opened), uncommitted === 1 ? /^0-0: 1-1: 2:a=2 3:a=1/ : /^1-1: 2:a=2 3:a=1/);
  });

test("small segments are merged, and the cleaned offset survives a crash", () => {
  const config = { ...COMPACT, minCleanableDirtyRatio: 0 };
  const opened = openLog(config, STORAGE);
  for (let i = 0; i < 29; i++) append(opened, `k${i % 5}=${i}`);
  const before = baseOffsets(opened.log).length;
  clean(opened);
  append(opened, "k4=29");
  clean(opened);
  assert.equal(contents(opened), "25:k0=25 26:k1=26 27:k2=27 28:k3=28 29:k4=29");
  assert.ok(baseOffsets(opened.log).length < before - 2, `${baseOffsets(opened.log)}`);
  opened.ports.advance(5000);
  assert.equal(String.fromCharCode(...opened.ports.disk.readFile("/data/cleaner-offset-checkpoint")), "0\n1\nt 0 30\n");
  const again = reopenAfterCrash(opened, config, STORAGE, true);
  assert.equal(again.log.damage, null);
  assert.equal(again.log.offsets.cleanedOffset, 30);
  assert.equal(contents(again), "25:k0=25 26:k1=26 27:k2=27 28:k3=28 29:k4=29");
});

test("merged segments leave no producer snapshots behind", () => {
  const opened = openLog({ ...COMPACT, minCleanableDirtyRatio: 0 }, STORAGE);
  for (let i = 0; i < 10; i++) {
    append(opened, `k=${i}`, { producerId: 7, producerEpoch: 0, baseSequence: i });
    clean(opened);
  }
  const names = opened.ports.disk.list(opened.log.directory).map(({ name }) => name);
  const count = (suffix: string) => names.filter((name) => name.endsWith(suffix)).length;
  assert.ok(Math.max(count(".snapshot"), count(".producers")) <= count(".log") + 1, names.join());
});

test("min.cleanable.dirty.ratio, min.compaction.lag.ms and max.compaction.lag.ms determine when to compact", () => {
  const ratio = openLog({ ...COMPACT, minCleanableDirtyRatio: 0.5 }, STORAGE);
  for (let i = 0; i < 8; i++) append(ratio, `k${i}=1`);
  clean(ratio);
  assert.equal(ratio.log.offsets.cleanedOffset, 8);
  append(ratio, "k0=2");
  clean(ratio);
  assert.equal(ratio.log.offsets.cleanedOffset, 8);
  const equal = openLog({ ...COMPACT, minCleanableDirtyRatio: 1 }, STORAGE);
  append(equal, "a=1 a=2");
  clean(equal);
  assert.equal(equal.log.offsets.cleanedOffset, 0, "the dirty ratio equals the minimum, but must exceed it");

  const young = openLog({ ...COMPACT, minCompactionLagMs: 60000 }, STORAGE);
  append(young, "a=1 a=2");
  clean(young);
  assert.equal(young.log.offsets.cleanedOffset, 0);
  clean(young, false);
  assert.equal(young.log.offsets.cleanedOffset, 2);

  const late = openLog({ ...COMPACT, minCleanableDirtyRatio: 0.9, maxCompactionLagMs: 60000 }, STORAGE);
  append(late, "a=1");
  clean(late);
  append(late, "a=2");
  clean(late);
  assert.equal(late.log.offsets.cleanedOffset, 1);
  clean(late, false);
  assert.equal(late.log.offsets.cleanedOffset, 2);
  // The active segment also rolls after the maximum compaction lag.
  append(late, "a=3");
  late.ports.advance(60001);
  append(late, "a=4");
  assert.deepEqual(baseOffsets(late.log).slice(-1), [3]);
});

test("a timestamp in the future does not suspend max.compaction.lag.ms", () => {
  const opened = openLog({ ...COMPACT, minCleanableDirtyRatio: 1, maxCompactionLagMs: 60000 }, STORAGE);
  append(opened, "a=1", { timestamp: opened.ports.clock.wallMs() + 1_800_000 });
  append(opened, "a=2");
  opened.ports.advance(60001);
  append(opened, "b=1");
  clean(opened, false);
  assert.equal(contents(opened), "1:a=2 2:b=1");
});

for (const [name, aheadMs] of Object.entries({ current: 0, future: 1_800_000, no: null }))
  test(`an idle log with ${name} timestamps loses an erased value after max.compaction.lag.ms`, () => {
    const opened = openLog({ ...COMPACT, minCleanableDirtyRatio: 1, maxCompactionLagMs: 60000 }, STORAGE);
    const timestamp = aheadMs === null ? -1 : opened.ports.clock.wallMs() + aheadMs;
    for (const text of ["a=1", "b=1", "a"]) append(opened, text, { timestamp });
    clean(opened, false);
    assert.deepEqual(baseOffsets(opened.log), [0]);
    for (let round = 0; round < 2; round++) clean(opened, false);
    assert.match(contents(opened), /^1:b=1 2:a[^ ]*$/);
    for (let round = 0; round < 5; round++) clean(opened, false);
    assert.equal(contents(opened), "1:b=1 2-2:", "the tombstone has the key, so only its empty batch may stay");
    assert.equal(opened.log.activeSegment.baseOffset, 3);
  });

test("a jitter above the maximum compaction lag does not give each batch its own segment", () => {
  const opened = openLog({ ...COMPACT, segmentJitterMs: 86_400_000, maxCompactionLagMs: 60000 }, STORAGE);
  append(opened, "a=1");
  opened.ports.advance(60001);
  for (const text of ["b=1", "c=1", "d=1"]) append(opened, text);
  assert.deepEqual(baseOffsets(opened.log), [0, 1]);
});

test("a log whose keys do not fit into memory is compacted in several rounds", () => {
  const cleaner = { isEnabled: true, backoffMs: 15000, bytesPerSecond: 1e9, bufferBytes: 200, keyBytes: 24 * 3 };
  const opened = openLog({ ...COMPACT, minCleanableDirtyRatio: 0 }, { ...STORAGE, cleaner });
  for (let i = 0; i < 20; i++) append(opened, `k${i % 10}=${i}`);
  clean(opened);
  opened.ports.advance(1000);
  assert.equal(opened.log.offsets.cleanedOffset, 20);
  const remaining = contents(opened).split(" ");
  for (let i = 10; i < 20; i++) assert.ok(remaining.includes(`${i}:k${i % 10}=${i}`), `${i}`);
});

test("all cleanings of logs with many keys share one buffer of the configured size", () => {
  const bufferSize = 24 * 4000;
  const cleaner = {
    isEnabled: true,
    backoffMs: 15000,
    bytesPerSecond: 1e9,
    bufferBytes: 1e4,
    keyBytes: bufferSize * 0.9,
  };
  const opened = openLog({ ...COMPACT, segmentBytes: 1e6, minCleanableDirtyRatio: 0 }, { ...STORAGE, cleaner });
  const { worker } = opened.ports;
  const allocate = worker.allocate.bind(worker);
  const sizes: number[] = [];
  worker.allocate = (bytes) => {
    sizes.push(bytes);
    return allocate(bytes);
  };
  const keys = 5000;
  for (let first = 0; first < 2 * keys; first += 100)
    append(opened, Array.from({ length: 100 }, (_, i) => `k${(first + i) % keys}=${first + i}`).join(" "));
  clean(opened);
  opened.ports.advance(1000);
  const latest = Array.from({ length: keys }, (_, i) => `${keys + i}:k${i}=${keys + i}`);
  assert.deepEqual(contents(opened).split(" "), latest);
  // Each cleaning starts with a table of 1,024 slots.
  assert.deepEqual(
    sizes.filter((bytes) => bytes > 24 * 1024),
    [bufferSize],
  );
});

test("nothing is compacted if log.cleaner.enable=false", () => {
  const cleaner = { isEnabled: false, backoffMs: 1, bytesPerSecond: 1e9, bufferBytes: 200, keyBytes: 1e6 };
  const opened = openLog(COMPACT, { ...STORAGE, cleaner });
  append(opened, "a=1 a=2");
  clean(opened);
  assert.equal(contents(opened), "0:a=1 1:a=2");
});

test("truncating a log cancels its running compaction and removes the unfinished files", () => {
  const opened = openLog(COMPACT, STORAGE);
  for (let i = 0; i < 12; i++) append(opened, `k${i % 3}=${i}`);
  opened.log.roll();
  opened.ports.settle();
  opened.log.setHighWatermark(12);
  const { disk, timers, loop, clock } = opened.ports;
  // Run step by step until the files of the first group are written.
  const isCleaned = (): boolean => [...disk.files.keys()].some((path) => path.endsWith(".log.cleaned"));
  for (let i = 0; i < 10000 && !isCleaned(); i++) {
    loop.endTurn();
    if (disk.runOne() || loop.hasWork) continue;
    clock.moveTo(timers.nextDue() ?? clock.monotonic);
    timers.fireOne();
  }
  assert.ok(isCleaned());
  opened.log.truncateTo(2, "diverged");
  opened.ports.settle();
  assert.deepEqual(
    [...disk.files.keys()].filter((path) => path.endsWith(".cleaned") || path.endsWith(".swap")),
    [],
  );
  append(opened, "z=1");
  assert.equal(contents(opened), "0:k0=0 1:k1=1 2:z=1");
  clean(opened);
  assert.equal(contents(opened), "0:k0=0 1:k1=1 2:z=1");
});

test("a worker thread compacts large batches with the same result as the main thread", () => {
  const [onLoop, onWorker] = [1, 0].map((loopLoad) => {
    const opened = openLog({ ...COMPACT, minCleanableDirtyRatio: 0 }, STORAGE);
    opened.ports.worker.loopLoad = loopLoad;
    for (let i = 0; i < 30; i++) append(opened, `k${i % 7}=${i} k${i % 3} x${i}=${i}`);
    clean(opened);
    append(opened, "x1=2");
    clean(opened);
    return opened;
  });
  assert.equal(contents(onWorker), contents(onLoop));
  assert.deepEqual(onLoop.ports.worker.kinds, []);
  assert.deepEqual([...new Set(onWorker.ports.worker.kinds)], ["collect keys", "filter batches"]);
});

test("a codec that runs out of memory causes retriable failures in appends, lookups and compaction", () => {
  let hasMemory = true;
  const compression = {
    supports: () => true,
    compress: (_codec: number, bytes: Uint8Array) => bytes,
    decompress: (_codec: number, bytes: Uint8Array) => {
      if (!hasMemory) throw CompressionError.outOfMemory();
      return bytes;
    },
  };
  const opened = openLog(COMPACT, STORAGE, new TestPorts(undefined, compression));
  const { log, ports } = opened;
  const timestamp = ports.clock.wallMs();
  append(opened, "a=1 a=2", { codec: 1 });
  log.setHighWatermark(log.appendEndOffset);

  hasMemory = false;
  const batch = buildBatch({ timestamp, codec: 1 }, parseRecords("b=1"), ports);
  const lookup = new Lookup();
  lookup.timestamp = timestamp;
  if (!log.offsetForTimestamp(lookup)) ports.settle();
  for (const error of [log.appendAsLeader(batch, 0, "client").error, lookup.error]) {
    assert.equal(error, ErrorCode.REQUEST_TIMED_OUT);
    assert.ok(isRetriable(error));
  }
  clean(opened);

  hasMemory = true;
  assert.equal(contents(opened), "0:a=1 1:a=2");
  clean(opened);
  assert.equal(contents(opened), "1:a=2");
});

test("a wrong CRC is detected in a very large batch that is checked in steps", () => {
  for (const isDamaged of [false, true]) {
    const opened = openLog({ ...COMPACT, segmentBytes: 20_000_000, maxMessageBytes: 10_000_000 }, STORAGE);
    const { ports, log } = opened;
    append(opened, `a=${"x".repeat(9_000_000)}`);
    append(opened, "a=2");
    if (isDamaged) ports.disk.flip(log.segments.all[0].path, 8_000_000);
    let longest = 0;
    const { crc32cUpdate } = ports.digest;
    ports.digest.crc32cUpdate = (crc, bytes, start, end) => {
      longest = Math.max(longest, end - start);
      return crc32cUpdate(crc, bytes, start, end);
    };
    clean(opened);
    assert.ok(longest > 1_000_000 && longest < 5_000_000, `${longest} bytes in one turn`);
    if (isDamaged) assert.match(log.holes.all[0].detail, /bad CRC/);
    else assert.equal(contents(opened), "1:a=2");
  }
});

test("a compaction is retried if the worker thread loses its job", () => {
  const opened = openLog(COMPACT, STORAGE);
  const { worker, logger } = opened.ports;
  worker.loopLoad = 0;
  worker.isHeld = true;
  append(opened, "a=1 b=1");
  append(opened, "a=2");
  clean(opened);
  assert.equal(worker.waiting.length, 1);
  worker.loseOne();
  opened.ports.settle();
  worker.isHeld = false;
  assert.equal(contents(opened), "0:a=1 1:b=1 2:a=2");
  opened.ports.advance(2 * CLEANING_MS);
  assert.equal(contents(opened), "1:b=1 2:a=2");
  assert.ok(logger.lines.some(({ message }) => message.startsWith("A compaction was interrupted")));
});

test("the result of a worker job is discarded if the log is truncated or deleted while the job runs", () => {
  for (const change of ["truncate", "delete"] as const) {
    const opened = openLog(COMPACT, STORAGE);
    const { ports, log, manager } = opened;
    ports.worker.loopLoad = 0;
    append(opened, "a=1 b=1");
    append(opened, "a=2");
    ports.worker.isHeld = true;
    clean(opened);
    assert.equal(ports.worker.waiting.length, 1);
    if (change === "truncate") log.truncateTo(2, "diverged");
    else manager.delete("t", 0, "topic-deleted");
    ports.worker.isHeld = false;
    ports.advance(CLEANING_MS);
    if (change === "truncate") assert.equal(contents(opened), "0:a=1 1:b=1");
    assert.deepEqual(
      [...ports.disk.files.keys()].filter((path) => /\.(cleaned|swap)$/.test(path)),
      [],
    );
  }
});

test("tombstones that are kept for ever still expire once the retention is shortened", () => {
  const opened = openLog(
    { ...COMPACT, minCleanableDirtyRatio: 0, deleteRetentionMs: Number.MAX_SAFE_INTEGER },
    STORAGE,
  );
  append(opened, "a=1 a b=1");
  clean(opened);
  assert.equal(contents(opened), "1:a 2:b=1");
  opened.log.updateConfig({ ...opened.log.config, deleteRetentionMs: 1 });
  for (const text of ["b=2", "b=3"]) {
    append(opened, text);
    clean(opened);
  }
  assert.equal(contents(opened), "4:b=3");
});

test("compaction keeps every bit of a timestamp, however far it is from the delete horizon", () => {
  for (const deleteRetentionMs of [1_000_000, 2 ** 52 + 2 ** 51]) {
    for (const timestamp of [1001n, 1_797_531_652_521_813_019n, 2n ** 63n - 1n, -(2n ** 63n) + 1n]) {
      const limits = { deleteRetentionMs, messageTimestampAfterMaxMs: Number.MAX_SAFE_INTEGER };
      const opened = openLog({ ...COMPACT, minCleanableDirtyRatio: 0, ...limits }, STORAGE);
      const { log, ports } = opened;
      const batch = buildBatch({ timestamp: 0 }, parseRecords("a=1 a"), ports);
      writeBigInt64(batch, 27, timestamp);
      writeInt32(batch, CRC_AT, computeCrc(ports.digest, batch, 0));
      assert.equal(log.appendAsLeader(batch, 0, "coordinator").error, 0);
      clean(opened);
      assert.equal(contents(opened), "1:a");
      const cursor = new RecordCursor(ports.compression);
      cursor.reset(readNow(ports, log, 0).chunks[0], 0);
      assert.ok(cursor.next());
      assert.equal(BigInt(cursor.exactTimestamp ?? cursor.timestamp), timestamp);
    }
  }
});

test("a crash before the swap of a segment that keeps its size leaves no hole", () => {
  const config = { ...COMPACT, deleteRetentionMs: 0 };
  const opened = openLog(config, STORAGE);
  const { ports, log } = opened;
  // The first cleaning sets a delete horizon that equals this timestamp.
  append(opened, "a", { timestamp: ports.clock.wallMs() + log.context.config.cleaner.backoffMs });
  const hasCrashed = crashAt(ports, "rename", ".cleaned");
  clean(opened);
  assert.ok(hasCrashed());
  assert.equal(contents(reopenAfterCrash(opened, config, STORAGE)), "0:a");
});

/** Returns the records after a crash between two renames of Apache Kafka, which renames the record file first. */
function contentsAfterHalfSwap(hasOldFile: boolean): string {
  const opened = openLog({ ...COMPACT, minCleanableDirtyRatio: 0 }, STORAGE);
  const { disk } = opened.ports;
  append(opened, "a=1 a=2");
  const hasCrashed = crashAt(opened.ports, "rename", ".cleaned");
  clean(opened);
  assert.ok(hasCrashed());
  disk.fail = () => null;
  const first = `${opened.log.directory}/${"0".repeat(20)}.log`;
  disk.rename(`${first}.cleaned`, `${first}.swap`);
  if (!hasOldFile) disk.remove(first);
  const reopened = reopenAfterCrash(opened, COMPACT, STORAGE);
  assert.doesNotMatch([...reopened.ports.disk.files.keys()].join(), /\.(cleaned|swap)/);
  return contents(reopened);
}

test("a start drops a swap whose indexes still end in .cleaned, as Apache Kafka 4.4.0 does", () => {
  assert.equal(contentsAfterHalfSwap(true), "0:a=1 1:a=2");
});

test("a start completes such a swap if it has the only copy of the records", () => {
  assert.equal(contentsAfterHalfSwap(false), "1:a=2");
});
