import assert from "node:assert/strict";
import { test } from "node:test";
import { LeaderEpochs } from "./leader-epochs.ts";

function epochsFrom(...entries: [number, number][]): LeaderEpochs {
  const list = new LeaderEpochs();
  for (const [epoch, start] of entries) list.assign(epoch, start);
  return list;
}

const toPairs = (list: LeaderEpochs): number[][] => list.entries.map((entry) => [entry.epoch, entry.startOffset]);

test("the end offset of an epoch is computed as in Apache Kafka", () => {
  const list = epochsFrom([2, 10], [4, 20], [7, 30]);
  const cases: [number, number, number][] = [
    [7, 7, 99],
    [8, -1, -1],
    [4, 4, 30],
    [5, 4, 30],
    [3, 2, 20],
    [1, 1, 10],
    [-1, -1, -1],
  ];
  for (const [requested, epoch, endOffset] of cases) {
    assert.deepEqual(list.endOffsetFor(requested, 99), { epoch, endOffset }, `epoch ${requested}`);
  }
  assert.deepEqual(new LeaderEpochs().endOffsetFor(0, 5), { epoch: -1, endOffset: -1 });
});

test("an epoch without records is replaced by the next epoch", () => {
  assert.deepEqual(toPairs(epochsFrom([1, 0], [2, 5], [3, 5])), [
    [1, 0],
    [3, 5],
  ]);
  assert.deepEqual(toPairs(epochsFrom([1, 0], [2, 5], [2, 9])), [
    [1, 0],
    [2, 5],
  ]);
  assert.deepEqual(toPairs(epochsFrom([1, 0], [5, 5], [3, 3])), [
    [1, 0],
    [3, 3],
  ]);
});

test("epochs can be truncated from the start or from the end", () => {
  const list = epochsFrom([1, 0], [2, 10], [3, 20]);
  list.truncateFromEnd(20);
  assert.deepEqual(toPairs(list), [
    [1, 0],
    [2, 10],
  ]);
  list.truncateFromStart(15);
  assert.deepEqual(toPairs(list), [[2, 15]]);
  list.truncateFromStart(15);
  assert.deepEqual(toPairs(list), [[2, 15]]);
  list.truncateFromEnd(3);
  assert.deepEqual(toPairs(list), []);
});

test("the epoch of each offset can be looked up", () => {
  const list = epochsFrom([1, 0], [2, 10]);
  assert.equal(list.epochForOffset(9), 1);
  assert.equal(list.epochForOffset(10), 2);
  assert.equal(new LeaderEpochs().epochForOffset(3), -1);
});
