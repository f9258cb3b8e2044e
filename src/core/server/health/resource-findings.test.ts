import assert from "node:assert/strict";
import { test } from "node:test";
import { type ProcessUsage, processFindings } from "./resource-findings.ts";

const MB = 2 ** 20;
const IDLE: ProcessUsage = {
  memory: { used: 400 * MB, limit: 500 * MB },
  files: { used: 500, limit: 1000 },
};

test("a process is reported when it is close to the limit of its memory or its descriptors", () => {
  const found = (usage: Partial<ProcessUsage>, connections = 300): string[] =>
    [...processFindings(2, { ...IDLE, ...usage }, connections)].map(({ cause, message }) => `${cause}: ${message}`);
  assert.deepEqual(found({}), []);
  assert.deepEqual(found({ memory: { used: 460 * MB, limit: 500 * MB } }), [
    "memory-low: Node 2 uses 460 MB of its 500 MB of memory.",
  ]);
  assert.match(found({}, 301).join(), /^descriptors-low: Node 2 has 500 files and 301 connections open/);
});
