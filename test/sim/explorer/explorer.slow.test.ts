import assert from "node:assert/strict";
import { test } from "node:test";
import { explore } from "./explore.ts";
import { hasCompleteLeader, keepsRecords } from "./invariants.ts";
import { PRODUCT_RULES, type Rules } from "./rules.ts";
import { AHEAD, assertNoViolation, CONFIGS, SMALL_SEARCHES } from "./searches.ts";

test("no history loses a committed record, waits needlessly or leaves a follower behind", (t) => {
  for (const search of SMALL_SEARCHES) assertNoViolation(t, search);
});

function lossWith(changes: Partial<Rules>): string {
  const without = /clean stop|crash of \d(,\d)?$|without its epoch|damage|old copy|takes over|preferred/;
  return explore({ records: 1, faults: 2, without }, [keepsRecords], { ...PRODUCT_RULES, ...changes }).violation;
}

test("trusting an unchanged boot id loses a record after a remount", () => {
  const standingAfter: Rules["standingAfter"] = (start) =>
    PRODUCT_RULES.standingAfter(start.isSameBoot ? { ...start, stop: "clean" } : start);
  assert.match(lossWith({ standingAfter }), /without a reboot, on a disk that forgot.*is in no log$/s);
});

test("electing without a comparison, as Apache Kafka does, loses a record through a leader whose disk forgot", () => {
  assert.match(
    lossWith({ comparesReplicas: false }),
    /(\d) starts [^\n]*forgot.*leader \1[^\n]*\n[^\n]*is in no log$/s,
  );
});

test("letting any two intact replicas elect loses a record", () => {
  assert.match(lossWith({ electsFromAnyTwo: true }), /forgot.*is in no log$/s);
});

test("counting reports with a raised min.insync.replicas elects a stale replica, without any bad disk", () => {
  const { violation } = explore(CONFIGS, [hasCompleteLeader], { ...PRODUCT_RULES, countsWithCurrentMinIsr: true });
  assert.match(violation, /the minimum ISR becomes 3.*the leader lacks a committed record$/s);
});

test("counting what a follower has fetched ahead, as Apache Kafka would, loses a record", () => {
  const rules: Rules = { ...PRODUCT_RULES, countedEnd: (fetchOffset) => fetchOffset };
  assert.match(explore(AHEAD, [keepsRecords], rules).violation, /fetches ahead.*crash.*is in no log$/s);
});

test("known limit: with min.insync.replicas=1, the only holder leads although its disk forgot", () => {
  const without = /clean stop|shrinks|its epoch|damage|old copy|takes over|preferred|unregistered|becomes 3/;
  const bounds = { records: 1, faults: 1, operations: 1, beyond: "forgets as the only holder", without } as const;
  assert.match(explore(bounds, [hasCompleteLeader]).violation, /becomes 1.*forgot.*lacks a committed record$/s);
});

test("known limit: a disk that goes back to truncated records of a later epoch wins an election", () => {
  const without = /clean stop|crash of \d(,\d)?$|shrinks|its epoch|damage|forgot|takes over|fences \d(,\d)?$|no record/;
  const bounds = { records: 2, faults: 3, beyond: "goes back to a later epoch", without } as const;
  assert.match(explore(bounds, [hasCompleteLeader]).violation, /old copy.*lacks a committed record$/s);
});
