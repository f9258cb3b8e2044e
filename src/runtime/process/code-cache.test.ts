import assert from "node:assert/strict";
import { mkdtempSync, readFileSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, before, test } from "node:test";
import { CachedScript } from "./code-cache.ts";

let directory: string;
before(() => {
  directory = mkdtempSync(join(tmpdir(), "holdfast-code-"));
});
after(() => rmSync(directory, { recursive: true }));

/** Runs a script that returns a function. Returns that function's result, and whether its code was cached. */
function run(name: string, text: string): { value: unknown; isCached: boolean } {
  const script = new CachedScript(join(directory, name), Buffer.from(`\n${text}`));
  const value = (script.run() as () => unknown)();
  script.save();
  return { value, isCached: script.isCached };
}

test("a script runs from cached code until it changes", () => {
  assert.deepEqual(run("stale", "() => 1"), { value: 1, isCached: false });
  assert.deepEqual(run("stale", "() => 1"), { value: 1, isCached: true });
  // V8 alone would run the stale code, because the new source has the same length.
  assert.deepEqual(run("stale", "() => 2"), { value: 2, isCached: false });
  assert.deepEqual(run("stale", "() => 2"), { value: 2, isCached: true });
});

test("a damaged, truncated or foreign cache is replaced", () => {
  run("other", "() => 4");
  run("damaged", "() => 3");
  const file = join(directory, "damaged.code");
  const intact = readFileSync(file);
  const flipped = [0, 10, intact.length - 9].map((at) => intact.map((byte, index) => (index === at ? byte ^ 1 : byte)));
  const truncated = [0, 3, 4, intact.length - 1].map((length) => intact.subarray(0, length));
  for (const bytes of [...flipped, ...truncated, Buffer.alloc(4), readFileSync(join(directory, "other.code"))]) {
    writeFileSync(file, bytes);
    assert.deepEqual(run("damaged", "() => 3"), { value: 3, isCached: false });
    assert.deepEqual(run("damaged", "() => 3"), { value: 3, isCached: true });
  }
});

test("a valid cache is not written again", () => {
  const fileAfterRun = (): number => {
    run("once", "() => 5");
    return statSync(join(directory, "once.code")).ino;
  };
  assert.equal(fileAfterRun(), fileAfterRun());
});

test("positions in stack traces match the script's file", () => {
  const position = `${join(directory, "throws")}:1:15`;
  assert.throws(
    () => run("throws", "() => { throw new Error('no') }"),
    (error: Error) => error.stack?.includes(position) === true,
  );
});
