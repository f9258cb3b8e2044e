import assert from "node:assert/strict";
import { test } from "node:test";
import { partitionLag } from "../admin/groups/partition-lag.ts";
import { LagHistory } from "./lag-history.ts";
import { type GroupTrends, HISTORY_MS, type Reading } from "./shapes.ts";
import { formatDuration } from "./units.ts";
import { explainLag, lagText } from "./why-lag.ts";

const ORDERS: Reading = {
  topic: "orders",
  partition: 2,
  committed: 0,
  start: 0,
  end: 0,
  lag: 0,
  unread: 0,
  owners: ["m1"],
  next: null,
};

type Change = Partial<Reading>;

function reading(change: Change): Reading {
  const each = { ...ORDERS, ...change };
  return { ...each, unread: partitionLag(each) };
}

/** A function that returns the state of one partition at a given second. */
type Course = (second: number) => Change;

/** Returns a group's readings and trends after `seconds`, with new data every 2 s. */
function stateAfter(seconds: number, ...at: readonly Course[]): { readings: Reading[]; trends: GroupTrends } {
  const history = new LagHistory();
  for (let second = 0; ; second += 2) {
    const readings = at.map((each) => reading(each(second)));
    if (second + 2 > seconds) return { readings, trends: history.observe("g", 1_000_000 + second * 1000, readings) };
    history.add("g", 1_000_000 + second * 1000, readings);
  }
}

/** Returns the page's sentence about a group after `seconds`. */
function explanationAfter(seconds: number, ...at: readonly Course[]): string {
  const { readings, trends } = stateAfter(seconds, ...at);
  return explainLag(readings, trends.partitions, (id) => `client-${id}`).text;
}

/** Returns the committed offset of a consumer that commits only every few seconds. */
function committedAt(second: number, perSecond: number, every = 4): number {
  return Math.floor(second / every) * every * perSecond;
}

test("a lag explanation names the cause and the supporting numbers", () => {
  const cases: [string, string][] = [
    [
      explanationAfter(40, (s) => ({ end: 1000 + 120 * s, committed: committedAt(s, 80) })),
      "Partition 2 of orders: about 120 records a second arrive, 80 are read; the group is falling behind.",
    ],
    [
      explanationAfter(40, (s) => ({ end: 100_000 + 20 * s, committed: committedAt(s, 120) })),
      "Partition 2 of orders: about 20 records a second arrive, 120 are read; the group will catch up in about 16 minutes.",
    ],
    [
      explanationAfter(40, (s) => ({ end: 5000 + 100 * s, committed: committedAt(s, 100) })),
      "Partition 2 of orders: about 100 records a second arrive, 100 are read; the group stays about 5,000 records behind.",
    ],
    [
      explanationAfter(40, () => ({ end: 50, committed: 42 })),
      "Partition 2 of orders is stuck: client-m1 has committed nothing beyond offset 42 for 40 seconds, and about 8 records are waiting.",
    ],
    [
      explanationAfter(0, () => ({ end: 9, committed: 8 })),
      "Partition 2 of orders: about 1 record is waiting. Measuring the rate …",
    ],
    [
      explanationAfter(
        40,
        () => ({ end: 9, committed: 9 }),
        () => ({ partition: 1, end: 40, committed: -1, owners: [] }),
      ),
      "No member owns partition 1 of orders, and about 40 records are waiting.",
    ],
    [
      explanationAfter(0, () => ({ end: 9, committed: 2, owners: [] })),
      "No member owns a partition, and about 7 records are waiting.",
    ],
    [
      explanationAfter(0, () => ({ start: 10, end: 40, committed: 7 })),
      "Partition 2 of orders: about 3 records, starting at offset 7, were deleted before they were read.",
    ],
    [
      explanationAfter(0, () => ({ end: 10, committed: 42 })),
      "Partition 2 of orders: the committed offset 42 is beyond the log's end, 10.",
    ],
    [
      explanationAfter(0, () => ({ end: -1, committed: 4 })),
      "No leader is responding for partition 2 of orders, so the lag is unknown.",
    ],
    [
      explanationAfter(40, (s) => ({ end: s < 20 ? 3 : 9, start: 3, committed: -1 })),
      "Partition 2 of orders is stuck: client-m1 has committed nothing for 22 seconds, and about 6 records are waiting.",
    ],
    [explanationAfter(0), "The group has no committed offsets and no assigned partitions."],
  ];
  for (const [found, expected] of cases) assert.equal(found, expected);
});

test("a consumer that commits every five seconds never seems to lag between its commits", () => {
  for (let seconds = 10; seconds <= 90; seconds += 2) {
    const text = explanationAfter(seconds, (s) => ({ end: 100 * s, committed: committedAt(s, 100, 5) }));
    assert.equal(text, "The group is keeping up.", `after ${seconds} s`);
  }
});

test("a record that has just arrived in a quiet partition does not count as lag", () => {
  const text = explanationAfter(60, (s) => ({ end: s === 60 ? 10 : 9, committed: 9 }));
  assert.equal(text, "The group is keeping up.");
});

test("the explanation names the worst partition, and the state of each other lagging partition", () => {
  const stuck = (partition: number, end: number) => () => ({ partition, end, committed: 0 });
  const slow: Course = (s) => ({ end: 500 + 100 * s, committed: committedAt(s, 10) });
  assert.match(
    explanationAfter(40, stuck(0, 5), stuck(1, 70), slow),
    /^Partition 1 of orders is stuck: .* Also stuck: orders-0\. Falling behind: orders-2\.$/,
  );
  assert.match(
    explanationAfter(10, slow, stuck(0, 5)),
    /^Partition 0 of orders is not being read: client-m1 has committed nothing for 10 seconds.* Falling behind: orders-2\.$/,
  );
});

test("the lag of a partition that is being kept up with never counts as growing", () => {
  // After a burst, records arrive more slowly than before, so the two rates differ.
  const end = (s: number): number => (s === 0 ? 0 : 1000 + s);
  for (let seconds = 10; seconds <= 70; seconds += 2) {
    const { trends } = stateAfter(seconds, (s) => ({ end: end(s), committed: end(s) }));
    assert.equal(trends.partitions["orders-2"].rates?.trend, "steady", `after ${seconds} s`);
  }
});

test("read rates are measured over the last minute or since the last offset reset", () => {
  const course: Course = (s) => ({ end: 9000, committed: s > 200 ? 0 : Math.min(s, 130) * 20 + s });
  assert.equal(stateAfter(200, course).trends.partitions["orders-2"].rates?.consumptionRate, 1);
  assert.equal(stateAfter(202, course).trends.partitions["orders-2"].rates, null);
});

test("the history of a group covers 15 minutes in a bounded number of samples", () => {
  const { totals, partitions } = stateAfter(3600, (s) => ({ end: s })).trends;
  for (const points of [totals, partitions["orders-2"].trail]) {
    const spanMs = (points.at(-1)?.[0] ?? 0) - points[0][0];
    assert.ok(
      spanMs <= HISTORY_MS && spanMs >= HISTORY_MS - 60_000 && points.length <= 70,
      `${spanMs} ms, ${points.length}`,
    );
    assert.equal(points.at(-1)?.[1], 3600);
  }
});

test("a full history makes room only for a group that a page shows", () => {
  const history = new LagHistory(4);
  const readings = [reading({ end: 5 })];
  for (const group of ["a", "b", "c"]) history.add(group, 0, readings);
  const samples = (group: string): number => history.observe(group, 10_000, readings).totals.length;
  assert.deepEqual(["a", "c", "b"].map(samples), [2, 1, 1]);
});

test("time spans are shown in a suitable unit", () => {
  const texts = [400, 1000, 90_000, 119_999, 120_000, 7_200_000, 200_000_000].map(formatDuration);
  assert.deepEqual(texts, [
    "less than a second",
    "1 second",
    "90 seconds",
    "120 seconds",
    "2 minutes",
    "2 hours",
    "2 days",
  ]);
});

test("a group's lag is a lower bound while a partition has no leader", () => {
  assert.equal(lagText({ lag: 60, partitions: 2, unknown: 0 }), "60");
  assert.equal(lagText({ lag: 60, partitions: 3, unknown: 1 }), "at least 60; no leader is responding for 1 partition");
  assert.equal(lagText({ lag: 0, partitions: 2, unknown: 2 }), "unknown: no leader is responding");
});

test("a share group's progress counts its finished records, although its start offset stays behind", () => {
  const working: Course = (second) => ({ committed: 0, end: 100 + 10 * second, unfinished: 1 });
  assert.equal(explanationAfter(30, working), "The group is keeping up.");
  const stopped: Course = () => ({ committed: 0, end: 100, unfinished: 3 });
  assert.match(
    explanationAfter(30, stopped),
    /is stuck: no member has finished a record for 30 seconds, and about 3 records/,
  );
});

test("a group that commits once a minute is overdue only when it misses a commit", () => {
  const history = new LagHistory();
  const overdue: number[] = [];
  for (let second = 0; second <= 280; second += 5) {
    const committed = Math.min(180, second - (second % 60));
    const offsets = { topic: "a", partition: 0, committed, start: 0, end: second + 1, unread: second + 1 - committed };
    history.add("sink", second * 1000, [offsets]);
    if (second >= 60 && history.ratesIfOverdue("sink", offsets) !== null) overdue.push(second);
  }
  assert.deepEqual(overdue, [275, 280]);
});
