import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../core/base/random.ts";
import { diffLines } from "./line-diff.ts";

test("a diff shows a changed line as removed and added, and an identical line as unchanged", () => {
  const shown = diffLines("a\nb\nc", "a\nx\nc\nd").map(({ kind, text }) => `${kind} ${text}`);
  assert.deepEqual(shown, ["same a", "removed b", "added x", "same c", "added d"]);
});

test("a diff contains all lines of both texts", () => {
  for (let seed = 1; seed <= 200; seed++) {
    const random = new SeededRandom(seed);
    const text = () => Array.from({ length: random.below(12) }, () => "abc"[random.below(3)]).join("\n");
    const [before, after] = [text(), text()];
    const lines = diffLines(before, after);
    const without = (kind: string) => lines.filter((each) => each.kind !== kind).map((each) => each.text);
    assert.equal(without("added").join("\n"), before, `seed ${seed}`);
    assert.equal(without("removed").join("\n"), after, `seed ${seed}`);
  }
});
