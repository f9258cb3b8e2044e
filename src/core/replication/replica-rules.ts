// A replica's decisions as pure functions, which test/sim/explorer/ checks together with the controller's.
import { DIRECTORY_LOST } from "../base/uuid.ts";
import { NO_LEADER, type PartitionImage } from "../metadata/image.ts";
import { directoryOf, isEligible } from "../metadata/partition.ts";

export interface FollowerProgress {
  /** The follower's `countedEnd`; −1 if it has not fetched. */
  readonly endOffset: number;
  /** Whether the follower is in the ISR, or proposed for it. */
  readonly inMaximalIsr: boolean;
}

export interface LeaderProgress<Follower extends FollowerProgress> {
  readonly highWatermark: number;
  readonly localEndOffset: number;
  readonly isr: readonly number[];
  readonly effectiveMinIsr: number;
  readonly replicas: readonly Follower[];
  isJoining(follower: Follower): boolean;
}

/**
 * Returns a leader's new high watermark: the lowest end offset of the leader, the maximal ISR and the followers that are
 * about to join it. Below the minimum ISR it stays, so that the ELR has every committed record.
 */
export function nextHighWatermark<Follower extends FollowerProgress>(leader: LeaderProgress<Follower>): number {
  if (leader.isr.length < leader.effectiveMinIsr) return leader.highWatermark;
  let offset = leader.localEndOffset;
  for (const follower of leader.replicas)
    if (follower.endOffset < offset && (follower.inMaximalIsr || leader.isJoining(follower)))
      offset = follower.endOffset;
  return Math.max(offset, leader.highWatermark);
}

/**
 * Returns the end with which a follower counts for the high watermark and the ISR. One that fetches ahead has synced
 * only a part of its records, and the leader has compared only those below `fetchOffset` with its own.
 */
export function countedEnd(fetchOffset: number, durableOffset: number): number {
  return Math.min(fetchOffset, durableOffset);
}

/**
 * Returns whether a follower's log is long enough for the ISR. A new leader's high watermark may be outdated, so the
 * follower also needs all records of earlier epochs.
 */
export function hasAllCommitted(endOffset: number, highWatermark: number, epochStartOffset: number): boolean {
  return endOffset >= highWatermark && endOffset >= epochStartOffset;
}

/**
 * Returns whether the controller needs to know what a replica has: its log is unverified, or the
 * partition has no leader and this replica cannot simply be elected.
 */
export function mustReport(image: PartitionImage, brokerId: number, isUnverified: boolean): boolean {
  if (isUnverified) return true;
  if (image.leader !== NO_LEADER) return false;
  return !isEligible(image, brokerId) || directoryOf(image, brokerId) === DIRECTORY_LOST;
}

export interface Divergence {
  /** Whether the follower knows that a record which the leader lacks is committed. */
  readonly affectsCommitted: boolean;
  /** Whether the follower has already shown that to the leader. */
  readonly isWitness: boolean;
  /** Whether the follower is in the ISR or ELR. */
  readonly isEligible: boolean;
}

/** Returns what a follower does about records that its leader lacks. */
export function divergenceAction(divergence: Divergence): "truncate" | "witness" | "wait" {
  if (!divergence.affectsCommitted) return "truncate";
  if (!divergence.isWitness) return "witness";
  // An unclean election would have removed this replica, so nobody has accepted the loss.
  return divergence.isEligible ? "wait" : "truncate";
}

/**
 * Returns whether a leader resigns for a witness of committed records that it lacks. `isConfirmed` says whether it has
 * shared the ISR with another replica since its start.
 */
export function mustResign(
  members: Pick<PartitionImage, "isr" | "elr">,
  witnessId: number,
  isConfirmed: boolean,
): boolean {
  return isEligible(members, witnessId) || (!isConfirmed && members.elr.length > 0);
}
