import { FORCE_CONFIGS, formatConfigEntry } from "../../config/emergency/forced-configs.ts";
import { parseSkippedRecords, SKIP_RECORDS } from "../../config/emergency/skipped-records.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import { DiskError } from "../../ports/index.ts";
import type { Log } from "../../storage/log.ts";
import type { LogManager } from "../../storage/log-manager.ts";
import { SegmentScan } from "../../storage/log-scan.ts";
import { type Finding, finding } from "./findings.ts";

/** Yields a reminder of each config that an operator has set to get past a bug. */
export function* emergencyFindings(
  config: NodeConfig,
  { configs, topics }: MetadataImage,
  logs: LogManager,
): Iterable<Finding> {
  const id = config.nodeId;
  for (const forced of configs.forced) {
    const stored = configs.storedValueOf(forced);
    const isUnknown = forced.kind === "topic" && !topics.byName.has(forced.resource);
    const absent = isUnknown ? "there is no such topic" : "no such dynamic config is stored, so the entry can go";
    const state = stored === null ? absent : `the stored value is ${stored.slice(0, 100)}`;
    const message = `Node ${id} forces ${formatConfigEntry(forced)}, and ${state}. It holds retention until it starts without ${FORCE_CONFIGS}.`;
    yield finding("config-forced", id, message);
  }
  for (const entry of config.list(SKIP_RECORDS)) {
    const [{ topic, partition, first, last }] = parseSkippedRecords([entry]);
    const log = logs.log(topic, partition);
    const state = log !== undefined && mayHaveRecords(log, first, last) ? "still needs" : "no longer needs";
    yield finding("records-skipped", id, `Node ${id} skips ${entry}, and ${state} that entry of ${SKIP_RECORDS}.`);
  }
}

/** Returns false once compaction or pruning has removed the offsets from `first` to `last` from this replica. */
function mayHaveRecords(log: Log, first: number, last: number): boolean {
  if (last < log.logStartOffset) return false;
  if (last >= log.offsets.cleanedOffset || log.failure !== null || log.isTruncating) return true;
  const { cursor } = log.context;
  try {
    for (const segment of log.segments.all.slice(log.segments.indexFor(first), log.segments.indexFor(last) + 1)) {
      const entry = segment.offsetIndex.floor(first);
      const position = entry < 0 ? 0 : segment.offsetIndex.positionAt(entry);
      const scan = new SegmentScan(log.context, segment, position, segment.writtenBytes);
      while (scan.next()) {
        cursor.reset(scan.bytes, scan.at);
        while (cursor.next()) if (cursor.offset >= first) return cursor.offset <= last;
      }
      if (scan.flaw !== null) return true;
    }
    return false;
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    return true;
  }
}
