import assert from "node:assert/strict";
import { test } from "node:test";
import { assertExactlyOnceInOrder, type Read, withImplicitOffsets } from "../support/history.ts";

// Tests the history checker that the tests with real processes use.

const PARTITIONS = 2;
const complete: Read[] = Array.from({ length: 6 }, (_, sequence) => ({
  partition: sequence % PARTITIONS,
  offset: sequence >> 1,
  sequence,
}));

function check(read: readonly Read[]): void {
  assertExactlyOnceInOrder(complete, read, complete.length, PARTITIONS);
}

test("a complete history is accepted regardless of the order across partitions", () => {
  check(complete);
  check([...complete].sort((a, b) => a.partition - b.partition || a.offset - b.offset));
});

test("a lost record is detected", () => {
  assert.throws(() => check(complete.filter((each) => each.sequence !== 3)), /lost: 3/);
});

test("a duplicate record is detected", () => {
  assert.throws(() => check([...complete, { partition: 1, offset: 3, sequence: 5 }]), /5 was read twice/);
});

test("a reordered record is detected", () => {
  const swapped = complete.map((each) => ({ ...each }));
  [swapped[0], swapped[2]] = [swapped[2], swapped[0]];
  assert.throws(() => check(swapped), /came after/);
});

test("a record that is not at its acknowledged offset is detected", () => {
  assert.throws(
    () => check(complete.map((each) => (each.sequence === 5 ? { ...each, offset: 7 } : each))),
    /acknowledged/,
  );
});

test("a record in the wrong partition is detected", () => {
  assert.throws(
    () => check(complete.map((each) => (each.sequence === 5 ? { ...each, partition: 0, offset: 9 } : each))),
    /partition/,
  );
});

test("a record without an acknowledgement is detected", () => {
  assert.throws(
    () => assertExactlyOnceInOrder(complete.slice(1), complete, complete.length, PARTITIONS),
    /every record was acknowledged/,
  );
});

test("an acknowledgement without an offset excuses no loss, duplicate or other wrong offset", () => {
  const acknowledged = complete.with(5, { ...complete[5], offset: Number.NaN });
  const judge = (read: readonly Read[]) => () =>
    assertExactlyOnceInOrder(withImplicitOffsets(acknowledged, read), read, complete.length, PARTITIONS);
  assert.doesNotThrow(judge(complete));
  assert.throws(judge(complete.slice(0, 5)), /lost: 5/);
  assert.throws(judge([...complete, { ...complete[5], offset: 3 }]), /5 was read twice/);
  assert.throws(judge(complete.with(4, { ...complete[4], offset: 3 })), /record 4 is at the offset/);
});
