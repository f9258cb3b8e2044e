import { BATCH_HEADER_BYTES, crc, lastOffset } from "../../protocol/records/batch.ts";
import { finishSwaps } from "../compaction/unfinished-swaps.ts";
import { removeFile, removeFolder } from "../deletion/files.ts";
import {
  CLEANED_FILE_SUFFIX,
  DELETED_FILE_SUFFIX,
  INDEX_SUFFIX,
  parseOffsetName,
  SWAP_FILE_SUFFIX,
  TEMPORARY_SUFFIX,
  TIME_INDEX_SUFFIX,
  TRANSACTION_INDEX_SUFFIX,
} from "../files/file-names.ts";
import type { Log } from "../log.ts";
import { SegmentScan } from "../log-scan.ts";
import type { Segment } from "../segment.ts";

// Operations on the files that an earlier run has left in a log's folder. All throw DiskError.

const UNFINISHED_SUFFIXES = [CLEANED_FILE_SUFFIX, TEMPORARY_SUFFIX];

/** Removes the files that an interrupted run left behind. Returns the names of the others. */
export function removeLeftovers(log: Log): string[] {
  const { disk } = log.context.ports;
  const names: string[] = [];
  const entries = disk.list(log.directory);
  for (const { name, isDirectory } of entries) {
    const path = `${log.directory}/${name}`;
    if (isDirectory) {
      if (name.endsWith(`${DELETED_FILE_SUFFIX}.d`)) removeFolder(log.context.ports, path);
    } else if (name.endsWith(DELETED_FILE_SUFFIX)) removeFile(disk, path, "discarded");
    else if (UNFINISHED_SUFFIXES.some((suffix) => name.endsWith(suffix))) removeFile(disk, path, "unfinished");
    else names.push(name);
  }
  if (!names.some((name) => name.endsWith(SWAP_FILE_SUFFIX))) return names;
  const cleaned = entries.map(({ name }) => name).filter((name) => name.endsWith(CLEANED_FILE_SUFFIX));
  return finishSwaps(log.context, log, names, cleaned);
}

/** Removes the indexes among `names` whose base offset is not in `bases`. */
export function removeOrphans(log: Log, names: Iterable<string>, bases: readonly number[]): void {
  const segmentBases = new Set(bases);
  for (const name of names) {
    for (const suffix of [INDEX_SUFFIX, TIME_INDEX_SUFFIX, TRANSACTION_INDEX_SUFFIX]) {
      const base = parseOffsetName(name, suffix);
      if (base >= 0 && !segmentBases.has(base))
        removeFile(log.context.ports.disk, `${log.directory}/${name}`, "derived");
    }
  }
}

/** Adds the segment of an existing file. Returns the segment if it lacks an index, otherwise null. */
export function attachSegment(log: Log, base: number, isSynced: boolean): Segment | null {
  const { disk, clock } = log.context.ports;
  const segment = log.addSegment(base, clock.wallMs());
  const file = disk.open(segment.path, false);
  const header = new Uint8Array(BATCH_HEADER_BYTES);
  segment.size = file.size();
  segment.writtenBytes = segment.size;
  segment.modifiedMs = file.modifiedMs();
  if (segment.size > 0 && file.readSync(header, 0, header.length, 0) === header.length)
    segment.firstCrc = crc(header, 0);
  file.close();
  segment.maxTimestamp = -2;
  segment.firstTimestamp = -2;
  segment.nameDirty = !isSynced;
  segment.dirty = !isSynced;
  segment.indexesDirty = !isSynced;
  const attached = [segment.offsetIndex.attach(), segment.timeIndex.attach()];
  segment.transactionIndex.attach();
  return attached.includes(false) ? segment : null;
}

/** Returns the batch header at `position` of a segment's file; null if the file ends before it. */
export function readHeader(segment: Segment, position: number): Uint8Array | null {
  const header = new Uint8Array(BATCH_HEADER_BYTES);
  return segment.file.open(false).readSync(header, 0, header.length, position) === header.length ? header : null;
}

/**
 * Returns the end offset of a segment. Reads only the batches after the last index entry, and does
 * not validate them.
 */
export function scannedEndOffset(log: Log, segment: Segment): number {
  const { offsetIndex } = segment;
  const scan = new SegmentScan(log.context, segment, Math.max(0, offsetIndex.lastPosition), segment.writtenBytes);
  let end = segment.baseOffset;
  while (scan.next()) end = lastOffset(scan.bytes, scan.at) + 1;
  // An incomplete batch at the end means that a power failure undid a truncation of this file, so
  // the segment must be checked again.
  return scan.flaw === null ? end : Number.MAX_SAFE_INTEGER;
}
