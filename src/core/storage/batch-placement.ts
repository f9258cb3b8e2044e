import { baseOffset, lastOffset, partitionLeaderEpoch } from "../protocol/records/batch.ts";
import { type Flaw, FOREIGN_FILE, wrongEpoch, wrongOffset } from "./flaw.ts";
import type { LeaderEpochs } from "./leader-epochs.ts";
import type { LogOffsets } from "./log-offsets.ts";
import type { Segment } from "./segment.ts";

/** The part of `Log` that says where its batches belong. */
export interface PlacementOwner {
  readonly offsets: LogOffsets;
  readonly epochs: LeaderEpochs;
  mayHaveGapAt(offset: number): boolean;
}

/**
 * Checks that the batches of a segment are where they belong. A batch's CRC covers neither its
 * offsets nor its leader epoch, so they are compared with the previous batch, the offset index and
 * the log's epochs.
 */
export class BatchPlacement {
  /** Offset after the previous batch; −1 if the check starts in the middle of the segment. */
  nextOffset: number;
  /** Last offset that the index gives for the next batch; −1 if the index was not used. */
  private indexedOffset: number;
  private readonly log: PlacementOwner;
  private readonly segment: Segment;
  /** The epoch that was last looked up, the offsets that it covers, and the epoch after it. */
  private epoch = -1;
  private epochFrom = 0;
  private epochTo = 0;
  private nextEpoch = 0;

  constructor(log: PlacementOwner, segment: Segment, nextOffset: number, indexedOffset = -1) {
    this.nextOffset = nextOffset;
    this.indexedOffset = indexedOffset;
    this.log = log;
    this.segment = segment;
  }

  /**
   * Returns why the batch at `position` of the file does not belong there. Otherwise moves past the
   * batch and returns null. `endOffset` is the end of the segment. Throws DiskError.
   */
  check(bytes: Uint8Array, at: number, position: number, endOffset: number): Flaw | null {
    const { log, segment, nextOffset } = this;
    const first = baseOffset(bytes, at);
    const last = lastOffset(bytes, at);
    if (position === 0 && segment.isForeign(bytes, at, 0)) return FOREIGN_FILE;
    if (first < Math.max(nextOffset, segment.baseOffset) || last >= endOffset) return wrongOffset(first);
    const isChecked = !log.offsets.gaps.isInheritedAt(first);
    if (nextOffset < 0 && this.indexedOffset >= 0) {
      // An entry from Apache Kafka may have the last offset of a later batch.
      if (
        !log.offsets.gaps.isInheritedAt(this.indexedOffset) ? last !== this.indexedOffset : last > this.indexedOffset
      ) {
        return wrongOffset(first);
      }
    }
    const isAfterGap = nextOffset >= 0 && first > nextOffset;
    if (isAfterGap && !log.mayHaveGapAt(nextOffset)) return wrongOffset(first);
    const isCompacted = log.offsets.gaps.isCompactedAt(Math.min(first, nextOffset < 0 ? first : nextOffset));
    if (isCompacted && isChecked && !this.matchesIndex(position, last, isAfterGap)) return wrongOffset(first);
    if (segment.isForeign(bytes, at, position)) return FOREIGN_FILE;
    const epoch = partitionLeaderEpoch(bytes, at);
    if (!this.isEpochValid(epoch, first, isChecked, isCompacted)) return wrongEpoch(epoch);
    this.nextOffset = last + 1;
    return null;
  }

  /** Calls `done`, possibly at once, when `length` bytes at `position` can be checked without reading the index. */
  prepare(position: number, length: number, done: () => void): void {
    const { baseOffset, isRemoved, offsetIndex } = this.segment;
    const needsIndex = !isRemoved && this.log.offsets.gaps.isCompactedAt(baseOffset);
    if (!needsIndex || offsetIndex.prefetchPositions(position, position + length, done)) done();
  }

  /** Returns whether records are missing if the segment's file ends here. */
  isIncomplete(endOffset: number): boolean {
    const { log, nextOffset } = this;
    return (
      nextOffset >= 0 &&
      nextOffset < endOffset &&
      endOffset > log.offsets.localLogStartOffset &&
      !log.mayHaveGapAt(nextOffset)
    );
  }

  /** Each batch that follows a gap has an index entry, so an offset cannot move within the gap. */
  private matchesIndex(position: number, last: number, isAfterGap: boolean): boolean {
    const { offsetIndex } = this.segment;
    const indexed = offsetIndex.offsetAtPosition(position);
    return indexed < 0 ? !isAfterGap || offsetIndex.isDamaged : indexed === last;
  }

  private isEpochValid(epoch: number, first: number, isChecked: boolean, isCompacted: boolean): boolean {
    const { log } = this;
    if (epoch < -1) return false;
    if (!(isChecked || log.offsets.hasRebuiltEpochs) || first < log.offsets.localLogStartOffset)
      return epoch <= log.epochs.latestEpoch || log.epochs.latestEpoch < 0;
    if (first < this.epochFrom || first >= this.epochTo) this.findEpoch(first);
    if (epoch === this.epoch || epoch < 0) return true;
    if (this.epoch < 0) return log.epochs.latestEpoch < 0 || epoch <= this.nextEpoch;
    // A repair may bring back an epoch whose records this replica had lost to compaction.
    return isCompacted && epoch > this.epoch && epoch < this.nextEpoch;
  }

  private findEpoch(offset: number): void {
    const { entries } = this.log.epochs;
    const index = entries.findLastIndex(({ startOffset }) => startOffset <= offset);
    this.epoch = entries[index]?.epoch ?? -1;
    this.epochFrom = entries[index]?.startOffset ?? 0;
    // The last epoch ends when the next one is added, so it is looked up again for later appends.
    this.epochTo = entries[index + 1]?.startOffset ?? this.log.offsets.appendEndOffset;
    this.nextEpoch = entries[index + 1]?.epoch ?? this.epoch + 1;
  }
}
