import assert from "node:assert/strict";
import { test } from "node:test";
import type { AnomalyKind } from "../../proof/checker/anomaly.ts";
import { check } from "../../proof/checker/check.ts";
import { checkMoment } from "../../proof/checker/moment.ts";
import type { History, Step } from "../../proof/history.ts";

const partition = "t-0";
const sent = (value: string, more: object = {}): Step => ({ type: "send", producer: "p", partition, value, ...more });
const acked = (value: string, offset: number | null, transaction?: number): Step[] => [
  sent(value, { transaction }),
  { type: "acknowledged", value, offset },
];
const committing = (transaction: number): Step => ({ type: "committing", transaction });
const committed = (transaction: number): Step[] => [committing(transaction), { type: "committed", transaction }];
const aborted = (transaction: number): Step => ({ type: "aborted", transaction });
const assigned = (name = partition): Step => ({ type: "assigned", member: "m", partitions: [name] });
const read = (value: string, offset: number, member = "m"): Step => ({
  type: "read",
  member,
  partition,
  offset,
  value,
});
const tried = (offset: number, member = "m"): Step => ({ type: "committing-offset", member, partition, offset });
const confirmed = (offset: number, member = "m"): Step => ({ type: "committed-offset", member, partition, offset });
const stored = (offset: number): Step[] => [tried(offset), confirmed(offset)];

/**
 * Returns the history of one client. In `logs`, "|" separates the brokers, a letter is a record, and
 * "." is an offset without a visible record. `offset` is the client's final committed offset.
 */
function history(steps: readonly (Step | Step[])[], logs: string, offset?: number): History {
  return {
    events: steps.flat().map((step, at) => ({ ...step, client: "c", at })),
    logs: logs.split("|").map((log, index) => ({
      broker: index + 1,
      records: [...log].flatMap((value, at) => (value === "." ? [] : [{ partition, offset: at, value }])),
    })),
    offsets: offset === undefined ? {} : { c: { [partition]: offset } },
  };
}

const a = acked("a", 0);
const b = acked("b", 1);
const c = acked("c", 2);
const aInFirst = acked("a", 0, 1);
const bInFirst = acked("b", 1, 1);
const bInSecond = acked("b", 2, 2);

const BAD: Record<string, [History, ...AnomalyKind[]]> = {
  "a lost tail": [history([a, b], "a"), "lost-record"],
  "a lost head": [history([a, b], ".b"), "lost-record"],
  "a hole": [history([a, b, c], "a.c"), "lost-record"],
  "a loss on all brokers, once": [history([a], "||"), "lost-record"],
  "a loss of a record whose offset is unknown": [history([acked("a", null)], ""), "lost-record"],
  "a loss on the last broker only": [history([a], "a|a|"), "lost-record", "diverged-replica"],
  "an offset that was acknowledged twice": [history([a, acked("b", 0)], "b"), "lost-record"],
  "a changed value": [history([a], "x"), "lost-record", "phantom-record"],
  "a record that nobody sent": [history([a], "ax"), "phantom-record"],
  "a record at another offset": [history([a], ".a"), "moved-record"],
  "a record in another partition": [history([sent("a", { partition: "t-1" })], "a"), "moved-record"],
  "a retry that was appended again": [history([a], "aa"), "duplicate"],
  "a duplicate that was never acknowledged": [history([sent("a")], "aa"), "duplicate"],
  "swapped records of one producer": [history([acked("a", 1), acked("b", 0)], "ba"), "reordered"],
  "two records at one offset": [
    {
      ...history([a, sent("b")], ""),
      logs: [{ broker: 1, records: [..."ab"].map((value) => ({ partition, offset: 0, value })) }],
    },
    "reordered",
  ],
  "an unacknowledged record on one broker only": [history([a, sent("b")], "a|ab"), "diverged-replica"],
  "a lost transaction": [history([aInFirst, committed(1)], ""), "lost-record"],
  "half of a committed transaction": [
    history([aInFirst, bInFirst, committed(1)], "a", 1),
    "lost-record",
    "torn-transaction",
  ],
  "half of a transaction that timed out": [history([aInFirst, bInFirst, committing(1)], "a", 1), "torn-transaction"],
  "a visible aborted transaction": [history([aInFirst, aborted(1)], "a", 1), "aborted-read"],
  "a visible abandoned transaction": [history([aInFirst], "a", 1), "aborted-read"],
  "a read of an aborted record": [history([aInFirst, aborted(1), read("a", 0)], ""), "aborted-read"],
  "a read before the commit": [history([aInFirst, read("a", 0), committed(1)], "a", 1), "premature-read"],
  "a read of a record that was truncated later": [history([sent("a"), read("a", 0)], ""), "inconsistent-read"],
  "two values read at one offset": [history([a, read("a", 0), read("x", 0, "n")], "a"), "inconsistent-read"],
  "a repeated read": [history([a, read("a", 0), read("a", 0)], "a"), "rewound-read"],
  "a rewind after another partition was assigned": [
    history([a, b, read("b", 1), assigned("t-1"), read("a", 0)], "ab"),
    "rewound-read",
  ],
  "a skip within an assignment": [
    history([a, b, c, read("a", 0), read("c", 2), read("b", 1, "n")], "abc"),
    "skipped-record",
  ],
  "a skip between assignments": [history([a, b, c, read("a", 0), assigned(), read("c", 2)], "abc"), "unseen-record"],
  "a group that read nothing": [history([a, assigned()], "a"), "unseen-record"],
  "a lost offset": [history([stored(5)], ""), "wrong-offset"],
  "an offset that was rolled back": [history([stored(5), stored(6)], "", 5), "wrong-offset"],
  "an offset that nobody committed": [history([tried(5)], "", 6), "wrong-offset"],
  "a transaction's records without its offset": [history([aInFirst, committed(1)], "a"), "wrong-offset"],
  "a transaction's offset without its records": [history([aInFirst, committing(1)], "", 1), "wrong-offset"],
  "the offset of an aborted transaction": [
    history([aInFirst, committed(1), bInSecond, aborted(2)], "a", 2),
    "wrong-offset",
  ],
};

const GOOD: Record<string, History> = {
  "records that were acknowledged, read and committed": history(
    [a, b, read("a", 0), read("b", 1), stored(2)],
    "ab|ab|ab",
    2,
  ),
  "either outcome of a send that timed out": history([sent("a"), sent("b")], "b"),
  "any order between two producers": history([sent("a"), sent("b", { producer: "q" })], "ba"),
  "a commit that timed out and succeeded": history([aInFirst, bInFirst, committing(1)], "ab", 1),
  "a commit that timed out and failed": history([aInFirst, bInFirst, committing(1)], ""),
  "a reader that passes an aborted record": history([a, bInFirst, aborted(1), c, read("a", 0), read("c", 2)], "a.c"),
  "a repeated read after a rebalance": history([a, read("a", 0), assigned(), read("a", 0)], "a"),
  "an offset commit that timed out and arrived late": history([tried(5), stored(6)], "", 5),
  "either of two concurrent offset commits": history([tried(5, "n"), stored(6), confirmed(5, "n")], "", 5),
};

for (const [name, [bad, ...kinds]] of Object.entries(BAD))
  test(`the proof's checker reports ${name}`, () =>
    assert.deepEqual(
      check(bad).map(({ kind }) => kind),
      kinds,
    ));

for (const [name, good] of Object.entries(GOOD))
  test(`the proof's checker accepts ${name}`, () => assert.deepEqual(check(good), []));

test("the proof's checker rejects a history that it cannot judge", () => {
  assert.throws(() => check({ ...history([a], ""), logs: [] }), /no final log/);
  assert.throws(() => check(history([a, a], "a")), /sent twice/);
  assert.throws(() => check(history([a[1]], "a")), /not sent/);
  assert.throws(() => check(history([confirmed(1)], "")), /did not try/);
});

test("a restored moment may lack only what was promised after it, and has nothing from later", () => {
  const kindsAt = (takenAt: number, steps: (Step | Step[])[], logs: string, offset?: number): string => {
    const {
      events,
      offsets,
      logs: [original, { records }],
    } = history(steps, logs, offset);
    return checkMoment(events, original.records, { takenAt, records, offsets })
      .map(({ kind }) => kind)
      .join();
  };
  assert.equal(kindsAt(2, [a, b], "ab|a"), "");
  assert.equal(kindsAt(4, [a, b], "ab|a"), "lost-record");
  assert.equal(kindsAt(2, [a, b], "ab|a.b"), "diverged-replica");
  assert.equal(kindsAt(-60_000, [a], "a|a"), "phantom-record");
  assert.equal(kindsAt(0, [aInFirst, bInFirst, committed(1)], "ab|a"), "torn-transaction");
  assert.equal(kindsAt(2, [stored(1), stored(2)], "|", 1), "");
  assert.equal(kindsAt(4, [stored(1), stored(2)], "|", 1), "wrong-offset");
});

test("a topic without consumers can lose records, but no group has to read it", () => {
  const kinds = (logs: string): AnomalyKind[] =>
    check({ ...history([a, assigned("u-0")], logs), unconsumedTopics: ["t"] }).map(({ kind }) => kind);
  assert.deepEqual(kinds("a"), []);
  assert.deepEqual(kinds(""), ["lost-record"]);
});
