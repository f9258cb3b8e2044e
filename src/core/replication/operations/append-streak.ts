/** Longest pause between two appends of a streak, in ms. */
const MAX_PAUSE_MS = 100;
/** Number of appends in a streak after which more are expected. */
const MIN_APPENDS = 8;
/** Longest time that a new high watermark waits for records to travel with, in ms. */
const HIGH_WATERMARK_WAIT_MS = 5;

/**
 * Tells whether records keep arriving in a partition. If so, followers get the high watermark with the next records,
 * which halves their fetches. Acknowledgements and the leader's consumers never wait for that.
 *
 * The price is that the followers of a dead leader may not know that its last 5 ms of records are committed. Until a
 * new leader has committed these again, consumers cannot read them, and no follower can be a witness for them.
 */
export class AppendStreak {
  private count = 0;
  private lastMs = 0;

  onAppended(nowMs: number): void {
    this.count = nowMs - this.lastMs > MAX_PAUSE_MS ? 1 : Math.min(this.count + 1, MIN_APPENDS);
    this.lastMs = nowMs;
  }

  /** How long a follower's fetch may keep waiting after the high watermark has moved, in ms. */
  get highWatermarkWaitMs(): number {
    return this.count < MIN_APPENDS ? 0 : HIGH_WATERMARK_WAIT_MS;
  }
}
