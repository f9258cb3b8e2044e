import { assert } from "./assert.ts";

/**
 * Functions that read and write big-endian integers at `bytes[at]`. They use shifts, which avoids a
 * DataView per message. They do not check bounds, and only `writeInt64` checks the value.
 */

export const EMPTY_BYTES = new Uint8Array(0);

export function readInt8(b: Uint8Array, at: number): number {
  return (b[at] << 24) >> 24;
}

export function readInt16(b: Uint8Array, at: number): number {
  return ((b[at] << 24) >> 16) | b[at + 1];
}

export function readUint16(b: Uint8Array, at: number): number {
  return (b[at] << 8) | b[at + 1];
}

export function readInt32(b: Uint8Array, at: number): number {
  return (b[at] << 24) | (b[at + 1] << 16) | (b[at + 2] << 8) | b[at + 3];
}

export function readUint32(b: Uint8Array, at: number): number {
  return readInt32(b, at) >>> 0;
}

/** Java's Long.MAX_VALUE, which Kafka uses for "no limit". No other int64 is read as this number. */
export const INT64_MAX = 2 ** 63;
/** The largest number below `INT64_MAX`. */
const BELOW_INT64_MAX = 2 ** 63 - 1024;

/** Reads an int64. Beyond ±2^53, the result is rounded (decision 73). */
export function readInt64(b: Uint8Array, at: number): number {
  const high = readInt32(b, at);
  const low = readInt32(b, at + 4);
  const value = high * 4294967296 + (low >>> 0);
  return high === 0x7fffffff && low !== -1 ? Math.min(value, BELOW_INT64_MAX) : value;
}

export function readBigInt64(b: Uint8Array, at: number): bigint {
  return (BigInt(readInt32(b, at)) << 32n) | BigInt(readUint32(b, at + 4));
}

/** Returns whether a number can represent the int64 at `at` exactly. */
export function isSafeInt64(b: Uint8Array, at: number): boolean {
  const high = readInt32(b, at);
  return high >= -2097152 && high <= 2097151;
}

/** Returns whether `readInt64` may have rounded `value`. */
export function isRoundedInt64(value: number): boolean {
  return !Number.isSafeInteger(value) && value !== INT64_MAX;
}

export function saturateInt16(value: number): number {
  return Math.max(-0x8000, Math.min(0x7fff, value));
}

/** Returns the int32 that is nearest to a count or duration. */
export function saturateInt32(value: number): number {
  return Math.max(-0x80000000, Math.min(0x7fffffff, value));
}

export function writeInt16(b: Uint8Array, at: number, value: number): void {
  b[at] = value >> 8;
  b[at + 1] = value;
}

export function writeInt32(b: Uint8Array, at: number, value: number): void {
  b[at] = value >> 24;
  b[at + 1] = value >> 16;
  b[at + 2] = value >> 8;
  b[at + 3] = value;
}

/** Writes an integer as an int64. A value outside that range saturates. */
export function writeInt64(b: Uint8Array, at: number, value: number): void {
  assert(Math.floor(value) === value, "an int64 must be an integer");
  if (Math.abs(value) >= INT64_MAX) {
    writeBigInt64(b, at, value > 0 ? 2n ** 63n - 1n : -(2n ** 63n));
    return;
  }
  const high = Math.floor(value / 4294967296);
  writeInt32(b, at, high);
  writeInt32(b, at + 4, value - high * 4294967296);
}

export function writeBigInt64(b: Uint8Array, at: number, value: bigint): void {
  writeInt32(b, at, Number(value >> 32n));
  writeInt32(b, at + 4, Number(value & 0xffffffffn));
}

/**
 * Writes `value`, an integer in [0, 2^32), as an unsigned varint. Returns the index after the last
 * written byte.
 */
export function writeUvarint(b: Uint8Array, at: number, value: number): number {
  while (value >= 0x80) {
    b[at++] = (value & 0x7f) | 0x80;
    value = value >>> 7;
  }
  b[at++] = value;
  return at;
}

export function equalBytes(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

export function concatBytes(chunks: readonly Uint8Array[]): Uint8Array {
  if (chunks.length === 1) return chunks[0];
  let length = 0;
  for (const chunk of chunks) length += chunk.length;
  const all = new Uint8Array(length);
  let at = 0;
  for (const chunk of chunks) {
    all.set(chunk, at);
    at += chunk.length;
  }
  return all;
}
