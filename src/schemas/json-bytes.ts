// Reads JSON in UTF-8.
import { BACKSLASH, QUOTE } from "./json-codes.ts";

/** Returns the position of the next quotation mark, backslash or control character in a string. */
export function skipCharacters(bytes: Uint8Array, view: DataView, from: number): number {
  let at = from;
  for (; at + 4 <= bytes.length; at += 4) {
    const word = view.getInt32(at, true);
    // In each term, a byte borrows from its top bit if it is a control character, a quotation mark or a backslash.
    const borrows = (word - 0x2020_2020) | ((word ^ 0x2222_2222) - 0x0101_0101) | ((word ^ 0x5c5c_5c5c) - 0x0101_0101);
    const found = borrows & ~word & 0x8080_8080;
    // A borrow spoils only the bytes that follow it, so the lowest bit is right.
    if (found !== 0) return at + ((31 - Math.clz32(found & -found)) >> 3);
  }
  for (const { length } = bytes; at < length; at++) {
    const byte = bytes[at];
    if (byte === QUOTE || byte === BACKSLASH || byte < 0x20) break;
  }
  return at;
}

export function withoutByteOrderMark(bytes: Uint8Array): Uint8Array {
  return bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf ? bytes.subarray(3) : bytes;
}

/** Returns JSON in UTF-8. Half of a surrogate pair becomes an escape, because UTF-8 cannot represent it. */
export function toJsonBytes(text: string): Uint8Array {
  const escaped = (found: string): string => (found.length === 1 ? JSON.stringify(found).slice(1, -1) : found);
  return Buffer.from(text.isWellFormed() ? text : text.replace(/\\.|\p{Surrogate}/gu, escaped));
}
