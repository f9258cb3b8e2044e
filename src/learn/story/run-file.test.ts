import assert from "node:assert/strict";
import { test } from "node:test";
import { parseRun, type SavedRun } from "./run-file.ts";
import { BASE, StoryDriver } from "./story.test.support.ts";

// These tests cover input files that are truncated, edited, or not saved runs at all.

function savedRun(): SavedRun {
  const driver = new StoryDriver();
  driver.run();
  driver.replicate();
  driver.process(1, "killed");
  driver.partition("leader", 2, 1, [2], { cause: "broker 1 was fenced" });
  return { format: "holdfast-run", version: 1, topic: "t", partition: 0, base: BASE, events: driver.events };
}

test("a saved run is read back unchanged", () => {
  assert.deepEqual(parseRun(JSON.stringify(savedRun())), JSON.parse(JSON.stringify(savedRun())));
});

test("an unrelated file, an unknown version and a truncated file are each rejected with a reason", () => {
  assert.throws(() => parseRun("{"), /it is not JSON/);
  assert.throws(() => parseRun("[]"), /not a saved run of Holdfast/);
  assert.throws(() => parseRun(JSON.stringify({ ...savedRun(), version: 2 })), /another version/);
  assert.throws(() => parseRun(JSON.stringify({ ...savedRun(), base: null })), /description of its cluster/);
  assert.throws(() => parseRun(JSON.stringify({ ...savedRun(), events: [{ seq: "x" }] })), /events are incomplete/);
  const text = JSON.stringify(savedRun());
  for (let length = 0; length < text.length; length += 7) assert.throws(() => parseRun(text.slice(0, length)), Error);
});

test("a run with a field of the wrong type is either rejected with a reason or shown without throwing", () => {
  const wrongValues = [null, "x", -1, [], {}, [null], true];
  let rejectedCount = 0;
  for (const path of pathsOf(savedRun())) {
    for (const value of wrongValues) {
      const run: unknown = JSON.parse(JSON.stringify(savedRun()));
      replace(run, path, value);
      try {
        parseRun(JSON.stringify(run));
      } catch (error) {
        assert.match(
          String(error),
          /^Error: This (file|saved run|run) /,
          `${path.join(".")} = ${JSON.stringify(value)}`,
        );
        rejectedCount++;
      }
    }
  }
  assert.ok(rejectedCount > 300, `only ${rejectedCount} were rejected`);
});

function pathsOf(value: unknown, path: readonly string[] = []): string[][] {
  if (typeof value !== "object" || value === null) return [[...path]];
  const inside = Object.entries(value).flatMap(([key, each]) => pathsOf(each, [...path, key]));
  return path.length === 0 ? inside : [[...path], ...inside];
}

function replace(root: unknown, path: readonly string[], value: unknown): void {
  let at = root as Record<string, unknown>;
  for (const key of path.slice(0, -1)) at = at[key] as Record<string, unknown>;
  at[path.at(-1) as string] = value;
}
