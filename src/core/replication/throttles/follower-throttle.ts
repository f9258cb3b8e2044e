import type { Partition } from "../partition.ts";
import { RECHECK_MS, type ReplicationQuota } from "./replication-quota.ts";

/**
 * Number of throttled partitions that share a fetch; the others wait for their turn. With more, each
 * share would be too small for a batch, and the leader would read its disk in vain.
 */
const PARTITIONS_PER_FETCH = 16;

/** The part of `PartitionFetchState` that the throttle uses. */
export interface ThrottledPart {
  readonly partition: Partition;
  readonly sent: { readonly isInSession: boolean; readonly offset: number };
  /** Maximum bytes for the next fetch: 0 if it must omit the partition, infinite if not throttled. */
  throttleBytes: number;
  /** Monotonic time until which the leader may be waiting for this replica to join the ISR, in ms. */
  joiningUntilMs: number;
  canFetch(nowMs: number): boolean;
}

/** Applies the follower's throttle to the fetches from one leader. */
export class FollowerThrottle<Part extends ThrottledPart> {
  /** The partitions that were limited or omitted in the last fetch. */
  limited: readonly Part[] = [];
  /** Monotonic time at which omitted partitions must be checked again, in ms; infinite if there are none. */
  dueMs: number = Number.POSITIVE_INFINITY;
  private readonly quota: ReplicationQuota;

  constructor(quota: ReplicationQuota) {
    this.quota = quota;
  }

  get isActive(): boolean {
    return this.quota.isLimited || this.limited.length > 0;
  }

  /** Divides the budget among the partitions of the next fetch, by setting their `throttleBytes`. */
  divide(parts: Iterable<Part>, nowMs: number): void {
    for (const part of this.limited) part.throttleBytes = Number.POSITIVE_INFINITY;
    const unserved: Part[] = [];
    const others: Part[] = [];
    for (const part of parts) {
      const { partition } = part;
      if (!partition.isFollowerThrottled || isInSync(part, nowMs) || !part.canFetch(nowMs)) continue;
      // A partition keeps its turn until it gets records. A batch that exceeds its share is sent only
      // once the partition has moved to the front of the leader's session.
      (part.sent.isInSession && part.sent.offset === partition.log?.appendEndOffset ? unserved : others).push(part);
    }
    this.limited = unserved.concat(others);
    const bytes = this.quota.allowedBytes();
    const count = bytes === 0 ? 0 : Math.min(this.limited.length, PARTITIONS_PER_FETCH);
    for (const [at, part] of this.limited.entries()) part.throttleBytes = at < count ? Math.ceil(bytes / count) : 0;
    if (count === this.limited.length) this.dueMs = Number.POSITIVE_INFINITY;
    else this.dueMs = nowMs + (count === 0 ? this.quota.waitMs() : RECHECK_MS);
  }

  /** Counts the response for a throttled partition. `isCaughtUp` says whether it reached the high watermark. */
  onFetched(part: Part, bytes: number, isCaughtUp: boolean): void {
    const { manager, isr } = part.partition;
    this.quota.record(bytes, part.throttleBytes === Number.POSITIVE_INFINITY);
    if (isr.includes(manager.nodeId)) part.joiningUntilMs = 0;
    else if (isCaughtUp) part.joiningUntilMs = manager.ports.clock.monotonicMs() + manager.maxLagMs;
  }
}

/** Returns whether the high watermark, and so producers, may be waiting for this replica. */
function isInSync({ partition, joiningUntilMs }: ThrottledPart, nowMs: number): boolean {
  return nowMs < joiningUntilMs || partition.isr.includes(partition.manager.nodeId);
}
