import assert from "node:assert/strict";
import { test } from "node:test";
import { ErrorCode } from "../../protocol/errors.ts";
import { replayRepaired } from "../loading/log-replay.ts";
import { batchOf, markerOf, offsetsOf, readNow } from "../testing/batches.ts";
import { appendTexts, closeCleanly, type OpenedLog, openLog, reopenAfterCrash } from "../testing/opened.ts";
import { correctedBatch } from "./bit-correction.ts";
import { lostFilling } from "./lost-filling.ts";
import { type HoleSource, SegmentRepair } from "./segment-repair.ts";

const CONFIG = { segmentBytes: 1000 };

/** Returns a log of 40 single-record batches in several segments, after a clean restart. */
function restartedLog(damage: (closed: OpenedLog) => void = () => {}): OpenedLog {
  const opened = openLog(CONFIG);
  for (let i = 0; i < 40; i++) appendTexts(opened.log, `record ${10 + i}`);
  opened.ports.settle();
  closeCleanly(opened);
  damage(opened);
  return openLog(CONFIG, {}, opened.ports);
}

/** Repairs the first damaged segment. Returns whether that succeeded. */
function repair({ ports, log }: OpenedLog, source: HoleSource): boolean {
  const results: boolean[] = [];
  const later: HoleSource = (from, to, done) =>
    ports.timers.schedule(0, { onTimer: () => source(from, to, done, "hole") });
  new SegmentRepair(log, log.holes.segments[0], later).start((isRepaired) => results.push(isRepaired));
  while (results.length === 0) ports.advance(1);
  return results[0];
}

/** Returns a source that reads from an intact copy, and notes each range in `asked`. */
function intactSource(asked: number[][]): HoleSource {
  const { ports, log } = restartedLog();
  return (from, to, done) => {
    asked.push([from, to]);
    done({ batches: readNow(ports, log, from, 1).chunks[0].slice(), nextOffset: from + 1 });
  };
}

function flipInThirdBatch({ ports, log }: OpenedLog, at: number): void {
  const [first, second] = log.segments.all;
  ports.disk.flip(first.path, (first.size / second.baseOffset) * 2 + at);
}

test("a bit that is flipped anywhere in a batch costs one fetch of that batch", () => {
  const intact = restartedLog();
  const [{ path, size }, next] = intact.log.segments.all;
  for (let at = 0; at < size / next.baseOffset; at++) {
    const opened = restartedLog((closed) => flipInThirdBatch(closed, at));
    const { ports, log } = opened;
    assert.deepEqual(offsetsOf(readNow(ports, log, 0)).at(-1), [1, 1], `byte ${at}`);
    assert.equal(readNow(ports, log, 2).error, ErrorCode.CORRUPT_MESSAGE, `byte ${at}`);
    const asked: number[][] = [];
    assert.equal(repair(opened, intactSource(asked)), true);
    assert.deepEqual(asked, [[2, 3]], `byte ${at}`);
    assert.deepEqual(ports.disk.readFile(path), intact.ports.disk.readFile(path));
    assert.deepEqual([log.damage, reopenAfterCrash(opened, CONFIG).log.holes.all], [null, []]);
  }
});

for (const others of [[], ["/data/holdfast.inventory"]]) {
  test(`a missing first segment is a hole, not a new start of the log${others.map((path) => `, even without ${path}`)}`, () => {
    const opened = restartedLog(({ ports, log }) => {
      for (const path of [log.segments.first.path, ...others]) ports.disk.remove(path);
    });
    const { ports, log } = opened;
    assert.equal(log.logStartOffset, 0);
    assert.equal(readNow(ports, log, 0).error, ErrorCode.CORRUPT_MESSAGE);
    assert.equal(repair(opened, intactSource([])), true);
    assert.deepEqual(offsetsOf(readNow(ports, log, 0))[0], [0, 0]);
  });
}

test("a log that has lost a leader epoch with its records learns it again from the fetched batches", () => {
  const [intact, closed] = [openLog(CONFIG), openLog(CONFIG)];
  for (const { ports, log } of [intact, closed]) {
    for (let i = 0; i < 40; i++) log.appendAsLeader(batchOf([`record ${10 + i}`]), i < 20 ? 0 : 3);
    ports.settle();
  }
  const { directory, segments } = closed.log;
  closeCleanly(closed);
  const lost = [segments.all[segments.indexFor(20)].path, `${directory}/leader-epoch-checkpoint`];
  for (const path of [...lost, "/data/holdfast.inventory"]) closed.ports.disk.remove(path);
  const opened = openLog(CONFIG, {}, closed.ports);
  const source: HoleSource = (from, _to, done) =>
    done({ batches: readNow(intact.ports, intact.log, from, 1).chunks[0].slice(), nextOffset: from + 1 });
  assert.equal(repair(opened, source), true);
  assert.deepEqual(opened.log.epochs.entries, intact.log.epochs.entries);
});

test("a truncation within a hole does not take its end from the batches of another log", () => {
  const other = openLog();
  appendTexts(other.log, ...Array.from({ length: 40 }, String));
  other.ports.settle();
  const opened = restartedLog(({ ports, log }) =>
    ports.disk.writeFileAtomicallySync(
      log.segments.all[1].path,
      other.ports.disk.readFile(other.log.activeSegment.path),
    ),
  );
  const { ports, log } = opened;
  const { baseOffset } = log.segments.all[1];
  assert.equal(readNow(ports, log, baseOffset).error, ErrorCode.CORRUPT_MESSAGE);
  log.truncateTo(baseOffset + 2, "diverged");
  ports.settle();
  assert.equal(log.appendEndOffset, baseOffset + 2);
  assert.equal(repair(opened, intactSource([])), true);
  assert.deepEqual(
    offsetsOf(readNow(ports, log, baseOffset)).flat(),
    [0, 0, 1, 1].map((delta) => baseOffset + delta),
  );
});

test("a hole that nobody can fill changes nothing until its records are given up", () => {
  const opened = restartedLog((closed) => flipInThirdBatch(closed, 70));
  const { ports, log } = opened;
  const { path } = log.segments.first;
  const before = ports.disk.readFile(path);
  readNow(ports, log, 0);
  assert.equal(
    repair(opened, (_from, _to, done) => done(null)),
    false,
  );
  assert.deepEqual(ports.disk.readFile(path), before);
  assert.equal(
    repair(opened, (from, to, done) => done(lostFilling(log, from, to))),
    true,
  );
  assert.deepEqual(offsetsOf(readNow(ports, log, 0)).at(3), [3, 3]);
  const kept = [...ports.disk.files.keys()].filter((name) => /-stray\/0+\.log$/.test(name));
  assert.deepEqual(
    kept.map((name) => ports.disk.readFile(name)),
    [before],
  );
});

/** Returns the first hole's batch with a bit corrected, after a repair has found no replica. */
function correctionOf(opened: OpenedLog): Uint8Array | null {
  const { ports, log } = opened;
  readNow(ports, log, 2);
  repair(opened, (_from, _to, done) => done(null));
  return correctedBatch(log, log.segments.first, log.holes.all[0]);
}

test("any one flipped bit of a batch can be corrected, and two are never mistaken for one", () => {
  const intact = restartedLog();
  const [batch] = readNow(intact.ports, intact.log, 2, 1).chunks;
  const flipped = (...bits: number[]) =>
    restartedLog(({ ports, log }) => {
      for (const bit of bits) ports.disk.flip(log.segments.first.path, batch.length * 2 + (bit >> 3), 1 << (bit & 7));
    });
  // A step of 3 reaches every byte, and each position within a byte.
  for (let bit = 0; bit < batch.length * 8; bit += 3) assert.deepEqual(correctionOf(flipped(bit)), batch, `bit ${bit}`);
  for (let bit = 0; bit < batch.length * 8 - 9; bit += 17) assert.equal(correctionOf(flipped(bit, bit + 9)), null);
});

test("a clean restart reads the same amount of a log whatever the size of its segments", () => {
  const readsOf = (batches: number): number => {
    const opened = openLog({ segmentBytes: batches * 1000 });
    for (let i = 0; i < batches * 3; i++) appendTexts(opened.log, "x".repeat(900));
    opened.ports.settle();
    closeCleanly(opened);
    let bytes = 0;
    for (const { path } of opened.log.segments.all) {
      const node = opened.ports.disk.node(path);
      const read = node.read.bind(node);
      node.read = (...range) => {
        const count = read(...range);
        bytes += count;
        return count;
      };
    }
    assert.equal(openLog({}, {}, opened.ports).log.appendEndOffset, batches * 3);
    return bytes;
  };
  for (const batches of [100, 1000]) {
    const bytes = readsOf(batches);
    assert.ok(bytes > 0 && bytes < 10_000, `${bytes} bytes of ${batches * 3} kB`);
  }
});

test("the scrubber finds a bad batch that nobody reads", () => {
  const { ports, log } = restartedLog((closed) => flipInThirdBatch(closed, 70));
  assert.equal(log.holes.all.length, 0);
  for (let i = 0; i < 70; i++) ports.advance(1000);
  assert.equal(log.holes.all.at(0)?.from, 2);
});

test("an append to a segment whose file was removed leaves a hole that can be repaired", () => {
  const { ports, log } = restartedLog();
  const { path, baseOffset } = log.activeSegment;
  log.activeSegment.firstTimestamp = -2;
  ports.disk.remove(path);
  appendTexts(log, "later");
  ports.settle();
  assert.equal(readNow(ports, log, baseOffset).error, ErrorCode.CORRUPT_MESSAGE);
  assert.deepEqual([log.failure, log.holes.all[0].from], [null, baseOffset]);
});

test("an abort marker that is given up still aborts its transaction on a replica that copies the log", () => {
  const written = openLog();
  const producer = { producerId: 9, producerEpoch: 3 };
  for (const [baseSequence, commit] of [false, true].entries()) {
    written.log.appendAsLeader(batchOf(["x"], { ...producer, baseSequence, isTransactional: true }), 0);
    written.log.appendAsLeader(markerOf({ ...producer, commit }), 0, "coordinator");
  }
  written.ports.settle();
  const { path, size } = written.log.activeSegment;
  written.log.roll();
  closeCleanly(written);
  written.ports.disk.flip(path, size / 2 - 1);
  const opened = openLog({}, {}, written.ports);
  readNow(opened.ports, opened.log, 1);
  assert.ok(repair(opened, (from, to, done) => done(lostFilling(opened.log, from, to))));
  const { log: copy } = openLog();
  for (const chunk of readNow(opened.ports, opened.log, 0).chunks) copy.appendAsFollower(chunk.slice());
  assert.equal(copy.appendEndOffset, 4);
  assert.deepEqual(copy.abortedTransactions(0, 4), [{ producerId: 9, firstOffset: 0 }]);
});

for (const lost of [[".txnindex"], [".txnindex", ".log"]]) {
  test(`a transaction stays aborted if the inventory is lost together with its ${lost.join(" and ")}`, () => {
    const written = openLog();
    const { ports } = written;
    const producer = { producerId: 9, producerEpoch: 3 };
    written.log.appendAsLeader(batchOf(["x"], { ...producer, baseSequence: 0, isTransactional: true }), 0);
    written.log.appendAsLeader(markerOf({ ...producer, commit: false }), 0, "coordinator");
    ports.settle();
    const { path } = written.log.activeSegment;
    const batches = ports.disk.readFile(path);
    written.log.roll();
    appendTexts(written.log, "later");
    ports.settle();
    closeCleanly(written);
    for (const suffix of lost) ports.disk.writeFileAtomicallySync(path.replace(".log", suffix), new Uint8Array(0));
    ports.disk.remove("/data/holdfast.inventory");
    const opened = openLog({}, {}, ports);
    readNow(ports, opened.log, 0);
    if (lost.includes(".log")) assert.ok(repair(opened, (_, nextOffset, done) => done({ batches, nextOffset })));
    if (opened.log.holes.needsReplay) replayRepaired(opened.log);
    assert.deepEqual(opened.log.abortedTransactions(0, 3), [{ producerId: 9, firstOffset: 0 }]);
  });
}

test("a gap that a repair has left at the end of a segment is no hole after a power loss", () => {
  const config = { ...CONFIG, compact: true };
  const intact = restartedLog();
  const opened = openLog(config);
  const { ports, log } = opened;
  for (let i = 0; i < 40; i++) log.appendAsFollower(readNow(intact.ports, intact.log, i, 1).chunks[0].slice());
  log.flush();
  ports.settle();
  const [first, { baseOffset: end }] = log.segments.all;
  ports.disk.flip(first.path, first.size - 1);
  log.holes.add(first, { from: end - 1, to: end, detail: "a bad CRC" }, false);
  assert.equal(
    repair(opened, (_from, to, done) => done({ batches: new Uint8Array(0), nextOffset: to })),
    true,
  );
  const again = reopenAfterCrash(opened, config, {}, true).log;
  assert.deepEqual([again.holes.all, again.damage, again.appendEndOffset], [[], null, 40]);
});
