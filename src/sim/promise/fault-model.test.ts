import assert from "node:assert/strict";
import { test } from "node:test";
import { productionParts } from "../broker.ts";
import { type Scenario, scenarioWithoutMoves } from "../scenario.ts";
import { World } from "../world.ts";
import { mayChangeVoter, mayDamage, mayDie, mayLowerMinimum } from "./fault-model.ts";

function worldWith(changes: Partial<Scenario> = {}): World {
  return new World({ ...scenarioWithoutMoves(1), restore: undefined, ...changes }, productionParts(), false);
}

const damageable = (world: World): number[] => world.nodes.filter((node) => mayDamage(world, node)).map(({ id }) => id);

test("any one of three nodes may be damaged, but no second one", () => {
  const world = worldWith();
  assert.deepEqual(damageable(world), [1, 2, 3]);
  world.nodes[1].damaged = true;
  assert.deepEqual(damageable(world), [2]);
  assert.ok(!mayDie(world, world.nodes[0]));
  assert.ok(!mayLowerMinimum(world));
});

test("while one of three voters has yet to join, only that one may be damaged or die", () => {
  const world = worldWith();
  world.checker.states[1].hasYetToJoin = true;
  assert.deepEqual(damageable(world), [2]);
  assert.ok(!mayDie(world, world.nodes[2]));
});

test("a removal that may still happen protects the two remaining voters, but not four of five", () => {
  const [three, five] = [worldWith(), worldWith({ nodeCount: 5 })];
  for (const { requested } of [three, five]) requested.voterChanges.set(3, "remove");
  assert.deepEqual(damageable(three), [3]);
  assert.deepEqual(damageable(five), [1, 2, 3, 4, 5]);
});

test("while one of three voters is damaged, an operator may replace only that one", () => {
  const world = worldWith();
  world.nodes[0].damaged = true;
  assert.deepEqual(
    [1, 2, 3].filter((id) => mayChangeVoter(world, id)),
    [1],
  );
});

test("beside a single voter, only a node that cannot become the second one may be damaged", () => {
  const growth = { atMs: 0, hasAutoJoin: false, isFirstUnaware: false };
  assert.deepEqual(damageable(worldWith({ growth })), [2, 3]);
  assert.deepEqual(damageable(worldWith({ growth: { ...growth, hasAutoJoin: true } })), []);
});

test("a loss waits for the restore", () => {
  const world = worldWith({ restore: { takenAtMs: 100, atMs: 200 } });
  assert.deepEqual(damageable(world), []);
  assert.equal(world.counters.get("loss not covered: a restore is still to come"), 3);
});
