import assert from "node:assert/strict";
import { test } from "node:test";
import { keepMatches } from "./record-search.ts";
import type { Message } from "./shapes.ts";

function record(offset: number, text: string, cut = false): Message {
  const value = { bytes: text.length, text, hex: null, cut, decoded: null };
  return { partition: 0, offset, timestamp: 0, key: null, value, headers: [], crc: 0 };
}

test("a search response keeps matching and truncated records, and the offset at which to continue", () => {
  const records = [record(0, "Green tea"), record(1, "coffee"), record(2, "coffee", true)];
  assert.deepEqual(keepMatches({ records, next: 3 }, "GREEN"), { records: [records[0], records[2]], next: 3 });
});
