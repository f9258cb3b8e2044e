import type { ReplicaKey } from "../voters/voter-set.ts";
import type { EpochState } from "./epoch-state.ts";

/**
 * The state of the epoch's former leader after it resigned or restarted. It never appends or votes
 * in this epoch again.
 *
 * | event                                    | next                   |
 * |------------------------------------------|------------------------|
 * | timeout, which is shorter if `isAwaited` | unattached, epoch + 1  |
 * | higher epoch                             | unattached or follower |
 */
export class Resigned implements EpochState {
  readonly name = "resigned";
  readonly epoch: number;
  readonly leaderId: number;
  readonly voted: ReplicaKey | null;
  /** Voters that have not responded to EndQuorumEpoch yet. */
  readonly unackedVoters: Set<number>;
  /** Preferred successors, best first. */
  readonly preferred: readonly ReplicaKey[];
  electionAtMs: number;
  /**
   * Whether a majority of the voters is connected but has no leader. If they do not elect one, this
   * replica starts an election as early as allowed.
   */
  isAwaited = false;

  constructor(
    epoch: number,
    localId: number,
    voted: ReplicaKey | null,
    unackedVoters: Iterable<number>,
    preferred: readonly ReplicaKey[],
    electionAtMs: number,
  ) {
    this.epoch = epoch;
    this.leaderId = localId;
    this.voted = voted;
    this.unackedVoters = new Set(unackedVoters);
    this.preferred = preferred;
    this.electionAtMs = electionAtMs;
  }

  scheduleElection(electionAtMs: number): void {
    this.isAwaited = true;
    this.electionAtMs = Math.min(this.electionAtMs, electionAtMs);
  }

  canGrantVote(_candidate: ReplicaKey, isUpToDate: boolean, isPreVote: boolean): boolean {
    return isPreVote && isUpToDate;
  }
}
