import assert from "node:assert/strict";
import { test } from "node:test";
import type { OffsetRange } from "../base/offset-ranges.ts";
import { TestCluster } from "../metadata/controller.test.support.ts";
import { type BrokerCopy, catalogue, deletedRange, missingOf } from "./catalogue.ts";
import { missingText } from "./missing.ts";

const cluster = new TestCluster();
for (const id of [1, 2, 3]) cluster.join(id);
const topicId = cluster.createTopicWithReplicas("t", [1, 2], [3, 1]);

function copyOf(fields: Partial<BrokerCopy>): BrokerCopy {
  const identity = { brokerId: 1, topicId, partition: 0, kind: "removed", cause: "", by: "", timeMs: 0 };
  return {
    ...identity,
    from: 0,
    to: 0,
    bytes: 0,
    committedEnd: 0,
    lastEpoch: 0,
    ledEpoch: -1,
    isIntact: true,
    ...fields,
  };
}

function offsetsIn(ranges: readonly OffsetRange[]): number[] {
  return [0, 1, 2].filter((offset) => ranges.some(({ from, to }) => from <= offset && offset < to));
}

/** Returns every way to choose at most one item of each list. */
function choices<T>(lists: readonly (readonly T[])[]): T[][] {
  return lists.reduce<T[][]>(
    (all, list) => all.flatMap((some) => [some, ...list.map((item) => [...some, item])]),
    [[]],
  );
}

test("for all reports of two replicas, each removed offset is either restorable or named as missing", () => {
  /** The broker knows that `[known, to)` was removed, and has `[from, to)`. */
  const reportsOf = (brokerId: number) =>
    choices([
      [0, 1, 2],
      [0, 1, 2, 3],
      [1, 2, 3],
    ])
      .filter(([known, from, to]) => known <= from && from <= to && known < to)
      .flatMap(([known, from, to]) =>
        [true, false].map((isIntact) => ({ known, ...copyOf({ brokerId, from, to, isIntact }) })),
      );
  const other = copyOf({ brokerId: 3, partition: 1, to: 1 });
  for (const reports of choices([reportsOf(1), reportsOf(2)])) {
    const silent = [1, 2].filter((id) => !reports.some(({ brokerId }) => brokerId === id));
    for (const missingBrokers of choices(silent.map((id) => [id]))) {
      const copies = reports.filter(({ from, to }) => from < to);
      const lacking = reports.flatMap((each) =>
        each.known < each.from ? { ...each, from: each.known, to: each.from } : [],
      );
      const entries = catalogue(cluster.image, { copies: [...copies, other], lacking, missingBrokers });
      const input = JSON.stringify({ reports, missingBrokers });
      const [kept, intact] = [offsetsIn(copies), offsetsIn(copies.filter(({ isIntact }) => isIntact))];
      const lost = offsetsIn(lacking).filter((offset) => !kept.includes(offset));
      const isComplete = lost.length === 0 && intact.length === kept.length && missingBrokers.length < 2;
      assert.deepEqual(entries.flatMap(({ partitions }) => offsetsIn([partitions[0]])).sort(), kept, input);
      for (const entry of entries) {
        const [range] = entry.partitions;
        const missing = missingOf(entry).map(({ partition, ranges }) => [
          partition,
          ranges.flatMap((each) => offsetsIn([each])),
        ]);
        assert.deepEqual(missing, isComplete ? [] : [[0, lost]], input);
        assert.deepEqual(offsetsIn(range.sources), offsetsIn([range]), input);
        for (const source of range.sources) {
          const copy = copies.find(({ brokerId }) => brokerId === source.brokerId) as BrokerCopy;
          assert.ok(copy.from <= source.from && source.to <= copy.to, input);
          assert.ok(copy.isIntact || !offsetsIn([source]).some((offset) => intact.includes(offset)), input);
        }
      }
    }
  }
});

test("for all copies of a deleted partition, a complete restore has every committed record", () => {
  // Broker 1 led, and had committed two records. Broker 2 was in sync, and broker 3 was in an older epoch.
  const COMMITTED = 2;
  const copiesOf = (brokerId: number): BrokerCopy[] =>
    choices([[1, 2, 3], brokerId === 1 ? [COMMITTED] : [0, 1, 2], [0, 1]])
      .filter((choice) => choice.length === 3)
      .map(([to, committedEnd, intact]) => {
        const epochs = { ledEpoch: brokerId === 1 ? 5 : -1, lastEpoch: brokerId === 3 ? 4 : 5 };
        return copyOf({ brokerId, kind: "deleted", to, committedEnd, isIntact: intact === 1, ...epochs });
      })
      .filter(({ to, isIntact }) => brokerId === 3 || !isIntact || to >= COMMITTED);
  for (const copies of choices([1, 2, 3].map(copiesOf))) {
    const range = deletedRange({ leaderEpoch: 5, eligible: [1, 2] }, copies);
    const input = JSON.stringify(copies);
    const members = copies.filter(({ brokerId }) => brokerId !== 3);
    assert.equal(
      range.isComplete,
      members.some(({ isIntact }) => isIntact),
      input,
    );
    if (range.isComplete) assert.ok(range.to >= COMMITTED, input);
    if (members.some(({ brokerId, isIntact }) => brokerId === 1 && isIntact)) assert.equal(range.to, COMMITTED, input);
    if (members.length === 0) assert.ok(range.to <= COMMITTED, input);
    else assert.ok(!range.sources.some(({ brokerId }) => brokerId === 3), input);
    assert.deepEqual(offsetsIn(range.sources).slice(0, range.to), offsetsIn([range]), input);
    const lost = members.map(({ committedEnd }) => ({ from: range.to, to: committedEnd }));
    assert.deepEqual(offsetsIn(range.missing), offsetsIn(lost), input);
  }
});

test("the text for many incomplete partitions names ten, and counts the rest", () => {
  const unknown = Array.from({ length: 5000 }, (_, at) => ({ partition: at + 1, ranges: [] }));
  assert.match(
    missingText([{ partition: 0, ranges: [{ from: 3, to: 8 }] }, ...unknown]),
    /^the available copies lack offsets 3–7 of partition 0, and .* partitions 1, .*, 10 and 4990 more is known/,
  );
});
