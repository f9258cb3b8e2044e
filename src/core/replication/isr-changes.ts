import { DIRECTORY_LOST } from "../base/uuid.ts";
import { RECOVERING } from "../metadata/image.ts";
import { directoryOf } from "../metadata/partition.ts";
import type { Log } from "../storage/log.ts";
import type { Partition } from "./partition.ts";
import type { RemoteReplica } from "./remote-replica.ts";
import { hasAllCommitted } from "./replica-rules.ts";

/**
 * Returns whether a follower may join the ISR. Its broker must be unfenced, responsive and not
 * shutting down, and must not have restarted since the follower's last fetch.
 */
function canJoin({ manager, image }: Partition, { brokerId, brokerEpoch }: RemoteReplica): boolean {
  const broker = manager.image.cluster.brokers.get(brokerId);
  if (broker === undefined || broker.fenced || broker.inControlledShutdown) return false;
  if (manager.followers.isSilent(brokerId)) return false;
  // The last fetch of a damaged replica may be from before it found the damage.
  if (directoryOf(image, brokerId) === DIRECTORY_LOST) return false;
  return brokerEpoch === -1 || brokerEpoch === broker.epoch;
}

function canPropose({ proposal, recoveryState }: Partition): boolean {
  return proposal === null && recoveryState !== RECOVERING;
}

/** Proposes adding a follower to the ISR if it has caught up. */
export function expandIsr(partition: Partition, replica: RemoteReplica, log: Log): void {
  if (replica.inMaximalIsr || !canPropose(partition)) return;
  if (!hasAllCommitted(replica.endOffset, log.highWatermark, partition.epochStartOffset)) return;
  if (!canJoin(partition, replica) || replica.isOutOfSpace(log.appendEndOffset)) return;
  const isr = [...partition.isr, replica.brokerId];
  partition.propose(isr, isr, `broker ${replica.brokerId} caught up`);
}

/**
 * Returns whether a follower is about to join the ISR. The high watermark waits for such a
 * follower, because otherwise the follower might never reach it.
 *
 * In Apache Kafka, any follower counts that was in sync within `replica.lag.time.max.ms`. Here, one that has left the
 * ISR or restarted must first catch up again, because all acknowledgements would wait while it does.
 */
export function isAboutToJoin(partition: Partition, replica: RemoteReplica, log: Log): boolean {
  const { manager, recoveryState } = partition;
  return (
    replica.endOffset >= 0 &&
    recoveryState !== RECOVERING &&
    replica.isCaughtUp(log.appendEndOffset, manager.activeMs(), manager.maxLagMs) &&
    canJoin(partition, replica)
  );
}

/** Proposes an ISR without the followers that have lagged for `replica.lag.time.max.ms`. */
export function shrinkIsr(partition: Partition, nowMs: number): void {
  const { log, isr, replicas } = partition;
  if (!partition.isLeader || log === null || !canPropose(partition)) return;
  const end = log.appendEndOffset;
  const { maxLagMs } = partition.manager;
  const late = replicas.filter(
    (replica) => isr.includes(replica.brokerId) && !replica.isCaughtUp(end, nowMs, maxLagMs),
  );
  if (late.length === 0) return;
  const ids = isr.filter((id) => late.some(({ brokerId }) => brokerId === id));
  const left = isr.filter((id) => !ids.includes(id));
  const why = late.every((each) => each.isOutOfSpace(end)) ? "has no disk space" : `lagged for ${maxLagMs} ms`;
  partition.propose(left, isr, `broker ${ids.join(", ")} ${why}`);
}

/**
 * Proposes removing unreachable followers from the ISR, unless that would leave fewer than
 * `min.insync.replicas` members or only the leader. The high watermark waits for them until the
 * controller agrees. If none of them is in the ISR, the high watermark can advance immediately,
 * because it no longer waits for them to join.
 */
export function removeSilentFollowers(partition: Partition, brokerIds: readonly number[]): void {
  const { isr } = partition;
  if (!partition.isLeader || partition.log === null || !canPropose(partition)) return;
  const left = isr.filter((id) => !brokerIds.includes(id));
  if (left.length === isr.length) partition.advanceHighWatermark();
  else if (left.length >= Math.max(2, partition.effectiveMinIsr)) {
    const silent = isr.filter((id) => brokerIds.includes(id));
    partition.propose(left, isr, `broker ${silent.join(", ")} is silent`);
  }
}
