import type { ReplicaKey } from "../voters/voter-set.ts";
import { type EpochState, mayVote } from "./epoch-state.ts";

/**
 * The state of a replica that has no leader to follow, or does not know the leader's endpoints.
 * With `voted` set, this is Kafka's state "Voted".
 *
 * | event                                          | next              |
 * |------------------------------------------------|-------------------|
 * | vote granted                                   | unattached, voted |
 * | higher epoch without a leader                  | unattached        |
 * | leader of this or a higher epoch found         | follower          |
 * | voter: election timeout, or the leader is gone | prospective       |
 */
export class Unattached implements EpochState {
  readonly name = "unattached";
  readonly epoch: number;
  readonly leaderId: number | null;
  readonly voted: ReplicaKey | null;
  /** Time at which a voter starts a pre-vote. */
  electionAtMs: number;

  constructor(epoch: number, leaderId: number | null, voted: ReplicaKey | null, electionAtMs: number) {
    this.epoch = epoch;
    this.leaderId = leaderId;
    this.voted = voted;
    this.electionAtMs = electionAtMs;
  }

  canGrantVote(candidate: ReplicaKey, isUpToDate: boolean, isPreVote: boolean): boolean {
    return mayVote(this, candidate, isUpToDate, isPreVote);
  }
}
