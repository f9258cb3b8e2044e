import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../core/base/random.ts";
import { parseRate } from "./rate.ts";

test("a rate may have a unit, but not one that could mean bits", () => {
  for (const text of ["1572864", "1536kB", "1.5MB", " 1.5 MiB/s", "1.5m"])
    assert.equal(parseRate(text), 1_572_864, text);
  for (const text of ["", "20", "-1MB", "1,5MB", "20Mb", "20Mbit", "1e6", "9999999999GB"])
    assert.equal(parseRate(text), null, text);
});

test("random text is either rejected or a rate that parses back to itself", () => {
  const random = new SeededRandom(1);
  for (let i = 0; i < 5000; i++) {
    const rate = parseRate(
      Array.from({ length: random.below(7) }, () => random.pick([..."0199. -kMGiB", "/s"])).join(""),
    );
    if (rate !== null) assert.equal(parseRate(String(rate)), rate);
  }
});
