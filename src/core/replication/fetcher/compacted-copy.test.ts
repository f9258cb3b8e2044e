import assert from "node:assert/strict";
import { test } from "node:test";
import { setBaseOffset, setPartitionLeaderEpoch } from "../../protocol/records/batch.ts";
import { batchOf, offsetsOf, readNow } from "../../storage/testing/batches.ts";
import { closeCleanly, type OpenedLog, openLog, reopenAfterCrash } from "../../storage/testing/opened.ts";
import { missingUpTo, repairWith } from "../../storage/testing/repairs.ts";
import { appendCompacted } from "./compacted-copy.ts";

const CONFIG = { compact: true };
const OFFSETS = [3, 12, 13, 20];
const LAST_BYTE_OF_BASE_OFFSET = 7;

/** Returns a follower that has copied a compacted log with one fetch for each batch. */
function afterFetches(offsets: readonly number[]): OpenedLog {
  const opened = openLog(CONFIG);
  const { log } = opened;
  for (const offset of offsets) {
    const records = batchOf(["x"]);
    setBaseOffset(records, 0, offset);
    setPartitionLeaderEpoch(records, 0, 0);
    const data = { records, highWatermark: Math.max(...offsets) + 1, mayLackTombstones: false, compaction: null };
    appendCompacted(log, data, () => log.appendAsFollower(records).error);
  }
  log.flush();
  return opened;
}

function follower(): OpenedLog {
  const opened = afterFetches(OFFSETS);
  const { ports, manager } = opened;
  // The second checkpoint raises the recovery point over what the first has saved.
  for (let i = 0; i < 2; i++) {
    ports.settle();
    manager.checkpointNow();
  }
  ports.settle();
  return opened;
}

for (const stop of ["a clean stop", "a kill", "a power loss"]) {
  test(`a flipped bit moves no batch within the gaps that a follower has copied, after ${stop}`, () => {
    for (const batch of OFFSETS.keys()) {
      for (const mask of [1, 2, 4, 8]) {
        const stopped = follower();
        const { path, size } = stopped.log.segments.first;
        if (stop === "a clean stop") closeCleanly(stopped);
        stopped.ports.disk.flip(path, (size / OFFSETS.length) * batch + LAST_BYTE_OF_BASE_OFFSET, mask);
        const { ports, log } = reopenAfterCrash(stopped, CONFIG, {}, stop === "a power loss");
        const served = offsetsOf(readNow(ports, log, 0)).map(([first]) => first);
        assert.deepEqual(served, OFFSETS.slice(0, batch), `batch ${batch}, mask ${mask}`);
        assert.equal(log.holes.all.length, 1, `batch ${batch}, mask ${mask}`);
      }
    }
  });
}

const FAR_OFFSETS = [0, 1, 2 ** 32, 2 ** 32 + 1, 2 ** 34];

for (const stop of ["a kill", "a power loss"]) {
  const restart = (stopped: OpenedLog): OpenedLog => reopenAfterCrash(stopped, CONFIG, {}, stop === "a power loss");

  test(`a follower that has skipped more offsets than a segment can hold keeps its records after ${stop}`, () => {
    const stopped = afterFetches(FAR_OFFSETS);
    stopped.ports.settle();
    const restarted = restart(stopped);
    repairWith(restarted, (_from, to) => missingUpTo(to));
    const { ports, log, manager } = restarted;
    const served = FAR_OFFSETS.map((offset) => offsetsOf(readNow(ports, log, offset)).at(0)?.[0]);
    assert.deepEqual([served, log.damage, log.holes.all, manager.setAsideData], [FAR_OFFSETS, null, [], []]);
  });

  test(`a batch that is lost before such a gap does not pass for a part of it after ${stop}`, () => {
    const stopped = afterFetches(FAR_OFFSETS);
    stopped.ports.settle();
    const { path, size } = stopped.log.segments.first;
    stopped.ports.disk.writeFileAtomicallySync(path, stopped.ports.disk.readFile(path).slice(0, size / 2));
    const { log } = restart(stopped);
    assert.equal(log.holes.all.at(0)?.from ?? log.logEndOffset, 1);
  });
}
