import assert from "node:assert/strict";
import { test } from "node:test";
import { HEAP_PARTS } from "../../src/core/config/memory/budget.ts";
import { ENTRY_BYTES, STATE_KINDS, STATE_RULES } from "../../src/core/config/memory/state-kinds.ts";
import { read } from "./source.ts";

/** Returns the cells of the table below a heading of the guide. */
function rowsOf(heading: string): string[][] {
  const section = read("docs/guide/state.md").split(`## ${heading}\n`)[1].split("\n## ")[0];
  return (section.match(/^\| `.*/gm) ?? []).map((line) =>
    line
      .replaceAll("`", "")
      .split(/ ?\| ?/)
      .slice(1),
  );
}

test("the guide has the size of every entry that accumulates", () => {
  assert.deepEqual(
    rowsOf("What counts").map((row) => row.slice(0, 3)),
    STATE_KINDS.flatMap((kind) =>
      STATE_RULES[kind].entries.map((entry) => [kind, entry, ENTRY_BYTES[entry].toLocaleString("en")]),
    ),
  );
});

test("the guide has the command that each finding names", () => {
  const advice = new Map(rowsOf("At a limit").map((row) => [row[0], row[3]]));
  for (const kind of STATE_KINDS) assert.ok(advice.get(kind)?.startsWith(STATE_RULES[kind].cleanUp), kind);
});

test("the guide has the size of every part of the heap", () => {
  assert.deepEqual(
    rowsOf("What is evicted instead").map((row) => row.slice(0, 3)),
    Object.entries(HEAP_PARTS).map(([part, { percent, maxMib }]) => [
      part,
      `${percent}%`,
      Number.isFinite(maxMib) ? String(maxMib) : "",
    ]),
  );
});
