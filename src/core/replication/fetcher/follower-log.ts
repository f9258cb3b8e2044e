import { assert } from "../../base/assert.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { Log } from "../../storage/log.ts";
import type { Partition } from "../partition.ts";

/**
 * Returns a follower's next fetch offset. This is the log end offset, or the first damaged offset
 * if the log is damaged and has not been truncated yet.
 */
export function nextFetchOffset(partition: Partition, log: Log): number {
  const { damage } = log;
  if (damage === null || damage === partition.truncatedDamage) return log.appendEndOffset;
  return Math.min(log.appendEndOffset, damage.offset < log.localLogStartOffset ? log.logStartOffset : damage.offset);
}

/**
 * Returns the offset at which a follower's log diverges from the leader's. `epoch` is the leader's
 * last epoch that is not above the follower's, and `endOffset` is the end offset of that epoch at
 * the leader. The logs may still diverge below the result, which the next fetch detects (KIP-101,
 * KIP-279; Kafka: AbstractFetcherThread.getOffsetTruncationState).
 */
export function divergingOffset(log: Log, epoch: number, endOffset: number): number {
  const own = log.epochs.endOffsetFor(epoch, log.appendEndOffset);
  let end = Math.min(endOffset, log.appendEndOffset);
  // If this log contains no records of `epoch`, `own` is the next lower epoch in this log.
  if (own.epoch >= 0) end = Math.min(end, own.endOffset);
  return Math.max(end, 0);
}

/**
 * Removes what follows the damage of a log. It was kept only until a leader had responded. Returns
 * false if there is no damage, or if that was done before.
 */
export function truncateDamage(partition: Partition, log: Log): boolean {
  if (log.damage === null || log.damage === partition.truncatedDamage) return false;
  const { damage } = log;
  log.truncateTo(nextFetchOffset(partition, log), "damaged");
  partition.truncatedDamage = damage;
  return true;
}

/**
 * Appends the records that the leader sent for `nextFetchOffset`. Returns an ErrorCode. `producersFrom` is the offset
 * from which the leader remembers all producers.
 */
export function appendFetchedRecords(
  partition: Partition,
  log: Log,
  records: Uint8Array,
  producersFrom?: number,
): number {
  assert(!partition.isLeader, "a leader must not append another replica's records");
  const isHistory = partition.isRestoring || !partition.isr.includes(partition.manager.nodeId);
  let result = log.appendAsFollower(records, partition.leaderEpoch, isHistory);
  if (result.error === ErrorCode.OFFSET_OUT_OF_RANGE && log.appendEndOffset === log.logStartOffset) {
    // The leader's log starts in the middle of a batch. Because this log is empty, it can store the
    // whole batch and then start at the same offset.
    const start = log.logStartOffset;
    log.truncateFullyAndStartAt(result.firstOffset, "leader-start");
    result = log.appendAsFollower(records, partition.leaderEpoch, isHistory);
    if (result.error === ErrorCode.NONE && start <= log.appendEndOffset) log.advanceStart(start, "leader-start");
  }
  if (isHistory) log.producers.trimExpired(log.context, producersFrom);
  return result.error;
}

/** Returns whether appended data is still being written (or synced, if `ack.after=fsync`). */
export function hasUnwrittenData(log: Log): boolean {
  return (log.flushAfterWrite ? log.durableOffset : log.logEndOffset) < log.appendEndOffset;
}

/**
 * Returns whether the log was emptied to continue at an offset that its files do not show yet. A fetch from there
 * would let the replica join the ISR with an end that a power failure takes back.
 */
export function isRestarting({ writer, logEndOffset, segments }: Log): boolean {
  return writer.isHeld && logEndOffset > 0 && logEndOffset === segments.first.baseOffset;
}
