import { DIRECTORY_LOST, type Uuid } from "../../base/uuid.ts";
import { electionVerdict, type ReplicaFacts, rankedEpoch, roleOf, uncleanLeader } from "../election-verdict.ts";
import type { PartitionImage } from "../image.ts";
import { directoryOf, isEligible } from "../partition.ts";
import { hasOnlineDirectory } from "../registration.ts";
import type { HandlerScope } from "./handler.ts";
import type { PartitionTargets } from "./partition-change.ts";
import type { ReplicaReport } from "./replica-evidence.ts";

/** A replica on an active broker, with its report from the current time without a leader. */
interface Candidate extends ReplicaReport {
  readonly brokerId: number;
}

/** Returns the change that `electionVerdict` allows for a partition without a leader; null if it must wait. */
export function reportedLeader(scope: HandlerScope, topicId: Uuid, partition: PartitionImage): PartitionTargets | null {
  const { candidates, replicas } = pollReplicas(scope, topicId, partition);
  const verdict = electionVerdict(replicas, scope.state.evidence.isClusterCopy);
  if (verdict === null) return null;
  return { ...electionOf(partition, candidates.get(verdict.leader) as Candidate), verdict };
}

function pollReplicas(
  scope: HandlerScope,
  topicId: Uuid,
  partition: PartitionImage,
): { candidates: Map<number, Candidate>; replicas: ReplicaFacts[] } {
  const candidates = new Map(candidatesOf(scope, topicId, partition).map((each) => [each.brokerId, each]));
  const replicas = partition.replicas.map((brokerId) => ({
    brokerId,
    role: roleOf(partition, brokerId),
    log: candidates.get(brokerId) ?? absenceOf(scope, partition, brokerId),
  }));
  return { candidates, replicas };
}

/** Returns why a replica has no report. */
function absenceOf(scope: HandlerScope, partition: PartitionImage, brokerId: number): ReplicaFacts["log"] {
  const { state } = scope;
  if (isAboutToReport(scope, brokerId, partition)) return "starting";
  const runsKafka = state.isActive(brokerId) && !state.evidence.isReporting(brokerId);
  const isLost = directoryOf(partition, brokerId) === DIRECTORY_LOST;
  return isLost || (runsKafka && !isEligible(partition, brokerId)) ? "excused" : "silent";
}

/**
 * Returns the change that elects the most complete replica that has reported, even a damaged one.
 * Returns null if none has. This is for an unclean election, in which a loss is accepted.
 */
export function mostCompleteLeader(
  scope: HandlerScope,
  topicId: Uuid,
  partition: PartitionImage,
): PartitionTargets | null {
  const { candidates, replicas } = pollReplicas(scope, topicId, partition);
  const leader = uncleanLeader(replicas);
  return leader === null ? null : electionOf(partition, candidates.get(leader) as Candidate);
}

/** Returns whether a running broker that was added to a leaderless partition has yet to report the log that it brings. */
export function awaitsAddedReplica(scope: HandlerScope, topicId: Uuid, partition: PartitionImage): boolean {
  const { state } = scope;
  const reported = candidatesOf(scope, topicId, partition).map(({ brokerId }) => brokerId);
  return partition.addingReplicas.some((id) => {
    const broker = state.brokers.get(id);
    if ([reported, partition.isr, partition.elr].some((ids) => ids.includes(id)) || broker === undefined) return false;
    return (
      state.isActive(id) && state.evidence.isReporting(id) && hasOnlineDirectory(broker, directoryOf(partition, id))
    );
  });
}

function candidatesOf({ state }: HandlerScope, topicId: Uuid, partition: PartitionImage): Candidate[] {
  return partition.replicas.flatMap((brokerId) => {
    const report = state.evidence.reportOf(brokerId, topicId, partition.index);
    if (report?.leaderEpoch !== partition.leaderEpoch || !state.isActive(brokerId)) return [];
    return [{ ...report, brokerId, lastEpoch: rankedEpoch(report.lastEpoch, partition.leaderEpoch) }];
  });
}

/** Returns whether the broker is running or starting, and its replica is not offline. */
function isAboutToReport({ state, sessions }: HandlerScope, brokerId: number, partition: PartitionImage): boolean {
  const broker = state.brokers.get(brokerId);
  if (broker === undefined || !state.evidence.isReporting(brokerId)) return false;
  if (broker.fenced) return sessions.isAlive(brokerId, broker.epoch);
  const directory = directoryOf(partition, brokerId);
  return !broker.inControlledShutdown && (directory === DIRECTORY_LOST || broker.directories.includes(directory));
}

function electionOf(partition: PartitionImage, { brokerId, directoryId }: Candidate): PartitionTargets {
  const isLost = directoryOf(partition, brokerId) === DIRECTORY_LOST;
  return isLost ? { leader: brokerId, directory: { brokerId, id: directoryId } } : { leader: brokerId };
}
