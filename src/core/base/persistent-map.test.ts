import assert from "node:assert/strict";
import { test } from "node:test";
import { PersistentMap } from "./persistent-map.ts";
import { SeededRandom } from "./random.ts";

test("every version of a persistent map keeps matching a Map with the same changes", () => {
  for (let seed = 1; seed <= 20; seed++) {
    const random = new SeededRandom(seed);
    const bound = [5, 40, 3000][seed % 3];
    let map = PersistentMap.empty<string, number>();
    const model = new Map<string, number>();
    let kept = map;
    let keptModel = new Map<string, number>();
    for (let i = 0; i < 3000; i++) {
      const key = `key-${random.below(bound)}`;
      if (random.chance(0.4)) {
        map = map.delete(key);
        model.delete(key);
      } else {
        map = map.set(key, i);
        model.set(key, i);
      }
      if (i === 1500) {
        kept = map;
        keptModel = new Map(model);
      }
    }
    assert.equal(map.size, model.size);
    assert.deepEqual(new Map(map), model);
    assert.equal(kept.size, keptModel.size);
    assert.deepEqual(new Map(kept), keptModel);
  }
});

test("positive and negative numbers can be keys", () => {
  const ids = Array.from({ length: 500 }, (_, i) => i * 7 - 300);
  const forwards = PersistentMap.of(ids.map((id) => [id, `v${id}`] as const));
  const backwards = PersistentMap.of(ids.toReversed().map((id) => [id, `v${id}`] as const));
  for (const id of ids) assert.equal(forwards.get(id), `v${id}`);
  assert.deepEqual(new Set(forwards.keys()), new Set(backwards.keys()));
  assert.equal(forwards.has(2), false);
  assert.equal([...forwards.values()].length, 500);
});

test("setting an equal value or deleting a missing key returns the same map", () => {
  const map = PersistentMap.of<string, number>([["a", 1]]);
  assert.equal(map.set("a", 1), map);
  assert.equal(map.delete("b"), map);
  assert.equal(map.delete("a"), PersistentMap.empty());
});

test("keys with colliding hashes remain distinct", () => {
  // The two words in each pair have the same 32-bit hash under FNV-1a, which the map uses.
  const pairs = ["costarring", "liquid", "declinate", "macallums", "altarage", "zinke"];
  const map = PersistentMap.of(pairs.map((key, i) => [key, i] as const));
  assert.equal(map.size, pairs.length);
  for (let i = 0; i < pairs.length; i++) assert.equal(map.get(pairs[i]), i);
  assert.equal(map.delete("liquid").get("costarring"), 0);
});
