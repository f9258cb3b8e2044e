import type { Digest } from "../../core/ports/index.ts";
import {
  attributes,
  baseOffset,
  batchBytes,
  batchFlaw,
  computeCrc,
  crc,
  DELETE_HORIZON_FLAG,
  lastOffset,
  partitionLeaderEpoch,
  recordCount,
} from "../../core/protocol/records/batch.ts";
import { Failure } from "../../runtime/failure.ts";
import type { Chunk } from "./manifest.ts";

/**
 * Yields the batches in `bytes`, except for an incomplete last one. Throws a `Failure` that begins
 * with `what` if a batch is damaged.
 */
export function* checkedBatches(bytes: Uint8Array, digest: Digest, what: string): Generator<Uint8Array> {
  for (let at = 0; ; at += batchBytes(bytes, at)) {
    const flaw = batchFlaw(bytes, at, bytes.length);
    if (flaw === "incomplete") return;
    if (flaw !== null || crc(bytes, at) !== computeCrc(digest, bytes, at))
      throw new Failure(`${what}: a batch has an invalid ${flaw ?? "CRC"}.`);
    yield bytes.subarray(at, at + batchBytes(bytes, at));
  }
}

export function hasDeleteHorizon(batch: Uint8Array): boolean {
  return (attributes(batch, 0) & DELETE_HORIZON_FLAG) !== 0;
}

export type Comparison = "same" | "compacted" | "replaced";

/** Compares the last batch of a copy with the one that a leader returns for the copy's last offset. */
export function compareLastBatch(
  { end, lastEpoch, lastCrc }: Pick<Chunk, "end" | "lastEpoch" | "lastCrc">,
  batch: Uint8Array | undefined,
): Comparison {
  if (batch === undefined) return "compacted";
  const [first, next, epoch] = [baseOffset(batch, 0), lastOffset(batch, 0) + 1, partitionLeaderEpoch(batch, 0)];
  if (first >= end) return epoch < lastEpoch ? "replaced" : "compacted";
  // Compaction keeps a batch's offsets and leader epoch.
  if (next !== end || epoch !== lastEpoch) return "replaced";
  if (crc(batch, 0) === lastCrc) return "same";
  return recordCount(batch, 0) < next - first || hasDeleteHorizon(batch) ? "compacted" : "replaced";
}
