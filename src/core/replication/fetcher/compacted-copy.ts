import { isCompacted } from "../../protocol/records/batch.ts";
import {
  type CompactionState,
  mayContinue,
  UNCOMPACTED,
  unknownState,
} from "../../storage/compaction/tombstone-rules.ts";
import type { Log } from "../../storage/log.ts";
import type { CompactionNotice } from "../tombstone-agreement.ts";

interface FetchedRecords {
  readonly records: Uint8Array | null;
  readonly highWatermark: number;
  readonly mayLackTombstones: boolean;
  /** Null from Apache Kafka and earlier releases. */
  readonly compaction: CompactionNotice | null;
}

const UNKNOWN = unknownState(Number.MAX_SAFE_INTEGER);

/**
 * Keeps a follower from joining pieces of compacted logs that do not fit together. Replicas wait for each other, but
 * not for one that returns with an old disk, or that was not assigned in the meantime.
 */
export class CompactedCopy {
  /** The leader epoch and both logs' refills when the log was last empty; null once it has caught up or was cut. */
  private source: string | null = null;
  private endOffset = 0;

  /** Returns whether the log can be continued with these records. */
  fits(log: Log, leaderEpoch: number, data: FetchedRecords): boolean {
    if (!isBehind(log, data)) {
      this.source = null;
      return true;
    }
    const source = `${leaderEpoch} ${data.compaction?.refills ?? 0} ${log.offsets.gaps.refills}`;
    if (log.appendEndOffset < this.endOffset) this.source = null;
    this.endOffset = log.appendEndOffset;
    if (log.appendEndOffset === log.logStartOffset) this.source = source;
    if (!lacksRecords(log, data)) return true;
    return mayContinue({
      offset: log.appendEndOffset,
      own: log.offsets.gaps.state,
      leader: data.compaction ?? presumedState(log, data),
      hasOpenTransaction: log.producers.firstUnstableOffset >= 0,
      hasOneSource: this.source === source,
    });
  }
}

/** Runs `append`, which returns an ErrorCode, and records how the appended records were compacted. */
export function appendCompacted(log: Log, data: FetchedRecords, append: () => number): number {
  const { gaps } = log.offsets;
  const from = log.appendEndOffset;
  const wasEmpty = from === log.logStartOffset;
  const hasGaps = isBehind(log, data) && lacksRecords(log, data);
  // This makes the write wait for the inventory, which will have the new state.
  if (hasGaps) gaps.allowBelow(from + 1);
  const error = append();
  if (hasGaps) gaps.allowBelow(log.appendEndOffset);
  const state = data.compaction ?? UNKNOWN;
  gaps.onCopied(
    hasGaps ? state : { ...UNCOMPACTED, cleanBelow: state.cleanBelow },
    from,
    log.appendEndOffset,
    wasEmpty,
  );
  // Only the index shows where a batch belongs within a gap, and a start may rebuild that of the active segment.
  if (!isBehind(log, data) && gaps.isCompactedAt(log.activeSegment.baseOffset) && log.failure === null) log.roll();
  return error;
}

/** Only committed records are compacted, but a new leader's high watermark may lag. */
function isBehind(log: Log, { highWatermark, mayLackTombstones }: FetchedRecords): boolean {
  return log.appendEndOffset < highWatermark || mayLackTombstones;
}

function lacksRecords(log: Log, { records }: FetchedRecords): boolean {
  return log.remote === null && records !== null && isCompacted(records, log.appendEndOffset);
}

/** An earlier release says that it may have removed tombstones. Apache Kafka does not, so the log's age counts too. */
function presumedState(log: Log, { mayLackTombstones }: FetchedRecords): CompactionState {
  const { clock } = log.context.ports;
  const last = log.segments.all.findLast(({ size }) => size > 0);
  let ageMs = -1;
  log.guard(() => {
    if (last !== undefined) ageMs = clock.wallMs() - last.arrivalMs(last.retentionTimestamp(), clock);
  });
  // Whatever is missing was written after the log's last batch.
  return mayLackTombstones || ageMs >= log.config.deleteRetentionMs ? UNKNOWN : UNCOMPACTED;
}
