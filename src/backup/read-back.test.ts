import assert from "node:assert/strict";
import { test } from "node:test";
import { sha256Of, sizeOf } from "../admin/backup/manifest.ts";
import { MIN_READ_BYTES, nextToRead, shareToRead } from "./read-back.ts";

const HOUR_MS = 3_600_000;
const objectNamed = (name: string) => ({ sha256: sha256Of(name), bytes: 4 * 2 ** 20 });

for (const keep of [1, 2, 7, 30]) {
  test(`${keep} backups read every object that they all reuse, and each reads about its share`, () => {
    const lasting = Array.from({ length: 5000 }, (_, at) => objectNamed(`old ${at}`));
    const unread = new Set(lasting);
    for (let night = 0, from = 0.9; night < keep; night++) {
      const passing = Array.from({ length: 500 }, (_, at) => objectNamed(`${night} ${at}`));
      const share = shareToRead({ elapsedMs: 1000, keep, isMetered: false });
      const { objects, to } = nextToRead([...lasting, ...passing], from, share);
      assert.ok(objects.length <= (1.3 * 5500) / keep, `${objects.length}`);
      for (const object of objects) unread.delete(object);
      from = to;
    }
    assert.equal(unread.size, 0);
  });
}

test("a backup reads the minimum if no time has passed, and each object only once", () => {
  const objects = Array.from({ length: 100 }, (_, at) => objectNamed(`${at % 50}`));
  assert.equal(sizeOf(nextToRead(objects, 0, 0).objects), MIN_READ_BYTES);
  assert.equal(nextToRead(objects, 0.5, 1).objects.length, 50);
});

test("a turn takes a week at most, and on S3 a day at least", () => {
  assert.equal(shareToRead({ elapsedMs: HOUR_MS, isMetered: false }), 1 / 168);
  assert.equal(shareToRead({ elapsedMs: HOUR_MS, keepMs: 2 * HOUR_MS, isMetered: false }), 1 / 2);
  assert.equal(shareToRead({ elapsedMs: HOUR_MS, keepMs: 2 * HOUR_MS, isMetered: true }), 1 / 24);
  assert.equal(shareToRead({ elapsedMs: HOUR_MS, keep: 1, isMetered: true }), 1 / 24);
  assert.equal(shareToRead({ elapsedMs: 24 * HOUR_MS, keep: 7, isMetered: true }), 1 / 7);
});
