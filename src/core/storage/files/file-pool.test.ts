import assert from "node:assert/strict";
import { test } from "node:test";
import type { Log } from "../log.ts";
import { DEFAULT_LOG_CONFIG } from "../log-config.ts";
import { appendTexts, openManager, TEST_TOPIC_ID } from "../testing/opened.ts";
import { TestPorts } from "../testing/ports.ts";

/** Returns five logs whose last records are durable only through the journal. */
function journaledLogs(ports: TestPorts): Log[] {
  const manager = openManager(ports, { flushAfterWrite: true, maxOpenFiles: 2 });
  const logs = [0, 1, 2, 3, 4].map((index) =>
    manager.create("t", TEST_TOPIC_ID, index, { config: DEFAULT_LOG_CONFIG }),
  );
  for (const text of "ab") {
    for (const log of logs) appendTexts(log, text);
    ports.settle();
  }
  for (const log of logs) assert.deepEqual([log.flushedOffset, log.durableOffset], [1, 2]);
  return logs;
}

function countOpen(logs: readonly Log[]): number {
  return logs.filter((log) => log.activeSegment.file.file !== null).length;
}

test("a segment with journaled writes stays open until its sync, so that no write error is forgotten", () => {
  const ports = new TestPorts();
  const logs = journaledLogs(ports);
  assert.equal(countOpen(logs), 5);
  for (const log of logs) log.flush({ onLogDone() {} }, log.logEndOffset);
  ports.settle();
  assert.ok(countOpen(logs) <= 2);
});

test("segments with journaled writes do not take more descriptors than the process can spare", () => {
  const ports = new TestPorts();
  Object.assign(ports.disk, { maxIdleFiles: 3 });
  assert.equal(countOpen(journaledLogs(ports)), 3);
});
