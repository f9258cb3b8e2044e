import { createRequire } from "node:module";
import { type CodecId, type Compression, CompressionError } from "../../core/ports/index.ts";
import {
  decompressedBytes,
  lz4FrameBytes,
  snappyBlockBytes,
  zstdFrameBytes,
} from "../../core/protocol/records/content-size.ts";
import { compressLz4, decompressLoneBlock, decompressLz4 } from "./lz4.ts";
import { checkLz4Framing } from "./lz4-framing.ts";
import { isOutOfMemory, requireMemory } from "./out-of-memory.ts";
import { compressSnappy, decompressSnappy } from "./snappy.ts";
import { zlibOptions } from "./zlib-options.ts";
import { checkZstdFrames } from "./zstd-frames.ts";

/**
 * Types of the native modules. If a module is missing, a plain JavaScript implementation is used.
 */
interface Snappy {
  compressSync(bytes: Uint8Array): Uint8Array;
  uncompressSync(bytes: Uint8Array): Uint8Array | string;
}
interface Lz4 {
  uncompressSync(sizedBlock: Uint8Array): Uint8Array;
  compressFrameSync(bytes: Buffer): Uint8Array;
  decompressFrameSync(bytes: Buffer): Uint8Array;
}
const require = createRequire(import.meta.url);

/**
 * Peak memory needed for decompression, by codec, as a multiple of the output size. The factor can
 * exceed 1, because the data is also held in chunks or in a buffer that grows by doubling.
 */
const WORKING_MEMORY_FACTORS = { 1: 2, 2: 1, 3: 3, 4: 2 } as const;
/**
 * Minimum input size that triggers a memory check, in bytes. Smaller input cannot expand enough to
 * exhaust memory.
 */
const MIN_MEMORY_CHECK_BYTES = 16384;

/** A lazily loaded module: undefined until first use, and null if it is not installed. */
type Lazy<M> = M | null | undefined;

/** Codecs based on native modules, loaded on first use because most brokers need at most one. */
export class NodeCompression implements Compression {
  private snappy: Lazy<Snappy> = undefined;
  private lz4: Lazy<Lz4> = undefined;

  supports(): boolean {
    return true;
  }

  private snappyModule(): Snappy | null {
    if (this.snappy === undefined) this.snappy = loadOptional<Snappy>("snappy");
    return this.snappy;
  }

  private lz4Module(): Lz4 | null {
    if (this.lz4 === undefined) this.lz4 = loadOptional<Lz4>("lz4-napi");
    return this.lz4;
  }

  compress(codec: CodecId, bytes: Uint8Array, level?: number): Uint8Array {
    if (codec === 1)
      return toPlainBytes(process.getBuiltinModule("node:zlib").gzipSync(bytes, level === undefined ? {} : { level }));
    if (codec === 2) return toPlainBytes(this.snappyModule()?.compressSync(bytes) ?? compressSnappy(bytes));
    if (codec === 3 && level !== undefined) return compressLz4(bytes, level);
    if (codec === 3) return toPlainBytes(this.lz4Module()?.compressFrameSync(toBuffer(bytes)) ?? compressLz4(bytes));
    return toPlainBytes(compressZstd(bytes, level));
  }

  decompress(codec: CodecId, bytes: Uint8Array, maxBytes: number, isStrict = false): Uint8Array {
    const stated = declaredSize(codec, bytes, maxBytes);
    if (stated > maxBytes) throw CompressionError.tooLarge(maxBytes);
    let output: Uint8Array;
    try {
      if (bytes.length > MIN_MEMORY_CHECK_BYTES) {
        requireMemory(WORKING_MEMORY_FACTORS[codec] * Math.min(maxBytes, decompressedBytes(codec, bytes, true)));
      }
      output = this.decompressUnchecked(codec, bytes, maxBytes);
    } catch (error) {
      if (error instanceof CompressionError) throw error;
      if ((error as NodeJS.ErrnoException).code === "ERR_BUFFER_TOO_LARGE") throw CompressionError.tooLarge(maxBytes);
      if (isOutOfMemory(error)) throw CompressionError.outOfMemory();
      throw new CompressionError((error as Error).message);
    }
    if (output.length > maxBytes) throw CompressionError.tooLarge(maxBytes);
    if (codec === 3 && isStrict) checkLz4Framing(bytes, output.length);
    // Deno returns what it has decoded of a truncated frame, so stored frames are checked too.
    if (codec === 4) checkZstdFrames(bytes, isStrict);
    return toPlainBytes(output);
  }

  private decompressUnchecked(codec: CodecId, bytes: Uint8Array, maxBytes: number): Uint8Array {
    if (codec === 1) return process.getBuiltinModule("node:zlib").gunzipSync(bytes, zlibOptions(1, bytes, maxBytes));
    if (codec === 2)
      return (
        (this.snappyModule()?.uncompressSync(bytes) as Uint8Array | undefined) ?? decompressSnappy(bytes, maxBytes)
      );
    if (codec === 4) return decompressZstd(bytes, maxBytes);
    const lz4 = this.lz4Module();
    if (lz4 === null) return decompressLz4(bytes, maxBytes);
    return decompressLoneBlock(bytes, lz4.uncompressSync) ?? lz4.decompressFrameSync(toBuffer(bytes));
  }
}

function compressZstd(bytes: Uint8Array, level?: number): Uint8Array {
  const { zstdCompressSync, constants } = process.getBuiltinModule("node:zlib");
  return zstdCompressSync(bytes, level === undefined ? {} : { params: { [constants.ZSTD_c_compressionLevel]: level } });
}

function decompressZstd(bytes: Uint8Array, maxBytes: number): Uint8Array {
  return process.getBuiltinModule("node:zlib").zstdDecompressSync(bytes, zlibOptions(4, bytes, maxBytes));
}

function loadOptional<M>(name: string): M | null {
  try {
    return require(name) as M;
  } catch {
    // The optional dependency is not installed, or does not support this system. `holdfast doctor`
    // reports this.
    return null;
  }
}

/**
 * Returns the decompressed size declared in the headers of a block or frame, without allocating
 * anything. Returns 0 if the size is unknown or cannot exceed `maxBytes`.
 */
function declaredSize(codec: CodecId, b: Uint8Array, maxBytes: number): number {
  if (codec === 2) return snappyBlockBytes(b);
  // The lz4 library has no size limit, but a block can expand to at most 255 times its size.
  if (codec === 3 && b.length * 255 <= maxBytes) return 0;
  if (codec === 3) return lz4FrameBytes(b, "bound") <= maxBytes ? 0 : lz4FrameBytes(b);
  if (codec === 4) return zstdFrameBytes(b);
  return 0;
}

function toBuffer(b: Uint8Array): Buffer {
  return Buffer.from(b.buffer, b.byteOffset, b.byteLength);
}

/** Converts a Buffer to the plain Uint8Array that the core expects. */
function toPlainBytes(b: Uint8Array): Uint8Array {
  return new Uint8Array(b.buffer, b.byteOffset, b.byteLength);
}
