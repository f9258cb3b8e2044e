import type { Log } from "../../storage/log.ts";
import type { LogRead } from "../../storage/log-read.ts";
import { isAboutToJoin } from "../isr-changes.ts";
import type { Partition } from "../partition.ts";
import type { RemoteReplica } from "../remote-replica.ts";
import type { ReplicationQuota } from "./replication-quota.ts";

/** Applies the leader's throttle to one pass over the partitions of a follower's fetch. */
export class LeaderThrottle {
  private readonly quota: ReplicationQuota;
  private readonly inSyncReads: LogRead[] = [];
  private readonly limitedReads: LogRead[] = [];
  /** Bytes that were left for replicas out of sync before the last of `limitedReads`. */
  private leftBytes: number;

  constructor(quota: ReplicationQuota) {
    this.quota = quota;
    this.leftBytes = quota.allowedBytes();
  }

  /** Limits a read of a throttled partition, unless producers wait for this follower. */
  limit(read: LogRead, partition: Partition, replica: RemoteReplica, log: Log): void {
    if (replica.inMaximalIsr || isAboutToJoin(partition, replica, log)) {
      this.inSyncReads.push(read);
      return;
    }
    const last = this.limitedReads.at(-1);
    if (last !== undefined) {
      // Once a batch has not fitted, trying all other partitions would mostly waste disk reads.
      const isFull = last.maxBytes === this.leftBytes && last.error === 0 && last.nextOffset < last.maxOffset;
      this.leftBytes = isFull ? 0 : Math.max(0, this.leftBytes - last.bytes);
    }
    this.limitedReads.push(read);
    read.maxBytes = Math.min(read.maxBytes, this.leftBytes);
    if (this.leftBytes === 0) read.minOneBatch = false;
  }

  /** Returns the time after which records that were held back may be sent, in ms. */
  waitMs(): number {
    return this.leftBytes === 0 && this.limitedReads.length > 0 ? this.quota.waitMs() : Number.POSITIVE_INFINITY;
  }

  /** Counts the bytes that were read, because they are now being sent. */
  onResponse(): void {
    const bytesOf = (reads: readonly LogRead[]): number => reads.reduce((sum, { bytes }) => sum + bytes, 0);
    this.quota.record(bytesOf(this.inSyncReads), true);
    this.quota.record(bytesOf(this.limitedReads), false);
  }
}
