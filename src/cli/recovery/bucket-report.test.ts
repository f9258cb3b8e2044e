import assert from "node:assert/strict";
import { test } from "node:test";
import { planText, type Summary } from "./bucket-report.ts";

function textOf(complete: number, lostSegments: number): string {
  const log = { start: 0, end: 5000, abortedTransactions: 0 };
  const missing = Array.from({ length: lostSegments }, (_, at) => ({
    from: 10 + 10 * at,
    to: 20 + 10 * at,
    reason: "unreadable" as const,
  }));
  const summary: Summary = {
    ...{ store: "remote", clusterId: "id", savedAt: 0, brokers: [1], topics: 2, users: 0, acls: 0 },
    partitions: [
      ...Array.from({ length: complete }, (_, partition) => ({ ...log, topic: "wide", partition, missing: [] })),
      { ...log, topic: "deep", partition: 0, missing },
    ],
    problems: missing.map(({ from }) => `deep-0: the segment at offset ${from} is missing.`),
  };
  return planText(summary);
}

test("the report of a small cluster lists all partitions and problems", () => {
  assert.match(textOf(2, 1), /wide-1 .*deep-0 .*Missing: 10 offsets in 1 of 3 partitions\.\n.*at offset 10 /s);
  assert.doesNotMatch(textOf(2, 1), /--json/);
  assert.match(textOf(2, 0), /No partition has missing offsets/);
});

test("the report of a large cluster shows only the losses, and fits on a screen", () => {
  const text = textOf(200, 100);
  assert.match(text, /deep-0 +offsets 0 to 4999 +offsets 10 to 1009 +missing or damaged/);
  assert.match(text, /Missing: 1,?000 offsets in 1 of 201 partitions\. --json also lists the 200 complete ones/);
  assert.match(text, /--json lists 80 more problems/);
  assert.ok(text.split("\n").length < 40, text);
});
