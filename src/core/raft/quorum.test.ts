import assert from "node:assert/strict";
import { test } from "node:test";
import { SeededRandom } from "../base/random.ts";
import { ZERO_UUID } from "../base/uuid.ts";
import type { ElectionState } from "./election/election-state.ts";
import { Quorum, type QuorumTimeouts } from "./quorum.ts";
import { VoterSet } from "./voters/voter-set.ts";

const TIMES = {
  electionTimeoutMs: 1000,
  fetchTimeoutMs: 2000,
  responseTimeoutMs: null,
  fetchWaitMs: 250,
  electionBackoffMaxMs: 1000,
};
const WITH_RESPONSE_TIMEOUT = { ...TIMES, responseTimeoutMs: 1000 };

/** Runs scripts with one event per line. The expected state after the event follows the arrow. */
class Script {
  readonly quorum: Quorum;
  now = 0;

  constructor(
    id: number,
    voterCount: number,
    stored: ElectionState = { epoch: 0, leaderId: null, voted: null },
    times: QuorumTimeouts = TIMES,
  ) {
    const voters = new VoterSet(
      Array.from({ length: voterCount }, (_, i) => ({
        id: i + 1,
        directoryId: ZERO_UUID,
        endpoints: [{ name: "C", host: `h${i + 1}`, port: 9093 }],
        kraftVersions: { min: 0, max: 1 },
      })),
    );
    const local = { id, directoryId: ZERO_UUID };
    this.quorum = new Quorum(
      local,
      times,
      new SeededRandom(1),
      () => voters,
      (of) => voters.endpointsOf(of),
    );
    this.quorum.initialize(stored, 0, 0);
  }

  run(script: string): void {
    for (const line of script.trim().split("\n")) {
      const [event, expected] = line.split("->").map((part) => part.trim());
      const result = this.apply(event.split(/\s+/));
      assert.equal(`${result}${this.describe()}`, expected, line.trim());
    }
  }

  private apply([event, ...given]: string[]): string {
    const { quorum } = this;
    const [a, b] = given.map(Number);
    switch (event) {
      case "at":
        this.now = a;
        quorum.tick(a);
        return "";
      case "no-leader":
        quorum.onNoLeader(this.now);
        return "";
      case "fetch-sent":
        quorum.onFetchSent(this.now);
        return "";
      case "received":
        quorum.onPartialResponse(this.now);
        return "";
      case "fetched":
        quorum.onFetched(this.now);
        return "";
      case "leader":
        return `${quorum.observe(a, b, [{ name: "C", host: `h${a}`, port: 9093 }], this.now)}: `;
      case "epoch":
        return `${quorum.observe(null, a, [], this.now)}: `;
      case "vote-for":
        return `${quorum.vote({ id: a, directoryId: ZERO_UUID }, given[1] !== "short", given[1] === "longer", false, this.now)}: `;
      case "pre-vote-for":
        return `${quorum.vote({ id: a, directoryId: ZERO_UUID }, given[1] !== "short", given[1] === "longer", true, this.now)}: `;
      case "granted":
        quorum.onVoteResponse(a, true, this.now);
        return "";
      case "rejected":
        quorum.onVoteResponse(a, false, this.now);
        return "";
      case "unreachable":
        quorum.onUnreachable(a, this.now);
        return "";
      case "durable":
        quorum.onOwnVoteDurable();
        return "";
      case "lead":
        quorum.becomeLeader(0, this.now);
        return "";
      case "resigns":
        quorum.onLeaderEnds(
          given.map((id) => ({ id: Number(id), directoryId: ZERO_UUID })),
          this.now,
        );
        return "";
      default:
        throw new Error(`unknown event ${event}`);
    }
  }

  private describe(): string {
    const { state } = this.quorum;
    let text = `${state.name} ${state.epoch}`;
    if (state.leaderId !== null) text += ` leader ${state.leaderId}`;
    if (state.voted !== null) text += ` voted ${state.voted.id}`;
    return text;
  }
}

test("a candidate becomes leader after winning the pre-vote, storing its own vote and winning the election", () => {
  new Script(1, 3).run(`
    no-leader       -> unattached 0
    at 0            -> prospective 0
    granted 2       -> candidate 1 voted 1
    granted 3       -> candidate 1 voted 1
    durable         -> candidate 1 voted 1
    lead            -> leader 1 leader 1 voted 1
    vote-for 2      -> false: leader 1 leader 1 voted 1
    pre-vote-for 2  -> false: leader 1 leader 1 voted 1
    epoch 1         -> known: leader 1 leader 1 voted 1
    leader 2 1      -> conflict: leader 1 leader 1 voted 1
    leader 2 2      -> changed: follower 2 leader 2
  `);
});

test("a single voter elects itself", () => {
  new Script(1, 1).run(`
    no-leader    -> unattached 0
    at 0         -> candidate 1 voted 1
    durable      -> candidate 1 voted 1
    lead         -> leader 1 leader 1 voted 1
    at 100000    -> leader 1 leader 1 voted 1
  `);
});

test("a voter grants at most one vote per epoch, and only if the candidate is up to date and no leader is known", () => {
  new Script(1, 3).run(`
    epoch 3             -> changed: unattached 3
    vote-for 2 short    -> false: unattached 3
    vote-for 3          -> true: unattached 3 voted 3
    vote-for 2          -> false: unattached 3 voted 3
    vote-for 3          -> true: unattached 3 voted 3
    pre-vote-for 3      -> true: unattached 3 voted 3
    leader 2 3          -> changed: follower 3 leader 2 voted 3
    vote-for 3          -> false: follower 3 leader 2 voted 3
    epoch 2             -> older: follower 3 leader 2 voted 3
  `);
});

test("a follower rejects pre-votes while it fetches from a connected leader", () => {
  new Script(2, 3).run(`
    leader 1 5       -> changed: follower 5 leader 1
    pre-vote-for 3   -> true: follower 5 leader 1
    fetched          -> follower 5 leader 1
    pre-vote-for 3   -> false: follower 5 leader 1
    no-leader        -> follower 5 leader 1
    at 0             -> prospective 5 leader 1
    leader 1 5       -> known: prospective 5 leader 1
    rejected 1       -> follower 5 leader 1
    fetched          -> follower 5 leader 1
    no-leader        -> follower 5 leader 1
    pre-vote-for 3   -> true: follower 5 leader 1
    at 100           -> follower 5 leader 1
  `);
});

test("voters that lose their leader stagger their elections and retry shortly after a lost round", () => {
  new Script(3, 3).run(`
    leader 1 5       -> changed: follower 5 leader 1
    no-leader        -> follower 5 leader 1
    at 49            -> follower 5 leader 1
    at 50            -> prospective 5 leader 1
    unreachable 1    -> prospective 5 leader 1
    rejected 2       -> prospective 5 leader 1
    at 99            -> prospective 5 leader 1
    at 201           -> follower 5 leader 1
    no-leader        -> follower 5 leader 1
    at 250           -> follower 5 leader 1
    at 352           -> prospective 5 leader 1
    granted 2        -> candidate 6 voted 3
  `);
});

test("when two candidates compete, the one with the lower id or the longer log continues", () => {
  new Script(1, 3).run(`
    leader 3 5          -> changed: follower 5 leader 3
    no-leader           -> follower 5 leader 3
    at 0                -> prospective 5 leader 3
    pre-vote-for 2      -> false: prospective 5 leader 3
    pre-vote-for 2 longer -> true: follower 5 leader 3
    pre-vote-for 3      -> false: follower 5 leader 3
    at 250              -> follower 5 leader 3
    pre-vote-for 3      -> true: follower 5 leader 3
  `);
  new Script(2, 3).run(`
    leader 3 5          -> changed: follower 5 leader 3
    no-leader           -> follower 5 leader 3
    at 50               -> prospective 5 leader 3
    pre-vote-for 1      -> true: follower 5 leader 3
  `);
});

test("a voter waits one second for the candidate it voted for, unless the candidate is down", () => {
  new Script(3, 3).run(`
    epoch 6             -> changed: unattached 6
    vote-for 1          -> true: unattached 6 voted 1
    at 999              -> unattached 6 voted 1
    pre-vote-for 2      -> false: unattached 6 voted 1
    unreachable 1       -> unattached 6 voted 1
    pre-vote-for 2      -> true: unattached 6 voted 1
  `);
});

test("the leader counts as silent only while a fetch is unanswered", () => {
  const nothing = { epoch: 0, leaderId: null, voted: null };
  new Script(2, 3, nothing, WITH_RESPONSE_TIMEOUT).run(`
    leader 1 5      -> changed: follower 5 leader 1
    fetch-sent      -> follower 5 leader 1
    fetched         -> follower 5 leader 1
    at 60000        -> follower 5 leader 1
    fetch-sent      -> follower 5 leader 1
    at 60749        -> follower 5 leader 1
    pre-vote-for 3  -> false: follower 5 leader 1
    at 60750        -> follower 5 leader 1
    received        -> follower 5 leader 1
    pre-vote-for 3  -> false: follower 5 leader 1
    at 61500        -> follower 5 leader 1
    pre-vote-for 3  -> true: follower 5 leader 1
    at 61749        -> follower 5 leader 1
    at 61750        -> prospective 5 leader 1
  `);
});

test("a late response extends the leader's response timeout for ten minutes", () => {
  const nothing = { epoch: 0, leaderId: null, voted: null };
  new Script(2, 3, nothing, WITH_RESPONSE_TIMEOUT).run(`
    leader 1 5      -> changed: follower 5 leader 1
    fetch-sent      -> follower 5 leader 1
    at 600          -> follower 5 leader 1
    received        -> follower 5 leader 1
    fetched         -> follower 5 leader 1
    fetch-sent      -> follower 5 leader 1
    at 1999         -> follower 5 leader 1
    fetched         -> follower 5 leader 1
    at 700000       -> follower 5 leader 1
    fetch-sent      -> follower 5 leader 1
    at 700999       -> follower 5 leader 1
    at 701000       -> prospective 5 leader 1
  `);
});

test("a quorum leader that can send but not receive is replaced", () => {
  new Script(2, 3).run(`
    leader 1 5      -> changed: follower 5 leader 1
    fetched         -> follower 5 leader 1
    at 2000         -> prospective 5 leader 1
    leader 1 5      -> known: prospective 5 leader 1
    granted 3       -> candidate 6 voted 2
  `);
});

test("an explicit controller.quorum.fetch.timeout.ms is used unchanged", () => {
  new Script(2, 3).run(`
    leader 1 5  -> changed: follower 5 leader 1
    at 1999     -> follower 5 leader 1
    fetched     -> follower 5 leader 1
    at 3998     -> follower 5 leader 1
    at 3999     -> prospective 5 leader 1
  `);
});

test("a leader resigns for the rest of its epoch if a majority stops fetching", () => {
  new Script(1, 3).run(`
    no-leader       -> unattached 0
    at 0            -> prospective 0
    granted 2       -> candidate 1 voted 1
    granted 2       -> candidate 1 voted 1
    durable         -> candidate 1 voted 1
    lead            -> leader 1 leader 1 voted 1
    at 2999         -> leader 1 leader 1 voted 1
    at 3000         -> resigned 1 leader 1 voted 1
    vote-for 2      -> false: resigned 1 leader 1 voted 1
    leader 2 1      -> conflict: resigned 1 leader 1 voted 1
    at 5001         -> unattached 2
  `);
});

test("a restarted leader or candidate does not resume its role in the same epoch", () => {
  const voted = { id: 1, directoryId: ZERO_UUID };
  new Script(1, 3, { epoch: 7, leaderId: 1, voted }).run(`
    vote-for 2    -> false: resigned 7 leader 1 voted 1
    no-leader     -> resigned 7 leader 1 voted 1
    pre-vote-for 2 -> true: resigned 7 leader 1 voted 1
    at 249        -> resigned 7 leader 1 voted 1
    at 250        -> unattached 8
    at 250        -> prospective 8
  `);
  new Script(1, 3, { epoch: 7, leaderId: null, voted }).run(`
    vote-for 2    -> false: unattached 7 voted 1
    leader 1 7    -> changed: unattached 8
  `);
});

test("the preferred successors of a resigning leader start elections in order of preference", () => {
  new Script(2, 3).run(`
    leader 1 5  -> changed: follower 5 leader 1
    fetched     -> follower 5 leader 1
    resigns 2 3 -> follower 5 leader 1
    at 0        -> prospective 5 leader 1
  `);
  new Script(3, 3).run(`
    leader 1 5  -> changed: follower 5 leader 1
    resigns 2 3 -> follower 5 leader 1
    at 499      -> follower 5 leader 1
    at 500      -> prospective 5 leader 1
  `);
});

test("a leader that resigns does not count as silent", () => {
  const nothing = { epoch: 0, leaderId: null, voted: null };
  const script = new Script(2, 3, nothing, WITH_RESPONSE_TIMEOUT);
  script.run(`
    leader 1 5  -> changed: follower 5 leader 1
    fetch-sent  -> follower 5 leader 1
    resigns 2 3 -> follower 5 leader 1
    at 0        -> prospective 5 leader 1
  `);
  assert.equal(script.quorum.silentLeaderId, null);
});

test("an observer never starts an election", () => {
  new Script(9, 3).run(`
    no-leader    -> unattached 0
    at 100000    -> unattached 0
    leader 1 5   -> changed: follower 5 leader 1
    no-leader    -> follower 5 leader 1
    at 200000    -> follower 5 leader 1
  `);
});

test("an election ends as soon as the other voters reject it, without waiting for the silent leader", () => {
  new Script(3, 3).run(`
    leader 1 5       -> changed: follower 5 leader 1
    fetched          -> follower 5 leader 1
    at 2000          -> prospective 5 leader 1
    rejected 2       -> prospective 5 leader 1
    at 2151          -> follower 5 leader 1
  `);
  new Script(2, 3).run(`
    leader 1 5       -> changed: follower 5 leader 1
    fetched          -> follower 5 leader 1
    at 2000          -> prospective 5 leader 1
    rejected 3       -> prospective 5 leader 1
    pre-vote-for 3   -> true: follower 5 leader 1
  `);
});
