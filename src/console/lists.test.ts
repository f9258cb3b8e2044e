import assert from "node:assert/strict";
import { test } from "node:test";
import { HIDDEN_LAG_REFRESH_MS, LAG_REFRESH_MS, MAX_GROUPS_PER_ROUND, nextRound } from "./lag-rounds.ts";
import { nextSort, sortRows } from "./sort.ts";

function groups(from: number, to: number): { group: string }[] {
  return Array.from({ length: to - from }, (_, index) => ({ group: `g${from + index}` }));
}

test("the lag of a visible group is requested only when it is missing or out of date", () => {
  const visible = groups(0, 3);
  const none: { group: string }[] = [];
  assert.deepEqual(nextRound(10_000, new Map(), visible, none), visible);
  const requestedAt = new Map([
    ["g0", 9_000],
    ["g1", 9_000 - LAG_REFRESH_MS],
  ]);
  assert.deepEqual(
    nextRound(10_000, requestedAt, visible, none).map(({ group }) => group),
    ["g2", "g1"],
  );
});

test("the lag of every visible group is eventually requested, despite the limit per round", () => {
  const visible = groups(0, 100);
  const requestedAt = new Map<string, number>();
  let now = 10_000;
  for (let round = 0; round < 3; round++) {
    const wanted = nextRound(now, requestedAt, visible, []);
    assert.ok(wanted.length <= MAX_GROUPS_PER_ROUND);
    for (const { group } of wanted) requestedAt.set(group, now);
    now++;
  }
  assert.equal(requestedAt.size, 100);
  assert.deepEqual(nextRound(now, requestedAt, visible, []), []);
});

test("visible groups take priority over hidden groups when lag is refreshed", () => {
  const visible = groups(0, 10);
  const all = groups(0, 200);
  const requestedAt = new Map<string, number>();
  let now = 100_000;
  for (let round = 0; round < 7; round++) {
    const wanted = nextRound(now, requestedAt, visible, all).map(({ group }) => group);
    assert.equal(new Set(wanted).size, wanted.length);
    for (const { group } of visible) assert.ok(wanted.includes(group));
    assert.ok(wanted.slice(10).every((group) => !requestedAt.has(group)));
    for (const group of wanted) requestedAt.set(group, now);
    now += LAG_REFRESH_MS;
  }
  assert.equal(requestedAt.size, 200);
  assert.deepEqual(nextRound(now, requestedAt, visible, all), visible);
  assert.equal(nextRound(now + HIDDEN_LAG_REFRESH_MS, requestedAt, visible, all).length, MAX_GROUPS_PER_ROUND);
});

test("sorting is stable and puts unknown values last in both directions", () => {
  const rows = [
    { name: "a", lag: 5 },
    { name: "b", lag: null },
    { name: "c", lag: 70 },
    { name: "d", lag: 5 },
  ];
  const names = (isDescending: boolean) =>
    sortRows(rows, ({ lag }) => lag, isDescending)
      .map(({ name }) => name)
      .join("");
  assert.equal(names(false), "adcb");
  assert.equal(names(true), "cadb");
});

test("clicks on a column header cycle through sorted, reversed and original order", () => {
  assert.equal(nextSort(undefined, "lag", true), "-lag");
  assert.equal(nextSort("-lag", "lag", true), "lag");
  assert.equal(nextSort("lag", "lag", true), undefined);
  assert.equal(nextSort("-lag", "group", false), "group");
});
