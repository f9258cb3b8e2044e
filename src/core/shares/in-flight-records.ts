import { saturateInt32 } from "../base/bytes.ts";
import { Rejection } from "../groups/modern/rejection.ts";
import type { ShareGroupConfig } from "../groups/share/config.ts";
import { ErrorCode } from "../protocol/errors.ts";
import { type AcknowledgementBatch, AcknowledgeType, forEachRun } from "./acknowledgements.ts";
import {
  addChange,
  beginChange,
  type Changes,
  isAvailable,
  type RecordRange,
  RecordRanges,
  sizeOf,
} from "./record-ranges.ts";
import { DeliveryState, isFinished, isUndeliverable, type StateBatch } from "./state-batches.ts";

/**
 * The state machine of a share partition's records. Methods return the changes to store. A record is
 * finished only once that is stored, so the start offset never passes a record that a new leader
 * would deliver again.
 *
 * available ──fetch──▶ acquired ──accept──▶ acknowledged
 * acquired ──reject──▶ archived
 * acquired ──release, lock ends──▶ available, or archived at the delivery limit
 *
 * In a group with a dead-letter topic, these records are archiving until their dead letters are written.
 */
export class InFlightRecords extends RecordRanges {
  /** Returns the offset at which to read; −1 if no record can be acquired until others are finished. */
  nextFetchOffset(maxRecordLocks: number): number {
    const available = this.all.find(isAvailable);
    if (available !== undefined) return available.firstOffset;
    return this.endOffset - this.startOffset < maxRecordLocks ? this.endOffset : -1;
  }

  /** Returns how many offsets from `fromOffset` on must be read to find `count` available records. */
  spanOf(fromOffset: number, count: number): number {
    const { all } = this;
    let span = count;
    for (let i = this.indexOf(fromOffset); i < all.length && all[i].firstOffset < fromOffset + span; i++)
      if (!isAvailable(all[i])) span += sizeOf(all[i]);
    return span;
  }

  /** Number of records in flight that are finished, or will be after the pending writes. */
  get completeCount(): number {
    let count = 0;
    for (const range of this.all) if (isFinished(range.write ? range.nextState : range.state)) count += sizeOf(range);
    return saturateInt32(count);
  }

  /** Time at which the first lock ends, in ms; infinity if there is none. */
  get nextDeadlineMs(): number {
    let deadlineMs = Number.POSITIVE_INFINITY;
    for (const range of this.all) if (isLocked(range)) deadlineMs = Math.min(deadlineMs, range.lockDeadlineMs);
    return deadlineMs;
  }

  /** Applies all acknowledgements or none. Those below the start offset are ignored. */
  acknowledge(
    memberId: string,
    batches: readonly AcknowledgementBatch[],
    config: ShareGroupConfig,
    nowMs: number,
  ): Changes | Rejection {
    const rejection = this.rejectionOf(memberId, batches, config);
    if (rejection !== null) return rejection;
    const changes: Changes = [];
    for (const batch of batches) {
      forEachRun(batch, (firstOffset, lastOffset, type) => {
        for (const range of this.between(firstOffset, lastOffset)) {
          if (type === AcknowledgeType.renew) range.lockDeadlineMs = nowMs + config.lockDurationMs;
          else beginChange(changes, range, stateAfter(type, range, config));
        }
      });
    }
    return changes;
  }

  private rejectionOf(
    memberId: string,
    batches: readonly AcknowledgementBatch[],
    config: ShareGroupConfig,
  ): Rejection | null {
    const { all } = this;
    const invalid = (message: string) => new Rejection(ErrorCode.INVALID_RECORD_STATE, message);
    let previousOffset = -1;
    for (const { firstOffset, lastOffset, acknowledgeTypes } of batches) {
      if (lastOffset < this.startOffset) continue;
      if (lastOffset >= this.endOffset) {
        const message = `Batch record not found. Offset ${lastOffset} is past the acquired records.`;
        return new Rejection(ErrorCode.INVALID_REQUEST, message);
      }
      if (!config.allowsRenewal && acknowledgeTypes.includes(AcknowledgeType.renew))
        return invalid("Renewing acquisition locks is not enabled for the group.");
      if (firstOffset <= previousOffset) return invalid(`Offset ${firstOffset} is acknowledged twice.`);
      for (let i = this.indexOf(firstOffset); i < all.length && all[i].firstOffset <= lastOffset; i++) {
        const offset = Math.max(firstOffset, all[i].firstOffset);
        if (!isLocked(all[i])) return invalid(`Offset ${offset} cannot be acknowledged, because it is not acquired.`);
        if (all[i].memberId !== memberId) return invalid(`Member is not the owner of offset ${offset}.`);
      }
      previousOffset = lastOffset;
    }
    return null;
  }

  /** Makes a member's locks due, including those that a failed write would restore. */
  endLocksOf(memberId: string): void {
    for (const range of this.all) if (range.memberId === memberId) range.lockDeadlineMs = Number.NEGATIVE_INFINITY;
  }

  /** Ends the locks that are due. Records become available immediately, because the write only stores their count. */
  expireLocks(config: ShareGroupConfig, nowMs: number): Changes {
    const changes: Changes = [];
    for (const range of this.all) {
      if (!isLocked(range) || range.lockDeadlineMs > nowMs) continue;
      const state = stateAfter(AcknowledgeType.release, range, config);
      if (isUndeliverable(state)) beginChange(changes, range, state);
      else {
        range.state = state;
        addChange(changes, range, state);
      }
    }
    return changes;
  }

  /** Archives those of the records that are archiving. */
  archive(batches: readonly StateBatch[]): Changes {
    const changes: Changes = [];
    for (const { firstOffset, lastOffset } of batches)
      for (const range of this.between(firstOffset, lastOffset))
        if (range.state === DeliveryState.archiving && range.write === null)
          beginChange(changes, range, DeliveryState.archived);
    return changes;
  }

  /** Ends a write. If it has failed, its records keep their previous state. */
  completeWrite(changes: Changes, hasSucceeded: boolean): void {
    for (const range of this.all) {
      if (range.write !== changes) continue;
      range.write = null;
      if (hasSucceeded) range.state = range.nextState;
    }
    this.dropFinished();
  }
}

function isLocked({ state, write }: RecordRange): boolean {
  return state === DeliveryState.acquired && write === null;
}

function stateAfter(type: number, { deliveryCount }: RecordRange, config: ShareGroupConfig): number {
  if (type === AcknowledgeType.accept) return DeliveryState.acknowledged;
  if (type === AcknowledgeType.release && deliveryCount < config.deliveryLimit) return DeliveryState.available;
  return type === AcknowledgeType.gap || config.deadLetterTopic === null
    ? DeliveryState.archived
    : DeliveryState.archiving;
}
