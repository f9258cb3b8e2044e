import { nameOf } from "../../core/base/topic-partition.js";
import type { Digest } from "../../core/ports/index.js";
import { Apis } from "../../core/protocol/apis.js";
import { ErrorCode, errorName, isRetriable } from "../../core/protocol/errors.js";
import { baseOffset, crc, lastOffset, partitionLeaderEpoch, recordCount } from "../../core/protocol/records/batch.js";
import { onTopic } from "../access/rights.js";
import { type Admin, throwIfError } from "../admin.js";
import { callFetch } from "../records/fetch-records.js";
import { checkedBatches } from "./batches.js";
import type { CutLog } from "./cut.js";
import { type Chunk, type StoredObject, sizeOf } from "./manifest.js";

export const CHUNK_BYTES = 4 * 1024 * 1024;
/** A last chunk below this size is copied again with the new records, so that small files do not pile up. */
const SMALL_CHUNK_BYTES = 64 * 1024;
const FETCH_BYTES = 512 * 1024;
const FETCH_TIMEOUT_MS = 15_000;

/** The resources that the copies of all logs share. Only one copy runs at a time. */
export interface CopyContext {
  readonly admin: Admin;
  readonly digest: Digest;
  /** Memory of `CHUNK_BYTES` in which a chunk is assembled. */
  readonly buffer: Uint8Array;
  write(bytes: Uint8Array): Promise<StoredObject>;
}

/** Thrown if a log has changed since the cut, for example by an election or by retention. */
class OutdatedCut extends Error {}

/** The copy of one partition. It begins with the chunks of the previous backup, and grows from cut to cut. */
export class LogCopy {
  chunks: Chunk[];
  private readonly context: CopyContext;
  /** The log and the time when the first chunk was read; null if an earlier backup read it. */
  private origin: { readonly log: CutLog; readonly atMs: number } | null = null;
  /** Leader epoch in which the chunks are known to match the log; −1 before the first cut. */
  private matchedEpoch = -1;
  /** Whether compaction had removed any of the records that the last pass read. */
  private hasGaps = false;

  constructor(context: CopyContext, inherited: readonly Chunk[]) {
    this.context = context;
    this.chunks = [...inherited];
  }

  /** Extends the copy to a cut. Returns null if it then matches that cut, or else why a later cut is needed. */
  async advance(log: CutLog): Promise<string | null> {
    try {
      await this.dropOutdated(log);
      if (this.chunks.length === 0) this.origin = { log, atMs: this.context.admin.runtime.wallMs() };
      await this.copy(log);
      // A removed record may have been replaced by one beyond this cut, but not beyond the next.
      return this.hasGaps ? `${nameOf(log)} was compacted while it was copied.` : null;
    } catch (error) {
      if (error instanceof OutdatedCut) return error.message;
      throw error;
    }
  }

  private async dropOutdated(log: CutLog): Promise<void> {
    if (this.hasGaps && this.mayLackTombstones(log)) this.chunks = [];
    this.hasGaps = false;
    this.chunks = this.chunks.filter(({ end }) => end > log.logStartOffset && end <= log.highWatermark);
    if (this.matchedEpoch === log.leaderEpoch) return;
    if (this.matchedEpoch < 0) {
      // Without this, the copy of a compacted log would grow forever.
      if (sizeOf(this.chunks) > 2 * log.sizeBytes + CHUNK_BYTES) this.chunks = [];
      const last = this.chunks.at(-1);
      if (last !== undefined && last.bytes < SMALL_CHUNK_BYTES && last.end < log.highWatermark) this.chunks.pop();
    }
    // After an unclean election, the same offsets can hold other records.
    while (this.chunks.length > 0 && !(await this.isInLog(this.chunks[this.chunks.length - 1], log))) this.chunks.pop();
    this.matchedEpoch = log.leaderEpoch;
  }

  /**
   * Returns whether a gap may have held the tombstone or the marker for a record in the copy. A replica
   * removes these only `delete.retention.ms` after the cleaning that removed the record.
   */
  private mayLackTombstones(log: CutLog): boolean {
    if (this.origin?.log.leaderEpoch !== log.leaderEpoch) return true;
    const elapsedMs = this.context.admin.runtime.wallMs() - this.origin.atMs;
    return log.cleanedOffset !== this.origin.log.cleanedOffset && elapsedMs >= log.deleteRetentionMs / 2;
  }

  private async isInLog({ end, lastEpoch, lastCrc }: Chunk, log: CutLog): Promise<boolean> {
    const [batch] = await this.fetch(log, end - 1, 1);
    if (batch === undefined) return false;
    return (
      lastOffset(batch, 0) + 1 === end && partitionLeaderEpoch(batch, 0) === lastEpoch && crc(batch, 0) === lastCrc
    );
  }

  private async copy(log: CutLog): Promise<void> {
    const { buffer } = this.context;
    let end = this.chunks.at(-1)?.end ?? log.logStartOffset;
    let [length, lastEpoch, lastCrc] = [0, -1, 0];
    const store = async (bytes: Uint8Array): Promise<void> => {
      if (bytes.length > 0) this.chunks.push({ ...(await this.context.write(bytes)), end, lastEpoch, lastCrc });
      length = 0;
    };
    for (let isDone = end >= log.highWatermark; !isDone; ) {
      const from = end;
      for (const batch of await this.fetch(log, from, FETCH_BYTES)) {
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
        if (length + batch.length > buffer.length) await store(buffer.subarray(0, length));
        end = next;
        lastEpoch = partitionLeaderEpoch(batch, 0);
        lastCrc = crc(batch, 0);
        if (batch.length > buffer.length) await store(batch);
        else {
          buffer.set(batch, length);
          length += batch.length;
        }
        if (isDone) break;
      }
      if (!isDone && end <= from) throw new OutdatedCut(`${nameOf(log)} has no records at offset ${from}.`);
    }
    await store(buffer.subarray(0, length));
  }

  /** Fetches from the leader of the cut, and only in the cut's leader epoch. */
  private async fetch(log: CutLog, fetchOffset: number, maxBytes: number): Promise<Iterable<Uint8Array>> {
    const { topicId, partition, leaderEpoch: currentLeaderEpoch } = log;
    const partitions = [{ partition, currentLeaderEpoch, fetchOffset, partitionMaxBytes: maxBytes }];
    const request = { replicaId: -1, maxBytes, sessionEpoch: -1, topics: [{ topicId, partitions }] };
    const link = await this.context.admin.broker(log.leader);
    const response = await callFetch(link, request, FETCH_TIMEOUT_MS, Apis.Fetch.maxVersion);
    const fetched = response.responses.at(0)?.partitions.at(0);
    const errorCode = fetched?.errorCode ?? response.errorCode;
    const what = `${nameOf(log)} cannot be read at offset ${fetchOffset}`;
    if (errorCode === ErrorCode.OFFSET_OUT_OF_RANGE || isRetriable(errorCode))
      throw new OutdatedCut(`${what} (${errorName(errorCode)}).`);
    throwIfError(errorCode, null, what, onTopic("read", "*"));
    const records = fetched?.records ?? new Uint8Array(0);
    return checkedBatches(records, this.context.digest, what);
  }
}
