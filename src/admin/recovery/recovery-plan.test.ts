import assert from "node:assert/strict";
import { test } from "node:test";
import type { PartitionRecovery, ReplicaEvidence } from "../reports.ts";
import { planRecovery } from "./recovery-plan.ts";

function replica(broker: number, fields: Partial<ReplicaEvidence> = {}): ReplicaEvidence {
  const log = { start: 0, end: 100, lastEpoch: 1, highWatermark: 100, damage: null, holes: [] };
  return { broker, state: "intact", isEligible: false, ...log, ...fields };
}

function silent(broker: number, isEligible: boolean): ReplicaEvidence {
  return replica(broker, {
    state: "no response",
    isEligible,
    start: null,
    end: null,
    lastEpoch: null,
    highWatermark: null,
  });
}

function withHole(broker: number, from: number, to: number): ReplicaEvidence {
  return replica(broker, { state: "holes", isEligible: true, holes: [{ from, to, detail: "", isIrreparable: false }] });
}

function cutAt(broker: number, end: number): ReplicaEvidence {
  return replica(broker, { state: "damaged", end, highWatermark: end, damage: { from: end, to: 100, detail: "" } });
}

function plan(leader: number | null, replicas: ReplicaEvidence[], without: number[] = []): PartitionRecovery {
  return planRecovery({ topic: "t", partition: 0, leader, replicas }, without);
}

test("the most complete replica is elected even if it is damaged, and the known loss is named", () => {
  const { action, elects, lostEnd, says } = plan(null, [cutAt(1, 20), cutAt(2, 70), cutAt(3, 50)]);
  assert.deepEqual([action, elects, lostEnd], ["elect", 2, { from: 70, to: 100 }]);
  assert.match(says, /at least offsets 70–99/);
});

test("a later leader epoch counts for more than a longer log, but not more than committed records", () => {
  const later = replica(2, { end: 60, highWatermark: 60, lastEpoch: 2 });
  assert.equal(plan(null, [replica(1, { highWatermark: 50 }), later]).elects, 2);
  assert.equal(plan(null, [replica(1), later]).elects, 1);
});

function as(role: "eligible" | "former" | "outsider", evidence: ReplicaEvidence, lastEpoch?: number): ReplicaEvidence {
  const candidacy = { role, lastEpoch: lastEpoch ?? evidence.lastEpoch ?? -1, lostEndOffset: -1 };
  return { ...evidence, isEligible: role === "eligible", candidacy };
}

test("a replica that has had all committed records beats a later epoch, whose records are named as at risk", () => {
  const later = replica(2, { end: 60, highWatermark: 50, lastEpoch: 2 });
  const { elects, says } = plan(null, [as("former", replica(1, { highWatermark: 50 })), as("outsider", later)]);
  assert.equal(elects, 1);
  assert.match(says, /may lack records of broker 2\. Those are lost to clients, even if they were acknowledged/);
  const continued = replica(2, { end: 120, highWatermark: 100, lastEpoch: 2 });
  assert.equal(plan(null, [as("former", replica(1)), as("outsider", continued)]).elects, 2);
});

test("an epoch that has had no leader ranks last", () => {
  const flipped = as("outsider", replica(2, { end: 60, highWatermark: 0, lastEpoch: 65 }), -1);
  assert.equal(plan(null, [as("outsider", replica(1, { highWatermark: 0 })), flipped]).elects, 1);
});

test("an unverified replica is said to have all acknowledged records only if another holder confirms that", () => {
  const unverified = (broker: number) => as("eligible", replica(broker, { state: "unverified" }));
  for (const isEligible of [true, false])
    assert.doesNotMatch(plan(null, [unverified(1), silent(2, isEligible)], [2]).says, /It has all/);
  assert.match(plan(null, [unverified(1), unverified(2), silent(3, true)], [3]).says, /It has all acknowledged/);
  assert.match(plan(null, [as("former", replica(1)), as("outsider", replica(2))]).says, /nothing proves that it has/);
});

test("a repair is said to lose nothing only if the leader has what any replica knows to be committed", () => {
  assert.match(plan(1, [replica(1), cutAt(2, 70)]).says, /loses nothing/);
  assert.doesNotMatch(plan(1, [replica(1, { end: 60, highWatermark: 60 }), cutAt(2, 70)]).says, /loses nothing/);
});

test("an election waits for a missing broker unless the operator gives it up", () => {
  const replicas = [silent(1, true), cutAt(2, 70)];
  const waiting = plan(null, replicas);
  assert.deepEqual([waiting.action, waiting.waitFor], ["wait", [1]]);
  assert.match(waiting.says, /^Waiting loses nothing: bring back broker 1.*--without 1: Broker 2 becomes leader/);
  assert.equal(plan(null, replicas, [1]).action, "elect");
  assert.match(plan(null, [silent(1, false), cutAt(2, 70)]).says, /^Bring back broker 1, which may have more/);
  assert.equal(plan(null, [silent(1, true)], [1]).action, "wait");
});

test("only the offsets that every replica lacks are given up", () => {
  assert.equal(plan(1, [withHole(1, 10, 20), withHole(2, 20, 30)]).action, "none");
  const { action, unreadable } = plan(1, [withHole(1, 10, 20), withHole(2, 15, 30), cutAt(3, 17)]);
  assert.deepEqual([action, unreadable], ["give-up", [{ from: 17, to: 20 }]]);
});

test("a bad batch is not given up while a missing broker may have it", () => {
  const replicas = [withHole(1, 10, 20), silent(2, false)];
  assert.equal(plan(1, replicas).action, "wait");
  assert.equal(plan(1, replicas, [2]).action, "give-up");
});

test("with brokers that report no damage, the first running replica is elected", () => {
  const unknown = (broker: number, end: number): ReplicaEvidence => ({
    ...silent(broker, false),
    state: "unknown",
    end,
  });
  assert.equal(plan(null, [silent(1, true), unknown(2, 10), unknown(3, 90)], [1]).elects, 2);
});

function planWithStore(leader: number | null, replicas: ReplicaEvidence[], to: number, problem: string | null = null) {
  return planRecovery(
    { topic: "t", partition: 0, leader, replicas, remote: { from: 0, to, lastEpoch: 1, problem } },
    [],
  );
}

test("records in the remote store do not count as lost in an election", () => {
  const { action, lostEnd, says } = planWithStore(null, [cutAt(1, 20)], 90);
  assert.deepEqual([action, lostEnd], ["elect", { from: 90, to: 100 }]);
  assert.match(says, /continues after offsets 0–89 in the remote store/);
  assert.deepEqual(planWithStore(null, [cutAt(1, 20)], 10).lostEnd, { from: 20, to: 100 });
});

test("nothing is given up that the remote store has, or while it cannot be read", () => {
  assert.equal(planWithStore(1, [withHole(1, 20, 40)], 50).action, "wait");
  assert.equal(planWithStore(1, [withHole(1, 20, 40)], 20).action, "give-up");
  const { action, says } = planWithStore(null, [cutAt(1, 20)], 0, "it is down");
  assert.equal(action, "wait");
  assert.match(says, /cannot be read: it is down.*--without-store/);
});
