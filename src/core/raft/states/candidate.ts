import type { ReplicaKey, VoterSet } from "../voters/voter-set.ts";
import { EpochElection } from "./epoch-election.ts";
import type { EpochState } from "./epoch-state.ts";

/**
 * The state of a replica that has voted for itself and requests votes from the other voters.
 *
 * | event                      | next                          |
 * |----------------------------|-------------------------------|
 * | majority of votes          | leader                        |
 * | round lost or timed out    | prospective in the same epoch |
 * | higher epoch               | unattached or follower        |
 * | leader of this epoch found | follower                      |
 *
 * The candidate's own vote counts once it is durable.
 */
export class Candidate implements EpochState {
  readonly name = "candidate";
  readonly epoch: number;
  readonly leaderId = null;
  readonly voted: ReplicaKey;
  readonly election: EpochElection;
  readonly timeoutAtMs: number;
  giveUpAtMs: number = Number.POSITIVE_INFINITY;

  constructor(epoch: number, local: ReplicaKey, voters: VoterSet, timeoutAtMs: number) {
    this.epoch = epoch;
    this.voted = local;
    this.election = new EpochElection(voters);
    this.timeoutAtMs = timeoutAtMs;
  }

  canGrantVote(_candidate: ReplicaKey, isUpToDate: boolean, isPreVote: boolean): boolean {
    return isPreVote && isUpToDate;
  }
}
