import { isUtf8 } from "node:buffer";
import { DecodingError, toShownText } from "./shown-value.ts";

const VARINT_BYTES = 10;
/** Number of bytes of a varint up to which its value is a safe integer. */
const SAFE_VARINT_BYTES = 7;
/** Length from which a call to Node's UTF-8 decoder is faster than checking for ASCII in a loop. */
const NATIVE_TEXT_BYTES = 128;
const FLOAT_BYTES = new Uint8Array(8);
const FLOAT_VIEW = new DataView(FLOAT_BYTES.buffer);

/**
 * Reads consecutive values from a byte array. Reading past the end throws a `DecodingError`. An
 * integer is a number if it is a safe integer, and a bigint otherwise.
 */
export class ByteSource {
  readonly bytes: Uint8Array;
  /** Position of the next byte. */
  at = 0;
  /** Position at which reading ends. It may be lowered to read a nested value. */
  end: number;
  /** All bytes as Latin-1, because slicing a string costs far less than decoding one. */
  private characters = "";

  constructor(bytes: Uint8Array) {
    this.bytes = bytes;
    this.end = bytes.length;
  }

  get left(): number {
    return this.end - this.at;
  }

  take(count: number): Uint8Array {
    const from = this.skip(count);
    return this.bytes.subarray(from, from + count);
  }

  /** Moves past `count` bytes. Returns the position of the first. */
  skip(count: number): number {
    if (count < 0 || count > this.left)
      throw new DecodingError(`it ends where ${count} more ${count === 1 ? "byte" : "bytes"} should follow`);
    const from = this.at;
    this.at += count;
    return from;
  }

  byte(): number {
    return this.bytes[this.skip(1)];
  }

  /** Reads an unsigned variable-length integer, which has seven bits per byte, least significant first. */
  varint(): number | bigint {
    const first = this.byte();
    return first < 0x80 ? first : this.longVarint(first);
  }

  /** Like `varint`, but returns only the lowest 32 bits. */
  varint32(): number {
    const { bytes, end } = this;
    let value = 0;
    for (let { at } = this, shift = 0; shift < 7 * VARINT_BYTES; shift += 7) {
      if (at >= end) throw new DecodingError("it ends where 1 more byte should follow");
      const byte = bytes[at++];
      if (shift < 32) value |= (byte & 0x7f) << shift;
      if (byte >= 0x80) continue;
      this.at = at;
      return value >>> 0;
    }
    throw new DecodingError(`a number has more than ${VARINT_BYTES} bytes`);
  }

  /** Reads a variable-length integer with the sign in its lowest bit. */
  zigzag(): number | bigint {
    const value = this.varint();
    if (typeof value === "bigint") return narrowed(BigInt.asIntN(64, (value >> 1n) ^ -(value & 1n)));
    if (value <= 0x7fff_ffff) return (value >>> 1) ^ -(value & 1);
    return (value & 1) === 0 ? value / 2 : -(value + 1) / 2;
  }

  float(): number {
    return this.viewOf(4).getFloat32(0, true);
  }

  double(): number {
    return this.viewOf(8).getFloat64(0, true);
  }

  /** Reads `count` bytes as UTF-8. Throws a `DecodingError` if they are invalid. */
  text(count: number): string {
    const { bytes } = this;
    const from = this.skip(count);
    if (!this.isShortAscii(from)) return toShownText(bytes.subarray(from, this.at));
    this.characters ||= Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString("latin1");
    return this.characters.slice(from, this.at);
  }

  /** Like `text`, but only checks the bytes. */
  skipText(count: number): void {
    const from = this.skip(count);
    if (!this.isShortAscii(from) && !isUtf8(this.bytes.subarray(from, this.at)))
      throw new DecodingError("a string is not valid UTF-8");
  }

  /**
   * Converts a length that was just read to a number. Throws a `DecodingError` if the length
   * exceeds the remaining bytes.
   */
  checkedLength(value: number | bigint): number {
    if (typeof value === "number" && value >= 0 && value <= this.left) return value;
    throw new DecodingError(`a length is ${value}, but only ${this.left} bytes are left`);
  }

  private longVarint(first: number): number | bigint {
    let value = first & 0x7f;
    for (let i = 1, weight = 0x80; i < SAFE_VARINT_BYTES; i++, weight *= 0x80) {
      const byte = this.byte();
      value += (byte & 0x7f) * weight;
      if (byte < 0x80) return value;
    }
    let high = 0;
    for (let i = SAFE_VARINT_BYTES; i < VARINT_BYTES; i++) {
      const byte = this.byte();
      high |= (byte & 0x7f) << (7 * (i - SAFE_VARINT_BYTES));
      if (byte >= 0x80) continue;
      if (high < 16) return value + high * 2 ** 49;
      return narrowed(BigInt.asUintN(64, BigInt(value) | (BigInt(high) << 49n)));
    }
    throw new DecodingError(`a number has more than ${VARINT_BYTES} bytes`);
  }

  private isShortAscii(from: number): boolean {
    const { bytes, at } = this;
    if (at - from >= NATIVE_TEXT_BYTES) return false;
    for (let i = from; i < at; i++) if (bytes[i] >= 0x80) return false;
    return true;
  }

  private viewOf(count: number): DataView {
    const from = this.skip(count);
    for (let i = 0; i < count; i++) FLOAT_BYTES[i] = this.bytes[from + i];
    return FLOAT_VIEW;
  }
}

function narrowed(value: bigint): number | bigint {
  return Number.isSafeInteger(Number(value)) ? Number(value) : value;
}
