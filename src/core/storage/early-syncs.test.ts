import assert from "node:assert/strict";
import { test } from "node:test";
import { buildBatch } from "../protocol/records/builder.ts";
import type { Log } from "./log.ts";
import { openLog } from "./testing/opened.ts";
import type { TestPorts } from "./testing/ports.ts";

const VALUE = new Uint8Array(600);

function append(log: Log, ports: TestPorts): void {
  log.appendAsLeader(buildBatch({ timestamp: 1 }, [{ key: null, value: VALUE }], ports), 0);
  ports.loop.endTurn();
}

/** Advances the clock by `ms`, then completes all pending disk operations. */
function wait(ports: TestPorts, ms: number): void {
  ports.clock.moveTo(ports.clock.monotonic + ms);
  ports.settle();
}

test("a log is synced in the background once it has `backgroundFlushBytes` of unsynced data", () => {
  const { log, ports } = openLog({}, { backgroundFlushBytes: 1000 });
  append(log, ports);
  ports.settle();
  assert.deepEqual([log.logEndOffset, log.flushedOffset], [1, 0]);
  append(log, ports);
  ports.settle();
  assert.deepEqual([log.logEndOffset, log.flushedOffset], [2, 2]);
});

test("after a slow sync, the next background sync waits four times as long as the slow sync took", () => {
  const { log, ports } = openLog({}, { backgroundFlushBytes: 1000 });
  /**
   * Appends batches and runs the disk until they are written. Any subsequent sync stays pending.
   */
  const grow = (): void => {
    for (let i = 0; i < 2; i++) append(log, ports);
    while (log.logEndOffset < log.appendEndOffset) {
      ports.disk.runOne();
      ports.loop.endTurn();
    }
  };
  grow();
  wait(ports, 100);
  const { flushedOffset } = log;
  grow();
  wait(ports, 300);
  assert.equal(log.flushedOffset, flushedOffset, "the next sync must wait");
  wait(ports, 100);
  grow();
  ports.settle();
  assert.ok(log.flushedOffset > flushedOffset);
});
