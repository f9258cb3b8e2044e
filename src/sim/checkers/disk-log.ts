import { readInt32, readInt64 } from "../../core/base/bytes.js";
import { crc32c } from "../../core/base/crc32c.js";
import type { SimDisk } from "../disk/sim-disk.js";
import type { ShadowBatch } from "./shadow-log.js";

const HEADER_BYTES = 61;

/** Appends all complete batches in `bytes` to `into`. `bytes` must start at a batch boundary. */
export function readBatches(bytes: Uint8Array, into: ShadowBatch[]): ShadowBatch[] {
  let at = 0;
  while (at + HEADER_BYTES <= bytes.length) {
    const size = 12 + readInt32(bytes, at + 8);
    if (size < HEADER_BYTES || at + size > bytes.length) break;
    const base = readInt64(bytes, at);
    into.push({
      base,
      last: base + readInt32(bytes, at + 23),
      epoch: readInt32(bytes, at + 12),
      crc: readInt32(bytes, at + 17) >>> 0,
      bytes: size,
      timestamp: readInt64(bytes, at + 35),
    });
    at += size;
  }
  return into;
}

/**
 * Returns the batches below `endOffset` in a partition's files. Does not use the broker's code to
 * read them.
 */
export function readLogDirectory(disk: SimDisk, path: string, endOffset: number): ShadowBatch[] {
  const batches: ShadowBatch[] = [];
  for (const [name, inode] of disk.filesBelow(path)) {
    if (!name.endsWith(".log")) continue;
    for (const batch of readBatches(inode.contents(), [])) if (batch.last < endOffset) batches.push(batch);
  }
  return batches;
}

/**
 * Returns the batches with a correct CRC in a folder's segment files, skipping any other bytes, and the
 * segments that end below `startOffset`.
 */
export function readIntactBatches(disk: SimDisk, path: string, startOffset = 0): ShadowBatch[] {
  const batches: ShadowBatch[] = [];
  const files = [...disk.filesBelow(path)].filter(([name]) => name.endsWith(".log"));
  const baseOf = (name: string): number => Number(/(\d+)\.log$/.exec(name)?.[1] ?? 0);
  const first = Math.max(0, ...files.map(([name]) => baseOf(name)).filter((base) => base <= startOffset));
  for (const [name, inode] of files) {
    if (baseOf(name) < first) continue;
    const bytes = inode.contents();
    for (let at = 0; at + HEADER_BYTES <= bytes.length; ) {
      const end = at + 12 + readInt32(bytes, at + 8);
      const isPlausible = bytes[at + 16] === 2 && end >= at + HEADER_BYTES && end <= bytes.length;
      if (isPlausible && readInt32(bytes, at + 17) >>> 0 === crc32c(bytes, at + 21, end)) {
        readBatches(bytes.subarray(at, end), batches);
        at = end;
      } else at++;
    }
  }
  return batches;
}
