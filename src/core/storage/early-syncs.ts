import type { Clock } from "../ports/index.ts";

/**
 * Background syncs take at most 1/`SHARE` of the time, because a slow disk has other work to do.
 */
const SHARE = 5;

type Syncer = { readonly isIdle: boolean };

/**
 * Syncs a log when a large amount of its data is only in the page cache, even if no acknowledgement
 * is waiting for the sync. When a file system commits, it writes all pending data, which delays
 * other writers. Small, frequent syncs go unnoticed, but syncing half a minute's data would block
 * writers for a second.
 *
 * They also keep crash recovery short. On a slow disk, the limit on their share of the time makes them rarer and
 * larger.
 */
export class EarlySyncs {
  private readonly clock: Clock;
  /** Syncer of the log that is being synced; null if no sync is in progress. */
  private syncer: Syncer | null = null;
  private startedMs = 0;
  private idleUntilMs = 0;

  constructor(clock: Clock) {
    this.clock = clock;
  }

  /**
   * Returns whether the log should be synced now. If so, the caller must call `onFlushed` after the
   * sync. Only one background sync runs at a time, because each sync makes the file system write
   * the data of all logs.
   */
  begin(syncer: Syncer): boolean {
    if (this.syncer !== null && !this.syncer.isIdle) return false;
    const now = this.clock.monotonicMs();
    if (now < this.idleUntilMs) return false;
    this.syncer = syncer;
    this.startedMs = now;
    return true;
  }

  onFlushed(syncer: Syncer): void {
    if (this.syncer !== syncer) return;
    this.syncer = null;
    const now = this.clock.monotonicMs();
    this.idleUntilMs = now + (now - this.startedMs) * (SHARE - 1);
  }
}
