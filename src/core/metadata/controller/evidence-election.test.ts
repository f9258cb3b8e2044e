import assert from "node:assert/strict";
import { test } from "node:test";
import { TestCluster, testUuid } from "../controller.test.support.ts";
import { ClockVerdict } from "./broker-clocks.ts";
import type { ReplicaReport } from "./replica-evidence.ts";

/** Returns a cluster whose three brokers have died, the leader of `t` last. */
function afterOutage(): TestCluster {
  const c = new TestCluster();
  for (const id of [1, 2, 3]) c.join(id);
  c.createTopicWithReplicas("t", [1, 2, 3]);
  for (const id of [1, 2, 3]) c.controller.fenceDead(id);
  c.commit();
  return c;
}

function register(c: TestCluster, id: number): void {
  c.join(id, { incarnationId: testUuid("back", id), unfence: false });
}

/** Sends the heartbeat that unfences the broker, and the one after it. Returns the leader. */
function report(c: TestCluster, id: number, log: Partial<ReplicaReport>): number {
  for (let i = 0; i < 2; i++) {
    const { leaderEpoch, directories } = c.partition("t");
    const topicId = c.image.topics.byName.get("t")?.id ?? "";
    const intact = { lastEpoch: 0, endOffset: 0, highWatermark: 0, isUnverified: true, lostEndOffset: -1 };
    const place = { topicId, partition: 0, leaderEpoch, directoryId: directories[id - 1] };
    c.heartbeat(id, { replicaReports: [{ ...place, ...intact, ...log }] });
  }
  return c.partition("t").leader;
}

test("after an outage, the longest log is elected, not the last leader", () => {
  const c = afterOutage();
  for (const id of [1, 2, 3]) register(c, id);
  assert.equal(report(c, 3, { endOffset: 0 }), -1);
  assert.equal(report(c, 1, { endOffset: 90 }), -1, "broker 2 has registered and is about to report");
  assert.equal(report(c, 2, { endOffset: 100 }), 2);
});

test("a later epoch wins, unless its log lacks records that another replica knows to be committed", () => {
  for (const [highWatermark, leader] of [
    [50, 3],
    [80, 2],
  ]) {
    const c = afterOutage();
    for (const id of [2, 3]) register(c, id);
    report(c, 2, { lastEpoch: 1, endOffset: 100, highWatermark });
    assert.equal(report(c, 3, { lastEpoch: 2, endOffset: 60 }), leader);
  }
});

test("an epoch that has not had a leader wins nothing, because only damage can have put it into a log", () => {
  for (const beyond of [0, 8]) {
    const c = afterOutage();
    for (const id of [2, 3]) register(c, id);
    report(c, 2, { lastEpoch: 1, endOffset: 63 });
    assert.equal(report(c, 3, { lastEpoch: c.partition("t").leaderEpoch + beyond, endOffset: 62 }), 2);
  }
});

test("a damaged replica does not count towards the replicas that prove an election", () => {
  const c = afterOutage();
  for (const id of [2, 3]) register(c, id);
  report(c, 3, { endOffset: 10, lostEndOffset: 100 });
  assert.equal(report(c, 2, { endOffset: 90 }), -1);
  register(c, 1);
  assert.equal(report(c, 1, { endOffset: 100 }), 1);
});

test("after a power loss, the only eligible replica is compared with one that has lost its eligibility", () => {
  for (const [endOffset, leader] of [
    [90, 2],
    [100, 3],
  ]) {
    const c = afterOutage();
    const previousBrokerEpoch = c.image.cluster.brokers.get(3)?.epoch;
    c.join(3, { incarnationId: testUuid("back", 3), unfence: false, previousBrokerEpoch });
    register(c, 2);
    assert.deepEqual(c.partition("t").elr, [3]);
    assert.equal(report(c, 3, { endOffset }), -1);
    assert.equal(report(c, 2, { endOffset: 100 }), leader);
  }
});

test("an old copy and a lagging replica wait for the other replica that was eligible, also under a new controller", () => {
  const c = afterOutage();
  for (const id of [1, 2, 3]) register(c, id);
  c.failOver();
  report(c, 1, { endOffset: 90 });
  assert.equal(report(c, 2, { endOffset: 10 }), -1);
  assert.equal(report(c, 3, { endOffset: 100 }), 3);
});

test("a replica that was out of sync does not win with the uncommitted records of a later epoch", () => {
  const c = afterOutage();
  for (const id of [1, 2, 3]) register(c, id);
  report(c, 1, { lastEpoch: 1, endOffset: 120, highWatermark: 90 });
  report(c, 2, { endOffset: 100 });
  assert.equal(report(c, 3, { endOffset: 100 }), 2);
});

test("brokers that restart together under a new controller all stay eligible", () => {
  const c = new TestCluster();
  const epochs = [1, 2, 3].map((id) => c.join(id));
  c.createTopicWithReplicas("t", [3, 2, 1]);
  c.failOver();
  const registers = (id: number): boolean =>
    c.register(id, { incarnationId: testUuid("back", id), previousBrokerEpoch: epochs[id - 1] }).errorCode === 0;
  assert.deepEqual([1, 2].map(registers), [false, false]);
  c.ports.nowMs += 3000;
  assert.deepEqual([1, 2, 1].map(registers), [false, true, true]);
  assert.equal(c.describe("t"), "3 | isr 3 | elr 1,2 | last -");
});

test("a clock is confirmed only by a majority", () => {
  const c = new TestCluster();
  for (const id of [1, 2, 3]) c.join(id, { unfence: false });
  const verdict = (id: number, aheadMs: number) => c.heartbeat(id, { timeMs: c.ports.nowMs + aheadMs }).clockVerdict;
  assert.notEqual(verdict(2, 86_400_000), ClockVerdict.agrees);
  verdict(1, 0);
  assert.equal(verdict(3, 1000), ClockVerdict.agrees);
  assert.equal(verdict(2, 86_400_000), ClockVerdict.ahead);
});
