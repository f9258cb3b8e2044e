import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../core/base/random.ts";
import type { Repository } from "../repository.ts";
import { keyOfRound } from "../rounds/round.ts";
import { RoundStore } from "../rounds/round-store.ts";
import type { BackupStore } from "../store.ts";
import { Ending } from "./ending.ts";

/** Lets nodes agree, while their requests take effect in a random order. Some nodes die, and one comes late. */
async function decisions(seed: number, proposals: readonly number[]): Promise<number[]> {
  const random = new SeededRandom(seed);
  const names = new Set<string>();
  const waiting: (() => void)[] = [];
  const turn = (): Promise<void> => new Promise((resolve) => waiting.push(resolve));
  const store: Pick<BackupStore, "put" | "list"> = {
    put: (name) => turn().then(() => void names.add(name)),
    list: () => turn().then(() => new Map([...names].map((name) => [name, 0]))),
  };
  const ending = new Ending(new RoundStore({ store } as Repository), true);
  const decided: number[] = [];
  for (const [group, mayDie] of [[proposals, true] as const, [[1], false] as const]) {
    for (const proposal of group)
      void ending.agree(keyOfRound({ generation: "", number: proposal })).then((key) => decided.push(Number(key)));
    while (waiting.length > 0) {
      const [next] = waiting.splice(random.below(waiting.length), 1);
      if (!mayDie || random.below(30) > 0) next();
      await new Promise(setImmediate);
    }
  }
  return decided;
}

test("nodes agree on one of their moments without conditional writes, in any order of their requests", async () => {
  const outcomes = new Set<number>();
  for (let seed = 1; seed <= 500; seed++) {
    const [round, ...others] = new Set(await decisions(seed, [7, 8, 9, 9]));
    assert.deepEqual(others, [], `seed ${seed}`);
    outcomes.add(round);
  }
  assert.deepEqual([...outcomes].filter((round) => round !== 1).sort(), [7, 8, 9]);
});
