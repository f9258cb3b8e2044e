import { computeCrc, crc } from "../../protocol/records/batch.ts";
import { setAsideMisfits } from "../damage/misfits.ts";
import { DAMAGED_FILE_SUFFIX } from "../files/file-names.ts";
import { type ListedLog, type ListedSegment, UNLISTED_GAP } from "../inventory/inventory.ts";
import type { Log } from "../log.ts";
import { SegmentScan } from "../log-scan.ts";
import type { Segment } from "../segment.ts";

/**
 * Compares the segments of a log that is being loaded with those in the inventory. The comparison
 * covers the offsets below `validEnd`, which the loader does not read again.
 */
export class ListedSegments {
  private readonly log: Log;
  private readonly listed: readonly ListedSegment[];
  private readonly validEnd: number;
  private readonly recoveryPoint: number;
  /** Base offset of the first listed segment, even if that is above `validEnd`. */
  private readonly firstOffset: number;

  constructor(log: Log, listed: ListedLog, validEnd: number) {
    this.log = log;
    this.listed = resolveSwaps(log, listed.segments).filter(({ baseOffset }) => baseOffset <= validEnd);
    this.validEnd = validEnd;
    this.recoveryPoint = listed.recoveryPoint;
    this.firstOffset = listed.segments[0]?.baseOffset ?? Number.POSITIVE_INFINITY;
  }

  /**
   * Returns the base offsets of the log's segments, given those of the files. Creates an empty file
   * for each missing segment. Sets aside files that overlap a listed segment, such as those of an
   * older version of the directory, and the unlisted files of another log's folder. Throws DiskError.
   */
  reconcile(found: readonly number[], hasOtherOwner: boolean): number[] {
    const { log, listed, validEnd } = this;
    const bases = new Set(found);
    let next = 0;
    for (const base of found) {
      while (next < listed.length && listed[next].baseOffset <= base) next++;
      const owner = listed[next - 1];
      if ((owner === undefined && !hasOtherOwner) || owner?.baseOffset === base || base >= validEnd) continue;
      log.newSegment(base, 0).renameFiles(DAMAGED_FILE_SUFFIX);
      bases.delete(base);
    }
    const unlisted = found.filter((base) => base >= validEnd);
    if (unlisted.length > 0 && (hasOtherOwner || this.isForeignFolder(bases, bases.size < found.length))) {
      for (const base of unlisted) {
        log.newSegment(base, 0).renameFiles(DAMAGED_FILE_SUFFIX);
        bases.delete(base);
      }
    }
    if (bases.size < found.length) setAsideMisfits(log);
    listed.forEach(({ baseOffset }, index) => {
      const end = listed[index + 1]?.baseOffset ?? validEnd;
      if (bases.has(baseOffset) || end <= Math.max(log.localLogStartOffset, baseOffset)) return;
      const segment = log.newSegment(baseOffset, 0);
      segment.file.open(true);
      segment.closeFile();
      bases.add(baseOffset);
    });
    return [...bases].sort((a, b) => a - b);
  }

  startsBelow(offset: number): boolean {
    return this.firstOffset < offset;
  }

  /** Returns whether none of the listed files is there, but files that contradict the list are. */
  private isForeignFolder(bases: ReadonlySet<number>, hasOverlaps: boolean): boolean {
    let isContradicted = hasOverlaps;
    for (const { baseOffset, seal } of this.listed) {
      if (!bases.has(baseOffset) || seal.firstCrc < 0 || baseOffset >= this.validEnd) continue;
      const stored = intactFirstCrc(this.log, baseOffset);
      if (stored === seal.firstCrc) return false;
      isContradicted ||= stored >= 0;
    }
    return isContradicted;
  }

  /** Returns whether the log has a later segment, or a larger last one, than the inventory lists. */
  isExceeded(): boolean {
    const last = this.listed.at(-1);
    const found = this.log.segments.all.at(-1);
    if (last === undefined || found === undefined) return false;
    return found.baseOffset > last.baseOffset || found.size > last.seal.size;
  }

  /**
   * Compares each segment with its seal, and records the holes. Returns the index of the first
   * segment whose indexes must be rebuilt, or −1. Throws DiskError.
   */
  compare(isIndexed: (segment: Segment) => boolean): number {
    const { log, listed } = this;
    const positions = new Map(listed.map(({ baseOffset }, index) => [baseOffset, index]));
    let firstUnindexed = -1;
    log.segments.all.forEach((segment, at) => {
      const index = positions.get(segment.baseOffset) ?? -1;
      segment.modifiedMs = Math.max(segment.modifiedMs, listed[index]?.modifiedMs ?? 0);
      const isSealed = index >= 0 && segment.baseOffset < this.validEnd;
      const isUsable = isSealed ? this.compareSegment(segment, index) : isIndexed(segment) || segment.size === 0;
      if (!isUsable && firstUnindexed < 0) firstUnindexed = at;
    });
    return firstUnindexed;
  }

  private compareSegment(segment: Segment, index: number): boolean {
    const { log } = this;
    const { seal, landmark } = this.listed[index];
    const end = this.listed[index + 1]?.baseOffset;
    const isSameFile = segment.firstCrc === seal.firstCrc;
    segment.firstCrc = seal.firstCrc;
    segment.landmark = landmark ?? null;
    segment.forgetLandmarkFrom(this.validEnd);
    const { offsetIndex, timeIndex, transactionIndex } = segment;
    // Until a record of the next segment is durable, the last ones of this segment may be only in the journal.
    const mayBeInJournal = end === this.validEnd && end > this.recoveryPoint && segment.size < seal.size;
    if (end === undefined || mayBeInJournal) {
      // The last segment may have grown since. The loader reads its indexes anyway.
      const matches = [
        offsetIndex.startsWith(seal.offsetIndex),
        timeIndex.startsWith(seal.timeIndex),
        transactionIndex.startsWith(seal.transactionIndex),
      ];
      // If the log rolled exactly at `validEnd`, the loader would start with the next segment.
      const isSkipped = segment !== log.activeSegment && log.segments.endOffsetOf(segment) <= this.validEnd;
      return isSameFile && !matches.includes(false) && !isSkipped;
    }
    const isIntact = segment.size === seal.size && isSameFile;
    if (!isIntact) {
      if (end <= log.localLogStartOffset) return true;
      const problem = segment.size === 0 ? "is missing or empty" : "differs from the file that this broker wrote";
      const hole = { from: segment.baseOffset, to: end, detail: `${segment.path} ${problem}` };
      log.holes.add(segment, hole, segment.size !== seal.size, isSameFile && seal.size === UNLISTED_GAP);
    }
    const hasTransactions = transactionIndex.expect(seal.transactionIndex) && transactionIndex.verify();
    // If one of these two is damaged, the segment is rebuilt in the background.
    offsetIndex.expect(seal.offsetIndex);
    timeIndex.expect(seal.timeIndex);
    if (seal.maxTimestamp >= -1) {
      segment.maxTimestamp = seal.maxTimestamp;
      segment.offsetOfMaxTimestamp = seal.offsetOfMaxTimestamp;
    }
    if (isIntact) return hasTransactions;
    segment.needsReplay = !hasTransactions;
    return true;
  }
}

/** Returns the CRC of the first batch in a segment's file; −1 unless it is intact. Throws DiskError. */
function intactFirstCrc(log: Log, baseOffset: number): number {
  const segment = log.newSegment(baseOffset, 0);
  try {
    const scan = new SegmentScan(log.context, segment, 0, segment.file.open(false).size());
    if (!scan.next()) return -1;
    const stored = crc(scan.bytes, scan.at);
    return stored === computeCrc(log.context.ports.digest, scan.bytes, scan.at) ? stored : -1;
  } finally {
    segment.closeFile();
  }
}

/** Applies the listed swaps that took place before the restart. Throws DiskError. */
function resolveSwaps(log: Log, listed: readonly ListedSegment[]): ListedSegment[] {
  const { disk } = log.context.ports;
  const sizeOf = ({ baseOffset }: ListedSegment): number => {
    const { path } = log.newSegment(baseOffset, 0);
    if (!disk.exists(path)) return -1;
    const file = disk.open(path, false);
    const size = file.size();
    file.close();
    return size;
  };
  const segments = [...listed];
  for (let i = 0; i < segments.length; i++) {
    const { baseOffset, seal, swap } = segments[i];
    if (swap === undefined || sizeOf(segments[i]) !== swap.seal.size) continue;
    // A segment of which nothing is left may outlast the swap.
    const remaining = segments.slice(i + 1, i + 1 + swap.mergedCount).filter((merged) => sizeOf(merged) >= 0);
    // A delete horizon can change a batch without changing its size.
    const isOldFile = (): boolean =>
      seal.firstCrc !== swap.seal.firstCrc && intactFirstCrc(log, baseOffset) === seal.firstCrc;
    if (seal.size === swap.seal.size && (remaining.length > 0 || isOldFile())) continue;
    segments.splice(i, 1 + swap.mergedCount, { baseOffset, seal: swap.seal }, ...remaining);
  }
  return segments;
}
