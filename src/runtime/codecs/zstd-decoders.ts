// The two zstd decoders for Node versions that lack one (see docs/decisions/0008).
import { createRequire } from "node:module";
import type { Zstd as WebAssemblyZstd } from "@hpcc-js/wasm-zstd";
import { CompressionError } from "../../core/ports/index.js";
import { narrowWindows } from "./zstd-frames.js";

const require = createRequire(import.meta.url);

/** Decompresses frames with fzstd. Throws CompressionError if the result exceeds `maxBytes`. */
export function decompressInJavaScript(bytes: Uint8Array, maxBytes: number): Uint8Array {
  const { Decompress } = require("fzstd") as typeof import("fzstd");
  const pieces: Uint8Array[] = [];
  let total = 0;
  const stream = new Decompress((piece) => {
    total += piece.length;
    if (total > maxBytes) throw CompressionError.tooLarge(maxBytes);
    pieces.push(piece);
  });
  // The library keeps and modifies its input. It also allocates each frame's window and moves it
  // after every block, and Java's client declares 2 MB for any batch.
  const frames = new Uint8Array(bytes);
  narrowWindows(frames, maxBytes);
  stream.push(frames, true);
  if (pieces.length === 1) return pieces[0];
  const joined = Buffer.concat(pieces, total);
  return new Uint8Array(joined.buffer, joined.byteOffset, total);
}

/**
 * The functions below the library's class. Its own `decompress` takes no limit, and fails for frames
 * that omit their size, as Java's do.
 */
interface Bindings {
  readonly _mainModule: { readonly _module: { readonly HEAPU8: Uint8Array } };
  readonly _zstdClass: {
    malloc(bytes: number): number;
    free(pointer: number): void;
    decompress(output: number, capacity: number, input: number, length: number): number;
    isError(result: number): number;
    getErrorName(result: number): string;
  };
}

/** Output sizes to try in turn. The last is small, because the module's memory never shrinks. */
const CAPACITIES = [2 ** 20, 2 ** 24];
const OUTPUT_FULL = "Destination buffer is too small";

/**
 * Decompresses frames with the WebAssembly module. Returns null if they are too large for it. Throws
 * CompressionError if they are corrupt, or if the result exceeds `maxBytes`.
 */
export function decompressInWebAssembly(
  module: WebAssemblyZstd,
  bytes: Uint8Array,
  maxBytes: number,
): Uint8Array | null {
  const { _mainModule: main, _zstdClass: zstd } = module as unknown as Bindings;
  for (const limit of CAPACITIES) {
    if (bytes.length > limit) continue;
    const capacity = Math.min(limit, maxBytes);
    const input = zstd.malloc(bytes.length + capacity);
    if (input === 0) return null;
    const output = input + bytes.length;
    try {
      main._module.HEAPU8.set(bytes, input);
      const result = zstd.decompress(output, capacity, input, bytes.length);
      if (!zstd.isError(result)) return main._module.HEAPU8.slice(output, output + result);
      const problem = zstd.getErrorName(result);
      if (problem !== OUTPUT_FULL) throw new CompressionError(problem);
      if (capacity === maxBytes) throw CompressionError.tooLarge(maxBytes);
    } finally {
      zstd.free(input);
    }
  }
  return null;
}
