import { concatBytes } from "../../base/bytes.ts";
import type { WorkerJob, WorkerResult } from "../../ports/index.ts";
import { RecordCursor } from "../../protocol/records/cursor.ts";
import type { JobKind } from "../jobs/job-kind.ts";
import { BatchFilter, type ExpiredRecords, wholeBatch } from "./batch-filter.ts";
import { type BatchFlaw, toBatchFlaw } from "./collect-keys.ts";
import { OffsetMap, type OffsetMapMemory } from "./offset-map.ts";

/**
 * Position of a batch, with the parameters for `BatchFilter.apply` that are known before its
 * records are read.
 */
export interface MarkedBatch {
  readonly at: number;
  readonly isDiscardable: boolean;
  readonly mustKeepEmpty: boolean;
}

/** A part of a segment with all of its batches. */
export interface FilterJob extends WorkerJob {
  readonly batches: readonly MarkedBatch[];
  readonly map: OffsetMapMemory;
  readonly mapEndOffset: number;
  readonly nowMs: number;
  readonly deleteRetentionMs: number;
  readonly removableBelow: number;
  readonly maxDecompressedBytes: number;
}

/**
 * Result of a `FilterJob`. `bytes` contains the remaining batches, or is empty if nothing changed.
 */
export interface FilterResult extends WorkerResult {
  readonly hasChanged: boolean;
  readonly expired: ExpiredRecords;
  readonly flaw: BatchFlaw | null;
}

export const filterBatches: JobKind<FilterJob, FilterResult> = {
  name: "filter batches",
  run(ports, { bytes: [piece], batches, map, maxDecompressedBytes, ...criteria }) {
    const cursor = new RecordCursor(ports.compression, maxDecompressedBytes);
    const settings = { ...criteria, map: new OffsetMap(map, ports) };
    const filter = new BatchFilter(ports, settings, cursor);
    const { expired } = filter;
    const kept: Uint8Array[] = [];
    let hasChanged = false;
    for (const { at, isDiscardable, mustKeepEmpty } of batches) {
      const remains = filter.apply(piece, at, isDiscardable, mustKeepEmpty);
      if (filter.flaw !== null) return { bytes: [], hasChanged, expired, flaw: toBatchFlaw(cursor, piece, at) };
      if (remains !== "all") hasChanged = true;
      if (remains === "all") kept.push(wholeBatch(piece, at));
      else if (remains === "some") kept.push(filter.result);
    }
    return { bytes: hasChanged ? [concatBytes(kept)] : [], hasChanged, expired, flaw: null };
  },
};
