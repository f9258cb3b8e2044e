import type { WorkerJob, WorkerResult } from "../../ports/index.ts";
import { RecordCursor } from "../../protocol/records/cursor.ts";
import type { JobKind } from "./job-kind.ts";

/**
 * A job that searches a batch for the first record that is at or above offset `from` and has a
 * timestamp of at least `timestamp`.
 */
export interface SearchJob extends WorkerJob {
  readonly timestamp: number;
  readonly from: number;
  readonly maxDecompressedBytes: number;
}

export interface FoundRecord {
  /** Offset of the matching record; −1 if there is none. */
  readonly offset: number;
  readonly timestamp: number;
  /** Why the batch is unreadable; null if it is readable. */
  readonly flaw: string | null;
  /** Whether reading the batch failed for lack of memory. */
  readonly isOutOfMemory: boolean;
}

export type SearchResult = WorkerResult & FoundRecord;

export const searchBatch: JobKind<SearchJob, SearchResult> = {
  name: "search batch",
  run({ compression }, { bytes, timestamp, from, maxDecompressedBytes }) {
    const found = findByTimestamp(new RecordCursor(compression, maxDecompressedBytes), bytes[0], 0, timestamp, from);
    return { bytes: [], ...found };
  },
};

export function findByTimestamp(
  cursor: RecordCursor,
  bytes: Uint8Array,
  at: number,
  timestamp: number,
  from: number,
): FoundRecord {
  cursor.reset(bytes, at);
  while (cursor.next()) {
    if (cursor.timestamp < timestamp || cursor.offset < from) continue;
    return { offset: cursor.offset, timestamp: cursor.timestamp, flaw: null, isOutOfMemory: false };
  }
  return { offset: -1, timestamp: -1, flaw: cursor.flaw, isOutOfMemory: cursor.isOutOfMemory };
}
