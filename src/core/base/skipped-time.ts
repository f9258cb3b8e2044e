/**
 * A jump in the brokers' wall clocks, caused by a test that skipped time or restored an old
 * snapshot.
 */
export interface TimeSkip {
  /** Real time of the skip, in ms since 1970. */
  readonly atMs: number;
  /** Duration of the skip in ms; negative if the clock moved back. */
  readonly ms: number;
}

/**
 * Maximum difference between the clocks of a client and a broker, in ms. A timestamp that is ahead
 * of real time by more than this is already in cluster time.
 */
const CLOCK_SKEW_MS = 5000;

/**
 * The time that was skipped on the brokers' wall clocks. Cluster time is real time plus the skips.
 */
export class SkippedTime {
  private skipList: readonly TimeSkip[] = [];
  /** Sum of all skips, in ms. */
  totalMs = 0;

  constructor(skips: readonly TimeSkip[] = []) {
    this.skips = skips;
  }

  /** All skips, oldest first. */
  get skips(): readonly TimeSkip[] {
    return this.skipList;
  }

  set skips(skips: readonly TimeSkip[]) {
    this.skipList = skips;
    this.totalMs = skips.reduce((total, { ms }) => total + ms, 0);
  }

  /**
   * Converts a timestamp to cluster time by adding the time that was skipped before it. `realMs` is
   * the current real time. If cluster time is ahead of real time, a timestamp ahead of real time is
   * returned unchanged, because it is already in cluster time. Such a timestamp comes from a
   * broker, or from a client whose clock the test moved.
   */
  clusterTimeOf(timestamp: number, realMs: number): number {
    if (this.skipList.length === 0 || (this.totalMs > 0 && timestamp > realMs + CLOCK_SKEW_MS)) return timestamp;
    let ms = timestamp;
    for (const skip of this.skipList) if (skip.atMs < timestamp) ms += skip.ms;
    return ms;
  }
}
