import assert from "node:assert/strict";
import { test } from "node:test";
import { KRAFT_VERSIONS, VoterSet } from "./voter-set.ts";
import {
  type CallerFacts,
  callerVerdict,
  conductOf,
  type FileFacts,
  isAhead,
  laterVoters,
  mayStand,
  type PollFacts,
  pollVerdict,
  startVerdict,
  type VoteFacts,
  type VoterFacts,
  type VoterView,
  voteVerdict,
} from "./voter-verdict.ts";

const local = { id: 1, directoryId: "own" };

function voters(ids: readonly number[], directoryId = "own"): VoterSet {
  return new VoterSet(ids.map((id) => ({ id, directoryId, endpoints: [], kraftVersions: KRAFT_VERSIONS })));
}

function at(epoch: number, offset: number) {
  return { epoch, offset };
}

/** Asserts the result for each change to the usual facts. */
function assertResults<Facts>(rule: (facts: Facts) => unknown, usual: Facts, cases: [Partial<Facts>, unknown][]): void {
  for (const [changes, expected] of cases)
    assert.equal(rule({ ...usual, ...changes }), expected, JSON.stringify(changes));
}

test("a log is ahead if its last epoch is later, or the same and it is longer", () => {
  const results = [at(3, 1), at(2, 6), at(2, 5), at(1, 9)].map((each) => isAhead(each, at(2, 5)));
  assert.deepEqual(results, [true, true, false, false]);
});

test("a node is amnesiac unless its files are unused, or known to be the latest", () => {
  assertResults<FileFacts>(startVerdict, { voterFile: "intact", isCopy: false, raftFiles: "intact" }, [
    [{}, "whole"],
    [{ raftFiles: "damaged" }, "whole"],
    [{ raftFiles: "unused" }, "whole"],
    [{ voterFile: "none" }, "whole"],
    [{ voterFile: "trusted", isCopy: true }, "whole"],
    [{ voterFile: "blank", isCopy: true }, "blank"],
    [{ voterFile: "none", raftFiles: "unused" }, "blank"],
    [{ voterFile: "lost", raftFiles: "unused" }, "blank"],
    [{ voterFile: "amnesiac" }, "amnesiac"],
    [{ voterFile: "lost" }, "amnesiac"],
    [{ voterFile: "none", raftFiles: "damaged" }, "amnesiac"],
    [{ isCopy: true }, "amnesiac"],
  ]);
});

const ALONE: VoterFacts = {
  local,
  state: "whole",
  voters: voters([1]),
  isController: true,
  isDynamic: true,
  hasListened: false,
};

test("an amnesiac controller polls whatever its voters are, and a new only voter listens before it leads", () => {
  assertResults(conductOf, ALONE, [
    [{}, "lead alone"],
    [{ voters: voters([1, 2]) }, "take part"],
    [{ voters: voters([1], "other") }, "take part"],
    [{ state: "amnesiac", voters: voters([2]) }, "poll"],
    [{ state: "amnesiac", isController: false }, "follow"],
    [{ state: "short" }, "follow"],
    [{ state: "blank" }, "listen"],
    [{ state: "blank", hasListened: true }, "lead alone"],
    [{ state: "blank", isDynamic: false }, "lead alone"],
  ]);
});

test("a voter stands for election until its removal is committed", () => {
  const removed = { ...ALONE, voters: voters([2, 3]) };
  assert.equal(mayStand(ALONE, null), true);
  assert.equal(mayStand({ ...ALONE, state: "short" }, null), false);
  assert.equal(mayStand(removed, voters([1, 2, 3])), true);
  assert.equal(mayStand(removed, null), false);
  assert.equal(mayStand({ ...ALONE, voters: voters([1, 2], "other") }, voters([1, 2])), false);
});

test("a node does not vote while it is amnesiac, or in an epoch in which it may have voted", () => {
  const usual: VoteFacts = {
    state: "short",
    position: at(2, 5),
    votedUpTo: 2,
    candidateEnd: at(2, 5),
    epoch: 3,
    isPreVote: false,
  };
  assertResults(voteVerdict, usual, [
    [{}, "up to date"],
    [{ candidateEnd: at(2, 4) }, "outdated"],
    [{ state: "amnesiac" }, "abstain"],
    [{ epoch: 2 }, "abstain"],
    [{ epoch: 2, isPreVote: true }, "up to date"],
  ]);
});

test("the voters of a more advanced log count, unless they are only this node", () => {
  const known = { end: at(2, 5), voters: voters([1, 2, 3]) };
  const chosen = (end: typeof known.end, ids: number[]) =>
    laterVoters(known, { end, voters: voters(ids) }, 1).voters.ids;
  assert.deepEqual(chosen(at(3, 9), [1, 4]), [1, 4]);
  assert.deepEqual(chosen(at(2, 5), [1, 4]), [1, 2, 3]);
  assert.deepEqual(chosen(at(3, 9), [1]), [1, 2, 3]);
});

test("a poll needs all other voters or a reliable majority, and with fewer than three voters every server", () => {
  const answered = (reliable: number[], others: number[] = []) =>
    new Map([...reliable, ...others].map((id) => [id, { isReliable: reliable.includes(id) }]));
  const usual: PollFacts = {
    ...ALONE,
    hasListened: true,
    answers: answered([]),
    lacksServer: false,
    lacksRecords: false,
  };
  assertResults(pollVerdict, usual, [
    [{}, "join"],
    [{ voters: voters([]) }, "wait"],
    [{ hasListened: false }, "wait"],
    [{ lacksServer: true }, "wait"],
    [{ lacksServer: true, isDynamic: false }, "join"],
    [{ lacksRecords: true }, "stranded"],
    [{ voters: voters([1, 2]), answers: answered([2]), lacksServer: true }, "wait"],
    [{ voters: voters([2]), answers: answered([2]), lacksServer: true, lacksRecords: true }, "join"],
    [{ voters: voters([1, 2, 3]), answers: answered([2]) }, "wait"],
    [{ voters: voters([1, 2, 3]), answers: answered([], [2, 3]), lacksServer: true }, "join"],
    [{ voters: voters([1, 2, 3, 4]), answers: answered([2, 3]) }, "wait"],
    [{ voters: voters([1, 2, 3, 4, 5]), answers: answered([2, 3], [4]) }, "wait"],
    [{ voters: voters([1, 2, 3, 4, 5]), answers: answered([2, 3, 4]) }, "join"],
  ]);
});

test("the only voter gives way to committed voters that have known it, and hides from all others that are ahead", () => {
  const caller: VoterView = { end: at(2, 9), voters: voters([1, 2, 3]), isCommitted: true, controllerIds: [1, 2, 3] };
  const own = { end: at(7, 50), voters: voters([1]) };
  const usual: CallerFacts = { localId: 1, state: "whole", own, aloneSince: at(1, 3), caller };
  const from = (changes: Partial<VoterView>) => ({ caller: { ...caller, ...changes } });
  assertResults(callerVerdict, usual, [
    [{}, "rejoin"],
    [{ state: "amnesiac" }, "rejoin"],
    [from({ end: at(8, 60) }), "rejoin"],
    [{ state: "amnesiac", ...from({ end: at(8, 60) }) }, "ask"],
    [from({ voters: voters([1]) }), "serve"],
    [{ aloneSince: at(1002, 5) }, "serve"],
    [from({ voters: voters([2]) }), "reject"],
    [from({ isCommitted: false }), "reject"],
    [from({ controllerIds: [2, 3] }), "reject"],
  ]);
});
