import assert from "node:assert/strict";
import { test } from "node:test";
import { HISTORY_MS } from "./shapes.ts";
import { ThroughputHistory } from "./throughput-history.ts";

const orders = (ends: number, counted = 1) => [{ name: "orders", isInternal: false, ends, counted }];

test("the throughput of the last 15 minutes is kept, however often it is sampled", () => {
  const history = new ThroughputHistory();
  for (let ms = 0; ms <= 2 * HISTORY_MS; ms += 500) history.add(ms, orders(ms / 10));
  const { points, topics } = history.report;
  assert.deepEqual([points.length, points[0], points.at(-1)], [601, [HISTORY_MS, 100], [2 * HISTORY_MS, 100]]);
  assert.deepEqual(topics, [{ name: "orders", rate: 100 }]);
});

test("a returning partition, a restored cluster and a rewound run do not count as throughput", () => {
  const history = new ThroughputHistory();
  history.add(0, orders(10));
  history.add(2000, orders(900, 2));
  history.add(4000, orders(5, 2));
  history.add(6000, orders(25, 2));
  assert.deepEqual(
    history.report.points.map(([, rate]) => rate),
    [0, 0, 10],
  );
  history.add(5000, orders(15, 2));
  assert.deepEqual(
    history.report.points.map(([at]) => at),
    [2000, 4000],
  );
});
