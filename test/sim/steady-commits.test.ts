// Times are virtual, so they count the syncs that a commit waits for.
import assert from "node:assert/strict";
import { test } from "node:test";
import { FollowerSession } from "../../src/core/replication/fetcher/follower-session.ts";
import { replaceMethod } from "../../src/sim/planted/plant.ts";
import { percentile, SteadyTraffic, TOPIC } from "./steady-traffic.ts";

const VOLUME = { syncMs: 2, syncsPerSecond: 3000 };
const JOURNAL = "/data/holdfast.journal";

function assertMedian(times: readonly number[], maxSyncs: number): void {
  const syncs = percentile(times, 0.5) / VOLUME.syncMs;
  assert.ok(syncs <= maxSyncs, `the median is ${syncs} syncs`);
}

test("in steady traffic, a record waits for about one and a half syncs", () => {
  const traffic = new SteadyTraffic(VOLUME);
  assertMedian(traffic.records(500, 300), 1.5);
  assertMedian(traffic.records(3000, 900), 1.75);
});

test("transactions that follow each other never stall behind their own markers", () => {
  const traffic = new SteadyTraffic(VOLUME);
  assertMedian(traffic.transactions(20, 15), 7.5);
  assert.equal(traffic.stalls, 0);
});

test("a disk that serves one sync at a time gets no queue of them", () => {
  const traffic = new SteadyTraffic({ ...VOLUME, syncsPerSecond: 500 });
  assertMedian(traffic.records(3000, 2000), 2.5);
});

test("laps end although commits always overlap, and a power failure loses no acknowledged record", () => {
  const traffic = new SteadyTraffic(VOLUME, { "holdfast.journal.bytes": "1048576" });
  const { cluster } = traffic;
  const count = (): number => {
    const logs = [...(cluster.node(1).logs?.logs() ?? [])].filter(({ topic }) => topic === TOPIC);
    return logs.reduce((sum, { logEndOffset }) => sum + logEndOffset, 0);
  };
  const before = count();
  assertMedian(traffic.records(3000, 1500), 1.75);
  for (const id of cluster.ids) cluster.kill(id, true);
  for (const [path, { size }] of cluster.disk(1).filesBelow(JOURNAL)) assert.ok(size < 600_000, `${path}: ${size}`);
  cluster.start(1);
  cluster.run(2000);
  assert.equal(count(), before + 1500);
});

/** Sends three records, one after the other, while the journal of a follower cannot sync for `hangMs`. */
function writeBesideHungFollower(hangMs: number) {
  // The follower does not step aside by itself, so only its leader reacts.
  const properties = { "replica.lag.time.max.ms": "2000", "holdfast.disk.slow.ms": "60000" };
  const { cluster } = new SteadyTraffic(VOLUME, properties);
  const leader = cluster.leaderOf();
  const follower = (leader % 3) + 1;
  const log = cluster.log(follower);
  const untilUs = cluster.simulation.nowUs + 1000 * hangMs;
  cluster.disk(follower).behaviour.gray = { operations: ["sync"], directory: JOURNAL, extraUs: Infinity, untilUs };
  const results: number[] = [];
  for (let i = 0; i < 3; i++) {
    cluster.beginWrite(new Uint8Array(100), { timeoutMs: 9000 }, ({ errorCode }) => results.push(errorCode));
    cluster.run(20);
  }
  const isInSync = (): boolean => cluster.partition().isr.includes(follower);
  return { cluster, leader, follower, results, isInSync, unsynced: log.appendEndOffset - log.durableOffset };
}

test("records that a follower has fetched ahead are acknowledged only after its sync, also on a new connection", () => {
  const { cluster, leader, follower, results, unsynced } = writeBesideHungFollower(1000);
  assert.equal(unsynced, 3);
  cluster.run(300);
  cluster.reset(leader, follower);
  cluster.run(600);
  assert.deepEqual(results, []);
  cluster.run(100);
  assert.deepEqual(results, [0, 0, 0]);
});

test("a follower that has fetched everything but cannot sync it leaves the ISR, and returns after the sync", () => {
  const { cluster, results, isInSync } = writeBesideHungFollower(5000);
  cluster.until(() => !isInSync(), 3500, "the follower leaves the ISR");
  for (let i = 0; i < 1000; i++) {
    cluster.run(1);
    assert.ok(!isInSync());
  }
  assert.deepEqual(results, [0, 0, 0]);
  cluster.until(isInSync, 5000, "the follower is back");
});

test("a follower does not fetch ahead from a leader that has not offered it, such as Apache Kafka", (t) => {
  const withoutOffer = replaceMethod(FollowerSession, "onResponse", (original) => {
    return function onResponse(this: FollowerSession, sessionId: never): unknown {
      return original.call(this, sessionId, false as never);
    };
  });
  t.after(withoutOffer);
  const { results, unsynced } = writeBesideHungFollower(1000);
  assert.deepEqual([results, unsynced], [[], 1]);
});
