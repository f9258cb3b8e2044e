import { type CompactionState, releasedBelow, removableBelow } from "../storage/compaction/tombstone-rules.ts";
import { ALL_RELEASED, NOTHING_RELEASED, type TombstoneAgreement } from "../storage/compaction/tombstone-waits.ts";
import type { Log } from "../storage/log.ts";
import type { FollowerPart } from "./partition-waits.ts";
import type { RemoteReplica } from "./remote-replica.ts";

/** What a follower reports in its fetches. */
export interface CleaningReport {
  readonly cleanBelow: number;
  readonly expiredBelow: number;
}

/** What a replica sends with the records of a compacted log. */
export interface CompactionNotice extends CompactionState, TombstoneAgreement {
  /** See `LogGaps.refills`. */
  readonly refills: number;
}

/** The part of `Partition` that the agreement uses. */
interface AgreeingPartition {
  readonly isLeader: boolean;
  readonly replicas: readonly RemoteReplica[];
  readonly isr: readonly number[];
  readonly image: { readonly replicas: readonly number[] };
  readonly followerParts: readonly FollowerPart[];
  /** The agreement that a leader last sent, or a follower last received; null if its leader sends none. */
  lastAgreement: TombstoneAgreement | null;
}

/** Returns null unless the topic is compacted. A repair reads other replicas in pieces, so they must wait for it. */
export function cleaningReportOf(log: Log): CleaningReport | null {
  return log.config.compact ? { cleanBelow: ownCleanBelow(log), expiredBelow: log.tombstones.expiredBelow } : null;
}

function ownCleanBelow({ holes, offsets }: Log): number {
  return holes.needsRepair ? 0 : offsets.gaps.state.cleanBelow;
}

/** Returns the current agreement. Every assigned replica counts, whether it is in sync or not. */
export function agreementOf(partition: AgreeingPartition, log: Log): TombstoneAgreement {
  const { isLeader, replicas, isr, image, lastAgreement } = partition;
  // Under Apache Kafka or an earlier release, only the ISR shows that all replicas have the tombstones.
  if (!isLeader) return lastAgreement ?? (isr.length < image.replicas.length ? NOTHING_RELEASED : ALL_RELEASED);
  return {
    releasedBelow: removableBelow(ownCleanBelow(log), replicas.map(releasedBelow)),
    expiredBelow: Math.max(log.tombstones.expiredBelow, ...replicas.map(({ expiredBelow }) => expiredBelow)),
  };
}

/** Takes a follower's report, and returns the notice for it; null if compaction does not concern the log. */
export function exchangeReports(
  partition: AgreeingPartition,
  log: Log,
  replica: RemoteReplica,
  report: CleaningReport | null,
): CompactionNotice | null {
  replica.cleanBelow = report?.cleanBelow ?? -1;
  replica.expiredBelow = report?.expiredBelow ?? 0;
  if (report === null && !log.config.compact && log.offsets.gaps.end === 0) return null;
  const agreement = agreementOf(partition, log);
  if (!isSameAgreement(agreement, partition.lastAgreement)) {
    partition.lastAgreement = agreement;
    for (const part of partition.followerParts) part.markStale();
  }
  return noticeOf(log, agreement);
}

export function noticeOf({ offsets: { gaps } }: Log, agreement: TombstoneAgreement): CompactionNotice {
  return { ...agreement, ...gaps.state, refills: gaps.refills };
}

/** Returns the notice for a finished read, during which a segment may have been replaced. */
export function noticeAfterRead(log: Log, before: CompactionNotice): CompactionNotice {
  return { ...noticeOf(log, before), cleanBelow: Math.min(before.cleanBelow, log.offsets.gaps.state.cleanBelow) };
}

export function isSameAgreement(one: TombstoneAgreement | null, other: TombstoneAgreement | null): boolean {
  return one?.releasedBelow === other?.releasedBelow && one?.expiredBelow === other?.expiredBelow;
}

/** Returns the brokers for which expired tombstones or markers wait. Only the leader, `nodeId`, knows them. */
export function awaitedBrokers(partition: AgreeingPartition, log: Log, nodeId: number): number[] {
  if (!partition.isLeader || !log.config.compact) return [];
  const { expiredBelow } = agreementOf(partition, log);
  const followers = partition.replicas.filter((replica) => releasedBelow(replica) < expiredBelow);
  return [...(ownCleanBelow(log) < expiredBelow ? [nodeId] : []), ...followers.map(({ brokerId }) => brokerId)];
}
