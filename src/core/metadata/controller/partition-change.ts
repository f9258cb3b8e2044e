import { DIRECTORY_LOST, type Uuid } from "../../base/uuid.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import type { ElectionVerdict } from "../election-verdict.ts";
import { bumpsLeaderEpochOnShrink, partitionRecordVersion, supportsDirectories } from "../feature-levels.ts";
import { type LeaderRecoveryState, NO_LEADER, type PartitionImage, RECOVERING } from "../image.ts";
import {
  directoryOf,
  holdersOf,
  isEligible,
  mergePartitionChange,
  NO_LEADER_CHANGE,
  NO_RECOVERY_CHANGE,
} from "../partition.ts";
import type { PartitionChangeRecord } from "../records.ts";
import { defaultDirectory } from "../registration.ts";
import type { ControllerState } from "./state.ts";

export type Election = "preferred" | "online" | "unclean";

export interface PartitionTargets {
  /**
   * Type of election. "preferred" favours the first replica; "online" allows the last known leader
   * and any replica in the ISR or ELR; "unclean" allows any replica.
   */
  readonly election?: Election;
  /** Replica to elect, which the caller has chosen from the brokers' reports. */
  readonly leader?: number;
  /** The verdict that has chosen `leader`; absent if a loss is accepted. */
  readonly verdict?: ElectionVerdict;
  readonly isr?: readonly number[];
  readonly replicas?: readonly number[];
  readonly removing?: readonly number[];
  readonly adding?: readonly number[];
  readonly leaderRecoveryState?: LeaderRecoveryState;
  /** Brokers that may have lost written data. Their replicas must leave the ELR. */
  readonly uncleanShutdown?: readonly number[];
  /** Directory that a broker has chosen for its replica. */
  readonly directory?: { readonly brokerId: number; readonly id: Uuid };
  /** Whether a reassignment stays open while its end would leave too few copies. Apache Kafka ends it. */
  readonly keepsCopies?: boolean;
}

interface TargetState {
  isr: readonly number[];
  replicas: readonly number[];
  removing: readonly number[];
  adding: readonly number[];
  elr: readonly number[];
}

/**
 * Returns the record that applies `targets` to a partition and elects a leader if needed, or null
 * if nothing changes (Kafka: PartitionChangeBuilder; KIP-966 for the ELR). The current leader stays
 * if possible. Otherwise, the new leader comes from the ISR or, failing that, from the ELR. If
 * neither has a live replica, the new leader is the last known leader or, in an unclean election,
 * any live replica. A broker that reports its replicas is not elected on trust: neither as the last
 * known leader, nor from the ELR while its log is unverified. See `electionVerdict`.
 */
export function buildPartitionChange(
  state: ControllerState,
  topicId: Uuid,
  partition: PartitionImage,
  minIsr: number,
  canLead: (brokerId: number) => boolean,
  targets: PartitionTargets,
): MetadataRecord | null {
  const isElrEnabled = state.isElrEnabled;
  const record = emptyChange(topicId, partition.index);
  const target: TargetState = {
    isr: targets.isr ?? partition.isr,
    replicas: targets.replicas ?? partition.replicas,
    removing: targets.removing ?? partition.removingReplicas,
    adding: targets.adding ?? partition.addingReplicas,
    elr: partition.elr,
  };
  if (targets.keepsCopies !== true || !leavesTooFewCopies(partition, target, target.removing, minIsr))
    completeReassignment(target);
  if (isElrEnabled) target.elr = eligibleReplicas(partition, target, minIsr, targets.uncleanShutdown ?? []);
  const election = targets.election ?? "online";
  const leader = targets.leader ?? chooseLeader(state, topicId, partition, target, election, canLead);
  elect(record, partition, target, leader);
  // Start a new leader epoch when a replica is removed. Otherwise, that replica would continue to
  // fetch.
  if (record.leader === NO_LEADER_CHANGE && !containsAll(target.replicas, partition.replicas)) {
    record.leader = partition.leader;
  }
  if (record.isr !== null || !isElrEnabled) target.elr = [];
  if (!sameItems(target.elr, partition.elr)) record.eligibleLeaderReplicas = target.elr.slice();
  if (record.isr === null && (target.isr.length > 0 || isElrEnabled) && !sameItems(target.isr, partition.isr)) {
    record.isr = target.isr.slice();
  }
  if (
    bumpsLeaderEpochOnShrink(state.metadataVersion) &&
    record.leader === NO_LEADER_CHANGE &&
    record.isr !== null &&
    !containsAll(record.isr, partition.isr)
  ) {
    record.leader = partition.leader;
  }
  if (isElrEnabled) updateLastKnownLeader(record, partition);
  setAssignment(record, state, partition, target, targets);
  const recovery = targets.leaderRecoveryState ?? partition.leaderRecoveryState;
  if (recovery !== partition.leaderRecoveryState) record.leaderRecoveryState = recovery;
  return isNoOp(record) ? null : versioned(state, record);
}

function versioned({ metadataVersion }: ControllerState, value: PartitionChangeRecord): MetadataRecord {
  return { kind: "PartitionChangeRecord", version: partitionRecordVersion(metadataVersion), value };
}

/**
 * Returns the record that forgets the holders outside the ISR, if a new `minIsr` lets the leader commit without them.
 * Otherwise they still have every committed record, and the result is null.
 */
export function forgetHolders(
  state: ControllerState,
  topicId: Uuid,
  partition: PartitionImage,
  minIsr: number,
): MetadataRecord | null {
  const { isr, index } = partition;
  if (isr.length < minIsr || containsAll(isr, holdersOf(partition))) return null;
  const lastKnownElr = partition.lastKnownElr.filter((id) => isr.includes(id));
  return versioned(state, { ...emptyChange(topicId, index), eligibleLeaderReplicas: [], lastKnownElr });
}

/**
 * Returns whether removing the replicas in `leaving` would delete committed records that fewer than `minIsr`
 * others are known to have. One lost disk could then lose them, and the elections would not notice. Of three replicas,
 * two must always have them, because the minimum may have been higher when they were committed.
 */
export function leavesTooFewCopies(
  partition: PartitionImage,
  { isr, replicas }: Pick<TargetState, "isr" | "replicas">,
  leaving: readonly number[],
  minIsr: number,
): boolean {
  const hasAll = (id: number): boolean => isr.includes(id) || partition.elr.includes(id);
  if (!leaving.some((id) => isr.includes(id) || holdersOf(partition).includes(id))) return false;
  const staying = replicas.filter((id) => !leaving.includes(id));
  return staying.filter(hasAll).length < Math.min(staying.length > 2 ? Math.max(minIsr, 2) : minIsr, staying.length);
}

/**
 * Like `buildPartitionChange`, but a replica is moved away only once enough others have its records, and then also
 * leaves the ELR. It loses its log, so it must not be eligible if a later reassignment brings it back.
 */
export const changePartition: typeof buildPartitionChange = (state, topicId, partition, minIsr, canLead, targets) => {
  const record = buildPartitionChange(state, topicId, partition, minIsr, canLead, { ...targets, keepsCopies: true });
  if (record?.kind !== "PartitionChangeRecord") return record;
  const replicas = record.value.replicas ?? partition.replicas;
  const elr = record.value.eligibleLeaderReplicas ?? partition.elr;
  // With a minimum of 1, a leader from the ELR commits alone. Apache Kafka leaves the others eligible.
  const isBelowMinIsr = (record.value.isr ?? partition.isr).length < minIsr;
  const kept = elr.filter((id) => isBelowMinIsr && replicas.includes(id) && partition.replicas.includes(id));
  if (kept.length < elr.length) record.value.eligibleLeaderReplicas = kept;
  if (state.isElrEnabled) {
    const after = mergePartitionChange(partition, record.value);
    // Apache Kafka's controller elects its last known leader only if no other replica is listed.
    const runsKafka = (id: number): boolean => state.brokers.has(id) && !state.evidence.isReporting(id);
    const remembers = isBelowMinIsr && !replicas.some(runsKafka);
    const last = lastKnownElr(partition, after, targets, remembers);
    record.value.lastKnownElr = sameItems(last, partition.lastKnownElr) ? null : last;
  }
  return record;
};

/** Returns `PartitionImage.lastKnownElr` after a change. `remembers` adds the replicas that have lost their eligibility. */
function lastKnownElr(
  before: PartitionImage,
  after: PartitionImage,
  { verdict }: PartitionTargets,
  remembers: boolean,
): number[] {
  const { leader } = after;
  const isOutsider = leader !== NO_LEADER && !isEligible(before, leader);
  if (isOutsider && verdict === undefined) return [];
  const former = remembers
    ? holdersOf(before).filter((id) => after.replicas.includes(id) && !isEligible(after, id))
    : [];
  if (leader === NO_LEADER)
    return [...new Set([...(before.leader === NO_LEADER ? before.lastKnownElr : [before.leader]), ...former])];
  const isProven = isOutsider ? verdict?.isProven : before.lastKnownElr[0] === leader && before.leader === leader;
  return isProven && after.leaderRecoveryState === RECOVERING ? [leader, ...former] : former;
}

/**
 * Completes a reassignment if all added replicas and at least one remaining replica are in the ISR.
 * If the replication factor decreases, all remaining replicas must be in the ISR, so that the ISR
 * does not shrink needlessly (Kafka: PartitionReassignmentReplicas).
 */
function completeReassignment(target: TargetState): void {
  if (target.adding.length === 0 && target.removing.length === 0) return;
  const isr = target.isr.filter((id) => !target.removing.includes(id));
  const replicas = target.replicas.filter((id) => !target.removing.includes(id));
  if (isr.length === 0 || replicas.length === 0) return;
  if (target.adding.length < target.removing.length && !containsAll(isr, replicas)) return;
  if (!containsAll(isr, target.adding)) return;
  target.isr = isr;
  target.replicas = replicas;
  target.removing = [];
  target.adding = [];
}

/**
 * Returns the new ELR. If the ISR is below its minimum size, replicas that leave it join the ELR,
 * because they have all committed records.
 */
function eligibleReplicas(
  partition: PartitionImage,
  target: TargetState,
  minIsr: number,
  unclean: readonly number[],
): readonly number[] {
  if (target.isr.length >= minIsr) return [];
  const eligible = [...new Set([...partition.elr, ...partition.isr])];
  return eligible.filter((id) => !target.isr.includes(id) && !unclean.includes(id)).sort((a, b) => a - b);
}

function chooseLeader(
  { isElrEnabled, evidence }: ControllerState,
  topicId: Uuid,
  partition: PartitionImage,
  target: TargetState,
  election: Election,
  canLead: (brokerId: number) => boolean,
): number {
  const isInElr = (id: number) =>
    target.isr.length === 0 && target.elr.includes(id) && !evidence.isUnverified(id, topicId, partition.index);
  const isValid = (id: number) => (target.isr.includes(id) || isInElr(id)) && canLead(id);
  if (election === "preferred" && isValid(target.replicas[0])) return target.replicas[0];
  const clean = isValid(partition.leader) ? partition.leader : target.replicas.find(isValid);
  if (clean !== undefined) return clean;
  const last = isElrEnabled && target.isr.length === 0 && target.elr.length === 0 ? partition.lastKnownElr : [];
  const [lastLeader = NO_LEADER] = last;
  if (canLead(lastLeader) && !evidence.isReporting(lastLeader)) return lastLeader;
  return election === "unclean" ? (target.replicas.find(canLead) ?? NO_LEADER) : NO_LEADER;
}

function elect(record: PartitionChangeRecord, partition: PartitionImage, target: TargetState, leader: number): void {
  if (leader === partition.leader) return;
  const isInElr = target.isr.length === 0 && target.elr.includes(leader);
  const isLost = directoryOf(partition, leader) === DIRECTORY_LOST;
  const unclean = leader !== NO_LEADER && (isLost || !(target.isr.includes(leader) || isInElr));
  if (target.elr.includes(leader)) {
    target.isr = [leader];
    target.elr = target.elr.filter((id) => id !== leader);
  }
  record.leader = leader;
  if (unclean) {
    record.isr = [leader];
    if (partition.leaderRecoveryState !== RECOVERING) record.leaderRecoveryState = RECOVERING;
  }
}

/**
 * Updates `lastKnownElr`. While a partition has no leader, the field contains the last known
 * leader.
 */
function updateLastKnownLeader(record: PartitionChangeRecord, partition: PartitionImage): void {
  if (record.leader === NO_LEADER && partition.lastKnownElr.length === 0) {
    record.lastKnownElr = [partition.leader];
  } else if (record.leader >= 0 && partition.lastKnownElr.length > 0) {
    record.lastKnownElr = [];
  }
}

function setAssignment(
  record: PartitionChangeRecord,
  state: ControllerState,
  partition: PartitionImage,
  target: TargetState,
  targets: PartitionTargets,
): void {
  if (target.replicas.length > 0) {
    if (supportsDirectories(state.metadataVersion)) {
      const chosen = targets.directory;
      const isSame = chosen === undefined && target.replicas === partition.replicas;
      const directories = isSame
        ? partition.directories
        : target.replicas.map((id) => {
            if (chosen !== undefined && chosen.brokerId === id) return chosen.id;
            return partition.replicas.includes(id)
              ? directoryOf(partition, id)
              : defaultDirectory(state.brokers.get(id));
          });
      if (!sameItems(directories, partition.directories)) record.directories = directories.slice();
    }
    if (!sameItems(target.replicas, partition.replicas)) record.replicas = target.replicas.slice();
  }
  if (!sameItems(target.removing, partition.removingReplicas)) record.removingReplicas = target.removing.slice();
  if (!sameItems(target.adding, partition.addingReplicas)) record.addingReplicas = target.adding.slice();
}

function emptyChange(topicId: Uuid, partitionId: number): PartitionChangeRecord {
  return {
    partitionId,
    topicId,
    isr: null,
    leader: NO_LEADER_CHANGE,
    replicas: null,
    removingReplicas: null,
    addingReplicas: null,
    leaderRecoveryState: NO_RECOVERY_CHANGE,
    directories: null,
    eligibleLeaderReplicas: null,
    lastKnownElr: null,
  };
}

function isNoOp(record: PartitionChangeRecord): boolean {
  return (
    record.isr === null &&
    record.eligibleLeaderReplicas === null &&
    record.lastKnownElr === null &&
    record.leader === NO_LEADER_CHANGE &&
    record.replicas === null &&
    record.removingReplicas === null &&
    record.addingReplicas === null &&
    record.leaderRecoveryState === NO_RECOVERY_CHANGE &&
    record.directories === null
  );
}

export function sameItems<T>(a: readonly T[], b: readonly T[]): boolean {
  if (a === b) return true;
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

function containsAll<T>(all: readonly T[], some: readonly T[]): boolean {
  return some.every((item) => all.includes(item));
}
