import { BATCH_HEADER_BYTES, batchBytes, codecOf, magic, recordCount } from "./batch.ts";
import { decompressedBytes } from "./content-size.ts";

/**
 * Limits on the work done in one turn of the event loop: bytes, records, and decompressed bytes per
 * codec. The limits for snappy and lz4 are higher, because these codecs are fast.
 */
const TURN_BYTES = 16777216;
const TURN_RECORDS = 100_000;
const TURN_DECOMPRESSED_BYTES: readonly number[] = [0, 2097152, 8388608, 8388608, 2097152];

/**
 * Estimates the work needed to read the records in the batch at `at`, without decompressing them. A
 * result of 1 is the maximum for one turn of the event loop. If `isUpperBound` is true, the result
 * is an upper bound, which is faster to compute for lz4.
 */
export function estimateBatchLoad(bytes: Uint8Array, at: number, isUpperBound = false): number {
  if (bytes.length - at < BATCH_HEADER_BYTES || magic(bytes, at) !== 2) return 0;
  const end = Math.min(bytes.length, at + batchBytes(bytes, at));
  const load = Math.max((end - at) / TURN_BYTES, recordCount(bytes, at) / TURN_RECORDS);
  const codec = codecOf(bytes, at);
  if (codec === 0 || codec >= TURN_DECOMPRESSED_BYTES.length || end <= at + BATCH_HEADER_BYTES) return load;
  const decompressedSize = decompressedBytes(codec, bytes.subarray(at + BATCH_HEADER_BYTES, end), isUpperBound);
  return Math.max(load, decompressedSize / TURN_DECOMPRESSED_BYTES[codec]);
}
