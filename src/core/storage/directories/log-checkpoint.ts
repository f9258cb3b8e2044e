/** How far a log has been checkpointed. Only `LogCheckpointer` raises these offsets. */
export class LogCheckpoint {
  /**
   * Value of `appendEndOffset` when indexes and snapshots were last saved; −1 if they have never
   * been saved or the log has since been truncated.
   */
  checkpointedOffset = -1;
  /** Offsets for the checkpoint files. */
  recoveryPoint = 0;
  writtenPoint = 0;
  /** Offset below which the records are in synced segments or in the journal. */
  durablePoint = 0;
  /** Offset below which the leader epoch checkpoint file is complete. */
  epochsSavedOffset = 0;
  /**
   * Monotonic time at which the checkpointer first saw the current unsynced data, in ms; −1 if all
   * data is synced.
   */
  unflushedSinceMs = -1;

  /** Restores the stored points of a log that ends at `end`. `isSaved` means a clean, intact log. */
  onLoaded(recoveryPoint: number, writtenPoint: number, durablePoint: number, end: number, isSaved: boolean): void {
    this.durablePoint = Math.min(durablePoint, end);
    if (isSaved) this.checkpointedOffset = end;
    this.recoveryPoint = Math.min(recoveryPoint, end);
    this.epochsSavedOffset = this.recoveryPoint;
    this.writtenPoint = Math.min(Math.max(writtenPoint, this.recoveryPoint), end);
  }

  /** Makes the next checkpoint save the indexes and the producer snapshot again. */
  invalidate(): void {
    this.checkpointedOffset = -1;
  }

  /**
   * Lowers the checkpointed offsets to the new end. Returns whether a checkpoint file may still
   * contain a higher offset.
   */
  lowerTo(end: number): boolean {
    this.epochsSavedOffset = Math.min(this.epochsSavedOffset, end);
    if (this.recoveryPoint <= end && this.writtenPoint <= end && this.durablePoint <= end) return false;
    this.durablePoint = Math.min(this.durablePoint, end);
    this.recoveryPoint = Math.min(this.recoveryPoint, end);
    this.writtenPoint = Math.min(this.writtenPoint, end);
    return true;
  }
}
