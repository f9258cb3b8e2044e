import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../core/base/random.ts";
import { spreadReplicas } from "./reassignments.ts";

const at = (partition: number, ...replicas: number[]) => ({ partition, replicas });

test("the replicas of a balanced topic do not move", () => {
  const partitions = [at(0, 1, 2, 3), at(1, 2, 3, 1), at(2, 3, 1, 2)];
  assert.deepEqual(spreadReplicas(partitions, [1, 2, 3], null), partitions);
});

test("a new broker gets its share of replicas, and a removed broker is left with none", () => {
  const partitions = [at(0, 1, 2), at(1, 2, 1), at(2, 1, 2), at(3, 2, 1)];
  const grown = spreadReplicas(partitions, [1, 2, 3, 4], null).flatMap(({ replicas }) => replicas);
  assert.deepEqual(
    [1, 2, 3, 4].map((id) => grown.filter((each) => each === id).length),
    [2, 2, 2, 2],
  );
  assert.ok(spreadReplicas(partitions, [2, 3], null).every(({ replicas }) => !replicas.includes(1)));
});

test("the replication factor can change, but cannot exceed the number of brokers", () => {
  assert.deepEqual(spreadReplicas([at(0, 1)], [1, 2, 3], 3)[0].replicas.length, 3);
  assert.throws(() => spreadReplicas([at(0, 1)], [1, 2], 3), {
    message: "3 replicas need at least 3 brokers, but only 2 were given.",
  });
});

test("replicas are spread evenly over the given brokers, and no broker has two replicas of a partition", () => {
  for (let seed = 1; seed <= 300; seed++) {
    const random = new SeededRandom(seed);
    const all = [1, 2, 3, 4, 5, 6, 7];
    const factor = 1 + random.below(3);
    const some = (count: number): number[] => {
      const left = [...all];
      return Array.from({ length: count }, () => left.splice(random.below(left.length), 1)[0]);
    };
    const partitions = Array.from({ length: 1 + random.below(30) }, (_, partition) => at(partition, ...some(factor)));
    const brokers = some(factor + random.below(all.length - factor + 1));
    const placed = spreadReplicas(partitions, brokers, null);
    const counts = new Map(brokers.map((id) => [id, 0]));
    for (const { replicas } of placed) {
      assert.equal(new Set(replicas).size, factor, `seed ${seed}`);
      for (const id of replicas) counts.set(id, (counts.get(id) as number) + 1);
    }
    assert.deepEqual([...counts.keys()], brokers, `seed ${seed}`);
    const share = Math.ceil((partitions.length * factor) / brokers.length);
    assert.ok(Math.max(...counts.values()) <= share + 1, `seed ${seed}: ${[...counts.values()]}`);
  }
});
