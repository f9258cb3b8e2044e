// Moves between directories have their crash points in ../directory-moves-faults.slow.test.ts.
import assert from "node:assert/strict";
import { test } from "node:test";
import type { KeepingRules } from "../../../src/core/storage/kept/kept-source.ts";
import { START_WALL_MS } from "../../../src/sim/kernel/simulation.ts";
import { sampleSize } from "../../support/variants.ts";
import { ALL_LOST, KILL, LOSSES, type Loss } from "./losses.ts";
import { addRecords, type CrashPoint, RecordedLog } from "./recorded-log.ts";

const JOURNAL_BYTES = 65536;
const SMALL_SEGMENTS = { segmentBytes: 900 };
const KEEPING: KeepingRules = {
  windowMs: 3_600_000,
  nowMs: () => START_WALL_MS,
  expiryTimeMs: () => null,
  purgedMs: () => 0,
  factsOf: () => ({ topic: "deleted", isPurged: false, isHeld: false }),
  isRestoring: () => false,
  formerLimitsOf: () => null,
  compactedBy: () => null,
};

type Judge = (node: RecordedLog, loss: Loss, point: CrashPoint) => void;

/** Starts a node from each crash point after each kind of loss. `expected` must match one of the operations. */
function crashEverywhere(
  node: RecordedLog,
  points: readonly CrashPoint[],
  expected: RegExp,
  judge: Judge = (next) => assertIntact(next),
): void {
  assert.match(points.map(({ where }) => where).join("\n"), expected);
  const failures: string[] = [];
  for (let round = 0; round < sampleSize(1, 10); round++)
    for (const [at, point] of points.entries())
      for (const loss of LOSSES) {
        try {
          judge(node.after(point, loss, 1 + at + round * points.length).start(), loss, point);
        } catch (error) {
          failures.push(`point ${at}, ${point.where}, with ${loss.name}: ${(error as Error).message}`);
        }
      }
  assert.ok(
    failures.length === 0,
    `${failures.length} failures at ${points.length} points:\n${failures.slice(0, 10).join("\n")}`,
  );
}

/** Asserts that the log has every acknowledged record that no later one replaces, and nothing else but what was written. */
function assertIntact(node: RecordedLog, from = 0): void {
  const { written, acknowledged, former } = node.history;
  const log = node.manager.log("t", 0);
  const damage = log?.damage ?? log?.holes.all[0] ?? null;
  assert.ok(damage === null, `a crash counts as damage: ${damage?.detail}`);
  const records = node.read();
  const isPartOf = (history: readonly string[]): boolean =>
    [...records].every(([offset, each]) => history[offset] === each);
  assert.ok(isPartOf(written) || isPartOf(former), "the log has records that were never in it together");
  for (let offset = from; offset < acknowledged; offset++) {
    const isReplaced =
      log?.config.compact && [...records].some(([at, each]) => at > offset && each[0] === written[offset][0]);
    assert.ok(records.has(offset) || isReplaced, `offset ${offset} is lost`);
  }
}

/** Returns the offsets whose records are in the log, or kept for an undo. */
function restorable(node: RecordedLog): number[] {
  const records = new Map<number, string>();
  const kept = node.manager.context.kept.copies.flatMap(({ segments }) => segments);
  for (const { path } of [...kept, ...(node.manager.log("t", 0)?.segments.all ?? [])])
    addRecords(records, node.disk.requireFile(path).contents());
  return [...node.history.written.keys()].filter((offset) => records.get(offset) === node.history.written[offset]);
}

for (const journalBytes of [JOURNAL_BYTES, 0]) {
  const mode = journalBytes > 0 ? "with a journal" : "without a journal";

  test(`a crash at any point of a log's creation and rolls loses nothing, ${mode}`, () => {
    const node = new RecordedLog({ log: SMALL_SEGMENTS, journalBytes }).start();
    const points = node.record(() => {
      node.append("abcdefg");
      node.advance(150);
    });
    crashEverywhere(node, points, /open .*06\.log/);
  });

  test(`a crash at any point of a truncation leaves the old or the new records, ${mode}`, () => {
    const node = new RecordedLog({ log: SMALL_SEGMENTS, journalBytes }).start();
    node.append("abcde");
    node.advance(150);
    node.append("fgh");
    const points = node.record(() => {
      node.truncate(7);
      node.append("x", 1);
      node.truncate(2);
      node.append("yz", 2);
      node.advance(150);
    });
    crashEverywhere(node, points, /truncate .*00\.log/);
  });
}

test("a crash at any point of a compaction keeps each key's last record", () => {
  const log = { ...SMALL_SEGMENTS, compact: true, delete: false, minCleanableDirtyRatio: 0 };
  const node = new RecordedLog({ log, journalBytes: JOURNAL_BYTES }).start();
  node.append("aabaacaad");
  const points = node.record(() => {
    // The second cleaning merges the segments that the first has shrunk.
    for (const keys of ["e", "aef"]) {
      node.append(keys);
      node.run(() => node.log.setHighWatermark(node.log.appendEndOffset));
      node.advance(300);
    }
  });
  assert.ok(node.read().size < 9);
  crashEverywhere(node, points, /rename .*\.swap/);
});

test("a crash at any point of the journal's laps loses nothing", () => {
  const node = new RecordedLog({ log: {}, journalBytes: JOURNAL_BYTES }).start();
  node.append("ab");
  const points = node.record(() => node.append("c".repeat(24), 0, 4000));
  crashEverywhere(node, points, /write\w* \S*a\.journal.*write\w* \S*b\.journal.*write\w* \S*a\.journal/s);
});

test("a crash at any point while a quiet node shortens and empties its journal loses nothing", () => {
  const node = new RecordedLog({ log: {}, journalBytes: JOURNAL_BYTES }).start();
  node.append("c".repeat(10), 0, 4000);
  const points = node.record(() => {
    node.advance(31_000);
    node.append("d");
    node.advance(95_000);
    node.append("e");
  });
  crashEverywhere(node, points, /truncate \S*a\.journal.*truncate \S*b\.journal/s);
});

for (const first of [ALL_LOST, KILL])
  test(`a second crash at any point of the start after ${first.name} loses nothing`, () => {
    const node = new RecordedLog({ log: {}, journalBytes: JOURNAL_BYTES }).start();
    node.append("abcdefgh");
    const next = node.after(node.record(() => {})[0], first, 0);
    const points = next.record(() => {
      next.start().append("ij", 1);
      next.advance(150);
    });
    assert.equal(next.log.recovery.journalBytes > 0, first === ALL_LOST);
    crashEverywhere(next, points, /journal/);
  });

const DELETIONS: Record<string, (node: RecordedLog) => void> = {
  "a topic": ({ manager, log }) => manager.keep(log, null),
  records: ({ log }) => {
    log.context.kept.keepStart(log, 0, 7, "delete-records", "");
    log.advanceStart(7, "delete-records");
  },
};

for (const [what, remove] of Object.entries(DELETIONS))
  test(`a crash at any point of deleting ${what} leaves the log intact, and a kept copy complete`, () => {
    const node = new RecordedLog({ log: SMALL_SEGMENTS, journalBytes: JOURNAL_BYTES }).start();
    node.manager.context.kept.rules = KEEPING;
    node.append("abcdefgh");
    node.run(() => node.log.setHighWatermark(8));
    node.advance(150);
    const points = node.record(() => {
      node.run(() => remove(node));
      node.advance(31_000);
    });
    crashEverywhere(node, points, /rename \/data\/t-0/, (next, loss, point) => {
      if (what === "records" || next.manager.log("t", 0) !== undefined) assertIntact(next, what === "records" ? 7 : 0);
      // A copy is durable only once it is saved.
      if (loss === KILL || point === points.at(-1))
        assert.ok(restorable(next).length === 8, `only [${restorable(next)}] can be restored`);
    });
  });
