import { createRequire } from "node:module";
import * as zlib from "node:zlib";
import { CompressionError } from "../../core/ports/index.js";

export interface Zstd {
  compress(bytes: Uint8Array, level?: number): Uint8Array;
  /** Decompresses a frame. Throws CompressionError if the result is larger than `maxBytes`. */
  decompress(bytes: Uint8Array, maxBytes: number): Uint8Array;
}

/**
 * The zstd functions of node:zlib. They exist in Node 22.15 and later, but are missing from Node
 * 20's types.
 */
interface ZlibWithZstd {
  zstdCompressSync?(bytes: Uint8Array, options?: { params?: Record<number, number> }): Uint8Array;
  zstdDecompressSync?(bytes: Uint8Array, options: { maxOutputLength: number }): Uint8Array;
  constants: { ZSTD_c_compressionLevel?: number };
}

const require = createRequire(import.meta.url);

/**
 * Loads the compressor. A broker process's entry point replaces `load` with its own function,
 * because `import()` fails in code that V8 loaded from a cache.
 */
export const webAssemblyZstd = { load: () => import("@hpcc-js/wasm-zstd") };

/** Returns Node's built-in zstd if available, or else an implementation based on two libraries. */
export function createZstd(): Zstd {
  return builtInZstd() ?? new PortableZstd();
}

function builtInZstd(): Zstd | null {
  const { zstdCompressSync, zstdDecompressSync, constants } = zlib as unknown as ZlibWithZstd;
  if (zstdCompressSync === undefined || zstdDecompressSync === undefined) return null;
  const levelOf = constants.ZSTD_c_compressionLevel as number;
  return {
    compress: (bytes, level) => zstdCompressSync(bytes, level === undefined ? {} : { params: { [levelOf]: level } }),
    decompress: (bytes, maxBytes) => zstdDecompressSync(bytes, { maxOutputLength: Math.max(1, maxBytes) }),
  };
}

/**
 * A zstd implementation for Node versions that lack one (see docs/decisions/0008). It must work
 * synchronously from the very first batch, so it decompresses in plain JavaScript. It compresses
 * with a WebAssembly module, which takes a moment to load. Until then, it writes frames of raw
 * blocks, which are valid zstd but uncompressed.
 */
export class PortableZstd implements Zstd {
  private writer: ((bytes: Uint8Array, level?: number) => Uint8Array) | null = null;
  private loading: Promise<void> | null = null;

  /** Resolves when the compressor is loaded. */
  prepare(): Promise<void> {
    this.loading ??= webAssemblyZstd
      .load()
      .then(({ Zstd: WebAssemblyZstd }) => WebAssemblyZstd.load())
      .then((zstd) => {
        this.writer = (bytes, level) => zstd.compress(bytes, level);
      });
    return this.loading;
  }

  compress(bytes: Uint8Array, level?: number): Uint8Array {
    if (this.writer !== null) return this.writer(bytes, level);
    void this.prepare();
    return rawFrame(bytes);
  }

  decompress(bytes: Uint8Array, maxBytes: number): Uint8Array {
    const { Decompress } = require("fzstd") as typeof import("fzstd");
    const pieces: Uint8Array[] = [];
    let total = 0;
    const stream = new Decompress((piece) => {
      total += piece.length;
      if (total > maxBytes) throw CompressionError.tooLarge(maxBytes);
      pieces.push(piece);
    });
    // The library keeps and modifies its input.
    stream.push(bytes.slice(), true);
    if (pieces.length === 1) return pieces[0];
    const output = new Uint8Array(total);
    let at = 0;
    for (const piece of pieces) {
      output.set(piece, at);
      at += piece.length;
    }
    return output;
  }
}

const MAX_BLOCK_BYTES = 131072;
const FRAME_HEADER_BYTES = 9;
const BLOCK_HEADER_BYTES = 3;
/** Frame header descriptor: a single segment, whose size follows in four bytes. */
const DESCRIPTOR = 0xa0;

/** Returns a frame of uncompressed blocks (RFC 8878, 3.1.1). */
function rawFrame(bytes: Uint8Array): Uint8Array {
  const blocks = Math.max(1, Math.ceil(bytes.length / MAX_BLOCK_BYTES));
  const frame = new Uint8Array(FRAME_HEADER_BYTES + blocks * BLOCK_HEADER_BYTES + bytes.length);
  const view = new DataView(frame.buffer);
  view.setUint32(0, 0xfd2fb528, true);
  frame[4] = DESCRIPTOR;
  view.setUint32(5, bytes.length, true);
  let to = FRAME_HEADER_BYTES;
  for (let i = 0; i < blocks; i++) {
    const from = i * MAX_BLOCK_BYTES;
    const size = Math.min(MAX_BLOCK_BYTES, bytes.length - from);
    const header = (size << 3) | (i === blocks - 1 ? 1 : 0);
    frame[to] = header;
    frame[to + 1] = header >> 8;
    frame[to + 2] = header >> 16;
    frame.set(bytes.subarray(from, from + size), to + BLOCK_HEADER_BYTES);
    to += BLOCK_HEADER_BYTES + size;
  }
  return frame;
}
