import {
  baseOffset,
  batchBytes,
  hasBatch,
  isControl,
  lastOffset,
  recordCount,
} from "../../core/protocol/records/batch.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Admin } from "../admin.ts";
import { fetchPartition } from "../records/fetch-records.ts";
import type { LogOffsets, PartitionWithLeader } from "../records/partition-offsets.ts";

const FETCH_BYTES = 1024 * 1024;

/** Counts records by reading their batches, because transaction markers and compaction leave offsets without one. */
export class RecordCounter {
  private readonly admin: Admin;
  private remainingBytes: number;

  /** All counts together read about `maxBytes` at most. */
  constructor(admin: Admin, maxBytes: number) {
    this.admin = admin;
    this.remainingBytes = maxBytes;
  }

  get isExhausted(): boolean {
    return this.remainingBytes <= 0;
  }

  /** Returns the number of records below each of the offsets `ends`; null if they cannot be counted exactly. */
  async countBelow(place: PartitionWithLeader, log: LogOffsets, ends: readonly number[]): Promise<number[] | null> {
    const counts = ends.map(() => 0);
    for (let offset = log.start; offset < log.end;) {
      const bytes = await this.read(place, offset);
      if (bytes === null || !hasBatch(bytes, 0)) return null;
      for (let at = 0; hasBatch(bytes, at); at += batchBytes(bytes, at)) {
        const [first, next] = [baseOffset(bytes, at), lastOffset(bytes, at) + 1];
        offset = next;
        const records = isControl(bytes, at) ? 0 : recordCount(bytes, at);
        for (const [index, end] of ends.entries()) {
          const covered = Math.max(0, Math.min(next, end) - Math.max(first, log.start));
          if (records === 0 || covered === 0) continue;
          // The header of a compacted batch does not say which of its offsets remain.
          if (records < next - first && covered < next - first) return null;
          counts[index] += Math.min(records, covered);
        }
      }
    }
    return counts;
  }

  private async read({ leader, ...place }: PartitionWithLeader, offset: number): Promise<Uint8Array | null> {
    if (leader === null || this.isExhausted) return null;
    try {
      const { records } = await fetchPartition(
        this.admin,
        leader,
        { ...place, offset },
        { bytes: FETCH_BYTES, waitMs: 0 },
      );
      this.remainingBytes -= records?.length ?? 0;
      return records;
    } catch (error) {
      // The caller then gives the number of offsets, as an upper bound.
      if (!(error instanceof Failure)) throw error;
      return null;
    }
  }
}
