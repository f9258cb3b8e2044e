import { assert } from "../base/assert.ts";
import { readInt32, writeInt32, writeInt64, writeUvarint } from "../base/bytes.ts";
import { isUuid, uuidFromBytes, uuidToBytes } from "../base/uuid.ts";
import { ProtocolError } from "./protocol-error.ts";
import type { RecordsInput } from "./schema.ts";
import { MAX_TEXT_BYTES, readText, shortenProse, textSize, writeText } from "./text.ts";

/**
 * Helpers shared by the compiled codecs and the interpreter: the output buffer, and functions that
 * read values, write values and create errors.
 */

const TWO_32 = 4294967296;

/**
 * Reads an unsigned varint of at most five bytes and 32 bits, with bounds checks. Returns the value
 * plus 2^32 × the varint's size in bytes, which avoids allocating an object for the two results.
 */
export function readUvarint(b: Uint8Array, at: number, end: number, field: string): number {
  let value = 0;
  for (let i = 0; i < 5; i++) {
    if (at + i >= end) throw tooShortError(field);
    const byte = b[at + i];
    value += (byte & 0x7f) * 2 ** (7 * i);
    if (byte < 0x80) {
      if (value >= TWO_32) break;
      return value + (i + 1) * TWO_32;
    }
  }
  throw new ProtocolError(`${field}: the varint exceeds 32 bits`);
}

/**
 * Reads a string, whose bounds the caller has checked. Throws ProtocolError if the string could not
 * be written again, because each byte that is not UTF-8 becomes a character of three bytes.
 */
export function readString(b: Uint8Array, at: number, length: number, field: string): string {
  const text = readText(b, at, length);
  if (length * 3 > MAX_TEXT_BYTES && text.includes("\ufffd") && textSize(text) > MAX_TEXT_BYTES) {
    throw new ProtocolError(`${field}: the string is not UTF-8, and exceeds ${MAX_TEXT_BYTES} bytes once decoded`);
  }
  return text;
}

export function writeInt64Field(b: Uint8Array, at: number, value: number, field: string): void {
  if ((value | 0) === value) {
    const sign = value >> 31;
    b[at] = sign;
    b[at + 1] = sign;
    b[at + 2] = sign;
    b[at + 3] = sign;
    writeInt32(b, at + 4, value);
  } else if (Number.isSafeInteger(value)) {
    // This repeats a part of `writeInt64`, whose checks would slow down large offsets.
    const high = Math.floor(value / TWO_32);
    writeInt32(b, at, high);
    writeInt32(b, at + 4, value - high * TWO_32);
  } else if (Math.floor(value) === value) writeInt64(b, at, value);
  else outOfRange(field, value);
}

/** Returns 8 bytes as a string of 16 hexadecimal digits. */
export function readHash64(b: Uint8Array, at: number): string {
  return toHex(readInt32(b, at)) + toHex(readInt32(b, at + 4));
}

export function writeHash64(b: Uint8Array, at: number, value: string, field: string): void {
  assert(/^[0-9a-f]{16}$/.test(value), `${field}: not 16 hexadecimal digits: ${value}`);
  writeInt32(b, at, Number.parseInt(value.slice(0, 8), 16));
  writeInt32(b, at + 4, Number.parseInt(value.slice(8), 16));
}

function toHex(word: number): string {
  return (word >>> 0).toString(16).padStart(8, "0");
}

const floatView = new DataView(new ArrayBuffer(8));

export function readFloat64(b: Uint8Array, at: number): number {
  floatView.setInt32(0, readInt32(b, at));
  floatView.setInt32(4, readInt32(b, at + 4));
  return floatView.getFloat64(0);
}

export function writeFloat64(b: Uint8Array, at: number, value: number): void {
  floatView.setFloat64(0, value);
  writeInt32(b, at, floatView.getInt32(0));
  writeInt32(b, at + 4, floatView.getInt32(4));
}

/**
 * Number of decoded UUIDs to cache. The cache is useful because requests repeat the same topic ids.
 */
const RECENT_UUIDS = 512;
const recentIds: string[] = new Array(RECENT_UUIDS).fill("AAAAAAAAAAAAAAAAAAAAAA");
const recentWords = new Int32Array(RECENT_UUIDS * 4);

export function readUuid(b: Uint8Array, at: number): string {
  const w0 = readInt32(b, at);
  const w1 = readInt32(b, at + 4);
  const w2 = readInt32(b, at + 8);
  const w3 = readInt32(b, at + 12);
  const hash = Math.imul(w0 ^ Math.imul(w1, 0x01000193) ^ w2 ^ Math.imul(w3, 0x85ebca6b), 0xc2b2ae35);
  const slot = (hash >>> 16) & (RECENT_UUIDS - 1);
  const k = slot * 4;
  if (recentWords[k] === w0 && recentWords[k + 1] === w1 && recentWords[k + 2] === w2 && recentWords[k + 3] === w3) {
    return recentIds[slot];
  }
  const id = uuidFromBytes(b, at);
  recentIds[slot] = id;
  recentWords[k] = w0;
  recentWords[k + 1] = w1;
  recentWords[k + 2] = w2;
  recentWords[k + 3] = w3;
  return id;
}

export function writeUuid(b: Uint8Array, at: number, id: string, field: string): void {
  assert(typeof id === "string" && isUuid(id), `${field}: not a uuid: ${id}`);
  uuidToBytes(id, b, at);
}

/** Position after the last decoded message, for callers that continue reading from there. */
export const position = { at: 0 };

/**
 * Array elements that are already encoded in the same version as the message. They are sent without
 * being copied, so they must not change.
 */
export class EncodedElements {
  readonly count: number;
  readonly bytes: Uint8Array;
  /** Whether the bytes are copied after all. A tagged field needs that, because its size counts no views. */
  readonly isCopied: boolean;

  constructor(count: number, bytes: Uint8Array, isCopied = false) {
    this.isCopied = isCopied;
    this.count = count;
    this.bytes = bytes;
  }
}

/**
 * A growable output buffer. If records are not copied, it stores views of them and the positions at
 * which they belong.
 */
export class Writer {
  bytes: Uint8Array;
  /** Start of the current message. The bytes before it belong to earlier messages. */
  start = 0;
  at = 0;
  /**
   * Views of records, which belong at the positions in `viewPositions`; null if records are copied.
   */
  views: Uint8Array[] | null = null;
  readonly viewPositions: number[] = [];
  viewBytes = 0;

  constructor(capacity: number) {
    this.bytes = new Uint8Array(capacity);
  }

  /** Size of the current message, including views. */
  get length(): number {
    return this.at - this.start + this.viewBytes;
  }

  /**
   * Returns the message as chunks, with the views inserted between them. Nothing is copied. The
   * chunks now own this part of the buffer.
   */
  takeChunks(): Uint8Array[] {
    const { bytes, views, viewPositions } = this;
    const chunks: Uint8Array[] = [];
    let from = this.start;
    if (views !== null) {
      for (let i = 0; i < views.length; i++) {
        if (viewPositions[i] > from) chunks.push(bytes.subarray(from, viewPositions[i]));
        from = viewPositions[i];
        chunks.push(views[i]);
      }
      views.length = 0;
      viewPositions.length = 0;
    }
    if (this.at > from) chunks.push(bytes.subarray(from, this.at));
    this.start = this.at;
    this.viewBytes = 0;
    return chunks;
  }
}

/**
 * Replaces the buffer with a larger one that has at least `room` bytes after `at`. Returns the new
 * buffer.
 */
export function grow(w: Writer, at: number, room: number): Uint8Array {
  const bytes = new Uint8Array(Math.max(w.bytes.length * 2, at + room));
  bytes.set(w.bytes.subarray(w.start, at), w.start);
  w.bytes = bytes;
  return bytes;
}

/** Returns the maximum size of an encoded string, including its length prefix. */
export function maxEncodedTextSize(text: string, field: string): number {
  assert(typeof text === "string", `${field}: not a string`);
  return text.length * 3 + 3;
}

export function writeText16(b: Uint8Array, at: number, text: string, field: string): number {
  const start = at + 2;
  const end = writeText(b, start, text);
  const size = end - start;
  if (size > MAX_TEXT_BYTES) return writeText16(b, at, shortenProse(text, field), field);
  b[at] = size >> 8;
  b[at + 1] = size;
  return end;
}

export function writeCompactText(b: Uint8Array, at: number, text: string, field: string): number {
  const length = text.length;
  if (length < 127) {
    const start = at + 1;
    let i = 0;
    for (; i < length; i++) {
      const code = text.charCodeAt(i);
      if (code > 127) break;
      b[start + i] = code;
    }
    if (i === length) {
      b[at] = length + 1;
      return start + length;
    }
  }
  const size = textSize(text);
  if (size > MAX_TEXT_BYTES) return writeCompactText(b, at, shortenProse(text, field), field);
  return writeText(b, writeUvarint(b, at, size + 1), text);
}

export function bytesSize(bytes: Uint8Array, field: string): number {
  assert(bytes instanceof Uint8Array, `${field}: not bytes`);
  return bytes.length;
}

export function copyBytes(b: Uint8Array, at: number, bytes: Uint8Array): number {
  const length = bytes.length;
  if (length > 24) b.set(bytes, at);
  else for (let i = 0; i < length; i++) b[at + i] = bytes[i];
  return at + length;
}

export function recordsSize(records: RecordsInput, field: string): number {
  if (records instanceof Uint8Array) return records.length;
  assert(Array.isArray(records), `${field}: neither bytes nor a list of bytes`);
  let size = 0;
  for (let i = 0; i < records.length; i++) size += bytesSize(records[i], field);
  return size;
}

/**
 * Writes records at `at` and returns the position after them. Depending on the writer, the records
 * are either referenced or copied. If they are copied, the buffer must have enough space.
 */
export function writeRecords(w: Writer, at: number, records: RecordsInput): number {
  if (records instanceof Uint8Array) return writeView(w, at, records);
  for (let i = 0; i < records.length; i++) at = writeView(w, at, records[i]);
  return at;
}

function writeView(w: Writer, at: number, view: Uint8Array): number {
  if (view.length === 0) return at;
  if (w.views === null) return copyBytes(w.bytes, at, view);
  w.views.push(view);
  w.viewPositions.push(at);
  w.viewBytes += view.length;
  return at;
}

/**
 * Shifts the payload of a tagged field, `b[sizeAt + 1, at)`, if its size prefix needs more than the
 * one reserved byte. Returns the new end position.
 */
export function widenSizePrefix(b: Uint8Array, sizeAt: number, at: number): number {
  const size = at - sizeAt - 1;
  const extra = size < 0x4000 ? 1 : size < 0x200000 ? 2 : size < 0x10000000 ? 3 : 4;
  b.copyWithin(sizeAt + 1 + extra, sizeAt + 1, at);
  writeUvarint(b, sizeAt, size);
  return at + extra;
}

export function tooShortError(field: string): ProtocolError {
  return new ProtocolError(`${field}: the message ends too early`);
}

export function invalidLengthError(field: string, length: number): ProtocolError {
  return new ProtocolError(`${field}: invalid length ${length}`);
}

export function unexpectedNullError(field: string): ProtocolError {
  return new ProtocolError(`${field}: null is not allowed in this version`);
}

export function invalidTagError(field: string): ProtocolError {
  return new ProtocolError(`${field}: the tagged field does not match its length`);
}

export function unsupported(field: string): ProtocolError {
  return new ProtocolError(`${field}: this version does not have the field`);
}

export function outOfRange(field: string, value: unknown): never {
  assert(false, `${field}: ${String(value)} is out of range`);
}

const NO_ELEMENTS: readonly unknown[] = Object.freeze([]);

/** Returns the value to encode for an omitted array. */
export function emptyArray(): readonly unknown[] {
  return NO_ELEMENTS;
}

export function listSize(list: readonly unknown[], field: string): number {
  assert(Array.isArray(list), `${field}: not an array`);
  return list.length;
}
