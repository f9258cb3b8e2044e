import { saturateInt32 } from "../base/bytes.ts";

/** States of a record in a share partition. `acquired` is never stored. An `archiving` record waits for its dead letter. */
export const DeliveryState = { available: 0, acquired: 1, acknowledged: 2, archiving: 3, archived: 4 } as const;

/** Consecutive records with the same stored state (Kafka: PersisterStateBatch). */
export interface StateBatch {
  readonly firstOffset: number;
  readonly lastOffset: number;
  readonly deliveryState: number;
  readonly deliveryCount: number;
}

/** Returns whether the start offset may pass a record in this state. */
export function isFinished(state: number): boolean {
  return state === DeliveryState.acknowledged || state === DeliveryState.archived;
}

/** Returns whether a record in this state is never delivered again. */
export function isUndeliverable(state: number): boolean {
  return isFinished(state) || state === DeliveryState.archiving;
}

export function countFinished(batches: readonly StateBatch[]): number {
  let count = 0;
  for (const { firstOffset, lastOffset, deliveryState } of batches)
    if (isFinished(deliveryState)) count += lastOffset - firstOffset + 1;
  return saturateInt32(count);
}

/**
 * Returns the state of the records from `startOffset` on, as sorted batches without overlaps.
 * `stored` must be such a result. The result does not depend on the order of the changes, because
 * writes can overtake each other.
 */
export function mergeBatches(
  stored: readonly StateBatch[],
  changes: readonly StateBatch[],
  startOffset: number,
): StateBatch[] {
  const all = [...stored, ...changes]
    .filter(({ firstOffset, lastOffset }) => lastOffset >= Math.max(firstOffset, startOffset))
    .sort((a, b) => a.firstOffset - b.firstOffset);
  const merged: StateBatch[] = [];
  /** Batches that contain `offset`. */
  let open: StateBatch[] = [];
  let next = 0;
  let offset = startOffset;
  while (next < all.length || open.length > 0) {
    if (open.length === 0) offset = Math.max(offset, all[next].firstOffset);
    while (next < all.length && all[next].firstOffset <= offset) open.push(all[next++]);
    let lastOffset = next < all.length ? all[next].firstOffset - 1 : Number.POSITIVE_INFINITY;
    let winner = open[0];
    for (const batch of open) {
      lastOffset = Math.min(lastOffset, batch.lastOffset);
      if (supersedes(batch, winner)) winner = batch;
    }
    const { deliveryState, deliveryCount } = winner;
    appendBatch(merged, { firstOffset: offset, lastOffset, deliveryState, deliveryCount });
    offset = lastOffset + 1;
    open = open.filter((batch) => batch.lastOffset > lastOffset);
  }
  return merged;
}

/** Appends a batch, or extends the last one if the batch continues it. */
export function appendBatch(batches: StateBatch[], batch: StateBatch): void {
  const last = batches.at(-1);
  const continues =
    last?.lastOffset === batch.firstOffset - 1 &&
    last.deliveryState === batch.deliveryState &&
    last.deliveryCount === batch.deliveryCount;
  if (continues) batches[batches.length - 1] = { ...batch, firstOffset: last.firstOffset };
  else batches.push(batch);
}

/**
 * Apache Kafka compares the counts first. But counts can fall when a leader reloads the state, so a
 * late write could then make an acknowledged record available again.
 */
function supersedes(batch: StateBatch, other: StateBatch): boolean {
  if (isFinished(batch.deliveryState) !== isFinished(other.deliveryState)) return isFinished(batch.deliveryState);
  if (isUndeliverable(batch.deliveryState) !== isUndeliverable(other.deliveryState))
    return isUndeliverable(batch.deliveryState);
  if (batch.deliveryCount !== other.deliveryCount) return batch.deliveryCount > other.deliveryCount;
  return batch.deliveryState > other.deliveryState;
}
