import assert from "node:assert/strict";
import { test } from "node:test";
import { DEFAULT_LOG_CONFIG } from "../log-config.ts";
import { appendTexts, openLog, openManager, reopenAfterCrash, TEST_TOPIC_ID } from "../testing/opened.ts";
import { TestPorts } from "../testing/ports.ts";

const DURABLE = { flushAfterWrite: true };

test("a batch that replaces one with a bad CRC is not rejected for having the same header", () => {
  const first = openLog({}, DURABLE);
  for (const text of "ab") appendTexts(first.log, text);
  first.ports.settle();
  const { path, size } = first.log.activeSegment;
  const intact = first.ports.disk.readFile(path).slice();
  first.ports.disk.flip(path, size - 1);
  const second = reopenAfterCrash(first, {}, DURABLE);
  assert.equal(second.log.damage?.offset, 1);
  // The batch was fetched again, but a power loss has undone the removal of the damage marker.
  second.ports.disk.writeFileAtomicallySync(path, intact);
  const { log } = reopenAfterCrash(second, {}, DURABLE, true);
  assert.deepEqual([log.logEndOffset, log.damage], [2, null]);
});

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
