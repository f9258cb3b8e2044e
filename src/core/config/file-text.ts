import { readText, textBytes } from "../protocol/text.js";

/**
 * Decodes a text file in any common encoding. UTF-16 is recognized by its byte order mark or,
 * because these files start with ASCII, by a zero byte next to the first character. Other files are
 * read as UTF-8 if possible, and otherwise as Latin-1, which Java uses.
 */
export function decodeTextFile(bytes: Uint8Array): string {
  const [first, second] = bytes;
  if (first === 0xff && second === 0xfe) return decodeUtf16(bytes.subarray(2), 0);
  if (first === 0xfe && second === 0xff) return decodeUtf16(bytes.subarray(2), 1);
  if (bytes.length >= 2 && first !== 0 && second === 0) return decodeUtf16(bytes, 0);
  if (bytes.length >= 2 && first === 0 && second !== 0) return decodeUtf16(bytes, 1);
  const text = readText(bytes, 0, bytes.length);
  if (text.includes("\ufffd") && !hasSameBytes(textBytes(text), bytes)) return decodeLatin1(bytes);
  return text.startsWith("\ufeff") ? text.slice(1) : text;
}

/** Decodes UTF-16. `low` is the index of the low byte in each pair of bytes. */
function decodeUtf16(bytes: Uint8Array, low: 0 | 1): string {
  return textFromCodes(bytes.length >> 1, (at) => bytes[2 * at + low] | (bytes[2 * at + 1 - low] << 8));
}

function decodeLatin1(bytes: Uint8Array): string {
  return textFromCodes(bytes.length, (at) => bytes[at]);
}

const CHUNK_LENGTH = 4096;

function textFromCodes(length: number, codeAt: (at: number) => number): string {
  let text = "";
  for (let from = 0; from < length; from += CHUNK_LENGTH) {
    text += String.fromCharCode(
      ...Array.from({ length: Math.min(CHUNK_LENGTH, length - from) }, (_, i) => codeAt(from + i)),
    );
  }
  return text;
}

function hasSameBytes(a: Uint8Array, b: Uint8Array): boolean {
  return a.length === b.length && a.every((byte, at) => byte === b[at]);
}
