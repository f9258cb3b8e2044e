import type { Uuid } from "../../base/uuid.ts";
import {
  hasPartition,
  haveCommonPartition,
  haveSamePartitions,
  NO_PARTITIONS,
  type Partitions,
  type PartitionsWithEpochs,
} from "../modern/partitions.ts";
import { type ConsumerMember, type CurrentAssignment, MemberState } from "./member.ts";

/** The target assignment of a member, and functions that check its partitions. */
export interface ReconciliationTarget {
  readonly assignmentEpoch: number;
  readonly target: Partitions;
  /** Returns whether the member still subscribes to the topic. The topic may have been deleted. */
  isSubscribed(topicId: Uuid): boolean;
  /** Returns whether no other member owns the partition. */
  isFree(topicId: Uuid, index: number): boolean;
}

/**
 * Moves a member one step towards its target assignment (Kafka: CurrentAssignmentBuilder). The
 * member must first revoke partitions outside its target. It then receives the partitions that
 * other members have released. `owned` contains the partitions that the member reports as owned. It
 * is null if the request does not list them, in which case no revocation is confirmed.
 */
export function reconcile(
  member: ConsumerMember,
  next: ReconciliationTarget,
  owned: Partitions | null,
): CurrentAssignment {
  if (member.state === MemberState.unrevoked && stillOwnsAny(owned, member.revoking))
    return revokeUnsubscribed(member, next);
  const { assignmentEpoch, target } = next;
  const isWanted = (topicId: Uuid, index: number) => hasPartition(target, topicId, index) && next.isSubscribed(topicId);
  const [kept, revoked] = splitPartitions(member.assigned, isWanted);
  if (revoked.size > 0 && stillOwnsAny(owned, revoked)) {
    const { epoch } = member;
    return { epoch, previousEpoch: epoch, state: MemberState.unrevoked, assigned: kept, revoking: revoked };
  }
  const [assigned, isComplete] = addFreePartitions(kept, next);
  const state = isComplete ? MemberState.stable : MemberState.unreleased;
  const hasAdvanced = member.epoch !== assignmentEpoch;
  if (!hasAdvanced && member.state === state && haveSamePartitions(assigned, member.assigned)) return member;
  const previousEpoch = hasAdvanced ? member.epoch : member.previousEpoch;
  return { epoch: assignmentEpoch, previousEpoch, state, assigned, revoking: NO_PARTITIONS };
}

/**
 * Returns the assignment of a static member that has left temporarily. The member keeps its
 * partitions.
 */
export function assignmentAfterStaticLeave({ epoch, assigned }: ConsumerMember, leftEpoch: number): CurrentAssignment {
  const kept = new Map(
    Array.from(assigned, ([topicId, epochs]) => [topicId, new Map(Array.from(epochs.keys(), (index) => [index, 0]))]),
  );
  return {
    epoch: leftEpoch,
    previousEpoch: epoch,
    state: MemberState.stable,
    assigned: kept,
    revoking: NO_PARTITIONS,
  };
}

function stillOwnsAny(owned: Partitions | null, revoked: Partitions): boolean {
  return owned === null || haveCommonPartition(owned, revoked);
}

/**
 * Marks partitions for revocation if the member no longer subscribes to their topics. Called while
 * an earlier revocation is still unconfirmed.
 */
function revokeUnsubscribed(member: ConsumerMember, next: ReconciliationTarget): CurrentAssignment {
  const [kept, dropped] = splitPartitions(member.assigned, (topicId) => next.isSubscribed(topicId));
  if (dropped.size === 0) return member;
  const revoking = new Map(member.revoking);
  for (const [topicId, epochs] of dropped)
    revoking.set(topicId, new Map([...(revoking.get(topicId) ?? []), ...epochs]));
  const { epoch, previousEpoch, state } = member;
  return { epoch, previousEpoch, state, assigned: kept, revoking };
}

function splitPartitions(
  held: PartitionsWithEpochs,
  isKept: (topicId: Uuid, index: number) => boolean,
): [kept: PartitionsWithEpochs, other: PartitionsWithEpochs] {
  const kept = new Map<Uuid, Map<number, number>>();
  const other = new Map<Uuid, Map<number, number>>();
  for (const [topicId, epochs] of held) {
    for (const [index, epoch] of epochs) {
      const part = isKept(topicId, index) ? kept : other;
      const existing = part.get(topicId);
      if (existing === undefined) part.set(topicId, new Map([[index, epoch]]));
      else existing.set(index, epoch);
    }
  }
  return [kept, other];
}

/**
 * Adds the free partitions of the target assignment to `kept`. Returns whether the member then has
 * its whole target assignment.
 */
function addFreePartitions(
  kept: PartitionsWithEpochs,
  next: ReconciliationTarget,
): [assigned: PartitionsWithEpochs, isComplete: boolean] {
  const assigned = new Map(kept);
  let isComplete = true;
  for (const [topicId, indexes] of next.target) {
    if (!next.isSubscribed(topicId)) continue;
    const keptEpochs = kept.get(topicId);
    const epochs = new Map(keptEpochs);
    for (const index of indexes.keys()) {
      if (epochs.has(index)) continue;
      if (next.isFree(topicId, index)) epochs.set(index, next.assignmentEpoch);
      else isComplete = false;
    }
    if (epochs.size > 0) assigned.set(topicId, epochs);
  }
  return [assigned, isComplete];
}
