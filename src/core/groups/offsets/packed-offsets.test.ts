import assert from "node:assert/strict";
import { test } from "node:test";
import { PackedOffsets } from "./packed-offsets.ts";
import type { CommittedOffset } from "./table.ts";

test("packed offsets behave like a sorted map, and give back all their memory", () => {
  const packed = new PackedOffsets();
  const model = new Map<number, CommittedOffset>();
  for (let step = 0, random = 1; step < 3000; step++) {
    random = (random * 48271) % 2147483647;
    const partition = random % 499;
    const times = { commitTimestampMs: 1.8e12 + step, expireTimestampMs: random };
    const texts = { metadata: "m".repeat(step % 40), topicId: `id${step % 3}` };
    const value = { recordOffset: step, offset: 2 ** 53 - 1 - step, leaderEpoch: step % 7, ...times, ...texts };
    if (step % 4 === 0) assert.equal(packed.delete(partition), model.delete(partition));
    else {
      for (const each of [packed, model]) each.set(partition, value);
      assert.deepEqual(packed.latest(), value);
    }
    assert.deepEqual(packed.get(partition), model.get(partition));
  }
  assert.deepEqual(
    [...packed],
    [...model].sort(([a], [b]) => a - b),
  );
  for (const partition of model.keys()) packed.delete(partition);
  assert.equal(packed.heapBytes, new PackedOffsets().heapBytes);
});
