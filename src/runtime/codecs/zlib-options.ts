import type { CodecId } from "../../core/ports/index.ts";
import { decompressedBytes } from "../../core/protocol/records/content-size.ts";

export interface ZlibOptions {
  readonly maxOutputLength: number;
  readonly chunkSize: number;
}

/** Node's default. */
const MIN_CHUNK_BYTES = 16 * 1024;
/** Limits what is allocated for a size that the input merely claims. */
const MAX_CHUNK_BYTES = 2 * 1024 * 1024;

/**
 * Returns the options with which node:zlib decompresses `bytes` into a single buffer. Otherwise it fills many small ones
 * and joins them, which takes about twice as long. A wrong size in the input only costs that time.
 */
export function zlibOptions(codec: CodecId, bytes: Uint8Array, maxBytes: number): ZlibOptions {
  // Node allocates the next buffer as soon as one is full.
  const wantedBytes = Math.min(decompressedBytes(codec, bytes) + 1, MAX_CHUNK_BYTES);
  return { maxOutputLength: Math.max(1, maxBytes), chunkSize: Math.max(MIN_CHUNK_BYTES, wantedBytes) };
}
