import assert from "node:assert/strict";
import { test } from "node:test";
import {
  addReadings,
  explainLag,
  formatDuration,
  type History,
  lagText,
  measureRates,
  type Reading,
} from "./why-lag.js";

const ORDERS: Reading = {
  topic: "orders",
  partition: 2,
  committed: 0,
  start: 0,
  end: 0,
  lag: 0,
  owners: ["m1"],
  next: null,
};

type Change = Partial<Reading>;

function reading(change: Change): Reading {
  const each = { ...ORDERS, ...change };
  return { ...each, lag: each.committed < 0 || each.end < 0 ? -1 : Math.max(0, each.end - each.committed) };
}

/**
 * Returns the page's sentence about a group after `seconds`, with new data every 2 s. Each function
 * in `at` returns the state of one partition at a given second.
 */
function explanationAfter(seconds: number, ...at: readonly ((second: number) => Change)[]): string {
  let history: History = new Map();
  let readings: Reading[] = [];
  for (let second = 0; second <= seconds; second += 2) {
    readings = at.map((each) => reading(each(second)));
    history = addReadings(history, 1_000_000 + second * 1000, readings);
  }
  return explainLag(readings, history, (id) => `client-${id}`).text;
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

test("the explanation names the worst partition and the number of other lagging partitions", () => {
  const stuck = (partition: number, end: number) => () => ({ partition, end, committed: 0 });
  const text = explanationAfter(40, stuck(0, 5), stuck(1, 70), (s) => ({
    end: 100 * s,
    committed: committedAt(s, 10),
  }));
  assert.match(text, /^Partition 1 of orders is stuck: .* 2 more partitions lag\.$/);
});

test("read rates are measured over the last minute or since the last offset reset", () => {
  let history: History = new Map();
  for (let second = 0; second <= 200; second += 2)
    history = addReadings(history, second * 1000, [reading({ end: 1000, committed: second })]);
  const { samples } = history.get("orders-2") ?? { samples: [] };
  assert.equal(samples.length, 31);
  assert.equal(measureRates(samples)?.consumptionRate, 1);
  history = addReadings(history, 202_000, [reading({ end: 1000, committed: 0 })]);
  assert.equal(measureRates(history.get("orders-2")?.samples ?? []), null);
});

test("the next unread record is remembered until the committed offset changes", () => {
  const next = { offset: 5, timestamp: 77 };
  let history = addReadings(new Map(), 0, [reading({ end: 9, committed: 5, next })]);
  history = addReadings(history, 2000, [reading({ end: 9, committed: 5 })]);
  assert.deepEqual(history.get("orders-2")?.next, next);
  history = addReadings(history, 4000, [reading({ end: 9, committed: 6 })]);
  assert.equal(history.get("orders-2")?.next, null);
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
  const known = [reading({ committed: 5, end: 25 }), reading({ committed: -1, start: 10, end: 50 })];
  const silent = reading({ committed: 5, end: -1, start: -1 });
  assert.equal(lagText(known), "lag 60");
  assert.equal(lagText([...known, silent]), "lag at least 60; no leader is responding for 1 partition");
  assert.equal(
    lagText([silent, reading({ committed: -1, start: -1, end: -1 })]),
    "lag unknown: no leader is responding",
  );
});
