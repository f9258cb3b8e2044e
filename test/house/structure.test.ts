import assert from "node:assert/strict";
import { posix } from "node:path";
import { test } from "node:test";
import { filesBelow, importsOf, read } from "./source.ts";

const MAX_FOLDER_FILES = 30;
const MAX_CYCLE_FILES = 5;
const ONE_FILE_PER_API = ["src/core/protocol/messages", "src/core/server/handlers"];

const sources = new Set(filesBelow("src", /\.tsx?$/).filter((path) => !path.includes(".test.")));

function importedSources(path: string): string[] {
  return importsOf(read(path))
    .filter((target) => target.startsWith("."))
    .map((target) => posix.join(posix.dirname(path), target))
    .filter((each) => sources.has(each));
}

test(`no folder has more than ${MAX_FOLDER_FILES} source files, unless it has one for each API`, () => {
  const counts = new Map<string, number>();
  for (const folder of [...sources].map(posix.dirname)) counts.set(folder, (counts.get(folder) ?? 0) + 1);
  const large = [...counts].filter(([folder, count]) => count > MAX_FOLDER_FILES && !ONE_FILE_PER_API.includes(folder));
  assert.deepEqual(large, []);
});

test(`no import cycle has more than ${MAX_CYCLE_FILES} files, counting type imports and lazy imports`, () => {
  const imports = new Map([...sources].map((path) => [path, importedSources(path)]));
  const reachable = new Map([...sources].map((path) => [path, new Set([path])]));
  for (const found of reachable.values())
    for (const path of found) for (const target of imports.get(path) ?? []) found.add(target);
  const cycles = [...reachable].map(([path, found]) => [...found].filter((each) => reachable.get(each)?.has(path)));
  const large = cycles.filter(({ length }) => length > MAX_CYCLE_FILES).map((cycle) => cycle.sort().join(" "));
  assert.deepEqual([...new Set(large)], []);
});
