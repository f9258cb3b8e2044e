import assert from "node:assert/strict";
import { test } from "node:test";
import { INVARIANTS } from "../../src/sim/checkers/invariants.ts";
import { filesBelow, read } from "./source.ts";

const PAGE = read("docs/development/replication.md").replace(/\s+/g, " ");

test("the map has each folder, and its size within a fifth", () => {
  for (const parent of ["src/", "src/core/"]) {
    const lines = new Map<string, number>();
    for (const path of filesBelow(parent, /(?<!\.test(\.support)?)\.tsx?$/)) {
      const [folder, inner] = path.slice(parent.length).split("/");
      if (inner !== undefined) lines.set(folder, (lines.get(folder) ?? 0) + read(path).split("\n").length);
    }
    const [table] = read("docs/architecture.md").split(`| folder of \`${parent}\``)[1].split("\n\n");
    for (const [, cell, stated] of table.matchAll(/^\| (`.*?`) \| ([\d,]+) \|/gm)) {
      const folders = cell.replaceAll("`", "").split(", ");
      const actual = folders.reduce((sum, folder) => sum + (lines.get(folder) ?? 0), 0);
      assert.ok(Math.abs(Number(stated.replace(",", "")) - actual) <= actual / 5, `${parent}${cell}: ${actual} lines`);
      for (const folder of folders) lines.delete(folder);
    }
    assert.deepEqual([...lines.keys()], []);
  }
});

test("the rules, tests and invariants that the page on replication names exist", () => {
  const pairs = [...PAGE.matchAll(/- Rule: `(\w+)` in `(\S+)` - Test: ("[^"]+") in `(\S+)`/g)];
  assert.equal(pairs.length, PAGE.split("- **").length - 1, "each rule has a file and a test");
  for (const [, rule, file, title, testFile] of pairs) {
    assert.match(
      read(file),
      new RegExp(`^(export function|function|  private| ) ${rule}[(<]`, "m"),
      `${rule} in ${file}`,
    );
    assert.ok(read(testFile).includes(`test(${title}`), `${title} in ${testFile}`);
  }
  const numbers = [...PAGE.matchAll(/\*\*Invariants? (\d+)(?: and (\d+))?:/g)].flatMap(([, a, b]) => [a, b ?? a]);
  assert.ok(numbers.length > 0 && numbers.every((number) => INVARIANTS.has(Number(number))), numbers.join());
});

test("the page on replication leads through at most 25 files in at most 2,500 words", () => {
  assert.ok(new Set(PAGE.match(/\b(src|test)\/[\w./-]+\.ts\b/g)).size <= 25);
  assert.ok(PAGE.split(" ").length <= 2500);
});
