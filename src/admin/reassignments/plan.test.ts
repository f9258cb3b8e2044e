import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../../core/base/random.ts";
import { nameOf } from "../../core/base/topic-partition.ts";
import { addedBy } from "./execution.ts";
import { type Move, type PlanBroker, type PlanPartition, planBalance, planDrain } from "./plan.ts";

const idsUpTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1);
const brokersIn = (ids: readonly number[], racks: number): PlanBroker[] =>
  ids.map((id) => ({ id, rack: racks === 1 ? null : `r${id % racks}` }));
const load = (partitions: readonly PlanPartition[], id: number): number =>
  partitions.filter(({ replicas }) => replicas.includes(id)).length;

function applied(partitions: readonly PlanPartition[], moves: readonly Move[]): PlanPartition[] {
  for (const { before, after } of moves) assert.equal(new Set(after).size, before.length);
  const replicas = new Map(moves.map((move) => [nameOf(move), move.after]));
  return partitions.map((each) => ({ ...each, replicas: replicas.get(nameOf(each)) ?? each.replicas }));
}

function onThree(topic: string, count: number): PlanPartition[] {
  return idsUpTo(count).map((partition) => ({
    topic,
    partition,
    replicas: [0, 1, 2].map((i) => ((partition + i) % 3) + 1),
  }));
}

/** Calls `check` with random assignments, in which some brokers may be empty. */
function forRandomClusters(check: (partitions: PlanPartition[], ids: number[], random: SeededRandom) => void): void {
  for (let seed = 1; seed <= 100; seed++) {
    const random = new SeededRandom(seed).fork();
    const ids = idsUpTo(random.between(4, 8));
    const used = random.between(3, ids.length);
    const partitions = idsUpTo(random.below(60)).map((partition) => {
      const free = idsUpTo(used);
      const replicas = idsUpTo(random.between(1, 3)).map(() => free.splice(random.below(free.length), 1)[0]);
      return { topic: `t${random.below(4)}`, partition, replicas };
    });
    check(partitions, ids, random);
  }
}

test("a fourth broker gets a quarter of the leaders, and of each topic to within one replica", () => {
  const partitions = [...onThree("__consumer_offsets", 48), ...onThree("orders", 12), ...onThree("tiny", 4)];
  const after = applied(partitions, planBalance(partitions, brokersIn(idsUpTo(4), 1), idsUpTo(4)));
  for (const id of idsUpTo(4)) {
    for (const topic of [after.slice(0, 48), after.slice(48, 60), after.slice(60)])
      assert.ok(Math.abs(load(topic, id) - (topic.length * 3) / 4) <= 1);
    assert.equal(after.filter(({ replicas }) => replicas[0] === id).length, 16);
  }
});

test("a new broker in one of three racks relieves only that rack", () => {
  const partitions = onThree("orders", 12);
  const after = applied(partitions, planBalance(partitions, brokersIn(idsUpTo(4), 3), idsUpTo(4)));
  assert.deepEqual(
    idsUpTo(4).map((id) => load(after, id)),
    [6, 12, 12, 6],
  );
});

test("without racks, balancing evens out the replicas with the fewest possible copies", () => {
  forRandomClusters((partitions, ids) => {
    const moves = planBalance(partitions, brokersIn(ids, 1), ids);
    const [before, after] = [partitions, applied(partitions, moves)].map((all) =>
      ids.map((id) => load(all, id)).sort((a, b) => a - b),
    );
    assert.ok(Math.max(...after) - after[0] <= 1);
    assert.equal(
      moves.flatMap(addedBy).length,
      after.reduce((sum, count, at) => sum + Math.max(0, count - before[at]), 0),
    );
  });
});

test("balancing spreads each partition over the racks, and a second plan is empty", () => {
  forRandomClusters((partitions, ids, random) => {
    const racks = random.between(1, 4);
    const after = applied(partitions, planBalance(partitions, brokersIn(ids, racks), ids));
    for (const { replicas } of after)
      assert.equal(new Set(replicas.map((id) => id % racks)).size, Math.min(racks, replicas.length));
    assert.deepEqual(planBalance(after, brokersIn(ids, racks), ids), []);
  });
});

test("a drain copies only the broker's replicas, and no partition loses a rack", () => {
  forRandomClusters((partitions, ids, random) => {
    const racks = random.between(1, 3);
    const moves = planDrain(partitions, brokersIn(ids, racks), ids, 1);
    assert.equal(load(applied(partitions, moves), 1), 0);
    assert.equal(moves.flatMap(addedBy).length, load(partitions, 1));
    const racksOf = (replicas: readonly number[]): number => new Set(replicas.map((id) => id % racks)).size;
    for (const { before, after } of moves) assert.ok(racksOf(after) >= racksOf(before));
  });
});
