import type { LogHole } from "../holes.ts";
import { scannedEndOffset } from "../loading/stored-segments.ts";
import type { Log } from "../log.ts";
import type { SegmentFlaw } from "./log-holes.ts";

// Compaction can leave a gap between two segments. So does a segment that is lost, or cut after a batch, and only the
// inventory tells them apart. Without it, each such gap is a hole until the other replicas have been asked.

/** Records the gaps between the segments of a log that was loaded without its inventory. Yields after each. Throws DiskError. */
export function* addUnlistedGaps(log: Log): Generator<void> {
  for (const segment of log.segments.all.slice(log.segments.indexFor(log.localLogStartOffset), -1)) {
    if (log.holes.of(segment) !== undefined) continue;
    const [end, to] = [scannedEndOffset(log, segment), log.segments.endOffsetOf(segment)];
    segment.closeFile();
    yield;
    if (end >= to) continue;
    const detail = `no inventory explains the gap after ${segment.path}`;
    log.holes.add(segment, { from: end, to, detail }, true, true);
  }
}

/** Returns whether compaction may have left this hole: no bytes are damaged, and no inventory has listed its records. */
export function mayBeCompacted(log: Log, flaw: SegmentFlaw, hole: LogHole): boolean {
  return flaw.isUnlistedGap && hole.place?.size === 0 && log.mayHaveGapAt(hole.from);
}
