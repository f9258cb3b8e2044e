import assert from "node:assert/strict";
import { test } from "node:test";
import { setBaseOffset, setPartitionLeaderEpoch } from "../../protocol/records/batch.ts";
import { batchOf, offsetsOf, readNow } from "../../storage/testing/batches.ts";
import { closeCleanly, type OpenedLog, openLog, reopenAfterCrash } from "../../storage/testing/opened.ts";
import { appendCompacted } from "./compacted-copy.ts";

const CONFIG = { compact: true };
const OFFSETS = [3, 12, 13, 20];
const LAST_BYTE_OF_BASE_OFFSET = 7;

/** Returns a follower that has copied a compacted log with one fetch for each batch. */
function follower(): OpenedLog {
  const opened = openLog(CONFIG);
  const { ports, manager, log } = opened;
  for (const offset of OFFSETS) {
    const records = batchOf(["x"]);
    setBaseOffset(records, 0, offset);
    setPartitionLeaderEpoch(records, 0, 0);
    const data = { records, highWatermark: 21, mayLackTombstones: false, compaction: null };
    appendCompacted(log, data, () => log.appendAsFollower(records).error);
  }
  log.flush();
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
