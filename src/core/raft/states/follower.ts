import type { RaftEndpoint, ReplicaKey } from "../voters/voter-set.ts";
import type { EpochState } from "./epoch-state.ts";

/**
 * The state of a replica that fetches from the leader, as a voter or an observer.
 *
 * | event                               | next                                             |
 * |-------------------------------------|--------------------------------------------------|
 * | voter: the leader is silent or gone | prospective in the same epoch                    |
 * | observer: the leader is silent      | follower; also queries others for the new leader |
 * | higher epoch                        | unattached or follower                           |
 */
export class Follower implements EpochState {
  readonly name = "follower";
  readonly epoch: number;
  readonly leaderId: number;
  readonly leaderEndpoints: readonly RaftEndpoint[];
  readonly voted: ReplicaKey | null;
  /**
   * Whether a fetch has succeeded since the connection to the leader opened. If so, the replica
   * rejects pre-votes.
   */
  hasFetched = false;
  /** Time at which a voter starts a pre-vote unless the leader responds. */
  fetchTimeoutAtMs: number;
  /**
   * Time at which the in-flight fetch was sent or last received response bytes; null if no fetch is
   * in flight.
   */
  waitingSinceMs: number | null = null;
  /**
   * Whether the connection to the leader broke or the leader resigned. Reset by a successful fetch.
   */
  hasLostLeader = false;
  /**
   * Whether the leader has this voter's current endpoints. If not, they are sent at
   * `updateVoterAtMs`.
   */
  hasUpdatedVoter = false;
  updateVoterAtMs = 0;

  constructor(
    epoch: number,
    leaderId: number,
    leaderEndpoints: readonly RaftEndpoint[],
    voted: ReplicaKey | null,
    fetchTimeoutAtMs: number,
  ) {
    this.epoch = epoch;
    this.leaderId = leaderId;
    this.leaderEndpoints = leaderEndpoints;
    this.voted = voted;
    this.fetchTimeoutAtMs = fetchTimeoutAtMs;
  }

  /** Called when a fetch is sent. The leader must respond by `fetchTimeoutAtMs`. */
  onFetchSent(nowMs: number, fetchTimeoutAtMs: number): void {
    if (this.waitingSinceMs === null) this.fetchTimeoutAtMs = Math.min(this.fetchTimeoutAtMs, fetchTimeoutAtMs);
    else if (nowMs >= this.fetchTimeoutAtMs) this.fetchTimeoutAtMs = fetchTimeoutAtMs;
    else return;
    this.waitingSinceMs = nowMs;
  }

  onFetched(fetchTimeoutAtMs: number): void {
    this.hasFetched = true;
    this.waitingSinceMs = null;
    this.hasLostLeader = false;
    this.fetchTimeoutAtMs = fetchTimeoutAtMs;
  }

  /**
   * Called when the leader seems to be gone. A voter starts a pre-vote at `electionAtMs` unless a
   * fetch succeeds before then.
   */
  onLeaderGone(electionAtMs: number): void {
    this.hasFetched = false;
    if (this.hasLostLeader) return;
    this.hasLostLeader = true;
    this.fetchTimeoutAtMs = Math.min(this.fetchTimeoutAtMs, electionAtMs);
  }

  canGrantVote(_candidate: ReplicaKey, isUpToDate: boolean, isPreVote: boolean): boolean {
    return isPreVote && isUpToDate && !this.hasFetched;
  }
}
