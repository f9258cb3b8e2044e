import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../core/base/random.ts";
import type { RecordData } from "../records.ts";
import { packRecords, unpackRecords } from "./packed-records.ts";

function randomRecord(random: SeededRandom): RecordData {
  const bytes = (): Uint8Array | null =>
    random.chance(0.3) ? null : Uint8Array.from({ length: random.below(9) }, () => random.below(256));
  const text = (): string => ["", "a", "\ufeffé🍵"][random.below(3)];
  return {
    ...{ topic: text(), partition: random.below(4) - 1, offset: random.below(2 ** 40), key: bytes(), value: bytes() },
    timestamp: random.chance(0.3) ? -1 : random.below(2 ** 50),
    headerList: Array.from({ length: random.below(3) }, () => ({ key: text(), value: bytes() })),
    decodedValue: random.chance(0.5) ? text() : undefined,
  };
}

test("packed records unpack to the same data, with −1 as the default", () => {
  for (let seed = 0; seed < 200; seed++) {
    const random = new SeededRandom(seed);
    const records = Array.from({ length: random.below(5) }, () => randomRecord(random));
    const expected = records.map(({ partition, timestamp, key, value, headerList }) => ({
      ...{ key, value, headers: headerList },
      partition: partition === -1 ? undefined : partition,
      timestamp: timestamp === -1 ? undefined : timestamp,
    }));
    assert.deepEqual(unpackRecords(packRecords(records)), expected, `seed ${seed}`);
  }
});

test("a truncated record is rejected, and damage causes no other kind of error", () => {
  const invalid = { code: "INVALID_ARGUMENT", message: /^The packed `records\[0\]` / };
  for (let seed = 0; seed < 200; seed++) {
    const random = new SeededRandom(seed);
    const packed = packRecords([randomRecord(random)]);
    assert.throws(() => unpackRecords(packed.subarray(0, 1 + random.below(packed.length - 1))), invalid);
    packed[random.below(packed.length)] = random.below(256);
    try {
      unpackRecords(packed);
    } catch (error) {
      assert.equal((error as { code?: string }).code, invalid.code, `seed ${seed}`);
    }
  }
});
