import { assert, unreachable } from "../base/assert.ts";
import { SlowestResponse } from "../client/slowest-response.ts";
import type { Random } from "../ports/index.ts";
import { ElectionDelays } from "./election/election-delays.ts";
import type { ElectionState } from "./election/election-state.ts";
import { Candidate } from "./states/candidate.ts";
import { Follower } from "./states/follower.ts";
import { Leader } from "./states/leader.ts";
import { Prospective } from "./states/prospective.ts";
import { Resigned } from "./states/resigned.ts";
import { Unattached } from "./states/unattached.ts";
import type { RaftEndpoint, ReplicaKey, VoterSet } from "./voters/voter-set.ts";

export type QuorumRole = Unattached | Prospective | Candidate | Leader | Resigned | Follower;

/** Election timeouts, in ms. */
export interface QuorumTimeouts {
  /**
   * Election timeout (`controller.quorum.election.timeout.ms`). The actual timeout is random,
   * between one and two times this value.
   */
  readonly electionTimeoutMs: number;
  /**
   * Time without a successful fetch after which a voter starts an election
   * (`controller.quorum.fetch.timeout.ms`).
   */
  readonly fetchTimeoutMs: number;
  /**
   * Time without a fetch response after which a voter starts an election. It counts only while a
   * fetch is in flight, and takes the place of `fetchTimeoutMs`. Null if the fetch timeout is
   * configured explicitly.
   */
  readonly responseTimeoutMs: number | null;
  /** Maximum time that a fetch waits at the leader. */
  readonly fetchWaitMs: number;
  /**
   * Maximum delay before a successor's election after the leader has resigned
   * (`controller.quorum.election.backoff.max.ms`).
   */
  readonly electionBackoffMaxMs: number;
}

/** Highest epoch that is accepted from other nodes. The limit leaves room for future elections. */
export const MAX_EPOCH = 2_147_000_000;

/** Result of comparing another node's report about the leader with this replica's state. */
export type Observation = "older" | "known" | "changed" | "conflict";

/**
 * How long a candidate has to win and announce itself after this replica grants it a pre-vote
 * (`PRE_VOTE_RESERVATION_MS`) or a vote (`VOTE_RESERVATION_MS`), in ms.
 */
const PRE_VOTE_RESERVATION_MS = 250;
const VOTE_RESERVATION_MS = 1000;
/**
 * Delay in ms before a former leader may start an election after a restart. Other voters go first,
 * because the former leader would need a later epoch, which all voters would have to store first.
 */
const FORMER_LEADER_MS = 250;

/**
 * One replica's election state machine (Kafka: QuorumState). It has six states and does no I/O. The
 * caller must make `election()` durable before sending anything that depends on it. Times are
 * measured by `AwakeClock`.
 */
export class Quorum {
  readonly local: ReplicaKey;
  state: QuorumRole = new Unattached(0, null, null, Number.POSITIVE_INFINITY);
  /** Returns whether this replica may stand for election. If not, it behaves like an observer. */
  mayStand: () => boolean;
  readonly times: QuorumTimeouts;
  private readonly delays: ElectionDelays;
  private readonly voterSet: () => VoterSet;
  private readonly endpointsOf: (id: number) => readonly RaftEndpoint[];
  /**
   * Id of the leader whose silence made this replica start an election; null if there is none or
   * that leader has responded since.
   */
  silentLeaderId: number | null = null;
  /** Time at which this replica sent the fetch that the silent leader did not respond to. */
  silentSinceMs = 0;
  /** The longest recent response time of a leader. */
  private readonly slowestResponse = new SlowestResponse();
  /** Id of the only candidate that gets pre-votes until `reservedUntilMs`. */
  private reservedFor = -1;
  private reservedUntilMs: number = Number.NEGATIVE_INFINITY;

  constructor(
    local: ReplicaKey,
    times: QuorumTimeouts,
    random: Random,
    voterSet: () => VoterSet,
    endpointsOf: (id: number) => readonly RaftEndpoint[],
  ) {
    this.local = local;
    this.mayStand = () => voterSet().isVoter(local);
    this.times = times;
    this.delays = new ElectionDelays(random, times.electionTimeoutMs);
    this.voterSet = voterSet;
    this.endpointsOf = endpointsOf;
  }

  get epoch(): number {
    return this.state.epoch;
  }

  get voters(): VoterSet {
    return this.voterSet();
  }

  /** Whether this replica acts as a voter, and so may stand for election. */
  get isVoter(): boolean {
    return this.mayStand();
  }

  /** Returns whether a request for `voterId` is meant for this node. Early versions of the requests have −1. */
  isAddressee(voterId: number): boolean {
    return voterId < 0 || voterId === this.local.id;
  }

  get isLeader(): boolean {
    return this.state.name === "leader";
  }

  /** Returns the state that must be durable before anything that depends on it is sent. */
  election(): ElectionState {
    const { epoch, leaderId, voted } = this.state;
    return { epoch, leaderId, voted };
  }

  /**
   * Resumes from the state that was stored before a restart. A former leader starts as resigned,
   * because records that it appended may be lost and must not be replaced by other records in the
   * same epoch. For the same reason, a former candidate, which may have been elected, keeps its
   * vote but does not continue its election.
   */
  initialize(stored: ElectionState, logEpoch: number, nowMs: number): void {
    if (stored.epoch < logEpoch) {
      this.becomeUnattached(logEpoch, null, nowMs);
      return;
    }
    const { epoch, leaderId, voted } = stored;
    const electionAtMs = nowMs + this.delays.randomTimeout();
    const endpoints = leaderId === null ? [] : this.endpointsOf(leaderId);
    if (leaderId === this.local.id) {
      this.state = new Resigned(epoch, this.local.id, voted, [], [], electionAtMs);
    } else if (leaderId !== null && endpoints.length > 0) {
      this.state = new Follower(epoch, leaderId, endpoints, voted, nowMs + this.times.fetchTimeoutMs);
    } else {
      this.state = new Unattached(epoch, leaderId, voted, electionAtMs);
    }
  }

  /** Time at which `tick` must be called next. */
  get deadlineMs(): number {
    const { state } = this;
    switch (state.name) {
      case "unattached":
        return this.isVoter ? state.electionAtMs : Number.POSITIVE_INFINITY;
      case "resigned":
        return state.electionAtMs;
      case "follower":
        return this.isVoter ? state.fetchTimeoutAtMs : Number.POSITIVE_INFINITY;
      case "prospective":
      case "candidate":
        return Math.min(state.timeoutAtMs, state.giveUpAtMs);
      case "leader":
        return state.followers.size > 0 ? state.checkQuorumAtMs : Number.POSITIVE_INFINITY;
      default:
        return unreachable(state);
    }
  }

  /**
   * Performs the state transitions that are due. A candidate that has won remains a candidate until
   * the caller makes it the leader.
   */
  tick(nowMs: number): void {
    const { state } = this;
    switch (state.name) {
      case "unattached":
        if (this.isVoter && nowMs >= state.electionAtMs) this.becomeProspective(nowMs);
        break;
      case "resigned":
        if (nowMs < state.electionAtMs) break;
        this.becomeUnattached(state.epoch + 1, null, nowMs);
        if (state.isAwaited) (this.state as Unattached).electionAtMs = nowMs;
        break;
      case "follower":
        if (this.isVoter && nowMs >= state.fetchTimeoutAtMs) this.becomeProspective(nowMs);
        break;
      case "prospective":
        if (!this.isVoter) this.onPreVoteLost(nowMs);
        else if (state.election.isWon) this.becomeCandidate(nowMs);
        else if (nowMs >= state.timeoutAtMs || nowMs >= state.giveUpAtMs) this.onPreVoteLost(nowMs);
        break;
      case "candidate":
        if (state.election.isWon) break;
        if (nowMs < state.timeoutAtMs && nowMs < state.giveUpAtMs) break;
        this.delays.onRoundLost();
        if (this.isVoter) this.becomeProspective(nowMs);
        else this.becomeUnattached(state.epoch, null, nowMs);
        break;
      case "leader":
        if (state.hasLostQuorum(nowMs)) this.becomeResigned(nowMs);
        break;
    }
  }

  /**
   * Called when there seems to be no leader: either the connection to the leader broke, or a
   * majority of the voters is connected after startup and none of them knows of a leader.
   */
  onNoLeader(nowMs: number): void {
    const { state } = this;
    if (state.leaderId !== null) this.releasePreVotes(state.leaderId);
    if (!this.isVoter) {
      if (state.name === "follower") state.onLeaderGone(Number.POSITIVE_INFINITY);
      return;
    }
    switch (state.name) {
      case "follower":
        if (!state.hasLostLeader) state.onLeaderGone(nowMs + this.electionDelay(state.leaderId));
        break;
      case "unattached":
        state.electionAtMs = Math.min(state.electionAtMs, nowMs + this.electionDelay(state.leaderId));
        break;
      case "resigned":
        if (state.unackedVoters.size === 0) state.scheduleElection(nowMs + FORMER_LEADER_MS);
        break;
      default:
        break;
    }
  }

  /**
   * Called when the leader has resigned with EndQuorumEpoch. The voters start elections in the
   * order of `preferred`.
   */
  onLeaderEnds(preferred: readonly ReplicaKey[], nowMs: number): void {
    const { state } = this;
    if (state.name !== "follower") return;
    this.releasePreVotes(state.leaderId);
    const place = preferred.findIndex((key) => key.id === this.local.id);
    const max = this.times.electionBackoffMaxMs;
    let delay = max;
    if (place === 0 || preferred.length === 0) delay = 0;
    else if (place > 0) delay = Math.min(max, (max >> (preferred.length - 1)) << (place - 1));
    state.hasFetched = false;
    // A leader that resigns does not count as silent, even if it never responds to the last fetch.
    state.waitingSinceMs = null;
    state.fetchTimeoutAtMs = nowMs + delay;
  }

  /** Called when a fetch is sent to the leader. */
  onFetchSent(nowMs: number): void {
    const { state } = this;
    const responseTimeoutMs = this.currentResponseTimeoutMs(nowMs);
    if (state.name === "follower" && responseTimeoutMs !== null) state.onFetchSent(nowMs, nowMs + responseTimeoutMs);
  }

  /**
   * Called when some bytes of a response arrive. Extends the timeout, because a leader that sends a
   * long response over a slow network is not silent.
   */
  onPartialResponse(nowMs: number): void {
    const { state } = this;
    const responseTimeoutMs = this.currentResponseTimeoutMs(nowMs);
    if (state.name !== "follower" || responseTimeoutMs === null || state.waitingSinceMs === null) return;
    this.recordResponseTime(nowMs - state.waitingSinceMs, nowMs);
    state.waitingSinceMs = nowMs;
    if (!state.hasLostLeader) state.fetchTimeoutAtMs = Math.max(state.fetchTimeoutAtMs, nowMs + responseTimeoutMs);
  }

  /** Called when a fetch from the leader has succeeded. */
  onFetched(nowMs: number): void {
    const { state } = this;
    if (state.name !== "follower") return;
    this.delays.reset();
    this.silentLeaderId = null;
    const { responseTimeoutMs, fetchTimeoutMs } = this.times;
    state.onFetched(responseTimeoutMs === null ? nowMs + fetchTimeoutMs : Number.POSITIVE_INFINITY);
  }

  /**
   * Applies another node's report about the leader of `epoch`. `leaderId` is null if that node does
   * not know the leader.
   */
  observe(leaderId: number | null, epoch: number, endpoints: readonly RaftEndpoint[], nowMs: number): Observation {
    const { state } = this;
    if (epoch < state.epoch) return "older";
    if (epoch > MAX_EPOCH) return "conflict";
    if (leaderId === this.local.id) {
      if (epoch === state.epoch && state.leaderId === leaderId) return "known";
      // This replica led the epoch but has lost its stored state, including its vote, so it must
      // not take part in that epoch again.
      this.becomeUnattached(epoch + 1, null, nowMs);
      return "changed";
    }
    if (epoch > state.epoch) {
      if (leaderId === null) this.becomeUnattached(epoch, null, nowMs);
      else this.becomeFollower(epoch, leaderId, endpoints, nowMs);
      return "changed";
    }
    if (leaderId === null) return "known";
    if (state.leaderId !== null && state.leaderId !== leaderId) return "conflict";
    // A current or former leader must not become a follower in the same epoch.
    if (state.name === "leader" || state.name === "resigned") return "conflict";
    // A request from the leader does not prove that the leader can receive our requests. Only its
    // response to our pre-vote request would prove it.
    if (state.name === "prospective" && state.leaderId === leaderId && state.leaderEndpoints.length > 0) return "known";
    const found = endpoints.length > 0 ? endpoints : this.endpointsOf(leaderId);
    if (state.name === "follower" && found.length <= state.leaderEndpoints.length) return "known";
    if (state.name === "unattached" && state.leaderId === leaderId && found.length === 0) return "known";
    this.becomeFollower(epoch, leaderId, found, nowMs);
    return "changed";
  }

  /**
   * Returns whether the candidate gets the vote or pre-vote, and records a granted vote.
   * `hasLongerLog` is true if the candidate's log is longer than ours, and `isUpToDate` if it is at
   * least as long.
   */
  vote(candidate: ReplicaKey, isUpToDate: boolean, hasLongerLog: boolean, isPreVote: boolean, nowMs: number): boolean {
    if (isPreVote) return this.preVote(candidate, isUpToDate, hasLongerLog, nowMs);
    const { state } = this;
    if (!isUpToDate) this.scheduleOwnElection(nowMs);
    if (!state.canGrantVote(candidate, isUpToDate, false)) return false;
    this.reservePreVotes(candidate.id, nowMs + VOTE_RESERVATION_MS);
    if (state.name === "prospective") {
      state.voted = candidate;
    } else {
      assert(state.name === "unattached", "only prospective and unattached replicas vote");
      this.state = new Unattached(state.epoch, null, candidate, nowMs + this.delays.randomTimeout());
    }
    return true;
  }

  /**
   * Returns whether the candidate gets the pre-vote. Pre-votes are not binding, but two candidates
   * that both have enough pre-votes would compete, and each lost round costs several disk syncs. So
   * only one candidate at a time gets pre-votes. If two candidates request pre-votes from each
   * other, the one with the longer log continues, or else the one with the lower id. KRaft allows a
   * voter all this, so Apache Kafka's nodes in the same quorum notice no difference.
   */
  private preVote(candidate: ReplicaKey, isUpToDate: boolean, hasLongerLog: boolean, nowMs: number): boolean {
    const { state } = this;
    const { responseTimeoutMs } = this.times;
    if (!isUpToDate) this.scheduleOwnElection(nowMs);
    if (state.name === "follower" && state.waitingSinceMs !== null && responseTimeoutMs !== null) {
      // Another voter's fetch may have been sent up to one wait earlier.
      if (nowMs - state.waitingSinceMs >= responseTimeoutMs - this.times.fetchWaitMs) {
        state.hasFetched = false;
        // The leader may have fallen silent soon after this replica elected it.
        this.releasePreVotes(state.leaderId);
      }
    }
    // A replica that may not stand stays a follower when its leader falls silent.
    if (state.name === "follower" && nowMs >= state.fetchTimeoutAtMs && !this.mayStand()) state.hasFetched = false;
    if (!state.canGrantVote(candidate, isUpToDate, true)) return false;
    if (nowMs < this.reservedUntilMs && this.reservedFor !== candidate.id) return false;
    if (state.name === "prospective") {
      if (!hasLongerLog && this.local.id < candidate.id && !state.election.cannotWin) return false;
      this.leaveProspective(state, nowMs);
    }
    this.reservePreVotes(candidate.id, nowMs + PRE_VOTE_RESERVATION_MS);
    this.postponeElection(nowMs + PRE_VOTE_RESERVATION_MS);
    return true;
  }

  private reservePreVotes(candidateId: number, untilMs: number): void {
    this.reservedFor = candidateId;
    this.reservedUntilMs = untilMs;
  }

  /** Allows pre-votes for other candidates, because this candidate has abandoned its election. */
  private releasePreVotes(candidateId: number): void {
    if (this.reservedFor === candidateId) this.reservedUntilMs = Number.NEGATIVE_INFINITY;
  }

  /**
   * Schedules this replica's own election. The candidate that requested a vote has a shorter log,
   * so it cannot win our vote, but it may vote for us.
   */
  private scheduleOwnElection(nowMs: number): void {
    const { state } = this;
    if (!this.isVoter) return;
    const canStartElection = state.name === "unattached" && state.leaderId === null && state.voted === null;
    if (canStartElection) state.electionAtMs = Math.min(state.electionAtMs, nowMs + this.delays.retryDelay());
    else if (state.name === "resigned" && state.unackedVoters.size === 0)
      state.scheduleElection(nowMs + this.delays.retryDelay());
  }

  private postponeElection(untilMs: number): void {
    const { state } = this;
    if (state.name === "unattached" || state.name === "resigned") {
      state.electionAtMs = Math.max(state.electionAtMs, untilMs);
    } else if (state.name === "follower") {
      state.fetchTimeoutAtMs = Math.max(state.fetchTimeoutAtMs, untilMs);
    }
  }

  /** Handles the response to a vote or pre-vote request of the current round. */
  onVoteResponse(voterId: number, isGranted: boolean, nowMs: number): void {
    const { state } = this;
    if (voterId === this.silentLeaderId) {
      this.silentLeaderId = null;
      this.recordResponseTime(nowMs - this.silentSinceMs, nowMs);
    }
    if (state.name !== "prospective" && state.name !== "candidate") return;
    if (!isGranted && state.name === "prospective" && voterId === state.leaderId) {
      // The leader has responded and rejected the election, so it is still the leader.
      this.becomeFollower(state.epoch, voterId, state.leaderEndpoints, nowMs);
      return;
    }
    if (isGranted) state.election.grant(voterId);
    else state.election.reject(voterId);
    this.checkRound(state, nowMs);
  }

  /** Called when the connection to a voter is refused or breaks. */
  onUnreachable(voterId: number, nowMs: number): void {
    const { state } = this;
    this.releasePreVotes(voterId);
    if (state.name !== "prospective" && state.name !== "candidate") return;
    state.election.markUnreachable(voterId);
    this.checkRound(state, nowMs);
  }

  private checkRound(state: Prospective | Candidate, nowMs: number): void {
    if (state.name === "prospective" && state.election.isWon) {
      this.becomeCandidate(nowMs);
    } else if (!state.election.cannotWin) {
      state.giveUpAtMs = Number.POSITIVE_INFINITY;
    } else if (state.giveUpAtMs === Number.POSITIVE_INFINITY) {
      state.giveUpAtMs = nowMs + this.delays.retryDelay();
    }
  }

  becomeUnattached(epoch: number, leaderId: number | null, nowMs: number): void {
    const { state } = this;
    assert(epoch >= state.epoch, "epochs never decrease");
    const voted = epoch === state.epoch ? state.voted : null;
    const electionAtMs = nowMs + this.delays.randomTimeout();
    this.state = new Unattached(epoch, leaderId, voted, electionAtMs);
  }

  becomeFollower(epoch: number, leaderId: number, endpoints: readonly RaftEndpoint[], nowMs: number): void {
    const { state } = this;
    assert(epoch >= state.epoch, "epochs never decrease");
    const voted = epoch === state.epoch ? state.voted : null;
    const found = endpoints.length > 0 ? endpoints : this.endpointsOf(leaderId);
    if (found.length === 0) {
      // The leader's endpoints are unknown, so this replica must search for them.
      this.becomeUnattached(epoch, leaderId, nowMs);
      return;
    }
    this.state = new Follower(epoch, leaderId, found, voted, nowMs + this.times.fetchTimeoutMs);
  }

  becomeProspective(nowMs: number): void {
    const { state } = this;
    const endpoints = state.name === "follower" || state.name === "prospective" ? state.leaderEndpoints : [];
    const timeoutAtMs = nowMs + this.delays.randomTimeout();
    const { epoch, leaderId, voted } = state;
    if (state.name === "follower") {
      const silentId = state.waitingSinceMs !== null && !state.hasLostLeader ? leaderId : null;
      // If the previous election failed, the leader is still silent, so keep the time at which its
      // silence began.
      if (silentId !== this.silentLeaderId) this.silentSinceMs = state.waitingSinceMs ?? nowMs;
      this.silentLeaderId = silentId;
    }
    const next = new Prospective(epoch, leaderId, endpoints, voted, this.voterSet(), this.local.id, timeoutAtMs);
    // The leader's silence caused this election, so do not wait for its vote.
    if (leaderId !== null) next.election.markUnreachable(leaderId);
    this.state = next;
    // If this replica is the only voter, its own vote is enough.
    if (next.election.isWon) this.becomeCandidate(nowMs);
  }

  becomeCandidate(nowMs: number): void {
    const timeoutAtMs = nowMs + this.delays.randomTimeout();
    this.reservePreVotes(this.local.id, nowMs + PRE_VOTE_RESERVATION_MS);
    const { epoch, leaderId } = this.state;
    const next = new Candidate(epoch + 1, this.local, this.voterSet(), timeoutAtMs);
    if (leaderId !== null) next.election.markUnreachable(leaderId);
    this.state = next;
  }

  /** Called when this candidate's vote for itself is on disk. */
  onOwnVoteDurable(): void {
    if (this.state.name === "candidate") this.state.election.grant(this.local.id);
  }

  /**
   * Makes this replica the leader. `epochStartOffset` is the offset of the first batch in the new
   * epoch.
   */
  becomeLeader(epochStartOffset: number, nowMs: number): Leader {
    const { state } = this;
    assert(state.name === "candidate" && state.election.isWon, "only a candidate with a majority leads");
    this.delays.reset();
    const granting = state.election.grantingIds();
    const { epoch, voted } = state;
    const { fetchTimeoutMs } = this.times;
    const leader = new Leader(
      epoch,
      this.local,
      voted,
      this.voterSet(),
      granting,
      epochStartOffset,
      fetchTimeoutMs,
      nowMs,
    );
    this.state = leader;
    return leader;
  }

  becomeResigned(nowMs: number): Resigned {
    const { state } = this;
    assert(state.name === "leader", "only a leader resigns");
    const unackedVoters = [...state.followers.keys()];
    const resigned = new Resigned(
      state.epoch,
      this.local.id,
      state.voted,
      unackedVoters,
      state.preferredSuccessors(),
      nowMs + this.delays.randomTimeout(),
    );
    this.state = resigned;
    return resigned;
  }

  private onPreVoteLost(nowMs: number): void {
    const { state } = this;
    assert(state.name === "prospective", "only a prospective replica loses a pre-vote");
    this.delays.onRoundLost();
    this.leaveProspective(state, nowMs);
    // Before the next pre-vote, send the silent leader one more fetch, with a shorter timeout.
    if (this.state.name === "follower") this.state.fetchTimeoutAtMs = nowMs + this.delays.retryDelay();
  }

  private leaveProspective(state: Prospective, nowMs: number): void {
    if (state.leaderId !== null && state.leaderId !== this.local.id && state.leaderEndpoints.length > 0) {
      this.becomeFollower(state.epoch, state.leaderId, state.leaderEndpoints, nowMs);
    } else {
      this.becomeUnattached(state.epoch, state.leaderId, nowMs);
      (this.state as Unattached).electionAtMs = nowMs + this.delays.retryDelay();
    }
  }

  /**
   * Remembers a leader's response time, unless the response took so long that the leader must have
   * been down.
   */
  private recordResponseTime(elapsedMs: number, nowMs: number): void {
    if (elapsedMs < this.times.fetchTimeoutMs) this.slowestResponse.add(elapsedMs - this.times.fetchWaitMs, nowMs);
  }

  /**
   * Returns how long a leader may take to respond to a fetch; null if the fetch timeout is
   * configured.
   */
  private currentResponseTimeoutMs(nowMs: number): number | null {
    const { responseTimeoutMs, fetchTimeoutMs } = this.times;
    return responseTimeoutMs === null
      ? null
      : Math.min(fetchTimeoutMs, this.slowestResponse.timeoutMs(responseTimeoutMs, nowMs));
  }

  /** Returns the delay before this voter starts an election after the leader has failed. */
  private electionDelay(deadLeaderId: number | null): number {
    const others = this.voterSet().ids.filter((id) => id !== deadLeaderId || id === this.local.id);
    return this.delays.initialDelay(Math.max(0, others.indexOf(this.local.id)));
  }
}
