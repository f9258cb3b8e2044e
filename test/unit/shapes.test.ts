import assert from "node:assert/strict";
import { test } from "node:test";
import { CHOICES, SHAPES, type Shape } from "../support/shapes.ts";

test("the shapes contain every pair of values", () => {
  const names = Object.keys(CHOICES) as (keyof Shape)[];
  for (const [index, a] of names.entries()) {
    for (const b of names.slice(0, index)) {
      const pairs = new Set(SHAPES.map((shape) => `${shape[a]} ${shape[b]}`));
      assert.equal(pairs.size, CHOICES[a].length * CHOICES[b].length, `${a} and ${b}`);
    }
  }
});
