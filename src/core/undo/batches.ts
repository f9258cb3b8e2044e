import { concatBytes, writeInt16, writeInt32 } from "../base/bytes.ts";
import type { Ports } from "../ports/index.ts";
import {
  ATTRIBUTES_AT,
  attributes,
  BATCH_HEADER_BYTES,
  baseOffset,
  CODEC_MASK,
  CRC_AT,
  computeCrc,
  LAST_OFFSET_DELTA_AT,
  LENGTH_AT,
  LOG_OVERHEAD_BYTES,
  RECORD_COUNT_AT,
} from "../protocol/records/batch.ts";
import { buildBatch } from "../protocol/records/builder.ts";
import type { RecordCursor } from "../protocol/records/cursor.ts";
import { UndoError } from "./errors.ts";

/** Returns a batch without records, such as compaction leaves, which makes a log end after `offset`. */
export function emptyBatch(ports: Ports, offset: number, timestamp: number): Uint8Array {
  const batch = buildBatch({ baseOffset: offset, timestamp }, [{ key: null, value: null }], ports);
  return seal(ports, batch.slice(0, BATCH_HEADER_BYTES), 0);
}

/** Returns an uncompressed batch with the records of `batch` below `end`. Throws UndoError. */
export function cutBatch(ports: Ports, cursor: RecordCursor, batch: Uint8Array, end: number): Uint8Array {
  const records: Uint8Array[] = [];
  cursor.reset(batch, 0);
  while (cursor.next() && cursor.offset < end) records.push(cursor.bytes.subarray(cursor.start, cursor.end));
  if (cursor.flaw !== null)
    throw new UndoError(`the batch at offset ${baseOffset(batch, 0)} is invalid: ${cursor.flaw}`);
  const cut = new Uint8Array(concatBytes([batch.subarray(0, BATCH_HEADER_BYTES), ...records]));
  writeInt16(cut, ATTRIBUTES_AT, attributes(batch, 0) & ~CODEC_MASK);
  writeInt32(cut, LAST_OFFSET_DELTA_AT, end - 1 - baseOffset(batch, 0));
  return seal(ports, cut, records.length);
}

function seal({ digest }: Ports, batch: Uint8Array, count: number): Uint8Array {
  writeInt32(batch, LENGTH_AT, batch.length - LOG_OVERHEAD_BYTES);
  writeInt32(batch, RECORD_COUNT_AT, count);
  writeInt32(batch, CRC_AT, computeCrc(digest, batch, 0));
  return batch;
}
