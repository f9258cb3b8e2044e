import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { runCached } from "./code-cache.js";

let directory: string;
let path: string;
before(() => {
  directory = mkdtempSync(join(tmpdir(), "holdfast-code-"));
  path = join(directory, "program.cjs");
});
after(() => rmSync(directory, { recursive: true }));

/** Runs the program. Returns its result and whether it ran from cached code. */
function run(): { value: number; isCached: boolean } {
  const program = runCached<{ value(): number }>(path);
  const value = program.exports.value();
  program.save();
  return { value, isCached: program.isCached };
}

test("a program runs from cached code until the program or the cache changes", () => {
  writeFileSync(path, "exports.value = () => 1;");
  assert.deepEqual(run(), { value: 1, isCached: false });
  assert.deepEqual(run(), { value: 1, isCached: true });

  // V8 alone would run the stale code, because the new source has the same length.
  writeFileSync(path, "exports.value = () => 2;");
  assert.deepEqual(run(), { value: 2, isCached: false });
  assert.deepEqual(run(), { value: 2, isCached: true });

  const saved = join(directory, readdirSync(directory).find((name) => name.endsWith(".code")) as string);
  const damaged = readFileSync(saved);
  damaged[damaged.length - 9] ^= 1;
  writeFileSync(saved, damaged);
  assert.deepEqual(run(), { value: 2, isCached: false });
  assert.deepEqual(run(), { value: 2, isCached: true });
});

test("positions in stack traces match the program's file", () => {
  writeFileSync(path, "exports.value = () => { throw new Error('no') };");
  assert.throws(run, (error: Error) => error.stack?.includes(`${path}:1:31`) === true);
});
