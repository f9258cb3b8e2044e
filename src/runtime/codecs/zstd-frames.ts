// The framing of zstd (RFC 8878, 3.1).

const MAGIC = 0xfd2fb528;
const FRAME_HEADER_BYTES = 9;
const BLOCK_HEADER_BYTES = 3;
/** Magic number of a skippable frame, whose last four bits are arbitrary. */
const SKIPPABLE_MAGIC = 0x184d2a50;
const SINGLE_SEGMENT = 0x20;
const HAS_CHECKSUM = 4;
const REPEATED_BYTE_BLOCK = 1;

/** Returns whether the data begins with a frame, and none of its frames is cut off. */
export function areFramesFinished(frames: Uint8Array): boolean {
  let hasFrame = false;
  const view = new DataView(frames.buffer, frames.byteOffset, frames.byteLength);
  for (let at = 0; at + FRAME_HEADER_BYTES <= frames.length;) {
    const magic = view.getUint32(at, true);
    if (magic >>> 4 === SKIPPABLE_MAGIC >>> 4) {
      at += 8 + view.getUint32(at + 4, true);
      continue;
    }
    if (magic !== MAGIC) break;
    const descriptor = frames[at + 4];
    const hasWindow = (descriptor & SINGLE_SEGMENT) === 0;
    const sizeBytes = descriptor >> 6 === 0 ? Number(!hasWindow) : 1 << (descriptor >> 6);
    at += 5 + Number(hasWindow) + [0, 1, 2, 4][descriptor & 3] + sizeBytes;
    let isLast = false;
    while (!isLast && at + BLOCK_HEADER_BYTES <= frames.length) {
      const header = frames[at] | (frames[at + 1] << 8) | (frames[at + 2] << 16);
      isLast = (header & 1) !== 0;
      at += BLOCK_HEADER_BYTES + (((header >> 1) & 3) === REPEATED_BYTE_BLOCK ? 1 : header >> 3);
    }
    if ((descriptor & HAS_CHECKSUM) !== 0) at += 4;
    if (!isLast || at > frames.length) return false;
    hasFrame = true;
  }
  return hasFrame;
}
