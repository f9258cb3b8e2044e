import { assert } from "../base/assert.ts";
import { DeliveryState, isFinished, isUndeliverable, type StateBatch } from "./state-batches.ts";

/** The stored states that one write changes. The array also identifies the write. */
export type Changes = StateBatch[];

/** Consecutive records in flight that have the same state (Kafka: InFlightBatch). */
export interface RecordRange {
  firstOffset: number;
  lastOffset: number;
  state: number;
  deliveryCount: number;
  /** Member that acquired the records last, and when its lock ends. */
  memberId: string;
  lockDeadlineMs: number;
  /** Largest number of records that were delivered together with these. */
  deliverySize: number;
  /** Write that moves the records to `nextState`; null if there is none. Until it ends, nothing else changes them. */
  write: Changes | null;
  nextState: number;
}

/**
 * The records in flight in a share partition, as ranges that cover all offsets from `startOffset`
 * up to `endOffset`. A range is split when its records come to differ.
 */
export class RecordRanges {
  /** Offset of the first unfinished record (Kafka: SPSO). */
  startOffset: number;
  /** Offset after the last record in flight. */
  endOffset: number;
  readonly all: RecordRange[] = [];

  /** Restores the stored state. `batches` must be sorted, and must not overlap. */
  constructor(startOffset: number, batches: readonly StateBatch[]) {
    this.startOffset = startOffset;
    this.endOffset = startOffset;
    for (const { firstOffset, lastOffset, deliveryState, deliveryCount } of batches) {
      // Records between stored batches were acquired but never finished.
      this.extendTo(firstOffset - 1);
      const range = this.extendTo(lastOffset);
      if (range === null) continue;
      range.state = isUndeliverable(deliveryState) ? deliveryState : DeliveryState.available;
      range.deliveryCount = deliveryCount;
    }
    this.dropFinished();
  }

  /** Adds available records up to `lastOffset`. Returns their range, or null if they are already in flight. */
  extendTo(lastOffset: number): RecordRange | null {
    if (lastOffset < this.endOffset) return null;
    const range: RecordRange = {
      firstOffset: this.endOffset,
      lastOffset,
      state: DeliveryState.available,
      deliveryCount: 0,
      memberId: "",
      lockDeadlineMs: 0,
      deliverySize: lastOffset - this.endOffset + 1,
      write: null,
      nextState: DeliveryState.available,
    };
    this.all.push(range);
    this.endOffset = lastOffset + 1;
    return range;
  }

  /** Returns the index of the first range that ends at or after `offset`. */
  indexOf(offset: number): number {
    let low = 0;
    let high = this.all.length;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.all[middle].lastOffset < offset) low = middle + 1;
      else high = middle;
    }
    return low;
  }

  /** Splits the range that contains `offset`, so that a range begins there. Returns that range's index. */
  splitAt(offset: number): number {
    const index = this.indexOf(offset);
    const range = this.all[index];
    if (range === undefined || range.firstOffset >= offset) return index;
    this.all.splice(index + 1, 0, { ...range, firstOffset: offset });
    range.lastOffset = offset - 1;
    return index + 1;
  }

  /** Returns ranges that contain exactly the records in flight from `firstOffset` to `lastOffset`. */
  between(firstOffset: number, lastOffset: number): RecordRange[] {
    return this.all.slice(this.splitAt(firstOffset), this.splitAt(lastOffset + 1));
  }

  /** Moves the start offset past the finished records at the start. */
  dropFinished(): void {
    const unfinished = this.all.find(({ state }) => !isFinished(state));
    this.dropBelow(unfinished?.firstOffset ?? this.endOffset);
  }

  dropBelow(offset: number): void {
    if (offset <= this.startOffset) return;
    this.all.splice(0, this.splitAt(offset));
    this.startOffset = offset;
    this.endOffset = Math.max(this.endOffset, offset);
  }
}

export function isAvailable({ state, write }: RecordRange): boolean {
  return state === DeliveryState.available && write === null;
}

export function sizeOf({ firstOffset, lastOffset }: Pick<RecordRange, "firstOffset" | "lastOffset">): number {
  return lastOffset - firstOffset + 1;
}

/** Adds a range's new state to a write. */
export function addChange(changes: Changes, range: RecordRange, deliveryState: number): void {
  const { firstOffset, lastOffset, deliveryCount } = range;
  changes.push({ firstOffset, lastOffset, deliveryState, deliveryCount });
}

/** Adds a range's new state to a write. The state takes effect only when the write has succeeded. */
export function beginChange(changes: Changes, range: RecordRange, nextState: number): void {
  assert(range.write === null, "a record must not be in two writes");
  assert(!isFinished(range.state), "a finished record must not change its state");
  range.write = changes;
  range.nextState = nextState;
  addChange(changes, range, nextState);
}
