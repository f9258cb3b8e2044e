import { CompressionError } from "../../core/ports/index.ts";
import { snappyBlockBytes } from "../../core/protocol/records/content-size.ts";
import { findMatches, OutputBuffer } from "./lz77.ts";

/** Element types: the two low bits of an element's first byte. */
const LITERAL = 0;
const COPY_NEAR = 1;
const COPY = 2;
const MAX_COPY_BYTES = 64;
/**
 * Maximum literal length that can be encoded in the first byte. Longer lengths follow in 1 to 4
 * bytes.
 */
const MAX_SHORT_LITERAL = 60;

/**
 * Compresses `input` to a snappy block in plain JavaScript, for machines without the native module.
 */
export function compressSnappy(input: Uint8Array): Uint8Array {
  // The output is largest if the input becomes a single literal, because a match replaces at least
  // four bytes with three.
  const output = new Uint8Array(input.length + (input.length >> 3) + 16);
  let to = 0;
  let rest = input.length;
  for (; rest > 0x7f; rest >>>= 7) output[to++] = (rest & 0x7f) | 0x80;
  output[to++] = rest;
  let done = 0;
  const writeLiteral = (end: number): void => {
    if (end === done) return;
    let count = end - done - 1;
    if (count < MAX_SHORT_LITERAL) output[to++] = count << 2;
    else {
      const tag = to++;
      for (; count > 0; count >>>= 8) output[to++] = count;
      output[tag] = (MAX_SHORT_LITERAL - 1 + (to - tag - 1)) << 2;
    }
    output.set(input.subarray(done, end), to);
    to += end - done;
  };
  findMatches(input, 0, input.length, (at, length, distance) => {
    writeLiteral(at);
    for (let left = length; left > 0; left -= MAX_COPY_BYTES) {
      output[to++] = ((Math.min(left, MAX_COPY_BYTES) - 1) << 2) | COPY;
      output[to++] = distance;
      output[to++] = distance >> 8;
    }
    done = at + length;
  });
  writeLiteral(input.length);
  return output.subarray(0, to);
}

/**
 * Decompresses a snappy block. Throws CompressionError if the block is invalid or the output
 * exceeds `maxBytes`.
 */
export function decompressSnappy(input: Uint8Array, maxBytes: number): Uint8Array {
  const announced = snappyBlockBytes(input);
  if (announced > maxBytes) throw CompressionError.tooLarge(maxBytes);
  let at = input.findIndex((byte) => byte < 0x80) + 1;
  /** Reads a little-endian number. */
  const readNumber = (bytes: number): number => {
    if (at + bytes > input.length) throw new CompressionError("unexpected end of data");
    let value = 0;
    for (let i = 0; i < bytes; i++) value += input[at++] * 2 ** (8 * i);
    return value;
  };
  const output = new OutputBuffer(announced, announced);
  while (at < input.length) {
    const tag = input[at++];
    const kind = tag & 3;
    if (kind === LITERAL) {
      const short = tag >> 2;
      const count = (short < MAX_SHORT_LITERAL ? short : readNumber(short - MAX_SHORT_LITERAL + 1)) + 1;
      output.append(input, at, count);
      at += count;
    } else if (kind === COPY_NEAR) output.repeat(((tag >> 5) << 8) + readNumber(1), ((tag >> 2) & 7) + 4);
    else output.repeat(readNumber(kind === COPY ? 2 : 4), (tag >> 2) + 1);
  }
  if (output.length !== announced) throw new CompressionError(`expected ${announced} bytes, got ${output.length}`);
  return output.result();
}
