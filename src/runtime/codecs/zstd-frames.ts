// The framing of zstd (RFC 8878, 3.1).

import { CompressionError } from "../../core/ports/index.ts";

const MAGIC = 0xfd2fb528;
/** Magic number of a skippable frame, whose last four bits are arbitrary. */
const SKIPPABLE_MAGIC = 0x184d2a50;
const MIN_FRAME_BYTES = 8;
const BLOCK_HEADER_BYTES = 3;
const SINGLE_SEGMENT = 0x20;
const HAS_CHECKSUM = 4;
const REPEATED_BYTE_BLOCK = 1;
/** Largest window of Apache Kafka's decoder. */
const MAX_WINDOW_BYTES = 2 ** 27;

/**
 * Throws CompressionError unless the data begins with a frame, and none of its frames is cut off. If `isStrict`, nothing
 * may follow the frames, and they must fit a decoder that streams. Node's does not check the window of a frame that it
 * decodes in one step.
 */
export function checkZstdFrames(frames: Uint8Array, isStrict: boolean): void {
  let hasFrame = false;
  const view = new DataView(frames.buffer, frames.byteOffset, frames.byteLength);
  let at = 0;
  while (at + MIN_FRAME_BYTES <= frames.length) {
    const magic = view.getUint32(at, true);
    if (magic >>> 4 === SKIPPABLE_MAGIC >>> 4) at += 8 + view.getUint32(at + 4, true);
    else if (magic === MAGIC && at + MIN_FRAME_BYTES < frames.length) {
      at = frameEnd(frames, at, isStrict);
      hasFrame = true;
    } else break;
  }
  if (!hasFrame) throw unfinished();
  if (isStrict && at !== frames.length) throw new CompressionError("other bytes follow its zstd frames");
}

function frameEnd(frames: Uint8Array, start: number, isStrict: boolean): number {
  const descriptor = frames[start + 4];
  const hasWindow = (descriptor & SINGLE_SEGMENT) === 0;
  const windowBytes = isStrict && hasWindow ? windowBytesOf(frames[start + 5]) : MAX_WINDOW_BYTES;
  if (windowBytes > MAX_WINDOW_BYTES) throw new CompressionError("its zstd window is larger than 128 MiB");
  const sizeBytes = descriptor >> 6 === 0 ? Number(!hasWindow) : 1 << (descriptor >> 6);
  let at = start + 5 + Number(hasWindow) + [0, 1, 2, 4][descriptor & 3] + sizeBytes;
  let isLast = false;
  while (!isLast && at + BLOCK_HEADER_BYTES <= frames.length) {
    const header = frames[at] | (frames[at + 1] << 8) | (frames[at + 2] << 16);
    if (header >> 3 > windowBytes) throw new CompressionError("a zstd block is larger than its window");
    isLast = (header & 1) !== 0;
    at += BLOCK_HEADER_BYTES + (((header >> 1) & 3) === REPEATED_BYTE_BLOCK ? 1 : header >> 3);
  }
  if ((descriptor & HAS_CHECKSUM) !== 0) at += 4;
  if (!isLast || at > frames.length) throw unfinished();
  return at;
}

function windowBytesOf(descriptor: number): number {
  return 2 ** (7 + (descriptor >> 3)) * (8 + (descriptor & 7));
}

function unfinished(): CompressionError {
  return new CompressionError("unexpected end of file");
}
