import assert from "node:assert/strict";
import { test } from "node:test";
import {
  electionVerdict,
  type LogReport,
  mostComplete,
  type ReplicaFacts,
  rankedEpoch,
  supersedes,
  uncleanLeader,
} from "./election-verdict.ts";

type Replica = Omit<ReplicaFacts, "brokerId">;

const ROLES = ["eligible", "former", "outsider"] as const;
const [eligible, former, outsider] = ROLES.map(
  (role) =>
    (log: Replica["log"]): Replica => ({ role, log }),
);

function log(endOffset: number, rest: Partial<LogReport> = {}): LogReport {
  return { lastEpoch: 1, endOffset, highWatermark: 0, lostEndOffset: -1, ...rest };
}

const damaged = (endOffset: number, lostEndOffset = 0) => log(endOffset, { lostEndOffset });

function verdictOn(replicas: readonly Replica[], isClusterCopy = false) {
  return electionVerdict(
    replicas.map((each, at) => ({ ...each, brokerId: at + 1 })),
    isClusterCopy,
  );
}

const leaderOf = (...replicas: Replica[]) => verdictOn(replicas)?.leader ?? null;

const LOGS = ["starting", "silent", "excused", log(3), log(5), damaged(3, 5)] as const;
const REPLICAS = ROLES.flatMap((role) => LOGS.map((log) => ({ role, log })));
const TRIPLES = REPLICAS.flatMap((a) => REPLICAS.flatMap((b) => REPLICAS.map((c) => [a, b, c])));
const isIntact = ({ log }: Replica) => typeof log !== "string" && log.lostEndOffset < 0;

test("while a holder is unheard, a partition has a leader exactly if an eligible holder was compared with another", () => {
  for (const replicas of TRIPLES) {
    const holders = replicas.filter(({ role }) => role !== "outsider");
    if (!holders.some(({ log }) => log === "silent" || log === "starting")) continue;
    const intact = holders.filter(isIntact);
    const isCompared = intact.length > 1 && intact.some(({ role }) => role === "eligible");
    assert.equal(leaderOf(...replicas) !== null, isCompared, JSON.stringify(replicas));
  }
});

test("a damaged replica that had records is never elected", () => {
  for (const replicas of TRIPLES) {
    const leader = leaderOf(...replicas);
    assert.ok(leader === null || isIntact(replicas[leader - 1]), JSON.stringify(replicas));
  }
});

test("two eligible holders elect one of themselves, and one alone wins a tie", () => {
  assert.equal(leaderOf(former(log(9, { lastEpoch: 2 })), eligible(log(3)), eligible(log(5))), 3);
  assert.equal(leaderOf(former(log(5)), eligible(log(5))), 2);
  assert.equal(leaderOf(former(log(6)), eligible(log(5))), 1);
});

test("the only holder waits for a starting outsider, and for a dead one only if it is no longer eligible", () => {
  assert.equal(leaderOf(eligible(log(5)), outsider("starting")), null);
  assert.equal(leaderOf(eligible(log(5)), outsider("silent")), 1);
  assert.equal(leaderOf(former(log(5)), outsider(log(3)), outsider("silent")), null);
  assert.equal(leaderOf(former(log(5)), outsider(log(3)), outsider("excused")), 1);
});

test("two former holders do without one outsider, but not without two, which outdated metadata may hide", () => {
  assert.equal(leaderOf(former(log(3)), former(log(5)), outsider("silent")), 2);
  assert.equal(leaderOf(former(log(3)), former(log(5)), outsider("silent"), outsider("silent")), null);
});

test("an outsider wins only if it is known to continue the best holder's log", () => {
  const against = (rest: Partial<LogReport>) => leaderOf(eligible(log(5)), outsider(log(9, rest)));
  assert.equal(against({}), 2);
  assert.equal(against({ lastEpoch: 2, highWatermark: 5 }), 2);
  assert.equal(against({ lastEpoch: 2, highWatermark: 4 }), 1);
  assert.equal(against({ lastEpoch: 0, highWatermark: 9 }), 1, "an unclean election has given up its records");
});

test("a former holder that may be an old copy is not elected against a later epoch", () => {
  const rival = outsider(log(9, { lastEpoch: 2 }));
  assert.equal(leaderOf(former(log(5)), outsider(log(5)), rival), null);
  assert.equal(leaderOf(former(log(5)), former(damaged(0)), rival), 1, "the other holder has the bad disk");
});

test("if all holders are damaged, the partition waits, unless it never had a record", () => {
  assert.equal(leaderOf(former(damaged(0)), former(damaged(0)), outsider(log(5))), null);
  assert.equal(leaderOf(former(damaged(0, 5)), outsider(log(0))), null);
  assert.equal(leaderOf(former(damaged(0)), outsider(log(0))), 2);
});

test("without known holders, all replicas must be intact", () => {
  assert.equal(leaderOf(outsider(log(3)), outsider(log(5))), 2);
  assert.equal(leaderOf(outsider(log(3)), outsider(log(5)), outsider("excused")), null);
});

test("an election is proven by an eligible holder or a cold copy, unless a report shows a loss", () => {
  const isProven = (replicas: Replica[], isCopy = false) => verdictOn(replicas, isCopy)?.isProven;
  assert.equal(isProven([eligible(log(3)), former(log(5))]), true);
  assert.equal(isProven([eligible(log(3)), former(damaged(3, 5))]), false);
  assert.equal(isProven([eligible(log(3)), former({ ...damaged(5), highWatermark: 5 })]), false);
  assert.equal(isProven([former(log(5)), former(log(5))]), false);
  assert.equal(isProven([former(log(5)), former(log(5)), outsider("silent")], true), true);
  assert.equal(isProven([former(log(5)), former(damaged(5))], true), false);
});

test("a later epoch beats a longer log, unless it ends below a high watermark", () => {
  const later = log(3, { lastEpoch: 2 });
  assert.equal(mostComplete([log(5), later]), later);
  assert.notEqual(mostComplete([later, log(5, { highWatermark: 4 })]), later);
});

const uncleanLeaderOf = (...replicas: Replica[]) =>
  uncleanLeader(replicas.map((each, at) => ({ ...each, brokerId: at + 1 })));

test("without an intact holder, an unclean election takes the best log that was reported", () => {
  assert.equal(uncleanLeaderOf(eligible("silent"), outsider(log(3)), former(damaged(5, 9))), 3);
  assert.equal(uncleanLeaderOf(eligible("silent"), outsider("excused")), null);
});

test("in an unclean election, a holder gives way only to a continuation, or to more committed records", () => {
  const against = (rest: Partial<LogReport>) => uncleanLeaderOf(former(log(5)), outsider(log(9, rest)));
  assert.equal(against({}), 2);
  assert.equal(against({ lastEpoch: 2 }), 1, "the later epoch may have committed nothing");
  assert.equal(against({ lastEpoch: 0, highWatermark: 6 }), 2);
});

test("a log supersedes another only if it is as long, and known to continue it", () => {
  assert.equal(supersedes(log(5), log(5)), true);
  assert.equal(supersedes(log(4), log(5)), false);
  assert.equal(supersedes(log(9, { lastEpoch: 2 }), log(5)), false);
});

test("a log with an epoch that has had no leader ranks last", () => {
  assert.deepEqual(
    [2, 3, 4].map((lastEpoch) => rankedEpoch(lastEpoch, 3)),
    [2, -1, -1],
  );
});
