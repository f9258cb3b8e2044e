import assert from "node:assert/strict";
import { test } from "node:test";
import { concatBytes } from "../../base/bytes.ts";
import { baseOffset, setBaseOffset, setPartitionLeaderEpoch } from "../../protocol/records/batch.ts";
import { batchOf, offsetsOf, readNow } from "../testing/batches.ts";
import { closeCleanly, type OpenedLog, openLog, reopenAfterCrash } from "../testing/opened.ts";
import { missingUpTo, repairWith } from "../testing/repairs.ts";

const CONFIG = { compact: true };
const OFFSETS = [3, 12, 13, 20, 22];
const END = 40;
const LAST_BYTE_OF_BASE_OFFSET = 7;

function batchAt(offset: number): Uint8Array {
  const batch = batchOf(["x"], { timestamp: 1_700_000_000_000 + offset });
  setBaseOffset(batch, 0, offset);
  setPartitionLeaderEpoch(batch, 0, 0);
  return batch;
}

/** Returns a follower that is still copying a compacted log. */
function copying(checkpoints: number): OpenedLog {
  const opened = openLog(CONFIG);
  const { ports, log, manager } = opened;
  for (const offset of [...OFFSETS, END - 1]) assert.equal(log.appendAsFollower(batchAt(offset)).error, 0);
  log.flush();
  ports.settle();
  for (let i = 0; i < checkpoints; i++) {
    manager.checkpointNow();
    ports.settle();
  }
  return opened;
}

/** Repairs the log from a replica that has the batches at `offsets`, or from none. */
function repair(opened: OpenedLog, offsets: readonly number[] | null): void {
  repairWith(opened, (from, to) => {
    if (offsets === null) return missingUpTo(to);
    return { batches: concatBytes(offsets.filter((each) => from <= each && each < to).map(batchAt)), nextOffset: to };
  });
}

/** Returns the offsets that a reader gets before the first error, and asserts that each has its own batch. */
function served({ ports, log }: OpenedLog): number[] {
  const offsets: number[] = [];
  for (let next = 0; next < log.logEndOffset; next = Math.max(...offsets) + 1) {
    const read = readNow(ports, log, next, 1);
    if (offsetsOf(read).length === 0) break;
    const [batch] = read.chunks;
    assert.deepEqual(batch, batchAt(baseOffset(batch, 0)), `offset ${baseOffset(batch, 0)} has another batch`);
    offsets.push(baseOffset(batch, 0));
  }
  return offsets;
}

const STOPS: Record<string, (damage: (opened: OpenedLog) => void) => OpenedLog> = {
  "a clean stop, with a lost index"(damage) {
    const opened = copying(2);
    opened.log.roll();
    closeCleanly(opened);
    damage(opened);
    opened.ports.disk.writeFileAtomicallySync(opened.log.segments.first.offsetIndex.path, new Uint8Array(0));
    return openLog(CONFIG, {}, opened.ports);
  },
  ...Object.fromEntries(
    ["a kill", "a power loss"].flatMap((stop) =>
      [0, 2].map((checkpoints) => [
        `${stop} ${checkpoints === 0 ? "before" : "after"} a checkpoint`,
        (damage: (opened: OpenedLog) => void) => {
          const opened = copying(checkpoints);
          damage(opened);
          return reopenAfterCrash(opened, CONFIG, {}, stop === "a power loss");
        },
      ]),
    ),
  ),
};

const PEERS = {
  "has the same batches": [...OFFSETS, END - 1],
  "has compacted nothing": Array.from({ length: END }, (_, offset) => offset),
};

for (const [stop, restart] of Object.entries(STOPS)) {
  for (const [state, peer] of Object.entries(PEERS)) {
    test(`a flipped bit moves no batch within a gap after ${stop}, if another replica ${state}`, () => {
      for (const batch of OFFSETS.keys()) {
        for (const mask of [1, 2, 4, 8, 16]) {
          const opened = restart(({ ports, log }) => {
            const position = batch * batchAt(0).length + LAST_BYTE_OF_BASE_OFFSET;
            ports.disk.flip(log.segments.first.path, position, mask);
          });
          served(opened);
          repair(opened, peer);
          // A log that ends early fetches the rest as a follower.
          const expected = OFFSETS.filter((offset) => offset < opened.log.logEndOffset);
          const found = served(opened).filter((offset) => OFFSETS.includes(offset));
          assert.deepEqual(found, expected, `batch ${batch}, mask ${mask}`);
        }
      }
    });
  }

  for (const [state, peer] of Object.entries({ ...PEERS, "has compacted more": [13, END - 1], "is missing": null })) {
    test(`intact batches stay after ${stop}, if another replica ${state}`, () => {
      const opened = restart(() => {});
      repair(opened, peer);
      const { holesFound, holesRepaired, repairedBytes } = opened.log.context.repairStats;
      assert.deepEqual(served(opened), [...OFFSETS, END - 1]);
      assert.deepEqual([holesFound, holesRepaired, repairedBytes, opened.log.damage], [0, 0, 0, null]);
    });
  }
}
