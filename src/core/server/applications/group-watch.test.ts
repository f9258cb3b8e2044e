import assert from "node:assert/strict";
import { test } from "node:test";
import type { Ports, Timer, TimerTask } from "../../ports/index.ts";
import { type Api, Apis } from "../../protocol/apis.ts";
import { GroupHistory, type LogBounds } from "./group-history.ts";
import { GroupWatch, MAX_WATCHED } from "./group-watch.ts";

// What takes too long for a recorded trace, or concerns the coordinator itself.

const [MINUTE, HOUR] = [60, 3600];

/** A coordinator whose groups all have the same members and offset. */
class Bench {
  committed = 0;
  log: LogBounds = { start: 0, end: 0, expiring: 0 };
  members = 0;
  hasLeader = true;
  /** Times of the last commit, and at which the last member left. */
  private readonly stored = { commitTimestampMs: 0, emptyMs: 0 };
  watch = this.newWatch();
  private ms = 0;
  private connection = 0;
  private due: { readonly atMs: number; readonly task: TimerTask } | null = null;

  newWatch(groupIds: readonly string[] = ["billing"]): GroupWatch {
    const schedule = (delayMs: number, task: TimerTask): Timer => {
      this.due = { atMs: this.ms + delayMs, task };
      return { cancel: () => undefined };
    };
    const ports = {
      clock: { monotonicMs: () => this.ms, wallMs: () => this.ms },
      timers: { schedule },
    };
    const shards = [{ groups: new Map(groupIds.map((id) => [id, null])) }];
    const groups = {
      shards: () => shards,
      find: () => ({
        ...{ type: "classic", protocolType: "consumer", state: this.members === 0 ? "Empty" : "Stable" },
        members: new Map(Array.from({ length: this.members }, (_, at) => [String(at), {}])),
        isSubscribedTo: (topic: string) => topic === "orders",
        retentionStartMs: () => this.stored.emptyMs,
      }),
      committedOffsets: () =>
        new Map([
          ["orders", new Map([[0, { offset: this.committed, commitTimestampMs: this.stored.commitTimestampMs }]])],
          ["former", new Map([[0, { offset: 0, commitTimestampMs: 0 }]])],
        ]),
    };
    const boundsOf = (topic: string): LogBounds =>
      topic === "former"
        ? { start: 500, end: 900, expiring: 900 }
        : this.hasLeader
          ? this.log
          : { ...this.log, end: -1 };
    return new GroupWatch(
      ports as unknown as Ports,
      { groups, logs: { boundsOf, refresh: () => undefined } },
      HOUR * 1000,
    );
  }

  send(api: Api, body: object = {}, clientId = "app"): void {
    const request = { api, clientId, body: { groupId: "billing", ...body }, connection: { id: this.connection } };
    this.watch.onRequest(request);
  }

  join(): this {
    this.connection++;
    this.send(Apis.JoinGroup, { memberId: "", rebalanceTimeoutMs: 300_000 });
    this.members++;
    return this;
  }

  leave(reason: string | null = null): this {
    this.send(Apis.LeaveGroup, { members: [{ reason }] });
    this.members--;
    this.stored.emptyMs = this.ms;
    return this;
  }

  stall(seconds: number): void {
    this.ms += 1000 * seconds;
  }

  /** Lets a record arrive each second, of which the group commits `share`, or all. Returns the causes on the way. */
  pass(seconds: number, share: number | "all"): string[] {
    const causes = new Set<string>();
    let owed = 0;
    for (let second = 1; second <= seconds; second++) {
      const untilMs = this.ms + 1000;
      for (let { due } = this; due !== null && due.atMs <= untilMs; { due } = this) {
        this.ms = Math.max(this.ms, due.atMs);
        this.due = null;
        due.task.onTimer();
      }
      this.ms = untilMs;
      if (second % Math.ceil(seconds / 10) === 0 || second === seconds)
        for (const cause of this.causes) causes.add(cause);
      this.log = { ...this.log, end: this.log.end + 1 };
      owed += share === "all" ? this.log.end : share;
      if (owed >= 1) this.stored.commitTimestampMs = this.ms;
      this.committed = Math.min(this.log.end, this.committed + Math.floor(owed));
      owed %= 1;
      if (this.members > 0) this.send(Apis.Heartbeat);
    }
    return [...causes];
  }

  get causes(): string[] {
    return this.watch.verdicts().map(({ cause }) => cause);
  }
}

/** Returns a group that has kept up for a minute. */
function running(): Bench {
  const bench = new Bench().join();
  assert.deepEqual(bench.pass(MINUTE, "all"), []);
  return bench;
}

test("a pause that has ended well is no incident on the next day, but a much longer one is", () => {
  const bench = running();
  assert.deepEqual(bench.pass(5 * MINUTE, 0), ["stuck"]);
  bench.pass(24 * HOUR, "all");
  assert.deepEqual(bench.pass(6 * MINUTE, 0), []);
  assert.deepEqual(bench.pass(6 * MINUTE, 0), ["stuck"]);
});

test("one long outage does not hide the next, but a long pause that repeats is a rhythm", () => {
  const bench = running();
  const pauses = [1, 2, 3].map(() => {
    bench.pass(MINUTE, "all");
    return bench.pass(40 * MINUTE, 0);
  });
  assert.deepEqual(pauses, [["stuck"], ["stuck"], []]);
});

test("a stall that only a restart has ended excuses no later one", () => {
  const bench = running();
  bench.pass(9 * MINUTE, 0);
  bench.leave().join().pass(MINUTE, "all");
  assert.deepEqual(bench.pass(2 * MINUTE, 0), ["stuck"]);
});

test("a new coordinator does not know a group's rhythm, and so waits five minutes", () => {
  const bench = running();
  bench.watch = bench.newWatch();
  assert.deepEqual(bench.pass(4 * MINUTE, 0), []);
  assert.deepEqual(bench.pass(2 * MINUTE, 0), ["stuck"]);
});

test("a consumer that hangs and leaves is not taken for a finished job, even if its join is unknown", () => {
  const bench = running();
  bench.watch = bench.newWatch();
  bench.pass(MINUTE, "all");
  bench.pass(5 * MINUTE - 4, 0);
  bench.leave().pass(MINUTE, 0);
  assert.deepEqual(
    bench.watch.verdicts().map(({ cause, times }) => [cause, times]),
    [["stuck", 1]],
  );
});

test("a new coordinator reports a group that has died for the rest of its hour, in the topics that it read last", () => {
  const bench = running();
  bench.pass(10, 0);
  bench.leave().pass(30 * MINUTE, 0);
  bench.watch = bench.newWatch();
  assert.deepEqual(
    bench.watch.verdicts().map(({ cause, partitions }) => [cause, ...partitions.map(({ topic }) => topic)]),
    [["no-members", "orders"]],
  );
  bench.pass(29 * MINUTE, 0);
  assert.deepEqual(bench.causes, ["no-members"]);
  bench.pass(2 * MINUTE, 0);
  assert.deepEqual(bench.causes, []);
});

test("a new coordinator spreads its search for dead groups over several turns, and finds them all", () => {
  const bench = running();
  bench.pass(10, 0);
  bench.leave().pass(30 * MINUTE, 0);
  bench.watch = bench.newWatch(Array.from({ length: 3000 }, (_, at) => `job-${at}`));
  assert.ok(bench.watch.verdicts().length <= 1000);
  bench.pass(1, 0);
  assert.equal(bench.watch.verdicts().length, 3000);
});

test("a new coordinator reports neither a job that has committed as it left, nor a group that has run since", () => {
  const job = running().leave();
  job.watch = job.newWatch();
  assert.deepEqual(job.pass(10 * MINUTE, 0), []);
  const bench = running();
  bench.pass(10, 0);
  bench.leave().watch = bench.newWatch();
  assert.deepEqual(bench.pass(50, 0), [], "its consumers may be about to return");
  assert.deepEqual(bench.pass(20, 0), ["no-members"]);
  bench.join().pass(MINUTE, "all");
  bench.pass(10, 0);
  assert.deepEqual(bench.leave().pass(10 * MINUTE, 0), []);
});

test("a consumer that has hung since before the change of its coordinator is reported when it leaves", () => {
  const bench = running();
  bench.pass(3 * MINUTE, 0);
  bench.watch = bench.newWatch();
  bench.pass(2 * MINUTE, 0);
  assert.deepEqual(bench.leave().pass(2 * MINUTE, 0), ["no-members"]);
});

test("a rare commit that leaves a group further behind does not end its incident, unless the group then catches up", () => {
  const [slow, recovering] = [running(), running()];
  for (const bench of [slow, recovering]) {
    assert.deepEqual(bench.pass(3 * MINUTE, 0), ["stuck"]);
    bench.committed += 13;
  }
  assert.deepEqual(recovering.pass(5 * MINUTE, 2), []);
  slow.pass(20, 0);
  assert.deepEqual([slow.causes, slow.pass(5 * MINUTE, 0)], [["falling-behind"], ["falling-behind"]]);
});

test("a consumer that works through batches after a fixed delay is left alone once two have taken equally long", () => {
  const bench = running();
  const cycles = [1, 2, 3, 4].map(() => {
    const { end } = bench.log;
    const causes = bench.pass(3 * MINUTE, 0);
    bench.committed = end + 1;
    return causes;
  });
  assert.deepEqual(cycles.slice(2), [[], []]);
});

test("a consumer that retries, gives up and restarts is stuck, and then in a crash loop, but never missing", () => {
  const bench = running();
  bench.pass(MINUTE + 10, 0);
  const restarts = [1, 2, 3].map(() => [...new Set([...bench.leave().pass(10, 0), ...bench.join().pass(40, 0)])]);
  assert.deepEqual(restarts, [["stuck"], ["stuck", "crash-loop"], ["crash-loop"]]);
});

for (const [cause, reason] of [
  ["crash-loop", null],
  ["evicted", "consumer poll timeout has expired."],
] as const) {
  test(`${cause} keeps its count and its start after more restarts than the history holds`, () => {
    const bench = running();
    for (let restart = 0; restart < 40; restart++) {
      bench.pass(10, 0);
      bench.leave(reason).join();
    }
    bench.pass(4, 0);
    const [found] = bench.watch.verdicts();
    assert.deepEqual([found.cause, found.times, Math.round(found.lastedMs / 100_000)], [cause, 40, 4]);
  });
}

test("a warning of retention begins when records near their end, and not when they began to wait", () => {
  const bench = running();
  bench.pass(10 * MINUTE, 0);
  bench.log = { ...bench.log, expiring: bench.committed + 100 };
  bench.pass(MINUTE, 0);
  const [{ cause, lastedMs }] = bench.watch.verdicts();
  assert.deepEqual([cause, Math.round(lastedMs / 10_000)], ["retention-near", 6]);
});

test("a member whose first request came before the coordinator had loaded does not count as calling assign()", () => {
  const bench = new Bench();
  bench.send(Apis.JoinGroup, { memberId: "given-in-the-first-response" });
  bench.members++;
  bench.pass(MINUTE, "all");
  assert.deepEqual(bench.pass(20, 0), ["stuck"]);
});

test("time without a leader, or in which the broker has stalled, does not count against a group", () => {
  const bench = running();
  bench.hasLeader = false;
  assert.deepEqual(bench.pass(5 * MINUTE, 0), []);
  bench.hasLeader = true;
  assert.deepEqual(bench.pass(6, 0), []);
  bench.stall(HOUR);
  assert.deepEqual(bench.pass(4, 0), []);
  assert.deepEqual(bench.pass(10, 0), ["stuck"]);
});

test("a service that was stopped is missed for an hour, and still warned before retention overtakes it", () => {
  const bench = running();
  bench.pass(7 * HOUR, "all");
  assert.deepEqual(bench.leave().pass(2 * MINUTE, 0), []);
  assert.deepEqual(bench.pass(2 * MINUTE, 0), ["no-members"]);
  bench.pass(3 * HOUR, 0);
  assert.deepEqual(bench.causes, []);
  bench.log = { ...bench.log, expiring: bench.committed + 100 };
  assert.deepEqual(bench.pass(10, 0), ["retention-near"]);
  bench.log = { ...bench.log, start: bench.committed + 100 };
  assert.equal(bench.pass(10, 0).at(-1), "records-lost");
});

test("a nightly job that was forgotten has lost the records that expired before its next run", () => {
  const bench = running().leave();
  assert.deepEqual(bench.pass(2 * HOUR, 0), []);
  bench.log = { ...bench.log, start: bench.committed + 100 };
  bench.join().pass(MINUTE, "all");
  const [{ cause, partitions }] = bench.watch.verdicts();
  assert.deepEqual(
    [cause, partitions.map(({ topic, offsets }) => `${offsets} in ${topic}`)],
    ["records-lost", ["100 in orders"]],
  );
  bench.pass(HOUR, "all");
  assert.deepEqual(bench.causes, []);
});

test("records that skipped time deletes just before their commit are not lost", () => {
  const bench = running();
  bench.pass(4, 0);
  bench.log = { ...bench.log, start: bench.log.end };
  assert.deepEqual([...bench.pass(4, 0), ...bench.pass(MINUTE, "all")], []);
});

test("an operator's reset ends the report of a loss, and begins no watch", () => {
  const bench = running();
  bench.pass(2 * MINUTE, 0);
  bench.log = { ...bench.log, start: bench.log.end };
  bench.leave().pass(4, 0);
  assert.ok(bench.causes.includes("records-lost"));
  for (const groupId of ["billing", "abandoned"])
    bench.send(Apis.OffsetCommit, { groupId, memberId: "" }, "adminclient-1");
  assert.deepEqual(bench.pass(MINUTE, "all"), []);
});

test("a restore of an earlier state is no incident", () => {
  const bench = running();
  bench.pass(10, 0);
  bench.committed = 3;
  bench.log = { start: 0, end: 20, expiring: 0 };
  assert.deepEqual([...bench.pass(10, 0), ...bench.pass(MINUTE, "all")], []);
});

test("a deployment of a stuck group is no crash loop", () => {
  const bench = running().join().join().join();
  bench.pass(MINUTE, 0);
  const causes = [1, 2, 3, 4].flatMap(() => bench.leave().join().pass(20, 0));
  assert.deepEqual([...new Set(causes)], ["stuck"]);
});

test("a group that is slightly too slow is found, and a daily peak that has ended well is not reported again", () => {
  const slow = running();
  assert.deepEqual(slow.pass(8 * HOUR, 0.97), ["falling-behind"]);
  assert.deepEqual(slow.causes, ["falling-behind"]);
  const bench = running();
  const peaks = [1, 2].map(() => {
    const causes = bench.pass(8 * MINUTE, 0.5);
    bench.pass(HOUR, 2);
    return causes;
  });
  assert.deepEqual(peaks, [["falling-behind"], []]);
});

test("a history stays small, whatever happens to its group", () => {
  const history = new GroupHistory("billing", 0);
  const state = { kind: "look", members: 1, isRebalancing: false, isLeisurely: false } as const;
  for (let round = 0; round < 20_000; round++) {
    const [atMs, committed] = [round * 20_000, round >> 1];
    const partitions = [{ topic: "orders", partition: 0, committed, start: round, end: 2 * round, expiring: 0 }];
    if (round % 7 === 0) history.add({ kind: "join", atMs, connection: round, pollIntervalMs: 0 });
    history.add({ ...state, atMs, activeMs: atMs, partitions });
  }
  assert.ok(JSON.stringify(history).length < 4000);
});

test("20,000 running groups fill the watch, which says so, and stopped ones make room", () => {
  const bench = new Bench();
  const start = (groupId: string): void => bench.send(Apis.JoinGroup, { groupId, memberId: "" });
  bench.log = { ...bench.log, end: 5 };
  for (let n = 0; n < 20_000; n++) start(`g${n}`);
  bench.pass(30, 0);
  const stopped = bench.causes.filter((cause) => cause === "no-members").length;
  assert.deepEqual([stopped, bench.watch.isFull], [MAX_WATCHED / 4, true]);
  for (let round = 0; round < 30; round++) {
    start(round < 10 ? "billing" : "g0");
    bench.pass(5, 0);
  }
  bench.join().pass(30, 0);
  assert.deepEqual(
    [bench.watch.verdicts().some(({ groupId }) => groupId === "billing"), bench.watch.isFull],
    [true, false],
  );
});
