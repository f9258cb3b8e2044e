import { CompressionError } from "../../core/ports/index.ts";
import { findLongestMatches, findMatches, OutputBuffer } from "./lz77.ts";
import { xxHash32 } from "./xx-hash-32.ts";

export const MAGIC = 0x184d2204;
const VERSION = 0x40;
const VERSION_MASK = 0xc0;
export const INDEPENDENT_BLOCKS = 0x20;
export const BLOCK_CHECKSUMS = 0x10;
export const CONTENT_BYTES = 0x08;
export const CONTENT_CHECKSUM = 0x04;
const DICTIONARY = 0x01;
/** Bit in a block's size field that marks the block as uncompressed. */
export const STORED = 0x80000000;
/** Block size for size code 4, in bytes. Kafka's clients use the same size. */
const BLOCK_BYTES = 65_536;
export const BLOCK_CODE = 4;
export const MIN_MATCH_BYTES = 4;
/**
 * Maximum length that fits in one nibble of a token. Longer lengths continue in the bytes after the
 * token.
 */
export const MAX_NIBBLE = 15;

/**
 * Maximum number of earlier positions to compare, even at the highest level, because compression
 * blocks the broker.
 */
const MAX_TRIES = 256;

/**
 * Compresses `input` to an lz4 frame in plain JavaScript. Used if the native module is missing or
 * if a compression level is set, because that module does not support levels.
 */
export function compressLz4(input: Uint8Array, level?: number): Uint8Array {
  const tries = level === undefined ? 0 : Math.min(MAX_TRIES, 1 << level);
  const blocks = Math.ceil(input.length / BLOCK_BYTES);
  const output = new Uint8Array(input.length + blocks * 4 + 11);
  const view = new DataView(output.buffer);
  view.setUint32(0, MAGIC, true);
  output[4] = VERSION | INDEPENDENT_BLOCKS;
  output[5] = BLOCK_CODE << 4;
  output[6] = xxHash32(output.subarray(4, 6)) >>> 8;
  let to = 7;
  const scratch = new Uint8Array(BLOCK_BYTES + (BLOCK_BYTES >> 7) + 16);
  for (let from = 0; from < input.length; from += BLOCK_BYTES) {
    const end = Math.min(input.length, from + BLOCK_BYTES);
    const size = compressBlock(input, from, end, tries, scratch);
    const isSmaller = size < end - from;
    const bytes = isSmaller ? scratch.subarray(0, size) : input.subarray(from, end);
    view.setUint32(to, isSmaller ? size : bytes.length + STORED, true);
    output.set(bytes, to + 4);
    to += 4 + bytes.length;
  }
  return output.subarray(0, to + 4);
}

/**
 * Compresses one block into `output` and returns its compressed size. Uses the fast search if
 * `tries` is 0.
 */
function compressBlock(input: Uint8Array, from: number, end: number, tries: number, output: Uint8Array): number {
  let to = 0;
  let done = from;
  const writeLength = (length: number): void => {
    if (length < MAX_NIBBLE) return;
    let rest = length - MAX_NIBBLE;
    for (; rest >= 255; rest -= 255) output[to++] = 255;
    output[to++] = rest;
  };
  const writeSequence = (literalEnd: number, matchMore: number): void => {
    const count = literalEnd - done;
    output[to++] = (Math.min(count, MAX_NIBBLE) << 4) | Math.min(matchMore, MAX_NIBBLE);
    writeLength(count);
    output.set(input.subarray(done, literalEnd), to);
    to += count;
  };
  const onMatch = (at: number, length: number, distance: number): void => {
    writeSequence(at, length - MIN_MATCH_BYTES);
    output[to++] = distance;
    output[to++] = distance >> 8;
    writeLength(length - MIN_MATCH_BYTES);
    done = at + length;
  };
  if (tries === 0) findMatches(input, from, end, onMatch);
  else findLongestMatches(input, from, end, tries, onMatch);
  writeSequence(end, 0);
  return to;
}

/**
 * Decompresses an lz4 frame. Throws CompressionError if the frame is invalid or the output exceeds
 * `maxBytes`.
 */
export function decompressLz4(input: Uint8Array, maxBytes: number): Uint8Array {
  const view = new DataView(input.buffer, input.byteOffset, input.length);
  const wordAt = (at: number): number => {
    if (at + 4 > input.length) throw new CompressionError("unexpected end of data");
    return view.getUint32(at, true);
  };
  if (wordAt(0) !== MAGIC) throw new CompressionError("not an lz4 frame");
  const flags = input[4];
  if ((flags & VERSION_MASK) !== VERSION || (flags & DICTIONARY) !== 0)
    throw new CompressionError("unsupported lz4 frame version or dictionary");
  let at = 6 + ((flags & CONTENT_BYTES) === 0 ? 0 : 8);
  wordAt(at - 3);
  if (((xxHash32(input.subarray(4, at)) >>> 8) & 0xff) !== input[at])
    throw new CompressionError("the frame header is damaged");
  at++;
  const output = new OutputBuffer(4 * input.length, maxBytes);
  for (let word = wordAt(at); word !== 0; word = wordAt(at)) {
    const isStored = word >= STORED;
    const from = at + 4;
    at = from + (isStored ? word - STORED : word);
    if (at > input.length) throw new CompressionError("unexpected end of data");
    const block = input.subarray(from, at);
    if (isStored) output.append(block, 0, block.length);
    else decompressBlock(block, output);
    if ((flags & BLOCK_CHECKSUMS) === 0) continue;
    if (wordAt(at) !== xxHash32(block)) throw new CompressionError("a block is damaged");
    at += 4;
  }
  const bytes = output.result();
  if ((flags & CONTENT_CHECKSUM) !== 0 && wordAt(at + 4) !== xxHash32(bytes))
    throw new CompressionError("the content is damaged");
  return bytes;
}

/** Compression ratio for which `decompressLoneBlock` has room. */
const USUAL_RATIO = 8;
const HEADER_BYTES = 7;
let sizedBlock = Buffer.alloc(0);

/**
 * Decompresses a frame of one block with `decode`, which takes the room for the output and then the block. The native
 * decoder of frames allocates the largest possible block, for which Go's clients declare 4 MiB. Returns null for any
 * other frame, and for an invalid one.
 */
export function decompressLoneBlock(
  input: Uint8Array,
  decode: (sizedBlock: Uint8Array) => Uint8Array,
): Uint8Array | null {
  const checksumBytes = (input[4] & CONTENT_CHECKSUM) === 0 ? 0 : 4;
  const end = input.length - 4 - checksumBytes;
  const size = end - HEADER_BYTES - 4;
  if (size <= 0 || (input[4] & ~CONTENT_CHECKSUM) !== (VERSION | INDEPENDENT_BLOCKS) || (input[5] & 0xcf) !== 0x40)
    return null;
  const view = new DataView(input.buffer, input.byteOffset, input.length);
  const maxBlockBytes = 2 ** (8 + 2 * (input[5] >> 4));
  if (view.getUint32(0, true) !== MAGIC || ((xxHash32(input.subarray(4, 6)) >>> 8) & 0xff) !== input[6]) return null;
  if (size > maxBlockBytes || view.getUint32(HEADER_BYTES, true) !== size || view.getUint32(end, true) !== 0)
    return null;
  if (sizedBlock.length < 4 + size) sizedBlock = Buffer.alloc(2 * (4 + size));
  sizedBlock.set(input.subarray(HEADER_BYTES, end));
  sizedBlock.writeUInt32LE(Math.min(maxBlockBytes, USUAL_RATIO * size));
  try {
    const output = decode(sizedBlock.subarray(0, 4 + size));
    return checksumBytes === 0 || view.getUint32(end + 4, true) === xxHash32(output) ? output : null;
  } catch {
    // The block needs more room, or is invalid. The decoder of frames tells which.
    return null;
  }
}

function decompressBlock(block: Uint8Array, output: OutputBuffer): void {
  let at = 0;
  const nextByte = (): number => {
    if (at >= block.length) throw new CompressionError("unexpected end of data");
    return block[at++];
  };
  const lengthFrom = (half: number): number => {
    let length = half;
    if (half === MAX_NIBBLE) {
      let extension = nextByte();
      for (; extension === 255; extension = nextByte()) length += extension;
      length += extension;
    }
    return length;
  };
  for (;;) {
    const token = nextByte();
    const literals = lengthFrom(token >> 4);
    output.append(block, at, literals);
    at += literals;
    // The last sequence of a block contains only literals and no match.
    if (at === block.length) return;
    const distance = nextByte() | (nextByte() << 8);
    output.repeat(distance, lengthFrom(token & 15) + MIN_MATCH_BYTES);
  }
}
