import type { WorkerJob, WorkerResult } from "../../ports/index.ts";
import { baseOffset } from "../../protocol/records/batch.ts";
import { RecordCursor } from "../../protocol/records/cursor.ts";
import type { JobKind } from "../jobs/job-kind.ts";
import { OffsetMap, type OffsetMapMemory } from "./offset-map.ts";

/** The reason why the cleaner cannot read a batch. */
export interface BatchFlaw {
  readonly offset: number;
  readonly reason: string;
  /** Whether the cause was a lack of memory. If so, a later cleaning may succeed. */
  readonly isOutOfMemory: boolean;
}

/** A part of a segment, with the positions of the batches whose keys go into the map. */
export interface KeysJob extends WorkerJob {
  readonly batchPositions: readonly number[];
  readonly map: OffsetMapMemory;
  /** Records below this offset are skipped. */
  readonly firstDirtyOffset: number;
  readonly maxDecompressedBytes: number;
}

export interface KeysResult extends WorkerResult {
  readonly map: OffsetMapMemory;
  /** Base offset of the first batch whose keys did not all fit into the map; −1 if all keys fit. */
  readonly overflowOffset: number;
  readonly flaw: BatchFlaw | null;
}

export const collectKeys: JobKind<KeysJob, KeysResult> = {
  name: "collect keys",
  run(ports, { bytes: [piece], batchPositions, map: memory, firstDirtyOffset, maxDecompressedBytes }) {
    const map = new OffsetMap(memory, ports);
    const cursor = new RecordCursor(ports.compression, maxDecompressedBytes);
    const result = (overflowOffset: number, flaw: BatchFlaw | null) => ({
      bytes: [],
      map: map.memory,
      overflowOffset,
      flaw,
    });
    for (const at of batchPositions) {
      cursor.reset(piece, at);
      while (cursor.next()) {
        if (cursor.keyLength < 0 || cursor.offset < firstDirtyOffset) continue;
        // The map has no room for the remaining keys of this batch, but the entries already added
        // are valid.
        if (map.isFull) return result(baseOffset(piece, at), null);
        map.put(cursor.bytes, cursor.keyAt, cursor.keyLength, cursor.offset);
      }
      if (cursor.flaw !== null) return result(-1, toBatchFlaw(cursor, piece, at));
    }
    return result(-1, null);
  },
};

export function toBatchFlaw(cursor: RecordCursor, bytes: Uint8Array, at: number): BatchFlaw {
  return { offset: baseOffset(bytes, at), reason: cursor.flaw ?? "", isOutOfMemory: cursor.isOutOfMemory };
}
