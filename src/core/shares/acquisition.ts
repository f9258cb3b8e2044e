import { assert } from "../base/assert.ts";
import { saturateInt16 } from "../base/bytes.ts";
import type { ShareGroupConfig } from "../groups/share/config.ts";
import {
  beginChange,
  type Changes,
  isAvailable,
  type RecordRange,
  type RecordRanges,
  sizeOf,
} from "./record-ranges.ts";
import { DeliveryState } from "./state-batches.ts";

/** A batch that was read from the log. */
export interface ReadBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  /** Whether the group must skip the batch, because its transaction was aborted. */
  readonly isAborted: boolean;
}

export interface AcquiredRecords {
  readonly firstOffset: number;
  lastOffset: number;
  readonly deliveryCount: number;
}

/** What a member asks for. */
export interface Demand {
  readonly memberId: string;
  readonly maxRecords: number;
  /** Whether `maxRecords` is strict. Otherwise, the last batch is acquired completely. */
  readonly isRecordLimit: boolean;
  /** Preferred number of records in an acquired range. */
  readonly batchSize: number;
}

/** Locks the available records of one read for a member. */
export class Acquisition {
  readonly acquired: AcquiredRecords[] = [];
  /** Offsets that were archived because they have no record to deliver. */
  readonly changes: Changes = [];
  private readonly ranges: RecordRanges;
  private readonly demand: Demand;
  private readonly config: ShareGroupConfig;
  private readonly lockDeadlineMs: number;
  private remaining: number;
  private isStrict: boolean;
  /** Whether the acquisition has records that have failed often, and so has been made smaller. */
  private isThrottled = false;

  constructor(ranges: RecordRanges, demand: Demand, config: ShareGroupConfig, nowMs: number) {
    this.ranges = ranges;
    this.demand = demand;
    this.config = config;
    this.lockDeadlineMs = nowMs + config.lockDurationMs;
    this.remaining = demand.maxRecords;
    this.isStrict = demand.isRecordLimit;
  }

  /** Acquires records from `batches`, which a read at `fromOffset` returned. */
  take(fromOffset: number, batches: readonly ReadBatch[]): void {
    const { ranges } = this;
    let offset = Math.max(fromOffset, ranges.startOffset);
    for (const { firstOffset, lastOffset, isAborted } of batches) {
      if (lastOffset < offset) continue;
      if (this.remaining <= 0 || (offset >= ranges.endOffset && this.freeLocks <= 0)) return;
      // Compaction has removed the records between two batches.
      if (firstOffset > offset) this.archive(offset, firstOffset - 1);
      offset = Math.max(offset, firstOffset);
      if (isAborted) this.archive(offset, lastOffset);
      else this.takeBatch(offset, lastOffset);
      offset = lastOffset + 1;
      if (ranges.endOffset < offset) return;
    }
  }

  private get freeLocks(): number {
    return this.config.maxRecordLocks - (this.ranges.endOffset - this.ranges.startOffset);
  }

  private archive(firstOffset: number, lastOffset: number): void {
    this.ranges.extendTo(lastOffset);
    for (const range of this.ranges.between(firstOffset, lastOffset))
      if (isAvailable(range)) beginChange(this.changes, range, DeliveryState.archived);
  }

  private takeBatch(firstOffset: number, lastOffset: number): void {
    const { ranges, freeLocks } = this;
    if (freeLocks > 0) {
      const allowed = this.isStrict ? Math.min(freeLocks, this.remaining) : Number.POSITIVE_INFINITY;
      ranges.extendTo(Math.min(lastOffset, ranges.endOffset + allowed - 1));
    }
    for (let i = ranges.indexOf(firstOffset); i < ranges.all.length && ranges.all[i].firstOffset <= lastOffset; i++) {
      if (!isAvailable(ranges.all[i])) continue;
      if (!this.admits(ranges.all[i])) {
        this.remaining = 0;
        return;
      }
      i = ranges.splitAt(Math.max(firstOffset, ranges.all[i].firstOffset));
      const range = ranges.all[i];
      const last = Math.min(lastOffset, this.isStrict ? range.firstOffset + this.remaining - 1 : lastOffset);
      if (last < range.lastOffset) ranges.splitAt(last + 1);
      if (this.lock(range, ranges.all[i - 1])) ranges.all.splice(i--, 1);
    }
  }

  /**
   * Returns whether records may join this acquisition. Records that have failed often are delivered
   * in ever smaller groups and finally alone, so that one bad record does not take others with it.
   */
  private admits({ deliveryCount, deliverySize }: RecordRange): boolean {
    if (this.isStrict && this.remaining <= 0) return false;
    const { deliveryLimit } = this.config;
    const halvings = deliveryCount - Math.max(2, Math.ceil(deliveryLimit / 2)) + 1;
    if (halvings <= 0) return true;
    const isLastDelivery = deliveryCount >= deliveryLimit - 1;
    if (this.acquired.length > 0) return this.isThrottled && !isLastDelivery;
    this.isThrottled = true;
    this.isStrict = true;
    this.remaining = Math.min(this.remaining, isLastDelivery ? 1 : Math.max(1, deliverySize >> halvings));
    return true;
  }

  /** Locks a range. Returns whether it has become part of `previous`, the range before it. */
  private lock(range: RecordRange, previous: RecordRange): boolean {
    const { memberId, batchSize, isRecordLimit } = this.demand;
    const { firstOffset, lastOffset } = range;
    const deliveryCount = saturateInt16(range.deliveryCount + 1);
    range.deliveryCount = deliveryCount;
    this.remaining -= sizeOf(range);
    const last = this.acquired.at(-1);
    const continues = last?.lastOffset === firstOffset - 1 && last.deliveryCount === deliveryCount;
    if (continues && (isRecordLimit || sizeOf(last) < batchSize)) {
      last.lastOffset = lastOffset;
      previous.lastOffset = lastOffset;
      previous.deliverySize = Math.max(previous.deliverySize, sizeOf(previous));
      return true;
    }
    assert(isAvailable(range), "only an available record can be acquired");
    range.state = DeliveryState.acquired;
    range.memberId = memberId;
    range.lockDeadlineMs = this.lockDeadlineMs;
    this.acquired.push({ firstOffset, lastOffset, deliveryCount });
    return false;
  }
}
