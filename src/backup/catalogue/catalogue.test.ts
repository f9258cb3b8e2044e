import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../core/base/random.ts";
import { type Catalogue, liveIn, merged, nextIdIn } from "./catalogue.ts";

function drawFact(random: SeededRandom): Partial<Catalogue> {
  const [id, last] = [random.between(1, 8), random.between(1, 50)];
  const generations = [{ generation: `g${String(random.below(3)).repeat(16)}`, number: 1 }];
  const chain = { base: id, baseToken: "", first: 1, last, generations, spans: [], hold: null };
  return random.pick<Partial<Catalogue>>([
    { backups: [{ id, takenAt: id * 1000, after: "" }] },
    { backups: [{ id, chain }] },
    { backups: [{ id, removedAt: last }], removed: [{ first: id, last: id, from: id * 1000, to: id * 1000 + last }] },
  ]);
}

test("facts give the same catalogue in any order and however often they arrive, and no removal is undone", () => {
  for (let seed = 1; seed <= 300; seed++) {
    const random = new SeededRandom(seed);
    const facts = Array.from({ length: 12 }, () => drawFact(random));
    const whole = merged(...facts);
    const stepwise = random
      .shuffle([...facts, ...facts])
      .reduce<Catalogue>((known, fact) => merged(known, fact), merged());
    assert.deepEqual(stepwise, whole, `seed ${seed}`);
    const ids = facts.flatMap(({ backups = [] }) => backups.map(({ id }) => id));
    const removed = facts.flatMap(({ removed = [] }) => removed.map(({ first }) => first));
    assert.deepEqual(new Set(liveIn(whole).map(({ id }) => id)), new Set(ids).difference(new Set(removed)));
    assert.equal(nextIdIn(whole), Math.max(...ids) + 1);
  }
});
