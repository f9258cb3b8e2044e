import assert from "node:assert/strict";
import { test } from "node:test";
import { type Api, Apis } from "../../protocol/apis.js";
import { type ClientFailure, FailureSeries, MAX_INCIDENTS } from "./failure-series.js";
import { GroupWatch, MAX_WATCHED, type ProgressSources } from "./group-watch.js";

const HOUR_MS = 3_600_000;
const DENIAL: ClientFailure = {
  ...{ cause: "denied", user: "User:shop", host: "10.0.0.9", clientId: "checkout" },
  ...{ resourceType: 2, resource: "orders", subject: "Write", detail: "" },
};

class Bench implements ProgressSources {
  ms = 0;
  committed = 0;
  end = 0;
  readonly failures = new FailureSeries(this, HOUR_MS);
  readonly watch = new GroupWatch(this, HOUR_MS);
  readonly replicas = { partition: () => ({ highWatermark: this.end }) };
  readonly groups = {
    find: () => ({ isEmpty: false, isSubscribedTo: (topic: string) => topic === "orders" }),
    committedOffsets: () =>
      new Map([
        ["orders", new Map([[0, { offset: this.committed }]])],
        ["former", new Map([[0, { offset: 0 }]])],
      ]),
  };

  monotonicMs(): number {
    return this.ms;
  }

  repeat(times: number, everyMs: number, step: (round: number) => void): void {
    for (let round = 1; round <= times; round++) {
      this.ms += everyMs;
      step(round);
    }
  }

  send(api: Api, body: object = {}, clientId = "app"): void {
    this.watch.onRequest({ api, clientId, body: { groupId: "billing", ...body } }, this);
  }

  /** Runs a consumer while records arrive. Returns the seconds at which it was overdue. */
  consume(seconds: number, commitsEvery: number, clientId?: string): number[] {
    const overdue: number[] = [];
    this.repeat(seconds, 1000, (second) => {
      if (second % commitsEvery === 0) this.committed = this.end;
      this.end++;
      this.send(Apis.Heartbeat, {}, clientId);
      if (this.isOverdue) overdue.push(second);
    });
    return overdue;
  }

  get isOverdue(): boolean {
    return this.watch.overdue(this).length > 0;
  }
}

test("failures are an incident only if they last, which ends when they stop", () => {
  for (const [times, everyMs, expected] of [
    [1, 0, 0],
    [1000, 3, 0],
    [20, 600_000, 0],
    [11, 1000, 1],
    [5, 60_000, 1],
  ]) {
    const bench = new Bench();
    bench.repeat(times, everyMs, () => bench.failures.add(DENIAL));
    assert.equal(bench.failures.incidents().length, expected, `${times} times, every ${everyMs} ms`);
    bench.ms += 20_000 + 2 * everyMs;
    bench.failures.add(DENIAL);
    assert.deepEqual(bench.failures.incidents(), []);
  }
});

test("a client is over its quota only if it waits for much of the time", () => {
  for (const [waitMs, expected] of [
    [100, 0],
    [600, 1],
  ]) {
    const bench = new Bench();
    bench.repeat(200, 1000, () => bench.failures.add({ ...DENIAL, cause: "throttled" }, waitMs));
    assert.equal(bench.failures.incidents().length, expected);
  }
});

test("a flood of different failures displaces no incident, and incidents are limited in number and size", () => {
  const bench = new Bench();
  const flood = (names: number): void =>
    bench.repeat(names, 0, (n) => bench.failures.add({ ...DENIAL, resource: `${n}`.padEnd(300, "x") }));
  bench.repeat(11, 1000, () => bench.failures.add(DENIAL));
  flood(1000);
  assert.deepEqual(bench.failures.incidents(), [{ ...DENIAL, count: 11, lastedMs: 10_000 }]);
  bench.repeat(6, 3000, () => flood(200));
  assert.deepEqual(
    bench.failures.incidents().map(({ resource }) => resource.length),
    new Array(MAX_INCIDENTS).fill(250),
  );
});

test("a group is overdue when it breaks its own rhythm", () => {
  const bench = new Bench();
  assert.deepEqual(bench.consume(60, 5), []);
  assert.deepEqual(bench.consume(17, 99), [15, 16, 17]);
  assert.equal(bench.watch.overdue(bench)[0].isGrowing, true);
  assert.equal(new Bench().consume(400, 40).at(-1), 39, "a slow rhythm is learned with the first commit");
  assert.deepEqual(new Bench().consume(400, 60, "connector-consumer-sink-0"), []);
});

test("a finished batch job is not overdue, but a consumer that vanished, was evicted or gave up is", () => {
  const after = (commitsEvery: number, leave: object | null, laterMs = 120_000): boolean => {
    const bench = new Bench();
    bench.consume(70, commitsEvery);
    if (leave !== null) bench.send(Apis.LeaveGroup, leave);
    bench.end += 100;
    bench.ms += laterMs;
    return bench.isOverdue;
  };
  const evicted = { members: [{ reason: "consumer poll timeout has expired." }] };
  assert.deepEqual([after(5, {}), after(5, null), after(5, evicted), after(99, {})], [false, true, true, true]);
  assert.equal(after(5, null, 2 * HOUR_MS), false);
});

test("20,000 running groups fill the watch, which says so, and stopped ones make room", () => {
  const bench = new Bench();
  bench.end = 1;
  bench.repeat(20_000, 0, (n) => bench.send(Apis.Heartbeat, { groupId: `g${n}` }));
  bench.ms += 20_000;
  assert.deepEqual([bench.watch.overdue(bench).length, bench.watch.isFull], [MAX_WATCHED / 2, true]);
  bench.repeat(2, 60_000, () => bench.send(Apis.Heartbeat));
  assert.deepEqual([bench.watch.overdue(bench).at(-1)?.groupId, bench.watch.isFull], ["billing", false]);
});
