import { type ReplicaKey, sameReplica } from "../voters/voter-set.ts";

/**
 * The fields that all six states of a replica share (Kafka: EpochState). Times are in ms, measured
 * by `AwakeClock`.
 */
export interface EpochState {
  readonly epoch: number;
  readonly leaderId: number | null;
  /** Candidate that got this replica's vote in this epoch; null if there is none. */
  readonly voted: ReplicaKey | null;
  /**
   * Returns whether this replica may grant a vote or pre-vote. Does not record the vote.
   * `isUpToDate` is true if the candidate's log is at least as long as ours.
   */
  canGrantVote(candidate: ReplicaKey, isUpToDate: boolean, isPreVote: boolean): boolean;
}

/**
 * Returns whether an unattached or prospective replica may grant a vote. It can vote for one
 * candidate per epoch, and only if no leader of that epoch is known. Pre-votes are not binding.
 */
export function mayVote(state: EpochState, candidate: ReplicaKey, isUpToDate: boolean, isPreVote: boolean): boolean {
  if (isPreVote) return isUpToDate;
  if (state.voted !== null) return sameReplica(state.voted, candidate);
  return state.leaderId === null && isUpToDate;
}
