import assert from "node:assert/strict";
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { after, test } from "node:test";
import { sampleSize } from "../support/variants.ts";
import { type Answers, readDirectory, saveDirectories } from "./killed-kafka/directories.ts";

// HOLDFAST_KILLED_KAFKA names a folder that keeps the directories and Apache Kafka's answers. A later
// run compares the same directories again, without Java.

const kept = process.env.HOLDFAST_KILLED_KAFKA;
const folder = kept ?? mkdtempSync(join(tmpdir(), "holdfast-killed-kafka-"));
const paths = Array.from({ length: sampleSize(2, 30) }, (_, index) => join(folder, String(index + 1)));
const skip = process.platform !== "linux" && "the test reads the threads' states from /proc";
let saving: Promise<void> | null = null;

after(() => {
  if (kept === undefined) rmSync(folder, { recursive: true, force: true });
});

async function answersOfKafka(path: string): Promise<Answers> {
  if (!existsSync(path)) {
    mkdirSync(folder, { recursive: true });
    saving ??= saveDirectories(paths.filter((each) => !existsSync(each)));
    await saving;
  }
  if (!existsSync(`${path}.json`)) writeFileSync(`${path}.json`, JSON.stringify(await readDirectory(path, "kafka")));
  return JSON.parse(readFileSync(`${path}.json`, "utf8")) as Answers;
}

for (const [index, path] of paths.entries())
  test(`Holdfast serves what Apache Kafka serves from directory ${index + 1} of a killed broker`, {
    skip,
  }, async (t) => {
    const expected = await answersOfKafka(path);
    const actual = await readDirectory(path, "holdfast");
    const unknown = Object.keys(actual).filter((subject) => !(subject in expected));
    if (unknown.length > 0) t.diagnostic(`Apache Kafka skipped markers, so not compared: ${unknown.join("; ")}`);
    for (const [subject, lines] of Object.entries(expected)) {
      const found = actual[subject];
      assert.ok(lines.length > 0, `Apache Kafka has no ${subject}`);
      const at = [...lines, undefined].findIndex((line, i) => line !== found[i]);
      assert.equal(at, -1, `${subject}: ${found.length} for ${lines.length}, and "${found[at]}" for "${lines[at]}"`);
    }
  });
