import assert from "node:assert/strict";
import { test } from "node:test";
import { appendTexts, openLog } from "../testing/opened.ts";

test("many expired segments are removed over several turns, without waiting for the next check", () => {
  const { ports, log } = openLog({ retentionMs: 1000 });
  for (let i = 0; i < 250; i++) {
    appendTexts(log, "record");
    log.roll();
    ports.settle();
  }
  log.setHighWatermark(250);
  ports.clock.wall += 3_600_000;
  log.removeOldSegments();
  const starts = [0, 1, 1].map((ms) => {
    ports.advance(ms);
    return log.logStartOffset;
  });
  assert.deepEqual(starts, [100, 200, 250]);
});
