import assert from "node:assert/strict";
import { test } from "node:test";
import type { Log } from "../../storage/log.ts";
import { batchOfBytes } from "../../storage/testing/batches.ts";
import { appendTexts, closeCleanly, type OpenedLog, openLog, TEST_TOPIC_ID } from "../../storage/testing/opened.ts";
import { TestPorts } from "../../storage/testing/ports.ts";
import type { Finding } from "./findings.ts";
import { scrubberFindings, spaceFindings } from "./resource-findings.ts";

const INODES = 400;
const HOUR_MS = 3_600_000;

function textOf(findings: Iterable<Finding>): string {
  return [...findings].map(({ message }) => message).join("\n");
}

/** Returns a node with few inodes, and a topic with as many partitions. */
function withWideTopic(): OpenedLog & { wide: Log[] } {
  const ports = new TestPorts();
  ports.disk.maxFiles = INODES;
  const opened = openLog({}, { flushAfterWrite: true }, ports);
  const { config } = opened.log;
  const wide = Array.from({ length: INODES }, (_, i) =>
    opened.manager.create("wide", TEST_TOPIC_ID, i + 1, { config }),
  );
  ports.advance(5000);
  return { ...opened, wide };
}

test("creating and deleting an empty topic leaves inodes for the other topics", () => {
  const { ports, manager, log, wide } = withWideTopic();
  assert.equal(textOf(spaceFindings(1, manager, ["/data"])), "");
  for (const each of wide) manager.keep(each, null);
  ports.advance(5000);
  assert.ok(log.reserve.hasRoom("producer", 100));
});

test("records are rejected while there are still inodes for a clean stop", () => {
  const opened = withWideTopic();
  const { ports, manager, wide } = opened;
  for (const log of wide) if (log.reserve.hasRoom("producer", 100)) appendTexts(log, "a");
  assert.deepEqual(manager.fullDirectories(), ["/data"]);
  assert.match(textOf(spaceFindings(1, manager, ["/data"])), /has \d% of its inodes free/);
  closeCleanly(opened);
  assert.ok(ports.disk.files.size < INODES);
});

test("small segments stop at the reserve of inodes, and their removal frees it", () => {
  const { ports, log } = withWideTopic();
  for (let i = 0; i < INODES && log.reserve.hasRoom("producer", 100); i++) {
    appendTexts(log, "a");
    log.roll();
  }
  ports.settle();
  assert.ok(log.reserve.isLow && ports.disk.files.size < INODES);
  log.setHighWatermark(log.logEndOffset);
  log.advanceStart(log.logEndOffset, "retention");
  ports.advance(120_000);
  assert.ok(log.reserve.hasRoom("producer", 100));
});

test("a scrubber that is too slow for its interval reports the rate that it needs", () => {
  const { manager, log } = openLog({}, { scrubBytesPerSecond: 1 });
  log.appendAsLeader(batchOfBytes(80_000), 0);
  assert.equal(textOf(scrubberFindings(1, manager, 0)), "");
  log.appendAsLeader(batchOfBytes(80_000), 0);
  assert.match(textOf(scrubberFindings(1, manager, 0)), /holdfast.scrub.bytes.per.second above 2\./);
});

test("a pass that outlasts the interval is reported although the rate should suffice", () => {
  const { ports, manager, log } = openLog();
  appendTexts(log, "a");
  ports.advance(50_000);
  ports.disk.schedule = () => {};
  ports.advance(20_000);
  const after = (hours: number): string =>
    textOf(scrubberFindings(1, manager, ports.clock.monotonicMs() + hours * HOUR_MS));
  assert.equal(after(23), "");
  assert.match(after(25), /exceeds holdfast.scrub.interval.ms/);
});
