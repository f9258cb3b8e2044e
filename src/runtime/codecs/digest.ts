import { createRequire } from "node:module";
import { crc32c, crc32cUpdate } from "../../core/base/crc32c.ts";
import type { Digest } from "../../core/ports/index.ts";

interface NativeCrc32 {
  crc32c(bytes: Uint8Array, initial?: number): number;
}

/** Size in bytes below which calling native code costs more than it saves. */
const NATIVE_FROM_BYTES = 64;

/** Bytes that the JavaScript implementation checks in about the time that loading native code takes. */
const LOAD_AFTER_BYTES = 1 << 20;

/**
 * Returns the CRC-32C functions. They begin with a table-based JavaScript implementation, so that a
 * start does not wait for the native module, and switch to that module if it is installed. Node's own
 * `zlib.crc32c` is not used, because it is slower from 16 KiB on, and Bun and Deno lack it.
 */
export function loadDigest(): Digest {
  let native: NativeCrc32 | null = null;
  let checkedBytes = 0;
  let loadAtBytes = LOAD_AFTER_BYTES;
  const nativeFor = (bytes: number): NativeCrc32 | null => {
    if (bytes < NATIVE_FROM_BYTES) return null;
    if (native !== null) return native;
    checkedBytes += bytes;
    if (checkedBytes < loadAtBytes) return null;
    // Loading also fails while the process has no free file descriptor, so try again later.
    loadAtBytes = checkedBytes * 16;
    native = loadNative();
    return native;
  };
  return {
    crc32c: (bytes, start, end) =>
      nativeFor(end - start)?.crc32c(bytes.subarray(start, end)) ?? crc32c(bytes, start, end),
    crc32cUpdate: (crc, bytes, start, end) =>
      nativeFor(end - start)?.crc32c(bytes.subarray(start, end), crc) ?? crc32cUpdate(crc, bytes, start, end),
  };
}

function loadNative(): NativeCrc32 | null {
  try {
    return createRequire(import.meta.url)("@node-rs/crc32") as NativeCrc32;
  } catch {
    // The optional dependency is not installed, or does not support this system. `holdfast doctor`
    // reports this.
    return null;
  }
}
