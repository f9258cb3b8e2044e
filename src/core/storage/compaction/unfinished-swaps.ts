import { lastOffset } from "../../protocol/records/batch.ts";
import { removeFile } from "../deletion/files.ts";
import {
  INDEX_SUFFIX,
  LOG_SUFFIX,
  parseOffsetName,
  SWAP_FILE_SUFFIX,
  TIME_INDEX_SUFFIX,
  TRANSACTION_INDEX_SUFFIX,
} from "../files/file-names.ts";
import type { Log } from "../log.ts";
import type { LogContext } from "../log-context.ts";
import { SegmentScan } from "../log-scan.ts";
import { Segment } from "../segment.ts";

const INDEXES = [INDEX_SUFFIX, TIME_INDEX_SUFFIX, TRANSACTION_INDEX_SUFFIX];

/**
 * Completes the swaps that `SegmentSwap` started before a restart. As in Kafka, the old segments stay if one of the new
 * files is among `cleaned`, the names that still ended in `.cleaned`. Otherwise, a record file with the suffix `.swap`
 * replaces all segments within its offset range. Its indexes are trusted only if all four files still have that
 * suffix, and are deleted and rebuilt if not. Returns the remaining file names. Throws DiskError.
 */
export function finishSwaps(
  context: LogContext,
  log: Log,
  names: readonly string[],
  cleaned: readonly string[],
): string[] {
  const { disk, logger } = context.ports;
  const { directory } = log;
  const present = new Set(names);
  const remove = (name: string): void => {
    removeFile(disk, `${directory}/${name}`, "announced-segment");
    present.delete(name);
  };
  const swaps: { prefix: string; base: number }[] = [];
  for (const name of names) {
    if (!name.endsWith(SWAP_FILE_SUFFIX)) continue;
    const final = name.slice(0, -SWAP_FILE_SUFFIX.length);
    const suffix = [LOG_SUFFIX, ...INDEXES].find((each) => parseOffsetName(final, each) >= 0);
    if (suffix === undefined) continue;
    const base = parseOffsetName(final, suffix);
    if (!swaps.some((each) => each.base === base)) swaps.push({ prefix: final.slice(0, 20), base });
  }
  for (const { prefix, base } of swaps) {
    const records = prefix + LOG_SUFFIX;
    if (present.has(records) && cleaned.some((name) => name.startsWith(prefix))) {
      for (const name of names) if (name.startsWith(prefix) && name.endsWith(SWAP_FILE_SUFFIX)) remove(name);
      // A swap that returned after a power loss would be completed on a log that has changed since.
      disk.syncDirectorySync(directory);
      continue;
    }
    const hasRecords = present.has(records + SWAP_FILE_SUFFIX);
    const isWhole = hasRecords && INDEXES.every((each) => present.has(prefix + each + SWAP_FILE_SUFFIX));
    if (hasRecords) {
      logger.info("Completed an interrupted swap of compacted segments.", { path: `${directory}/${records}` });
      const end = segmentEndOffset(context, log, base);
      for (const name of [...present]) {
        const other = Math.max(...[LOG_SUFFIX, ...INDEXES].map((each) => parseOffsetName(name, each)));
        if (other > base && other < end) remove(name);
      }
      // Sync before the new segment gets its final name, so that no old segment can reappear next
      // to it.
      disk.syncDirectorySync(directory);
    }
    for (const suffix of INDEXES) {
      const name = prefix + suffix;
      if (isWhole) rename(name);
      else for (const each of [name + SWAP_FILE_SUFFIX, name]) if (present.has(each)) remove(each);
    }
    if (hasRecords) rename(records);
  }
  return [...present];

  function rename(name: string): void {
    disk.rename(`${directory}/${name}${SWAP_FILE_SUFFIX}`, `${directory}/${name}`);
    present.delete(name + SWAP_FILE_SUFFIX);
    present.add(name);
  }
}

/** Returns the offset after the last batch of the segment, or its base offset if it is empty. */
function segmentEndOffset(context: LogContext, log: Log, base: number): number {
  const segment = new Segment(context, log.directory, base, 0, 0);
  segment.setSuffix(SWAP_FILE_SUFFIX);
  let end = base;
  const scan = new SegmentScan(context, segment, 0, segment.file.open(false).size());
  while (scan.next()) end = lastOffset(scan.bytes, scan.at) + 1;
  segment.closeFile();
  return end;
}
