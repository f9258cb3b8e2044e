import assert from "node:assert/strict";
import { test } from "node:test";
import { formatTimestamp, formatTimestampInput } from "./moment.ts";

test("timestamps that are valid dates are shown in the user's time zone", () => {
  const noon = new Date(2026, 11, 17, 12, 30, 5, 7);
  assert.equal(formatTimestamp(noon.getTime()), "2026-12-17 12:30:05.007");
  assert.equal(formatTimestampInput(noon.getTime()), "2026-12-17T12:30");
  for (const outOfRange of [1797531652521813_000, 8.64e15 + 1, -62135596800000 * 1000, Number.NaN]) {
    assert.equal(formatTimestamp(outOfRange), String(outOfRange));
    assert.equal(formatTimestampInput(outOfRange), "");
  }
});
