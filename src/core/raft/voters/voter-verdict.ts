// What a node may do in the quorum, given that its files may be outdated (docs/development/elections.md). Two rules
// stand behind these tables. Such a node does not trust the voters in its files. And a majority that agrees never gives
// way to a node with another history, unless an operator has rebuilt the quorum on that node.
import type { ReplicaKey, VoterSet } from "./voter-set.ts";

/** The end of a metadata log: the epoch of its last batch, and its end offset. */
export interface LogPosition {
  readonly epoch: number;
  readonly offset: number;
}

export const NO_RECORDS: LogPosition = { epoch: 0, offset: 0 };

/** Returns whether the log that ends at `a` is more up to date than the one that ends at `b`. */
export function isAhead(a: LogPosition, b: LogPosition): boolean {
  return a.epoch > b.epoch || (a.epoch === b.epoch && a.offset > b.offset);
}

/** Results with their conditions. The first one that applies counts. */
type Cases<Result, Facts> = readonly (readonly [Result, (facts: Facts) => boolean])[];

function firstThatApplies<Result, Facts>(cases: Cases<Result, Facts>, facts: Facts, otherwise: Result): Result {
  return cases.find(([, applies]) => applies(facts))?.[0] ?? otherwise;
}

/**
 * How far a node can keep the promises that it made before its restart.
 *
 * | state    | the node                                   | votes for               |
 * |----------|--------------------------------------------|-------------------------|
 * | whole    | has lost nothing                           | logs as long as its own |
 * | blank    | is new, or has a new disk                  | empty logs              |
 * | short    | lacks records, but knows how far they went | logs that reach so far  |
 * | amnesiac | does not know what it promised             | nobody                  |
 *
 * A blank node becomes whole when it helps to found a cluster, and amnesiac when it meets an existing one. An amnesiac
 * node becomes short once its poll has shown what it may have promised. A short node becomes whole when it has caught up.
 */
export type StandingState = "whole" | "blank" | "short" | "amnesiac";

// ---- What the files are worth

export interface FileFacts {
  /** What the voter file says; "trusted" if an operator has vouched for the log. It is "lost" if there has been one. */
  readonly voterFile: "blank" | "amnesiac" | "trusted" | "intact" | "lost" | "none";
  readonly isCopy: boolean;
  /** What the metadata log and `quorum-state` show. */
  readonly raftFiles: "unused" | "intact" | "damaged";
}

const MEMORIES: Cases<StandingState, FileFacts> = [
  ["blank", ({ voterFile }) => voterFile === "blank"],
  ["blank", ({ voterFile, raftFiles }) => (voterFile === "none" || voterFile === "lost") && raftFiles === "unused"],
  ["amnesiac", ({ voterFile }) => voterFile === "amnesiac" || voterFile === "lost"],
  ["amnesiac", ({ voterFile, raftFiles }) => voterFile === "none" && raftFiles === "damaged"],
  ["amnesiac", ({ voterFile, isCopy }) => isCopy && voterFile !== "trusted"],
];

/** Returns the state in which a node starts. A whole one is short if its log lacks what its voter file names. */
export function startVerdict(files: FileFacts): StandingState {
  return firstThatApplies(MEMORIES, files, "whole");
}

// ---- What the node may do

/** A node's own place in the quorum, according to its files. */
export interface VoterFacts {
  readonly local: ReplicaKey;
  readonly state: StandingState;
  readonly voters: VoterSet;
  readonly isController: boolean;
  /** Whether the voters come from the log, so that they may have changed. */
  readonly isDynamic: boolean;
  /** Whether the node has run for so long that another leader would have announced itself. */
  readonly hasListened: boolean;
}

export type Conduct = "poll" | "follow" | "listen" | "lead alone" | "take part";

const CONDUCTS: Cases<Conduct, VoterFacts> = [
  // A controller may have become a voter since its files were written. Its fetches could help a deposed leader to commit.
  ["poll", ({ state, isController }) => state === "amnesiac" && isController],
  ["follow", ({ state }) => state === "amnesiac" || state === "short"],
  ["take part", ({ voters, local }) => !isOnlyVoter(voters, local)],
  // The first controller of a quorum that has grown looks like this when it is formatted again.
  ["listen", ({ state, isDynamic, hasListened }) => state === "blank" && isDynamic && !hasListened],
];

/** `asks` is whether the node asks other controllers for their logs, and `searches` whether it looks for a leader. */
export const CONDUCT_RULES: Readonly<Record<Conduct, Record<"asks" | "fetches" | "searches" | "stands", boolean>>> = {
  poll: { asks: true, fetches: false, searches: false, stands: false },
  listen: { asks: true, fetches: false, searches: false, stands: false },
  follow: { asks: false, fetches: true, searches: true, stands: false },
  "lead alone": { asks: false, fetches: true, searches: false, stands: true },
  "take part": { asks: false, fetches: true, searches: true, stands: true },
};

export function conductOf(facts: VoterFacts): Conduct {
  return firstThatApplies(CONDUCTS, facts, "lead alone");
}

/**
 * Returns whether a node may stand for election. One that is being removed may, because it refuses its vote to shorter
 * logs, and the others may need that vote until they have the record that removes it. `uncommittedFrom` has the voters
 * before the latest change, or is null if that is committed.
 */
export function mayStand(facts: VoterFacts, uncommittedFrom: VoterSet | null): boolean {
  const { voters, local } = facts;
  const candidates = voters.ids.includes(local.id) ? voters : (uncommittedFrom ?? voters);
  return candidates.isVoter(local) && CONDUCT_RULES[conductOf(facts)].stands;
}

export function isOnlyVoter(voters: VoterSet, key: ReplicaKey): boolean {
  return voters.size === 1 && voters.isVoter(key);
}

// ---- Whom the node may elect

export interface VoteFacts {
  readonly state: StandingState;
  /** End of the log that the node answers for, which may be beyond the log that it has. */
  readonly position: LogPosition;
  /** Highest epoch in which the node may have cast a vote that it has forgotten. */
  readonly votedUpTo: number;
  readonly candidateEnd: LogPosition;
  readonly epoch: number;
  readonly isPreVote: boolean;
}

export type VoteVerdict = "abstain" | "up to date" | "outdated";

const VOTES: Cases<VoteVerdict, VoteFacts> = [
  ["abstain", ({ state }) => state === "amnesiac"],
  ["abstain", ({ isPreVote, epoch, votedUpTo }) => !isPreVote && epoch <= votedUpTo],
  ["up to date", ({ position, candidateEnd }) => !isAhead(position, candidateEnd)],
];

/** Returns what a node thinks of a candidate's log. Raft's other conditions for a vote are in `Quorum.vote`. */
export function voteVerdict(facts: VoteFacts): VoteVerdict {
  return firstThatApplies(VOTES, facts, "outdated");
}

// ---- Whom an amnesiac node must ask

/** The latest voters in a metadata log, which may be uncommitted. */
export interface LoggedVoters {
  readonly end: LogPosition;
  readonly voters: VoterSet;
}

/** Returns the voters to go by, out of those that a node knows and those that another node has reported. */
export function laterVoters(known: LoggedVoters, reported: LoggedVoters, localId: number): LoggedVoters {
  return isAhead(reported.end, known.end) && hasOtherVoter(reported.voters, localId) ? reported : known;
}

export function hasOtherVoter(voters: VoterSet, localId: number): boolean {
  return voters.ids.some((id) => id !== localId);
}

export interface PollFacts extends Omit<VoterFacts, "state" | "isController"> {
  /** Whether each node that has answered remembers its own promises, by node id. */
  readonly answers: ReadonlyMap<number, { readonly isReliable: boolean }>;
  /** Whether a controller in `controller.quorum.bootstrap.servers` has yet to answer. */
  readonly lacksServer: boolean;
  /** Whether the node knows of records that its log lacks. */
  readonly lacksRecords: boolean;
}

/** "stranded" is an only voter whose lost records nobody has offered. */
export type PollVerdict = "wait" | "stranded" | "join";

const POLL_RESULTS: Cases<PollVerdict, PollFacts> = [
  ["wait", ({ voters }) => voters.size === 0],
  ["wait", (facts) => mayHaveGrownUnseen(facts) && (facts.lacksServer || !facts.hasListened)],
  ["stranded", ({ voters, local, lacksRecords }) => isOnlyVoter(voters, local) && lacksRecords],
  ["join", (facts) => unansweredVoters(facts).length === 0],
  // A majority shares a voter with every majority of these voters, and of those that replaced them.
  ["join", ({ voters, answers }) => voters.ids.filter((id) => answers.get(id)?.isReliable).length >= voters.majority],
];

/** Returns whether the answers cover all that a node may have promised. `voters` is the result of `laterVoters`. */
export function pollVerdict(facts: PollFacts): PollVerdict {
  return firstThatApplies(POLL_RESULTS, facts, "wait");
}

export function unansweredVoters({ voters, local, answers }: PollFacts): number[] {
  return voters.ids.filter((id) => id !== local.id && !answers.has(id));
}

/** Among one or two voters, this node and a new one can commit a change that no other voter has seen. */
export function mayHaveGrownUnseen({ voters, local, isDynamic }: PollFacts): boolean {
  return isDynamic && voters.size < 3 && voters.isVoter(local);
}

// ---- How the only voter treats other nodes

/** What a node reports about its metadata log. */
export interface VoterView extends LoggedVoters {
  /** Whether the node knows that these voters are committed. */
  readonly isCommitted: boolean;
  /** The controllers that have registered in that history. */
  readonly controllerIds: readonly number[];
}

export interface CallerFacts {
  readonly localId: number;
  readonly state: StandingState;
  readonly own: LoggedVoters;
  /** The position at which this node became the only voter. The rest of its log has no other witness. */
  readonly aloneSince: LogPosition;
  readonly caller: VoterView;
}

/**
 * | verdict | the only voter                                                                                  |
 * |---------|-------------------------------------------------------------------------------------------------|
 * | serve   | responds as usual                                                                               |
 * | ask     | has forgotten the caller's voters, and polls them                                               |
 * | reject  | hides its epoch, because the caller would follow it, find another history and stop              |
 * | rejoin  | has led without the quorum that it belongs to. It sets its history aside, and polls that quorum |
 */
export type CallerVerdict = "serve" | "ask" | "reject" | "rejoin";

const CALLERS: Cases<CallerVerdict, CallerFacts> = [
  ["ask", ({ state, own, caller, localId }) => state !== "whole" && laterVoters(own, caller, localId) !== own],
  ["serve", ({ caller, localId }) => !hasOtherVoter(caller.voters, localId)],
  // The caller has missed its removal, or the rebuild of the quorum, which raises the epoch far beyond any other.
  ["serve", ({ caller, aloneSince }) => !isAhead(caller.end, aloneSince)],
  ["reject", ({ caller }) => caller.voters.size === 1 || !caller.isCommitted],
  // New nodes that were formatted as initial voters by mistake have never seen this one, and must not displace it.
  ["rejoin", ({ caller, localId }) => caller.controllerIds.includes(localId)],
];

/** Returns how a node treats a request, if its files make it the only voter and it is not short. */
export function callerVerdict(facts: CallerFacts): CallerVerdict {
  return firstThatApplies(CALLERS, facts, "reject");
}
