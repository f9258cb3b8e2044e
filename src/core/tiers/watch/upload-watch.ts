import type { TieredLog } from "../tiered-log.ts";

/**
 * Measures how long closed segments wait for their upload. The records' timestamps would not do,
 * because a producer may send old ones.
 */
export class UploadWatch {
  /** For each log with a backlog, an offset that was due at a certain time and is not copied yet. */
  private due = new Map<TieredLog, { readonly end: number; readonly sinceMs: number }>();

  onRound(logs: Iterable<TieredLog>, nowMs: number): void {
    const before = this.due;
    this.due = new Map();
    for (const tiered of logs) {
      if (!tiered.partition.isActiveLeader || !tiered.isCopying) continue;
      const { copiedEnd } = tiered;
      const known = before.get(tiered);
      const end = tiered.log.activeSegment.baseOffset;
      if (copiedEnd < end) this.due.set(tiered, known && copiedEnd < known.end ? known : { end, sinceMs: nowMs });
    }
  }

  /** Returns the logs with a segment that has waited since `sinceMs` or earlier. */
  waitingSince(sinceMs: number): TieredLog[] {
    return [...this.due].filter(([, due]) => due.sinceMs <= sinceMs).map(([tiered]) => tiered);
  }
}
