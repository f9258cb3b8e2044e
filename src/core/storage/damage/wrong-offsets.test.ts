import assert from "node:assert/strict";
import { test } from "node:test";
import { baseOffset, batchBytes, lastOffset } from "../../protocol/records/batch.ts";
import { readNow } from "../testing/batches.ts";
import { appendTexts, closeCleanly, type OpenedLog, openLog, reopenAfterCrash } from "../testing/opened.ts";
import { repairWith } from "../testing/repairs.ts";

// No CRC covers a batch's base offset. These tests flip its bits near the log's start, where offsets may be missing.

const BATCHES = 6;
const RECORDS_PER_BATCH = 3;
const LAST_BYTE_OF_BASE_OFFSET = 7;

function logStartingAt(start: number): OpenedLog {
  const opened = openLog();
  const { ports, log } = opened;
  log.activeSegment.file.open(true);
  for (let i = 0; i < BATCHES; i++) appendTexts(log, ...Array.from({ length: RECORDS_PER_BATCH }, () => `batch ${i}`));
  log.flush();
  ports.settle();
  log.offsets.setHighWatermark(log.logEndOffset);
  log.advanceStart(start, "delete-records");
  checkpoint(opened);
  return opened;
}

/** The second checkpoint raises the recovery point over what the first has saved. */
function checkpoint({ ports, manager }: OpenedLog): void {
  for (let i = 0; i < 2; i++) {
    manager.checkpointNow();
    ports.settle();
  }
}

const INTACT = logStartingAt(0);
const { path: PATH, size: FILE_BYTES } = INTACT.log.activeSegment;

function intactBatchAt(offset: number): Uint8Array {
  return readNow(INTACT.ports, INTACT.log, offset, 1).chunks[0].slice();
}

/** Repairs all holes, and returns the offsets that had to be fetched. */
function repairAll(opened: OpenedLog): number[] {
  const fetched: number[] = [];
  repairWith(opened, (from) => {
    fetched.push(from);
    const batches = intactBatchAt(from);
    return { batches, nextOffset: lastOffset(batches, 0) + 1 };
  });
  return fetched;
}

/** Reads each offset, after a repair if it needs one. Returns the offsets that had to be fetched. */
function checkRecords(opened: OpenedLog, what: string): number[] {
  const { ports, log } = opened;
  const fetched = repairAll(opened);
  // A log that ends early fetches the rest as a follower.
  assert.ok(log.logEndOffset === INTACT.log.logEndOffset || log.damage !== null, what);
  for (let offset = log.logStartOffset; offset < log.logEndOffset; offset++) {
    if (readNow(ports, log, offset, 1).error !== 0) fetched.push(...repairAll(opened));
    const [batch] = readNow(ports, log, offset, 1).chunks;
    assert.deepEqual(batch, intactBatchAt(offset), `${what}, offset ${offset}`);
  }
  return fetched;
}

const RESTARTS: Record<string, (opened: OpenedLog, damage: () => void) => OpenedLog> = {
  "a clean stop"(opened, damage) {
    closeCleanly(opened);
    damage();
    return openLog({}, {}, opened.ports);
  },
  "a power loss"(opened, damage) {
    damage();
    return reopenAfterCrash(opened, {}, {}, true);
  },
};

/** Returns a log whose first batch was damaged after its deletion, so that the repair has left a gap. */
function repairedBelow(start: number): OpenedLog {
  const opened = logStartingAt(start);
  const { ports, log } = opened;
  ports.disk.flip(PATH, FILE_BYTES / BATCHES - 1);
  log.holes.add(log.segments.first, { from: 0, to: log.logEndOffset, detail: "a bad CRC" }, false);
  assert.deepEqual(repairAll(opened), []);
  assert.equal(baseOffset(ports.disk.readFile(PATH), 0), RECORDS_PER_BATCH);
  return opened;
}

for (const [stop, restart] of Object.entries(RESTARTS)) {
  for (const [past, prepare] of Object.entries({ "": logStartingAt, " and an earlier repair": repairedBelow })) {
    test(`a wrong base offset moves no deleted record into the log, after ${stop}${past}`, () => {
      for (let start = past === "" ? 1 : RECORDS_PER_BATCH; start <= 9; start++) {
        for (const batch of [0, 1, 2]) {
          for (const mask of [1, 2, 4, 8]) {
            const opened = prepare(start);
            const position = batch * batchBytes(intactBatchAt(0), 0) + LAST_BYTE_OF_BASE_OFFSET;
            const restarted = restart(opened, () => opened.ports.disk.flip(PATH, position, mask));
            assert.equal(restarted.log.logStartOffset, start);
            checkRecords(restarted, `start ${start}, batch ${batch}, mask ${mask}`);
          }
        }
      }
    });
  }

  test(`the gap that a repair leaves among deleted records is no damage after ${stop}`, () => {
    const opened = restart(repairedBelow(4), () => {});
    checkRecords(opened, "no damage");
    assert.deepEqual([opened.log.context.repairStats.holesFound, opened.log.damage], [0, null]);
  });

  test(`such a gap from a release that did not list it needs no other replica after ${stop}`, () => {
    const earlier = repairedBelow(4);
    earlier.log.offsets.gaps.truncateTo(0);
    checkpoint(earlier);
    const opened = restart(earlier, () => {});
    assert.deepEqual([checkRecords(opened, "no damage"), opened.log.damage], [[], null]);
  });
}
