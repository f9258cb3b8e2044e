import { createRequire } from "node:module";
import { crc32c, crc32cUpdate } from "../../core/base/crc32c.js";
import type { Digest } from "../../core/ports/index.js";

interface NativeCrc32 {
  crc32c(bytes: Uint8Array, initial?: number): number;
}

/** Size in bytes below which calling native code costs more than it saves. */
const NATIVE_FROM_BYTES = 64;

/**
 * Returns the CRC-32C functions. They use the native module if it is installed, and a table-based
 * JavaScript implementation otherwise.
 */
export function loadDigest(): Digest {
  let native: NativeCrc32;
  try {
    native = createRequire(import.meta.url)("@node-rs/crc32") as NativeCrc32;
  } catch {
    // The optional dependency is not installed, or does not support this system. `holdfast doctor`
    // reports this.
    return { crc32c, crc32cUpdate };
  }
  return {
    crc32c: (bytes, start, end) =>
      end - start < NATIVE_FROM_BYTES ? crc32c(bytes, start, end) : native.crc32c(bytes.subarray(start, end)),
    crc32cUpdate: (crc, bytes, start, end) =>
      end - start < NATIVE_FROM_BYTES
        ? crc32cUpdate(crc, bytes, start, end)
        : native.crc32c(bytes.subarray(start, end), crc),
  };
}
