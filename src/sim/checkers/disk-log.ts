import { readInt32, readInt64 } from "../../core/base/bytes.ts";
import { crc32c } from "../../core/base/crc32c.ts";
import type { Inode } from "../disk/inode.ts";
import type { SimDisk } from "../disk/sim-disk.ts";
import type { ShadowBatch } from "./shadow-log.ts";

const HEADER_BYTES = 61;

/** Appends all complete batches in `bytes` to `into`. `bytes` must start at a batch boundary. */
export function readBatches(bytes: Uint8Array, into: ShadowBatch[], keepsContent = false): ShadowBatch[] {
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
      producer: readInt64(bytes, at + 43),
      content: keepsContent ? bytes.slice(at, at + size) : undefined,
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
 * Returns a folder's segment files, also one that is being swapped in, except those that end below `startOffset`.
 */
export function segmentFiles(
  disk: SimDisk,
  path: string,
  startOffset: number,
  isIgnored?: (path: string) => boolean,
): Inode[] {
  const baseOf = (name: string): number => Number(/(\d+)\.log/.exec(name)?.[1] ?? 0);
  const files = [...disk.filesBelow(path)].filter(([name]) => /\.log(\.swap)?$/.test(name) && !isIgnored?.(name));
  const first = Math.max(0, ...files.map(([name]) => baseOf(name)).filter((base) => base <= startOffset));
  return files.filter(([name]) => baseOf(name) >= first).map(([, inode]) => inode);
}

/** Returns the batches with a correct CRC in a folder's segment files, skipping any other bytes. */
export function readIntactBatches(disk: SimDisk, path: string, startOffset = 0): ShadowBatch[] {
  return intactBatchesIn(segmentFiles(disk, path, startOffset));
}

export function intactBatchesIn(files: readonly Inode[], keepsContent = false): ShadowBatch[] {
  const batches: ShadowBatch[] = [];
  for (const inode of files) {
    const bytes = inode.contents();
    for (let at = 0; at + HEADER_BYTES <= bytes.length;) {
      const end = at + 12 + readInt32(bytes, at + 8);
      const isPlausible = bytes[at + 16] === 2 && end >= at + HEADER_BYTES && end <= bytes.length;
      if (isPlausible && readInt32(bytes, at + 17) >>> 0 === crc32c(bytes, at + 21, end)) {
        readBatches(bytes.subarray(at, end), batches, keepsContent);
        at = end;
      } else at++;
    }
  }
  return batches;
}
