import { METADATA_TOPIC } from "../../../src/core/storage/files/file-names.ts";
import { intactBatchesIn } from "../../../src/sim/checkers/disk-log.ts";
import type { SimDisk } from "../../../src/sim/disk/sim-disk.ts";
import { ORDERS } from "./writer.ts";

/**
 * Returns the intact batches of the metadata log and of `ORDERS` on a disk, including set-aside ones.
 * Each maps to its offset in the metadata log, or to infinity.
 */
export function storedBatches(disk: SimDisk): Map<string, number> {
  const batches = new Map<string, number>();
  for (const [path, file] of disk.filesBelow("/")) {
    if (!path.endsWith(".log") || !(path.includes(`/${ORDERS}-0`) || path.includes(`/${METADATA_TOPIC}-0`))) continue;
    const isMetadata = path.includes(METADATA_TOPIC);
    for (const { base, last, epoch, crc } of intactBatchesIn([file]))
      batches.set([isMetadata, base, last, epoch, crc].join(), isMetadata ? base : Number.POSITIVE_INFINITY);
  }
  return batches;
}

/**
 * Counts the batches that a returning node has destroyed. It may remove the metadata that its snapshots cover, below
 * `startOffset`. It may truncate that from its saved `highWatermark` on, which it cannot know to be committed.
 */
export function countDestroyed(
  before: ReadonlyMap<string, number>,
  after: ReadonlyMap<string, number>,
  { startOffset, highWatermark }: { readonly startOffset: number; readonly highWatermark: number },
): number {
  const mustStay = (offset: number): boolean =>
    !Number.isFinite(offset) || (offset >= startOffset && offset < highWatermark);
  return [...before].filter(([batch, offset]) => mustStay(offset) && !after.has(batch)).length;
}

/** Returns the offset of the last batch in a disk's metadata log. */
export function metadataEnd(disk: SimDisk): number {
  return Math.max(...[...storedBatches(disk).values()].filter(Number.isFinite));
}
