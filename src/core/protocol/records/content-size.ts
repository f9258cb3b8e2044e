import { readInt32 } from "../../base/bytes.ts";
import { CompressionError } from "../../ports/index.ts";
import { hasJavaFraming } from "./compression.ts";

// These functions compute the decompressed size of compressed data without decompressing it.

const MAGIC = 0x184d2204;
const HAS_DICTIONARY = 1;
const HAS_CONTENT_SIZE = 8;
const HAS_BLOCK_CHECKSUMS = 16;
const IS_STORED = 0x80000000;

/**
 * How to compute the size of an lz4 frame. `exact` reads all blocks. `estimate` assumes that all
 * blocks except the last are full, as encoders write them. `bound` computes an upper bound from the
 * block headers.
 */
export type SizePrecision = "exact" | "estimate" | "bound";

/**
 * Returns the decompressed size of an lz4 frame. Throws CompressionError if the frame is
 * incomplete.
 */
export function lz4FrameBytes(b: Uint8Array, precision: SizePrecision = "exact"): number {
  const view = new DataView(b.buffer, b.byteOffset, b.byteLength);
  if (b.length < 7 || view.getUint32(0, true) !== MAGIC) throw new CompressionError("this is not an lz4 frame");
  const flags = b[4];
  const checksumBytes = (flags & HAS_BLOCK_CHECKSUMS) !== 0 ? 4 : 0;
  let at = 7 + ((flags & HAS_CONTENT_SIZE) !== 0 ? 8 : 0) + ((flags & HAS_DICTIONARY) !== 0 ? 4 : 0);
  const blockBytesMax = 2 ** (8 + 2 * ((b[5] >> 4) & 7));
  let total = 0;
  for (;;) {
    if (at + 4 > b.length) throw new CompressionError("an lz4 frame ends in the middle");
    const header = view.getUint32(at, true);
    at += 4;
    if (header === 0) return total;
    const size = header % IS_STORED;
    if (at + size > b.length) throw new CompressionError("an lz4 block is longer than its frame");
    const next = at + size + checksumBytes;
    const isLast = next + 4 > b.length || view.getUint32(next, true) === 0;
    if (header >= IS_STORED) total += size;
    else if (precision === "bound") total += Math.min(blockBytesMax, 255 * size);
    else if (precision === "estimate" && !isLast) total += blockBytesMax;
    else total += lz4BlockBytes(b, at, at + size);
    at = next;
  }
}

/**
 * Returns the decompressed size of an lz4 block. The block is a list of sequences, each consisting
 * of literals followed by a match that repeats earlier output.
 */
function lz4BlockBytes(b: Uint8Array, from: number, end: number): number {
  let at = from;
  let total = 0;
  while (at < end) {
    const token = b[at++];
    let literals = token >> 4;
    for (let more = literals === 15 ? 255 : 0; more === 255; literals += more) more = lengthByte(b, at++, end);
    at += literals;
    total += literals;
    if (at >= end) break;
    at += 2;
    total += (token & 15) + 4;
    for (let more = (token & 15) === 15 ? 255 : 0; more === 255; total += more) more = lengthByte(b, at++, end);
  }
  return total;
}

function lengthByte(b: Uint8Array, at: number, end: number): number {
  if (at >= end) throw new CompressionError("an lz4 block ends in the middle of a length");
  return b[at];
}

/**
 * Returns the decompressed size of a raw snappy block. The size is stored as a varint at the start
 * of the block.
 */
export function snappyBlockBytes(b: Uint8Array): number {
  let value = 0;
  for (let i = 0; i < 5 && i < b.length; i++) {
    value += (b[i] & 0x7f) * 2 ** (7 * i);
    if (b[i] < 0x80) return value;
  }
  throw new CompressionError("the snappy block does not start with its length");
}

/**
 * Returns the content size in the header of a zstd frame (RFC 8878, 3.1.1.1), or 0 if the header
 * does not contain it.
 */
export function zstdFrameBytes(b: Uint8Array): number {
  if (b.length < 6) return 0;
  const isSingleSegment = (b[4] & 0x20) !== 0;
  const kind = b[4] >> 6;
  const dictionaryBytes = [0, 1, 2, 4][b[4] & 3];
  const at = 5 + (isSingleSegment ? 0 : 1) + dictionaryBytes;
  const size = kind === 0 ? (isSingleSegment ? 1 : 0) : 1 << kind;
  if (at + size > b.length) return 0;
  let value = 0;
  for (let i = size - 1; i >= 0; i--) value = value * 256 + b[at + i];
  return kind === 1 ? value + 256 : value;
}

const MAX_ZSTD_BLOCK_BYTES = 131072;

/**
 * Returns the decompressed size of a batch's records without decompressing them. The size is exact
 * for gzip and snappy. It is an estimate for zstd frames that omit their size, and for lz4. If
 * `isUpperBound` is true, the result for lz4 is an upper bound. Returns 0 for corrupt data, because
 * decompressing it fails early.
 */
export function decompressedBytes(codec: number, b: Uint8Array, isUpperBound = false): number {
  try {
    if (codec === 1) return b.length >= 4 ? gzipBytes(b) : 0;
    if (codec === 2) return hasJavaFraming(b) ? javaSnappyBytes(b) : snappyBlockBytes(b);
    if (codec === 3) return lz4FrameBytes(b, isUpperBound ? "bound" : "estimate");
    return codec === 4 ? zstdFrameBytes(b) || zstdBlocksBytes(b) : 0;
  } catch (error) {
    if (error instanceof CompressionError) return 0;
    throw error;
  }
}

/** Returns the decompressed size of a gzip member, as stored in its trailer. */
function gzipBytes(b: Uint8Array): number {
  const at = b.length - 4;
  return (b[at] | (b[at + 1] << 8) | (b[at + 2] << 16) | (b[at + 3] << 24)) >>> 0;
}

function javaSnappyBytes(b: Uint8Array): number {
  let total = 0;
  for (let at = 16; at + 4 < b.length;) {
    const length = readInt32(b, at);
    if (length <= 0) break;
    total += snappyBlockBytes(b.subarray(at + 4, at + 4 + length));
    at += 4 + length;
  }
  return total;
}

/** Assumed maximum compression ratio of the last block in a zstd frame. */
const MAX_ZSTD_LAST_BLOCK_RATIO = 50;

/**
 * Estimates the decompressed size of a zstd frame whose header omits the content size. Assumes that
 * all blocks except the last are full, as encoders write them.
 */
function zstdBlocksBytes(b: Uint8Array): number {
  if (b.length < 6) return 0;
  const dictionaryBytes = [0, 1, 2, 4][b[4] & 3];
  let total = 0;
  // A frame header without the content size always has a window descriptor, which is one byte.
  for (let at = 6 + dictionaryBytes; at + 3 <= b.length;) {
    const header = b[at] | (b[at + 1] << 8) | (b[at + 2] << 16);
    const size = header >> 3;
    const kind = (header >> 1) & 3;
    const isLast = (header & 1) !== 0;
    if (kind !== 2) total += size;
    else total += isLast ? Math.min(MAX_ZSTD_BLOCK_BYTES, size * MAX_ZSTD_LAST_BLOCK_RATIO) : MAX_ZSTD_BLOCK_BYTES;
    at += 3 + (kind === 1 ? 1 : size);
    if (isLast) break;
  }
  return total;
}
