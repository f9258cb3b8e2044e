// The framing of zstd (RFC 8878, 3.1).

const MAX_BLOCK_BYTES = 131072;
const MAGIC = 0xfd2fb528;
const FRAME_HEADER_BYTES = 9;
const BLOCK_HEADER_BYTES = 3;
/** Frame header descriptor: a single segment, whose size follows in four bytes. */
const DESCRIPTOR = 0xa0;

/** Returns a frame of uncompressed blocks (RFC 8878, 3.1.1). */
export function rawFrame(bytes: Uint8Array): Uint8Array {
  const blocks = Math.max(1, Math.ceil(bytes.length / MAX_BLOCK_BYTES));
  const frame = new Uint8Array(FRAME_HEADER_BYTES + blocks * BLOCK_HEADER_BYTES + bytes.length);
  const view = new DataView(frame.buffer);
  view.setUint32(0, MAGIC, true);
  frame[4] = DESCRIPTOR;
  view.setUint32(5, bytes.length, true);
  let to = FRAME_HEADER_BYTES;
  for (let i = 0; i < blocks; i++) {
    const from = i * MAX_BLOCK_BYTES;
    const size = Math.min(MAX_BLOCK_BYTES, bytes.length - from);
    const header = (size << 3) | (i === blocks - 1 ? 1 : 0);
    frame[to] = header;
    frame[to + 1] = header >> 8;
    frame[to + 2] = header >> 16;
    frame.set(bytes.subarray(from, from + size), to + BLOCK_HEADER_BYTES);
    to += BLOCK_HEADER_BYTES + size;
  }
  return frame;
}

/** Magic number of a skippable frame, whose last four bits are arbitrary. */
const SKIPPABLE_MAGIC = 0x184d2a50;
const SINGLE_SEGMENT = 0x20;
const HAS_CHECKSUM = 4;
const REPEATED_BYTE_BLOCK = 1;

interface Frame {
  /** Position of the window descriptor; null if the frame has none. */
  readonly windowAt: number | null;
  readonly blocks: number;
  /** Whether the data has all of the frame, including a block that is marked as the last. */
  readonly isFinished: boolean;
}

/** Returns whether the data begins with a frame, and none of its frames is cut off. */
export function areFramesFinished(frames: Uint8Array): boolean {
  let hasFrame = false;
  for (const { isFinished } of framesIn(frames)) {
    if (!isFinished) return false;
    hasFrame = true;
  }
  return hasFrame;
}

/**
 * Lowers the window size in each frame's header to what its blocks can fill, and to `maxBytes`.
 * Changes `frames` in place, up to the first byte that begins no frame.
 */
export function narrowWindows(frames: Uint8Array, maxBytes: number): void {
  for (const { windowAt, blocks } of framesIn(frames)) {
    // A window below the block size would also limit the blocks.
    const needed = Math.max(MAX_BLOCK_BYTES, Math.min(maxBytes, blocks * MAX_BLOCK_BYTES));
    if (windowAt !== null) frames[windowAt] = Math.min(frames[windowAt], (Math.ceil(Math.log2(needed)) - 10) << 3);
  }
}

function* framesIn(frames: Uint8Array): Iterable<Frame> {
  const view = new DataView(frames.buffer, frames.byteOffset, frames.byteLength);
  for (let at = 0; at + FRAME_HEADER_BYTES <= frames.length;) {
    const magic = view.getUint32(at, true);
    if (magic >>> 4 === SKIPPABLE_MAGIC >>> 4) {
      at += 8 + view.getUint32(at + 4, true);
      continue;
    }
    if (magic !== MAGIC) return;
    const descriptor = frames[at + 4];
    const windowAt = at + 5;
    const hasWindow = (descriptor & SINGLE_SEGMENT) === 0;
    const sizeBytes = descriptor >> 6 === 0 ? Number(!hasWindow) : 1 << (descriptor >> 6);
    at = windowAt + Number(hasWindow) + [0, 1, 2, 4][descriptor & 3] + sizeBytes;
    let blocks = 0;
    let isLast = false;
    for (; !isLast && at + BLOCK_HEADER_BYTES <= frames.length; blocks++) {
      const header = frames[at] | (frames[at + 1] << 8) | (frames[at + 2] << 16);
      isLast = (header & 1) !== 0;
      at += BLOCK_HEADER_BYTES + (((header >> 1) & 3) === REPEATED_BYTE_BLOCK ? 1 : header >> 3);
    }
    if ((descriptor & HAS_CHECKSUM) !== 0) at += 4;
    yield { windowAt: hasWindow ? windowAt : null, blocks, isFinished: isLast && at <= frames.length };
  }
}
