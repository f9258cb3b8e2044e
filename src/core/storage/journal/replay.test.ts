import assert from "node:assert/strict";
import { test } from "node:test";
import { DEFAULT_LOG_CONFIG } from "../log-config.js";
import { appendTexts, openManager, reopenAfterCrash, TEST_TOPIC_ID } from "../testing/opened.js";
import { TestPorts } from "../testing/ports.js";

const DURABLE = { flushAfterWrite: true };

test("a damaged log that was being fetched again keeps its progress through a power loss", () => {
  const ports = new TestPorts();
  const manager = openManager(ports, DURABLE);
  const log = manager.create("t", TEST_TOPIC_ID, 0, { config: DEFAULT_LOG_CONFIG, missingEnd: 100 });
  for (const text of "abcde") {
    appendTexts(log, text);
    ports.settle();
  }
  assert.deepEqual([log.flushedOffset, log.durableOffset], [1, 5]);
  const file = ports.disk.open(log.activeSegment.path, false);
  file.truncate(Math.floor(file.size() / 2));
  file.close();
  const reopened = reopenAfterCrash({ ports, manager, log }, {}, DURABLE, true).log;
  assert.deepEqual([reopened.logEndOffset, reopened.damage?.expectedEnd], [5, 100]);
});
