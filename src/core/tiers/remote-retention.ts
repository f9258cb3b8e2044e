import type { Partition } from "../replication/partition.ts";
import { exceedsRetention, type SizeAndAge } from "../storage/deletion/retention-limits.ts";
import type { Log } from "../storage/log.ts";
import type { RemoteSegment, RemoteSegments, Span } from "./remote-segments.ts";
import type { DoomedSegment, SegmentRemoval } from "./removals.ts";
import { SegmentState } from "./segment-events.ts";

/**
 * Decides what a leader removes from a tiered log. Retention only raises the log start offset, and
 * a finished segment is deleted only once it is below that offset. Other replicas can therefore rely
 * on a finished segment, even if a former leader is still at work.
 */
export class RemoteRetention {
  private readonly partition: Partition;
  private readonly log: Log;
  private readonly segments: RemoteSegments;

  constructor(partition: Partition, log: Log, segments: RemoteSegments) {
    this.partition = partition;
    this.log = log;
    this.segments = segments;
  }

  /** Raises the log start offset over the remote records that are deleted, or exceed the limits if `mayExpire`. */
  advanceStart(mayExpire: boolean): void {
    const { log, segments } = this;
    // An earlier leader may have deleted segments before this replica learned the new start.
    for (let gap = segments.coveredEnd(log, log.logStartOffset); gap < log.localLogStartOffset;) {
      const end = segments.deletedEnd(log, gap);
      if (end === gap) break;
      this.startAt(end, "remote-deleted");
      gap = segments.coveredEnd(log, end);
    }
    const limits = log.context.retention.limitsOf(log);
    if (limits === null || !mayExpire) return;
    const { clock } = log.context.ports;
    const spans = [...segments.spansFrom(log, log.logStartOffset)];
    const sizes = countedSizes(spans);
    const startUnder = (sizeAndAge: SizeAndAge): number => {
      let laterBytes = sizes.reduce((sum, size) => sum + size, this.uncopiedBytes(spans.at(-1)?.to ?? 0));
      let start = log.logStartOffset;
      for (const [index, { segment, to }] of spans.entries()) {
        const ageMs = (): number =>
          log.context.isClockTrusted ? limits.nowMs - clock.clusterTimeOf(segment.maxTimestamp) : -1;
        laterBytes -= sizes[index];
        if (!exceedsRetention(sizeAndAge, ageMs, laterBytes)) break;
        start = to;
      }
      return Math.min(start, log.highWatermark);
    };
    const start = startUnder(limits);
    const { kept } = log.context;
    const former = start > log.logStartOffset ? (kept.rules?.formerLimitsOf(log) ?? null) : null;
    if (former !== null) kept.keepStart(log, startUnder(former), start, "retention", former.by);
    this.startAt(start, "retention");
  }

  /** Returns the size of the local segments that are entirely at or above `copiedEnd`. */
  uncopiedBytes(copiedEnd: number): number {
    return this.log.segments.all.reduce((sum, { baseOffset, size }) => sum + (baseOffset >= copiedEnd ? size : 0), 0);
  }

  private startAt(offset: number, reason: "retention" | "remote-deleted"): void {
    const { log } = this;
    const start = Math.min(offset, log.highWatermark);
    if (start <= log.logStartOffset) return;
    log.advanceStart(start, reason);
    this.partition.completeFollowerFetches();
  }

  /** Returns the segments to delete. */
  obsolete(): DoomedSegment[] {
    return [...this.segments.byId.values()].flatMap((segment) => {
      const reason = this.reasonToDelete(segment);
      return reason === null ? [] : { segment, reason };
    });
  }

  private reasonToDelete({ state, startOffset, endOffset, epochs }: RemoteSegment): SegmentRemoval | null {
    const { log, segments } = this;
    // After an unclean election, a later leader may have other records at these offsets.
    if (epochs.some(({ epoch }) => epoch > this.partition.leaderEpoch)) return null;
    if (state === SegmentState.DELETE_STARTED) return { kind: "deletion resumed" };
    if (endOffset < log.logStartOffset && log.context.kept.keepsRemoved(log, startOffset, endOffset + 1)) return null;
    if (endOffset < log.logStartOffset) return { kind: "below the log start offset", log };
    // An unfinished copy may finish at any moment, so it is given up only once others replace it.
    const from = Math.max(startOffset, log.logStartOffset);
    const isReplaced = state === SegmentState.COPY_STARTED && segments.coveredEnd(log, from) > endOffset;
    return isReplaced ? { kind: "unfinished and replaced", log, others: segments } : null;
  }
}

/** Returns the bytes that each span adds to the log. A segment that overlaps an earlier one adds none. */
export function countedSizes(spans: readonly Span[]): number[] {
  let countedEnd = -1;
  return spans.map(({ segment }) => {
    if (segment.startOffset <= countedEnd) return 0;
    countedEnd = segment.endOffset;
    return segment.sizeBytes;
  });
}
