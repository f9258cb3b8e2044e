import assert from "node:assert/strict";
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { test } from "node:test";
import type { PlacedRecord } from "../../admin/records/key-placement.ts";
import { SeededRandom } from "../../core/base/random.ts";
import { RecordSpool } from "./record-spool.ts";

function randomRecords(random: SeededRandom): PlacedRecord[] {
  const bytes = (): Uint8Array => Uint8Array.from({ length: random.pick([0, 1, 70]) }, () => random.below(256));
  const nullable = (): Uint8Array | null => (random.chance(0.3) ? null : bytes());
  return Array.from({ length: random.between(1, 5) }, () => ({
    key: nullable(),
    value: nullable(),
    headers: Array.from({ length: random.below(3) }, () => ({ key: bytes(), value: nullable() })),
    timestamp: random.pick([undefined, 0, Number.MAX_SAFE_INTEGER]),
    partition: random.pick([undefined, 0, 700]),
  }));
}

test("records come back whole and in order, and their file has no name", (t) => {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-spool-"));
  t.after(() => rmSync(folder, { recursive: true }));
  for (let seed = 1; seed <= 10; seed++) {
    const random = new SeededRandom(seed);
    const spool = new RecordSpool(random.pick([0, 500]), folder, random.pick([0, 1000, 100_000]));
    const batches = Array.from({ length: 12 }, () => randomRecords(random));
    for (const batch of batches) spool.add(batch);
    // Windows may list the name until the file is closed.
    if (process.platform !== "win32") assert.deepEqual(readdirSync(folder), []);
    assert.deepEqual([...spool.batches()].flat(), batches.flat(), `seed ${seed}`);
    spool.close();
  }
  assert.deepEqual(readdirSync(folder), []);
});

test("without a usable folder, the spool reports that it lacks records", () => {
  const spool = new RecordSpool(0, join(import.meta.filename, "missing"), 0);
  spool.add(randomRecords(new SeededRandom(1)));
  assert.equal(spool.isComplete, false);
});
