// What Apache Kafka's decoder demands of an lz4 frame (KIP-57), beyond what ours do.

import { CompressionError } from "../../core/ports/index.ts";
import {
  BLOCK_CHECKSUMS,
  BLOCK_CODE,
  CONTENT_BYTES,
  CONTENT_CHECKSUM,
  INDEPENDENT_BLOCKS,
  MAGIC,
  MAX_NIBBLE,
  MIN_MATCH_BYTES,
  STORED,
} from "./lz4.ts";
import { LITERAL_TAIL, MATCH_MARGIN } from "./lz77.ts";

const RESERVED_FLAGS = 0x03;
const RESERVED_SIZE_BITS = 0x8f;

/** Throws CompressionError unless Apache Kafka accepts `frame`, which has been decompressed to `contentBytes` bytes. */
export function checkLz4Framing(frame: Uint8Array, contentBytes: number): void {
  if (wordAt(frame, 0) !== MAGIC) throw new CompressionError("not an lz4 frame");
  const flags = frame[4];
  if ((flags & INDEPENDENT_BLOCKS) === 0)
    throw new CompressionError("its lz4 blocks are linked, but Kafka requires independent blocks");
  if ((flags & RESERVED_FLAGS) !== 0 || (frame[5] & RESERVED_SIZE_BITS) !== 0 || frame[5] >> 4 < BLOCK_CODE)
    throw new CompressionError("its lz4 frame has an invalid header");
  const maxBytes = 1 << (8 + 2 * (frame[5] >> 4));
  let at = (flags & CONTENT_BYTES) === 0 ? 7 : 15;
  let start = 0;
  // For Kafka, an empty stored block also ends the frame.
  for (let word = wordAt(frame, at); (word & ~STORED) !== 0; word = wordAt(frame, at)) {
    const size = word & ~STORED;
    const blockEnd = at + 4 + size;
    if (size > maxBytes) throw new CompressionError("an lz4 block is larger than its frame allows");
    start += word >= STORED ? size : checkSequences(frame.subarray(at + 4, blockEnd), maxBytes);
    at = blockEnd + ((flags & BLOCK_CHECKSUMS) === 0 ? 0 : 4);
  }
  if ((flags & CONTENT_CHECKSUM) !== 0) wordAt(frame, at + 4);
  if (start < contentBytes) throw new CompressionError("data follows the end of its lz4 frame");
}

function wordAt(frame: Uint8Array, at: number): number {
  if (at + 4 > frame.length) throw new CompressionError("its lz4 frame is unfinished");
  return (frame[at] | (frame[at + 1] << 8) | (frame[at + 2] << 16) | (frame[at + 3] << 24)) >>> 0;
}

/** Returns the decompressed size of a block. Throws CompressionError if Kafka's decoder would fail at it. */
function checkSequences(block: Uint8Array, maxBytes: number): number {
  let at = 0;
  const readLength = (nibble: number): number => {
    let length = nibble;
    for (let more = nibble === MAX_NIBBLE ? 255 : 0; more === 255; length += more) more = block[at++];
    return length;
  };
  for (let total = 0; at < block.length;) {
    const token = block[at++];
    const literals = readLength(token >> 4);
    const endsWell = literals >= (total === 0 ? 1 : LITERAL_TAIL);
    at += literals;
    total += literals;
    if (at === block.length && endsWell && total <= maxBytes) return total;
    if (total > maxBytes - MATCH_MARGIN || (block[at] | (block[at + 1] << 8)) > total) break;
    at += 2;
    total += readLength(token & MAX_NIBBLE) + MIN_MATCH_BYTES;
  }
  throw new CompressionError("an lz4 block is invalid");
}
