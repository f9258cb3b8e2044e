import {
  isSafeInt64,
  readInt16,
  readInt32,
  readInt64,
  readUint32,
  writeInt16,
  writeInt32,
  writeInt64,
} from "../../base/bytes.ts";
import type { Digest } from "../../ports/index.ts";

/**
 * The functions below read and write the header of a record batch (magic 2) that starts at `at`.
 * Positions of its fields: baseOffset 0, length 8, partitionLeaderEpoch 12, magic 16, crc32c 17,
 * attributes 21, lastOffsetDelta 23, baseTimestamp 27, maxTimestamp 35, producerId 43,
 * producerEpoch 51, baseSequence 53, count 57, records 61.
 */

export const BATCH_HEADER_BYTES = 61;
/**
 * Combined size of the base offset and length fields, which the batch's length does not include.
 */
export const LOG_OVERHEAD_BYTES = 12;
export const LENGTH_AT = 8;
export const MAGIC_AT = 16;
export const CRC_AT = 17;
export const ATTRIBUTES_AT = 21;
export const LAST_OFFSET_DELTA_AT = 23;
export const RECORD_COUNT_AT = 57;
export const NO_TIMESTAMP = -1;
export const NO_PRODUCER_ID = -1;
export const NO_PRODUCER_EPOCH = -1;
const NO_SEQUENCE = -1;

/** Bits in the attributes of a batch. */
export const CODEC_MASK = 0x07;
export const LOG_APPEND_TIME_FLAG = 0x08;
export const TRANSACTIONAL_FLAG = 0x10;
export const CONTROL_FLAG = 0x20;
export const DELETE_HORIZON_FLAG = 0x40;

/** Returns the size of the whole batch. The first 12 bytes must be available. */
export function batchBytes(b: Uint8Array, at: number): number {
  return LOG_OVERHEAD_BYTES + readInt32(b, at + LENGTH_AT);
}

/** Returns whether a whole batch begins at `at`. A broker may cut the last one at the size limit. */
export function hasBatch(b: Uint8Array, at: number): boolean {
  return at + LOG_OVERHEAD_BYTES <= b.length && at + batchBytes(b, at) <= b.length;
}

/** Returns the positions of the whole batches in `bytes`. */
export function batchPositions(bytes: Uint8Array): number[] {
  const positions: number[] = [];
  for (let at = 0; hasBatch(bytes, at); at += batchBytes(bytes, at)) positions.push(at);
  return positions;
}

/** Returns a view of each whole batch in `bytes`. */
export function batchesIn(bytes: Uint8Array): Uint8Array[] {
  return batchPositions(bytes).map((at) => bytes.subarray(at, at + batchBytes(bytes, at)));
}

/** Returns the position of the last batch in `b`, which must consist of whole batches. */
export function lastBatchAt(b: Uint8Array): number {
  let at = 0;
  while (at + batchBytes(b, at) < b.length) at += batchBytes(b, at);
  return at;
}

export function baseOffset(b: Uint8Array, at: number): number {
  return readInt64(b, at);
}

export function lastOffset(b: Uint8Array, at: number): number {
  return readInt64(b, at) + readInt32(b, at + LAST_OFFSET_DELTA_AT);
}

export function partitionLeaderEpoch(b: Uint8Array, at: number): number {
  return readInt32(b, at + 12);
}

export function magic(b: Uint8Array, at: number): number {
  return (b[at + MAGIC_AT] << 24) >> 24;
}

export function crc(b: Uint8Array, at: number): number {
  return readUint32(b, at + CRC_AT);
}

export function attributes(b: Uint8Array, at: number): number {
  return readInt16(b, at + ATTRIBUTES_AT);
}

/**
 * Returns the codec of the batch: 0 none, 1 gzip, 2 snappy, 3 lz4, 4 zstd. The values 5 to 7 are
 * invalid.
 */
export function codecOf(b: Uint8Array, at: number): number {
  return b[at + 22] & CODEC_MASK;
}

export function isLogAppendTime(b: Uint8Array, at: number): boolean {
  return (b[at + 22] & LOG_APPEND_TIME_FLAG) !== 0;
}

export function isTransactional(b: Uint8Array, at: number): boolean {
  return (b[at + 22] & TRANSACTIONAL_FLAG) !== 0;
}

export function isControl(b: Uint8Array, at: number): boolean {
  return (b[at + 22] & CONTROL_FLAG) !== 0;
}

export function lastOffsetDelta(b: Uint8Array, at: number): number {
  return readInt32(b, at + LAST_OFFSET_DELTA_AT);
}

export function baseTimestamp(b: Uint8Array, at: number): number {
  return readInt64(b, at + 27);
}

/**
 * Returns the maximum timestamp, clamped to the safe integer range, which covers all realistic
 * times in ms. Timestamps in other units, such as ns, are stored unchanged but are treated as being
 * far in the past or future.
 */
export function maxTimestamp(b: Uint8Array, at: number): number {
  return clampTimestamp(readInt64(b, at + 35));
}

/** Returns a timestamp as `maxTimestamp` and the time indexes have it. */
export function clampTimestamp(timestamp: number): number {
  return Math.max(-Number.MAX_SAFE_INTEGER, Math.min(Number.MAX_SAFE_INTEGER, timestamp));
}

export function producerId(b: Uint8Array, at: number): number {
  return readInt64(b, at + 43);
}

export function producerEpoch(b: Uint8Array, at: number): number {
  return readInt16(b, at + 51);
}

export function baseSequence(b: Uint8Array, at: number): number {
  return readInt32(b, at + 53);
}

/**
 * Returns the sequence number of the last record. Sequence numbers wrap around to 0 after 2^31−1.
 */
export function lastSequence(b: Uint8Array, at: number): number {
  const first = readInt32(b, at + 53);
  return first === NO_SEQUENCE ? NO_SEQUENCE : incrementSequence(first, readInt32(b, at + LAST_OFFSET_DELTA_AT));
}

export function recordCount(b: Uint8Array, at: number): number {
  return readInt32(b, at + RECORD_COUNT_AT);
}

function incrementSequence(sequence: number, by: number): number {
  const sum = sequence + by;
  return sum > 2147483647 ? sum - 2147483648 : sum;
}

export function decrementSequence(sequence: number, by: number): number {
  return sequence < by ? sequence - by + 2147483648 : sequence - by;
}

/**
 * Returns whether `sequence` comes after `other`, even if the numbers have wrapped around to 0 in
 * between.
 */
export function isLaterSequence(sequence: number, other: number): boolean {
  const distance = decrementSequence(sequence, other);
  return distance > 0 && distance < 1073741824;
}

export function computeCrc(digest: Digest, b: Uint8Array, at: number): number {
  return digest.crc32c(b, at + ATTRIBUTES_AT, at + batchBytes(b, at));
}

export function setBaseOffset(b: Uint8Array, at: number, offset: number): void {
  writeInt64(b, at, offset);
}

export function setPartitionLeaderEpoch(b: Uint8Array, at: number, epoch: number): void {
  writeInt32(b, at + 12, epoch);
}

/**
 * Sets the timestamp type and the maximum timestamp. Recomputes the CRC only if either has changed.
 */
export function setMaxTimestamp(
  digest: Digest,
  b: Uint8Array,
  at: number,
  logAppendTime: boolean,
  timestamp: number,
): void {
  if (isLogAppendTime(b, at) === logAppendTime && maxTimestamp(b, at) === clampTimestamp(timestamp)) return;
  const low = b[at + 22] & ~LOG_APPEND_TIME_FLAG;
  writeInt16(b, at + ATTRIBUTES_AT, logAppendTime ? low | LOG_APPEND_TIME_FLAG : low);
  writeInt64(b, at + 35, clampTimestamp(timestamp));
  writeInt32(b, at + CRC_AT, computeCrc(digest, b, at));
}

/**
 * Reason why the bytes at `at` are not a complete batch that this release can read. The CRC is not
 * checked.
 */
export type BatchFlaw = "incomplete" | "size" | "magic" | "offset" | "producer id";

export function batchFlaw(b: Uint8Array, at: number, end: number): BatchFlaw | null {
  if (end - at < LOG_OVERHEAD_BYTES) return "incomplete";
  const length = readInt32(b, at + LENGTH_AT);
  if (length < BATCH_HEADER_BYTES - LOG_OVERHEAD_BYTES) return "size";
  if (end - at < MAGIC_AT + 1) return "incomplete";
  if (b[at + MAGIC_AT] !== 2) return "magic";
  if (end - at < LOG_OVERHEAD_BYTES + length) return "incomplete";
  if (!isSafeInt64(b, at) || readInt32(b, at) < 0 || readInt32(b, at + LAST_OFFSET_DELTA_AT) < 0) return "offset";
  if (!isSafeInt64(b, at + 43)) return "producer id";
  return null;
}

/** Returns whether the batches lack a record between offset `from` and their end. */
export function isCompacted(records: Uint8Array, from: number): boolean {
  let next = from;
  for (let at = 0; batchFlaw(records, at, records.length) === null; at += batchBytes(records, at)) {
    next = Math.min(next, baseOffset(records, at)) + recordCount(records, at);
    if (next <= lastOffset(records, at)) return true;
  }
  return false;
}
