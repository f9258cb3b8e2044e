import { DIRECTORY_LOST, DIRECTORY_MIGRATING, DIRECTORY_UNASSIGNED, type Uuid } from "../base/uuid.ts";
import { type LeaderRecoveryState, NO_LEADER, type PartitionImage, RECOVERING } from "./image.ts";
import type { PartitionChangeRecord, PartitionRecord } from "./records.ts";

/**
 * Value of `PartitionChangeRecord.leader` that leaves the leader and the leader epoch unchanged.
 */
export const NO_LEADER_CHANGE = -2;
/** Value of `PartitionChangeRecord.leaderRecoveryState` that leaves the state unchanged. */
export const NO_RECOVERY_CHANGE = -1;

const NO_IDS: readonly never[] = [];

export function partitionFromRecord(record: PartitionRecord): PartitionImage {
  return {
    index: record.partitionId,
    replicas: record.replicas,
    directories: directoriesOrDefault(record.directories, record.replicas.length),
    isr: record.isr,
    elr: record.eligibleLeaderReplicas ?? NO_IDS,
    lastKnownElr: record.lastKnownElr ?? NO_IDS,
    removingReplicas: record.removingReplicas,
    addingReplicas: record.addingReplicas,
    leader: record.leader,
    leaderRecoveryState: record.leaderRecoveryState as LeaderRecoveryState,
    leaderEpoch: record.leaderEpoch,
    partitionEpoch: record.partitionEpoch,
  };
}

/**
 * Returns a partition's state after applying a change. Every change increments the partition epoch.
 * If the record contains a leader, even the current leader, the leader epoch is also incremented.
 */
export function mergePartitionChange(before: PartitionImage, record: PartitionChangeRecord): PartitionImage {
  const replicas = record.replicas ?? before.replicas;
  const leads = record.leader !== NO_LEADER_CHANGE;
  return {
    index: before.index,
    replicas,
    directories: mergedDirectories(before, replicas, record.directories),
    isr: record.isr ?? before.isr,
    elr: record.eligibleLeaderReplicas ?? before.elr,
    lastKnownElr: record.lastKnownElr ?? before.lastKnownElr,
    removingReplicas: record.removingReplicas ?? before.removingReplicas,
    addingReplicas: record.addingReplicas ?? before.addingReplicas,
    leader: leads ? record.leader : before.leader,
    leaderRecoveryState:
      record.leaderRecoveryState === NO_RECOVERY_CHANGE
        ? before.leaderRecoveryState
        : (record.leaderRecoveryState as LeaderRecoveryState),
    leaderEpoch: leads ? before.leaderEpoch + 1 : before.leaderEpoch,
    partitionEpoch: before.partitionEpoch + 1,
  };
}

/**
 * Returns a partition's state after a ClearElrRecord. Like any other change, this increments the
 * partition epoch.
 */
export function withoutElr(before: PartitionImage): PartitionImage {
  return { ...before, elr: NO_IDS, lastKnownElr: NO_IDS, partitionEpoch: before.partitionEpoch + 1 };
}

export function directoryOf(partition: PartitionImage, brokerId: number): Uuid {
  const at = partition.replicas.indexOf(brokerId);
  return at < 0 ? DIRECTORY_UNASSIGNED : partition.directories[at];
}

/** Returns whether a replica is in the ISR or ELR. */
export function isEligible({ isr, elr }: Pick<PartitionImage, "isr" | "elr">, brokerId: number): boolean {
  return isr.includes(brokerId) || elr.includes(brokerId);
}

/**
 * Returns the replicas that have had every committed record: the eligible ones, and those that have lost their
 * eligibility since the high watermark stopped.
 */
export function holdersOf(partition: PartitionImage): number[] {
  return partition.replicas.filter((id) => isEligible(partition, id) || partition.lastKnownElr.includes(id));
}

/**
 * Returns whether a change elected a leader that may lack committed records. Every leader from outside the ISR and ELR
 * starts as RECOVERING, but one that the reports prove complete also heads `lastKnownElr`.
 */
export function isUncleanElection(before: PartitionImage | undefined, after: PartitionImage): boolean {
  const { leader, leaderRecoveryState, lastKnownElr } = after;
  if (leaderRecoveryState !== RECOVERING || lastKnownElr[0] === leader) return false;
  return before?.leaderRecoveryState !== RECOVERING || (leader !== NO_LEADER && !isEligible(before, leader));
}

export function hasPreferredLeader(partition: PartitionImage): boolean {
  return partition.leader === partition.replicas[0];
}

export function isReassigning(partition: PartitionImage): boolean {
  return partition.addingReplicas.length > 0 || partition.removingReplicas.length > 0;
}

/** Returns whether the id is reserved and so does not identify a real directory. */
export function isReservedDirectory(id: Uuid): boolean {
  return id === DIRECTORY_MIGRATING || id === DIRECTORY_UNASSIGNED || id === DIRECTORY_LOST;
}

function directoriesOrDefault(directories: readonly Uuid[], count: number): readonly Uuid[] {
  if (directories.length === count) return directories;
  return new Array<Uuid>(count).fill(DIRECTORY_MIGRATING);
}

function mergedDirectories(
  before: PartitionImage,
  replicas: readonly number[],
  directories: readonly Uuid[] | null,
): readonly Uuid[] {
  if (directories !== null && directories.length > 0) return directories;
  if (replicas === before.replicas || before.directories.some((id) => id !== DIRECTORY_MIGRATING)) {
    return before.directories;
  }
  return directoriesOrDefault(NO_IDS, replicas.length);
}
