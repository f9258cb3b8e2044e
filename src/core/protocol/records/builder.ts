import { assert } from "../../base/assert.ts";
import { writeInt16, writeInt32, writeInt64 } from "../../base/bytes.ts";
import type { CodecId, Compression, Digest } from "../../ports/index.ts";
import {
  BATCH_HEADER_BYTES,
  CONTROL_FLAG,
  LENGTH_AT,
  LOG_APPEND_TIME_FLAG,
  LOG_OVERHEAD_BYTES,
  TRANSACTIONAL_FLAG,
} from "./batch.ts";
import { compressRecords } from "./compression.ts";
import { varintSize, varlongSize, writeVarint, writeVarlong } from "./varint.ts";

export interface RecordInput {
  key: Uint8Array | null;
  value: Uint8Array | null;
  headers?: readonly { key: Uint8Array; value: Uint8Array | null }[];
  /** Timestamp of the record, in ms since 1970. Default: the `timestamp` of the batch. */
  timestamp?: number;
}

export interface BatchOptions {
  baseOffset?: number;
  /** Leader epoch of the batch. Default: −1, as in requests from producers. */
  leaderEpoch?: number;
  /** Default timestamp of the records, in ms since 1970. */
  timestamp: number;
  producerId?: number;
  producerEpoch?: number;
  baseSequence?: number;
  isTransactional?: boolean;
  isControl?: boolean;
  /**
   * Whether the timestamp is the broker's time. Consumers then use the batch's maximum timestamp
   * for every record.
   */
  logAppendTime?: boolean;
  codec?: CodecId | 0;
  level?: number;
}

/** Builds a batch (magic 2) from one or more records and computes its CRC. */
export function buildBatch(
  options: BatchOptions,
  records: readonly RecordInput[],
  ports: { digest: Digest; compression: Compression },
): Uint8Array {
  assert(records.length > 0, "a batch has at least one record");
  const base = records[0].timestamp ?? options.timestamp;
  let size = 0;
  let newest = base;
  for (let i = 0; i < records.length; i++) {
    const timestamp = records[i].timestamp ?? options.timestamp;
    if (timestamp > newest) newest = timestamp;
    const body = bodySize(records[i], timestamp - base, i);
    size += varintSize(body) + body;
  }
  const codec = options.codec ?? 0;
  const start = codec === 0 ? BATCH_HEADER_BYTES : 0;
  let bytes = new Uint8Array(start + size);
  let at = start;
  for (let i = 0; i < records.length; i++) {
    at = writeRecord(bytes, at, records[i], (records[i].timestamp ?? options.timestamp) - base, i);
  }
  if (codec !== 0) {
    const compressed = compressRecords(ports.compression, codec, bytes, options.level);
    bytes = new Uint8Array(BATCH_HEADER_BYTES + compressed.length);
    bytes.set(compressed, BATCH_HEADER_BYTES);
  }
  let flags: number = codec;
  if (options.logAppendTime === true) flags |= LOG_APPEND_TIME_FLAG;
  if (options.isTransactional === true) flags |= TRANSACTIONAL_FLAG;
  if (options.isControl === true) flags |= CONTROL_FLAG;
  writeInt64(bytes, 0, options.baseOffset ?? 0);
  writeInt32(bytes, LENGTH_AT, bytes.length - LOG_OVERHEAD_BYTES);
  writeInt32(bytes, 12, options.leaderEpoch ?? -1);
  bytes[16] = 2;
  writeInt16(bytes, 21, flags);
  writeInt32(bytes, 23, records.length - 1);
  writeInt64(bytes, 27, base);
  writeInt64(bytes, 35, options.logAppendTime === true ? options.timestamp : newest);
  writeInt64(bytes, 43, options.producerId ?? -1);
  writeInt16(bytes, 51, options.producerEpoch ?? -1);
  writeInt32(bytes, 53, options.baseSequence ?? -1);
  writeInt32(bytes, 57, records.length);
  writeInt32(bytes, 17, ports.digest.crc32c(bytes, 21, bytes.length));
  return bytes;
}

/** Returns the size of a record in a batch, including its length prefix. */
export function recordBytes(record: RecordInput, timestampDelta: number, offsetDelta: number): number {
  const body = bodySize(record, timestampDelta, offsetDelta);
  return varintSize(body) + body;
}

function bodySize(record: RecordInput, timestampDelta: number, offsetDelta: number): number {
  const { key, value, headers } = record;
  let size = 1 + varlongSize(timestampDelta) + varintSize(offsetDelta);
  size += key === null ? 1 : varintSize(key.length) + key.length;
  size += value === null ? 1 : varintSize(value.length) + value.length;
  const count = headers === undefined ? 0 : headers.length;
  size += varintSize(count);
  for (let i = 0; i < count; i++) {
    const header = (headers as readonly { key: Uint8Array; value: Uint8Array | null }[])[i];
    size += varintSize(header.key.length) + header.key.length;
    size += header.value === null ? 1 : varintSize(header.value.length) + header.value.length;
  }
  return size;
}

function writeRecord(
  b: Uint8Array,
  at: number,
  record: RecordInput,
  timestampDelta: number,
  offsetDelta: number,
): number {
  at = writeVarint(b, at, bodySize(record, timestampDelta, offsetDelta));
  b[at++] = 0;
  at = writeVarlong(b, at, timestampDelta);
  at = writeVarint(b, at, offsetDelta);
  at = writeNullable(b, at, record.key);
  at = writeNullable(b, at, record.value);
  const headers = record.headers ?? [];
  at = writeVarint(b, at, headers.length);
  for (const header of headers) {
    at = writeNullable(b, at, header.key);
    at = writeNullable(b, at, header.value);
  }
  return at;
}

function writeNullable(b: Uint8Array, at: number, bytes: Uint8Array | null): number {
  if (bytes === null) return writeVarint(b, at, -1);
  at = writeVarint(b, at, bytes.length);
  b.set(bytes, at);
  return at + bytes.length;
}
