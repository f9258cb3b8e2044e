/** The leader's view of a follower, based on the follower's fetches (Kafka: Replica). */
export class RemoteReplica {
  readonly brokerId: number;
  /**
   * End offset of the records that the follower has written (or synced, if `ack.after=fsync`); −1
   * if it has not fetched in this leader epoch.
   */
  endOffset = -1;
  logStartOffset = -1;
  /** The follower's last `CleaningReport`; −1 and 0 if it sent none. */
  cleanBelow = -1;
  expiredBelow = 0;
  /** Offset at which the follower last had no disk space for the next records; null if it never lacked any. */
  fullAtOffset: number | null = null;
  /**
   * The latest time of which the follower is known to have all of the leader's records, measured with
   * `ReplicaManager.activeMs`, which excludes stalls of the event loop.
   */
  lastCaughtUpMs = 0;
  /** The leader's end offset at an earlier fetch, and the time of that fetch. */
  private targetOffset = 0;
  private targetMs = 0;
  /** Broker epoch of the follower's last fetch; −1 if the follower sent none. */
  brokerEpoch = -1;
  /**
   * Whether the follower is in the ISR or in the proposed ISR. The high watermark must not pass the
   * follower's end offset.
   */
  inMaximalIsr = false;
  /** The `FetchPart` that last reported the follower's offset. */
  lastFetchPart: object | null = null;

  constructor(brokerId: number) {
    this.brokerId = brokerId;
  }

  /**
   * Resets the state, for example in a new leader epoch. Only members of the ISR are known to have
   * been in sync recently.
   */
  reset(nowMs: number, isInSync: boolean): void {
    this.endOffset = -1;
    this.logStartOffset = -1;
    this.expiredBelow = 0;
    this.lastCaughtUpMs = isInSync ? nowMs : Number.NEGATIVE_INFINITY;
    this.targetMs = this.lastCaughtUpMs;
    this.targetOffset = 0;
  }

  onFetch(offset: number, logStartOffset: number, brokerEpoch: number, leaderEndOffset: number, nowMs: number): void {
    // The broker has restarted. Even if the follower kept up until its old process ended, the new
    // process has missed all later records.
    if (brokerEpoch !== this.brokerEpoch && !this.inMaximalIsr) this.reset(nowMs, false);
    const hasReachedTarget = offset >= this.targetOffset;
    if (offset >= leaderEndOffset) this.lastCaughtUpMs = Math.max(this.lastCaughtUpMs, nowMs);
    else if (hasReachedTarget) this.lastCaughtUpMs = Math.max(this.lastCaughtUpMs, this.targetMs);
    this.endOffset = offset;
    this.logStartOffset = logStartOffset;
    this.brokerEpoch = brokerEpoch;
    // A busy producer can keep a member of the ISR several fetches behind. Any other follower must reach its target
    // in one fetch, because the high watermark then waits for it.
    if (this.inMaximalIsr && !hasReachedTarget) return;
    this.targetMs = nowMs;
    this.targetOffset = leaderEndOffset;
  }

  /**
   * Updates `lastCaughtUpMs` if the follower has all records below `leaderEndOffset`. `fetchedMs`
   * is the time of its last fetch. The leader's end offset must not have changed since then.
   */
  updateCaughtUp(leaderEndOffset: number, fetchedMs: number): void {
    if (this.endOffset === leaderEndOffset) this.lastCaughtUpMs = Math.max(this.lastCaughtUpMs, fetchedMs);
  }

  /** Returns whether the follower cannot store the records that it lacks. */
  isOutOfSpace(leaderEndOffset: number): boolean {
    return this.endOffset === this.fullAtOffset && this.endOffset < leaderEndOffset;
  }

  isCaughtUp(leaderEndOffset: number, nowMs: number, maxLagMs: number): boolean {
    if (this.isOutOfSpace(leaderEndOffset)) return false;
    return this.endOffset === leaderEndOffset || nowMs - this.lastCaughtUpMs <= maxLagMs;
  }
}
