import { readInt32, readInt64, writeInt16, writeInt32, writeInt64 } from "../../core/base/bytes.ts";
import { crc32c } from "../../core/base/crc32c.ts";
import type { Ports } from "../../core/ports/index.ts";

/**
 * Size of a batch header. The simulator's clients write and read batches (format 2,
 * uncompressed) without the broker's code, so that a bug in that code cannot mask itself.
 */
const HEADER_BYTES = 61;

export const NO_PRODUCER = { producerId: -1, producerEpoch: -1, baseSequence: -1 };

export interface BatchPlan {
  readonly producerId: number;
  readonly producerEpoch: number;
  readonly baseSequence: number;
  readonly timestamp: number;
  readonly values: readonly string[];
  readonly isTransactional?: boolean;
  /** The key of each value; undefined for records without keys. */
  readonly keys?: readonly RecordKey[];
}

export interface RecordKey {
  readonly key: string;
  /** Whether the record is a tombstone. Its value then travels as a header's name, so that readers can identify it. */
  readonly isTombstone: boolean;
}

/** Draws keys that are in use for only a few seconds, because a later record would hide the loss of an earlier one. */
export function drawKeys({ random, clock }: Pick<Ports, "random" | "clock">, count: number): RecordKey[] {
  return Array.from({ length: count }, () => ({
    key: `k${Math.floor(clock.monotonicMs() / 2000) + random.below(5)}`,
    isTombstone: random.below(4) === 0,
  }));
}

export function writeBatch(plan: BatchPlan): Uint8Array {
  let size = HEADER_BYTES;
  plan.values.forEach((value, i) => {
    const body = recordBodySize(value, i, plan.keys?.[i]);
    size += varintSize(body) + body;
  });
  const b = new Uint8Array(size);
  writeInt32(b, 8, size - 12);
  writeInt32(b, 12, -1);
  b[16] = 2;
  if (plan.isTransactional) b[22] = 0x10;
  writeInt32(b, 23, plan.values.length - 1);
  writeInt64(b, 27, plan.timestamp);
  writeInt64(b, 35, plan.timestamp);
  writeInt64(b, 43, plan.producerId);
  writeInt16(b, 51, plan.producerEpoch);
  writeInt32(b, 53, plan.baseSequence);
  writeInt32(b, 57, plan.values.length);
  let at = HEADER_BYTES;
  plan.values.forEach((value, i) => {
    const key = plan.keys?.[i];
    at = writeVarint(b, at, recordBodySize(value, i, key));
    b[at++] = 0; // attributes
    at = writeVarint(b, at, 0); // timestamp delta
    at = writeVarint(b, at, i); // offset delta
    at = writeString(b, at, key?.key ?? null);
    at = writeString(b, at, key?.isTombstone ? null : value);
    at = writeVarint(b, at, key?.isTombstone ? 1 : 0); // headers
    if (key?.isTombstone) at = writeString(b, writeString(b, at, value), null);
  });
  writeInt32(b, 17, crc32c(b, 21, size));
  return b;
}

/** Returns the complete batches in `bytes`. */
export function splitBatches(bytes: Uint8Array): Uint8Array[] {
  const batches: Uint8Array[] = [];
  for (let at = 0; at + HEADER_BYTES <= bytes.length;) {
    const end = at + 12 + readInt32(bytes, at + 8);
    if (end > bytes.length) break;
    batches.push(bytes.subarray(at, end));
    at = end;
  }
  return batches;
}

/** Returns the offset after the last complete batch, which compaction may have emptied; 0 if there is none. */
export function endOffsetOf(bytes: Uint8Array): number {
  const last = splitBatches(bytes).at(-1);
  return last === undefined ? 0 : readInt64(last, 0) + readInt32(last, 23) + 1;
}

/** Returns the part that a batch with at least one record has in a transaction. */
export function transactionRoleOf(batch: Uint8Array): "none" | "data" | "commit" | "abort" {
  if ((batch[22] & 0x10) === 0) return "none";
  if ((batch[22] & 0x20) === 0) return "data";
  const markers: ReadRecord[] = [];
  readBatchRecords(batch, 0, markers, 0);
  return markers[0].key?.charCodeAt(3) === 1 ? "commit" : "abort";
}

export interface ReadRecord extends Partial<RecordKey> {
  readonly offset: number;
  readonly value: string;
}

/**
 * Reads the records at or above offset `from` out of `bytes` and adds them to `into`, skipping
 * control records. Throws if a CRC is wrong, because brokers must not send such a batch.
 */
export function readRecords(bytes: Uint8Array, into: ReadRecord[], from = 0): ReadRecord[] {
  let at = 0;
  while (at + HEADER_BYTES <= bytes.length) {
    const size = 12 + readInt32(bytes, at + 8);
    if (size < HEADER_BYTES || at + size > bytes.length) break;
    const crc = readInt32(bytes, at + 17) >>> 0;
    if (crc !== crc32c(bytes, at + 21, at + size))
      throw new Error(`the batch at ${readInt64(bytes, at)} has a wrong CRC`);
    const isControl = (bytes[at + 22] & 0x20) !== 0;
    if (!isControl) readBatchRecords(bytes, at, into, from);
    at += size;
  }
  return into;
}

function readBatchRecords(bytes: Uint8Array, at: number, into: ReadRecord[], from: number): void {
  const base = readInt64(bytes, at);
  const count = readInt32(bytes, at + 57);
  cursor.at = at + HEADER_BYTES;
  for (let i = 0; i < count; i++) {
    const length = readVarint(bytes);
    const end = cursor.at + length;
    cursor.at++;
    readVarint(bytes);
    const offset = base + readVarint(bytes);
    if (offset >= from) {
      const key = readString(bytes);
      const stored = readString(bytes);
      const value = stored ?? (readVarint(bytes) > 0 ? readString(bytes) : null) ?? "";
      into.push(key === null ? { offset, value } : { offset, value, key, isTombstone: stored === null });
    }
    cursor.at = end;
  }
}

/**
 * Decodes bytes into a string in one call. A string built character by character is slow as a map
 * key, because every map lookup has to walk its parts.
 */
function readString(bytes: Uint8Array): string | null {
  const length = readVarint(bytes);
  if (length < 0) return null;
  cursor.at += length;
  return String.fromCharCode.apply(null, bytes.subarray(cursor.at - length, cursor.at) as unknown as number[]);
}

function writeString(bytes: Uint8Array, from: number, text: string | null): number {
  if (text === null) return writeVarint(bytes, from, -1);
  let at = writeVarint(bytes, from, text.length);
  for (let i = 0; i < text.length; i++) bytes[at++] = text.charCodeAt(i);
  return at;
}

const cursor = { at: 0 };

/** Reads a zigzag varint and advances `cursor.at`. */
function readVarint(bytes: Uint8Array): number {
  let value = 0;
  let shift = 0;
  for (;;) {
    const byte = bytes[cursor.at++];
    value |= (byte & 0x7f) << shift;
    if ((byte & 0x80) === 0) break;
    shift += 7;
  }
  return (value >>> 1) ^ -(value & 1);
}

function writeVarint(bytes: Uint8Array, at: number, value: number): number {
  let rest = ((value << 1) ^ (value >> 31)) >>> 0;
  while (rest > 0x7f) {
    bytes[at++] = (rest & 0x7f) | 0x80;
    rest >>>= 7;
  }
  bytes[at++] = rest;
  return at;
}

function varintSize(value: number): number {
  let rest = ((value << 1) ^ (value >> 31)) >>> 0;
  let size = 1;
  while (rest > 0x7f) {
    rest >>>= 7;
    size++;
  }
  return size;
}

function recordBodySize(value: string, offsetDelta: number, key: RecordKey | undefined): number {
  const sizeOf = ({ length }: string): number => varintSize(length) + length;
  return 2 + varintSize(offsetDelta) + sizeOf(key?.key ?? "") + sizeOf(value) + (key?.isTombstone ? 3 : 1);
}
