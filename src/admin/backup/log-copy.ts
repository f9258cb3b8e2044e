import { nameOf } from "../../core/base/topic-partition.ts";
import { baseOffset, crc, lastOffset, partitionLeaderEpoch, recordCount } from "../../core/protocol/records/batch.ts";
import { hasOvertaken } from "../../core/storage/compaction/tombstone-rules.ts";
import { loadDigest } from "../../runtime/codecs/digest.ts";
import type { Admin } from "../admin.ts";
import { type Comparison, checkedBatches, compareLastBatch, hasDeleteHorizon } from "./batches.ts";
import { type CutLog, isSameLeader, type Leadership } from "./cut.ts";
import { type LogReader, OutdatedCut, RemoteUnreadable } from "./log-reader.ts";
import { CHUNK_BYTES, type Chunk, type MissingRecords, type SavedLog, type StoredObject, sizeOf } from "./manifest.ts";

/** A last chunk below this size is copied again with the new records, so that small files do not pile up. */
const SMALL_CHUNK_BYTES = 64 * 1024;
/** So are this many last chunks if they fit into one. */
const MERGED_CHUNKS = 8;

/** The memory in which a chunk is assembled. */
export interface ChunkDraft {
  readonly memory: Uint8Array;
  /** Starts to store the first `length` bytes, and releases the memory afterwards. */
  store(length: number): StoredObject;
  /** Releases the memory without storing anything. */
  discard(): void;
}

/** Stores the chunks of one log in the background. */
export interface ChunkUploads {
  /** Waits for memory of at least `bytes` and `CHUNK_BYTES`. Throws if an earlier chunk could not be stored. */
  startChunk(bytes: number): Promise<ChunkDraft>;
  /** Waits for the chunks that are being stored. Throws if any chunk could not be stored. */
  flush(): Promise<void>;
}

/** The resources that the copies of all logs share. */
export interface CopyContext {
  readonly admin: Admin;
  readonly reader: LogReader;
  /** Whether to leave out the records that are only in remote storage. */
  readonly isLocalOnly: boolean;
  /** Whether to copy another Kafka's compacted logs again. It does not tell whether it has compacted them since. */
  readonly distrustsForeign: boolean;
  newUploads(): ChunkUploads;
  write(bytes: Uint8Array): Promise<StoredObject>;
  /** Like `write`, for records that the store already had. They do not count as copied. */
  rewrite(bytes: Uint8Array): Promise<StoredObject>;
  /** Returns a stored object; null if it is damaged or missing. */
  read(object: StoredObject): Promise<Uint8Array | null>;
}

/** A partition in an earlier backup. */
export interface EarlierLog extends SavedLog {
  readonly backupId: number;
  /** The first of `chunks`, as far as the store has them. */
  readonly present: readonly Chunk[];
  /** The same, or none if everything must be copied again. */
  readonly reusable: readonly Chunk[];
}

/** A time on both clocks. The wall clock may be set back, and the other one stops while the machine is suspended. */
export interface Instant {
  readonly wallMs: number;
  readonly monotonicMs: number;
}

export function instantOf({ runtime }: Admin): Instant {
  return { wallMs: runtime.wallMs(), monotonicMs: runtime.monotonicNs() / 1e6 };
}

/** A log and the time when its copy began. */
export interface Origin {
  readonly log: CutLog;
  readonly at: Instant;
}

/**
 * Returns whether a gap may have held the tombstone or the marker for a record in a copy. Apache Kafka and earlier
 * releases do not report what they have removed, but wait `delete.retention.ms` after the cleaning that removed the record.
 */
export function mayLackTombstones(origin: Origin | null, log: CutLog, now: Instant): boolean {
  if (origin === null || !isSameLeader(origin.log, log) || origin.log.refills !== log.refills) return true;
  if (hasOvertaken(log, origin.log.cleanBelow)) return true;
  const elapsedMs = Math.max(now.wallMs - origin.at.wallMs, now.monotonicMs - origin.at.monotonicMs);
  return log.cleanedOffset !== origin.log.cleanedOffset && elapsedMs >= log.deleteRetentionMs / 2;
}

/**
 * Returns whether another Kafka's log is read from the same replica and start as at `origin`. Gaps only grow there. So
 * if a second whole read finds no more than the first, it is the log as it was between them, and lacks no tombstone.
 */
export function isRereading(origin: Origin | null, log: CutLog): boolean {
  if (origin === null || log.isForeign !== true) return false;
  const { leader, leaderEpoch, logStartOffset } = origin.log;
  return leader === log.leader && leaderEpoch === log.leaderEpoch && logStartOffset === log.logStartOffset;
}

function gapCount(chunks: readonly Chunk[]): number {
  return chunks.reduce((sum, { gaps = 0 }) => sum + gaps, 0);
}

/** Returns a text that changes whenever compaction may have changed a log; undefined if it has never run. */
function compactionOf({ cleanedOffset, cleanBelow, forgottenBelow }: CutLog): string | undefined {
  const offsets = [cleanedOffset, cleanBelow, forgottenBelow];
  return offsets.some((offset) => offset > 0) ? offsets.join() : undefined;
}

/** The copy of one partition. It begins with the chunks of an earlier backup, and grows from cut to cut. */
export class LogCopy {
  chunks: Chunk[] = [];
  /** First offset of the copy; infinite before the first cut. */
  start: number = Number.POSITIVE_INFINITY;
  /** The records before `start` that the cluster has; null if there are none. */
  missing: MissingRecords | null = null;
  /** As in a `SavedLog`. */
  compaction: string | undefined;
  /** Ids of the earlier backups that have other records than the cluster at the same offsets. */
  readonly contradicted = new Set<number>();
  private readonly context: CopyContext;
  private readonly earlier: readonly EarlierLog[];
  /** Why the copy starts at the leader's local records; null if it includes the remote ones. */
  private omission: MissingRecords["reason"] | null;
  /** First offset on the leader's disk, as of the current pass. */
  private localStart = 0;
  /** Null if an earlier backup has read the first chunk. */
  private origin: Origin | null = null;
  /** The leader whose log the chunks are known to match; null before the first cut. */
  private matched: Leadership | null = null;
  /** Whether compaction had removed any of the records that the last pass read. */
  private hasGaps = false;

  /** `earlier` has the newest backup first. */
  constructor(context: CopyContext, earlier: readonly EarlierLog[]) {
    this.context = context;
    this.earlier = earlier;
    this.omission = context.isLocalOnly ? "local-only" : null;
  }

  /** Extends the copy to a cut. Returns null if it then matches that cut, or else why a later cut is needed. */
  async advance(log: CutLog): Promise<string | null> {
    if (log.batches !== undefined) {
      const last = { end: log.highWatermark, lastEpoch: 0, lastCrc: 0 };
      [this.start, this.chunks] = [0, last.end === 0 ? [] : [{ ...(await this.context.write(log.batches)), ...last }]];
      return null;
    }
    try {
      this.localStart = await this.context.reader.localStartOf(log);
      const { start } = this;
      this.moveStart(log);
      const earlierGaps = isRereading(this.origin, log) && this.start === start ? gapCount(this.chunks) : null;
      await this.dropOutdated(log);
      if (this.chunks.length === 0)
        [this.origin, this.compaction] = [{ log, at: instantOf(this.context.admin) }, compactionOf(log)];
      await this.copy(log);
      if (this.chunks.at(-1)?.end === log.highWatermark && gapCount(this.chunks) === earlierGaps) this.hasGaps = false;
      // A removed record may have been replaced by one beyond this cut, but not beyond the next.
      return this.hasGaps ? `${nameOf(log)} was compacted while it was copied.` : null;
    } catch (error) {
      if (error instanceof OutdatedCut) return error.message;
      if (!(error instanceof RemoteUnreadable)) throw error;
      if (this.omission !== null) return error.message;
      // A gap could hide a transaction's marker, so the copy gives up the readable remote records too.
      this.omission = "unreadable";
      this.start = Number.POSITIVE_INFINITY;
      return this.advance(log);
    }
  }

  /** Returns the ids of the earlier backups with fewer gaps. Without compaction, these have records that were given up. */
  moreCompleteBackups(): number[] {
    const gapsIn = (chunks: readonly Chunk[]): number =>
      chunks.reduce((sum, { end, gaps = 0 }) => sum + (end > this.start ? gaps : 0), 0);
    return this.earlier
      .filter(({ end, chunks }) => end > this.start && gapsIn(chunks) < gapsIn(this.chunks))
      .map(({ backupId }) => backupId);
  }

  private moveStart({ topic, partition, logStartOffset: from }: CutLog): void {
    const { omission: reason } = this;
    const start = reason === null ? from : this.localStart;
    if (start < this.start) {
      const { reusable = [], compaction } = this.earlier.find((each) => each.start <= start) ?? {};
      [this.chunks, this.compaction] = [[...reusable], compaction];
      [this.origin, this.matched, this.hasGaps] = [null, null, false];
    }
    this.start = start;
    this.missing = reason !== null && from < start ? { topic, partition, from, to: start, reason } : null;
  }

  private async dropOutdated(log: CutLog): Promise<void> {
    if (this.hasGaps && mayLackTombstones(this.origin, log, instantOf(this.context.admin))) this.chunks = [];
    this.hasGaps = false;
    this.chunks = this.chunks.filter(({ end }) => end > this.start && end <= log.highWatermark);
    await this.dropDeleted(log);
    if (isSameLeader(this.matched, log)) return;
    await this.findContradictions(log);
    if (this.matched === null) {
      if (this.isCompactedDifferently(log)) this.chunks = [];
      this.dropSmallChunks(log);
    }
    // After an unclean election, the same offsets can hold other records.
    while (this.chunks.length > 0 && (await this.compare(this.chunks[this.chunks.length - 1], log)) !== "same")
      this.chunks.pop();
    this.matched = log;
  }

  /** Returns whether the reused chunks may have records that the leader has compacted away, or the reverse. */
  private isCompactedDifferently(log: CutLog): boolean {
    if (log.isForeign && !this.context.distrustsForeign) return false;
    if (this.compaction !== compactionOf(log)) return true;
    // After a crash, a leader's offsets no longer show that it removes tombstones.
    return this.compaction !== undefined && !log.isTiered && sizeOf(this.chunks) > log.sizeBytes;
  }

  /** Stores the first chunk again without the batches below the log's start, so that these leave with the rotation. */
  private async dropDeleted(log: CutLog): Promise<void> {
    const { context, chunks, start } = this;
    if (chunks.length === 0 || (chunks[0].start ?? 0) >= start) return;
    const bytes = await context.read(chunks[0]);
    if (bytes === null) {
      this.chunks = [];
      return;
    }
    let [deleted, gaps] = [0, chunks[0].end - start];
    for (const batch of checkedBatches(bytes, loadDigest(), nameOf(log))) {
      if (lastOffset(batch, 0) < start) deleted += batch.length;
      else gaps += Math.max(0, start - baseOffset(batch, 0)) - recordCount(batch, 0);
    }
    const { gaps: _all, ...chunk } = chunks[0];
    const rest = deleted > 0 && (await context.rewrite(bytes.subarray(deleted)));
    chunks[0] = { ...chunk, ...rest, start, ...(gaps > 0 && { gaps }) };
  }

  private dropSmallChunks({ highWatermark, cleanedOffset }: CutLog): void {
    const { chunks } = this;
    if ((chunks.at(-1)?.end ?? highWatermark) >= highWatermark) return;
    const startOf = (count: number): number => chunks.at(-count - 1)?.end ?? this.start;
    const fit = (count: number, bytes: number): boolean =>
      chunks.length >= count &&
      sizeOf(chunks.slice(-count)) < bytes &&
      (startOf(count) > this.localStart || this.start === this.localStart);
    // Meeting a gap would start the whole copy again.
    if (fit(MERGED_CHUNKS, CHUNK_BYTES) && startOf(MERGED_CHUNKS) >= cleanedOffset) chunks.length -= MERGED_CHUNKS;
    else if (fit(1, SMALL_CHUNK_BYTES)) chunks.pop();
  }

  private async findContradictions(log: CutLog): Promise<void> {
    for (const { backupId, chunks } of this.earlier) {
      const last = chunks.at(-1);
      const readableFrom = this.omission === "unreadable" ? this.start : log.logStartOffset;
      if (last === undefined || last.end <= readableFrom || last.end > log.highWatermark) continue;
      try {
        if ((await this.compare(last, log)) === "replaced") this.contradicted.add(backupId);
      } catch (error) {
        // A backup without remote records does not depend on the store.
        if (!(error instanceof RemoteUnreadable) || this.omission !== "local-only") throw error;
      }
    }
  }

  private async compare(chunk: Chunk, log: CutLog): Promise<Comparison> {
    const offset = chunk.end - 1;
    return compareLastBatch(chunk, await this.context.reader.fetchBatch(log, offset, offset < this.localStart));
  }

  private async copy(log: CutLog): Promise<void> {
    const { context } = this;
    let end = this.chunks.at(-1)?.end ?? this.start;
    const uploads = context.newUploads();
    let draft = null as ChunkDraft | null;
    let [length, lastEpoch, lastCrc, gaps, hasHorizon] = [0, -1, 0, 0, false];
    const store = (): void => {
      if (draft === null) return;
      const cleaning = { ...(gaps > 0 && { gaps }), ...(hasHorizon && { hasHorizon }) };
      const first = this.chunks.length === 0 && this.start > 0 && { start: this.start };
      this.chunks.push({ ...draft.store(length), end, lastEpoch, lastCrc, ...cleaning, ...first });
      [draft, length, gaps, hasHorizon] = [null, 0, 0, false];
    };
    try {
      for (let isDone = end >= log.highWatermark; !isDone;) {
        const from = end;
        for (const batch of await context.reader.fetch(log, from, from < this.localStart)) {
          const first = baseOffset(batch, 0);
          const next = lastOffset(batch, 0) + 1;
          if (first > end || recordCount(batch, 0) < next - first) this.hasGaps = true;
          // The next pass starts over, so the rest would be copied in vain.
          if (this.hasGaps && this.origin === null) return;
          isDone = next >= log.highWatermark;
          if (next > log.highWatermark) {
            this.hasGaps = true;
            break;
          }
          if (length + batch.length > CHUNK_BYTES) store();
          draft ??= await uploads.startChunk(batch.length);
          draft.memory.set(batch, length);
          length += batch.length;
          gaps += next - Math.min(first, end) - recordCount(batch, 0);
          hasHorizon ||= hasDeleteHorizon(batch);
          end = next;
          lastEpoch = partitionLeaderEpoch(batch, 0);
          lastCrc = crc(batch, 0);
          if (length > CHUNK_BYTES) store();
          if (isDone) break;
        }
        if (!isDone && end <= from) throw new OutdatedCut(`${nameOf(log)} has no records at offset ${from}.`);
      }
      store();
    } finally {
      draft?.discard();
      // A backup that has failed removes its objects, so none may arrive afterwards.
      await uploads.flush();
    }
  }
}
