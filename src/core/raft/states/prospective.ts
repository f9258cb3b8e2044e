import type { RaftEndpoint, ReplicaKey, VoterSet } from "../voters/voter-set.ts";
import { EpochElection } from "./epoch-election.ts";
import { type EpochState, mayVote } from "./epoch-state.ts";

/**
 * The state of a replica that requests pre-votes. They show whether it would win an election,
 * without raising the epoch (KIP-996).
 *
 * | event                                              | next                         |
 * |----------------------------------------------------|------------------------------|
 * | majority of pre-votes                              | candidate, epoch + 1         |
 * | a voter does not support Vote version 2            | candidate, epoch + 1         |
 * | round lost or timed out, leader known              | follower in the same epoch   |
 * | round lost or timed out, no leader known           | unattached in the same epoch |
 * | higher epoch                                       | unattached or follower       |
 * | the leader of this epoch responds or is found      | follower                     |
 * | vote granted                                       | prospective, voted           |
 */
export class Prospective implements EpochState {
  readonly name = "prospective";
  readonly epoch: number;
  readonly leaderId: number | null;
  readonly leaderEndpoints: readonly RaftEndpoint[];
  voted: ReplicaKey | null;
  readonly election: EpochElection;
  readonly timeoutAtMs: number;
  /** Time at which to abandon a round that cannot be won; infinite while a majority is possible. */
  giveUpAtMs: number = Number.POSITIVE_INFINITY;

  constructor(
    epoch: number,
    leaderId: number | null,
    leaderEndpoints: readonly RaftEndpoint[],
    voted: ReplicaKey | null,
    voters: VoterSet,
    localId: number,
    timeoutAtMs: number,
  ) {
    this.epoch = epoch;
    this.leaderId = leaderId;
    this.leaderEndpoints = leaderEndpoints;
    this.voted = voted;
    this.election = new EpochElection(voters);
    this.election.grant(localId);
    this.timeoutAtMs = timeoutAtMs;
  }

  canGrantVote(candidate: ReplicaKey, isUpToDate: boolean, isPreVote: boolean): boolean {
    return mayVote(this, candidate, isUpToDate, isPreVote);
  }
}
