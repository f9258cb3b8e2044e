/** The offsets that determine a group's lag in one partition. Each is −1 if it is missing or unknown. */
export interface LagOffsets {
  readonly committed: number;
  readonly start: number;
  /** High watermark. */
  readonly end: number;
  /** Lag that the brokers have reported for a share group. */
  readonly unfinished?: number;
}

/**
 * Returns the number of offsets that a group has yet to read in a partition, or −1 if the log's end
 * is unknown. Without a committed offset, the whole log counts as unread.
 */
export function partitionLag({ committed, start, end, unfinished }: LagOffsets): number {
  return end < 0 ? -1 : (unfinished ?? Math.max(0, end - (committed < 0 ? start : committed)));
}
