import assert from "node:assert/strict";
import { test } from "node:test";
import { batchOfBytes, readNow } from "../testing/batches.ts";
import { closeCleanly, type OpenedLog, openLog, reopenAfterCrash, TEST_TOPIC_ID } from "../testing/opened.ts";

const POSITION = "/data/holdfast.scrub";
/** A pass takes 100 s, and starts a minute after the node. */
const STORAGE = { scrubBytesPerSecond: 20_000 };

/** Returns a node with two logs of five segments. The scrubber reads the returned log last. */
function filled(): OpenedLog {
  const opened = openLog({}, STORAGE);
  for (const log of [opened.log, opened.manager.create("a", TEST_TOPIC_ID, 1, { config: opened.log.config })]) {
    for (let i = 0; i < 10; i++) {
      log.appendAsLeader(batchOfBytes(100_000), 0);
      if (i % 2 === 1) log.roll();
    }
  }
  opened.ports.settle();
  return opened;
}

for (const stop of ["clean stops", "crashes"]) {
  test(`a pass continues across ${stop}, and finds damage near its end`, () => {
    let opened = filled();
    opened.ports.disk.flip(opened.log.segments.all[4].path, 150_000);
    for (let run = 0; run < 5; run++) {
      opened.ports.advance(85_000);
      if (opened.log.context.repairStats.scrubPasses > 0 || opened.log.holes.needsRepair) break;
      if (stop === "clean stops") closeCleanly(opened);
      opened = reopenAfterCrash(opened, {}, STORAGE);
    }
    assert.equal(opened.log.holes.all.at(0)?.from, 9);
    opened.ports.advance(20_000);
    assert.ok(opened.log.context.repairStats.lastScrubPassMs > 60_000, "the earlier runs count");
    assert.equal(opened.ports.disk.exists(POSITION), false);
  });
}

test("a damaged position starts a whole pass", () => {
  const first = filled();
  first.ports.advance(130_000);
  first.ports.disk.flip(POSITION, 13);
  const { ports, log } = reopenAfterCrash(first, {}, STORAGE);
  ports.advance(170_000);
  assert.equal(log.context.repairStats.scrubbedBytes, 2 * log.sizeInBytes);
});

test("the scrubber finds damage in indexes that were checked before", () => {
  const { ports, log } = reopenAfterCrash(filled(), {}, STORAGE);
  const [first, second] = log.segments.all;
  readNow(ports, log, 1);
  for (const { path } of [first.offsetIndex, second.timeIndex]) ports.disk.flip(path, 3);
  ports.advance(170_000);
  assert.deepEqual(
    [first, second].map((segment) => log.holes.stateOf(segment)),
    ["bad-index", "bad-index"],
  );
});
