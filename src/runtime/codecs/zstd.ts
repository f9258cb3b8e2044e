import type { Zstd as WebAssemblyZstd } from "@hpcc-js/wasm-zstd";
import { type ZlibOptions, zlibOptions } from "./zlib-options.js";
import { decompressInJavaScript, decompressInWebAssembly } from "./zstd-decoders.js";
import { areFramesFinished, rawFrame } from "./zstd-frames.js";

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
  zstdDecompressSync?(bytes: Uint8Array, options: ZlibOptions): Uint8Array;
  constants: { ZSTD_c_compressionLevel?: number };
}

/**
 * Loads the WebAssembly module. A broker process's entry point replaces `load` with its own function,
 * because `import()` fails in code that V8 loaded from a cache.
 */
export const webAssemblyZstd = { load: () => import("@hpcc-js/wasm-zstd") };

/** Returns Node's built-in zstd if available, or else an implementation based on two libraries. */
export function createZstd(): Zstd {
  return builtInZstd() ?? new PortableZstd();
}

function builtInZstd(): Zstd | null {
  const zlib = process.getBuiltinModule("node:zlib") as unknown as ZlibWithZstd;
  const { zstdCompressSync, zstdDecompressSync, constants } = zlib;
  if (zstdCompressSync === undefined || zstdDecompressSync === undefined) return null;
  const levelOf = constants.ZSTD_c_compressionLevel as number;
  return {
    compress: (bytes, level) => zstdCompressSync(bytes, level === undefined ? {} : { params: { [levelOf]: level } }),
    decompress(bytes, maxBytes) {
      const output = zstdDecompressSync(bytes, zlibOptions(4, bytes, maxBytes));
      // Node 22 returns what it has decoded, but consumers would fail at such a batch.
      if (!areFramesFinished(bytes)) throw new Error("unexpected end of file");
      return output;
    },
  };
}

/**
 * A zstd implementation for Node versions that lack one (see docs/decisions/0008). It uses a
 * WebAssembly module, which takes a moment to load, but must work from the very first batch. Until
 * then, it decompresses in plain JavaScript and writes frames of raw blocks, which are valid zstd
 * but uncompressed.
 */
export class PortableZstd implements Zstd {
  private module: WebAssemblyZstd | null = null;
  private loading: Promise<void> | null = null;

  /** Resolves when the WebAssembly module is loaded. */
  prepare(): Promise<void> {
    this.loading ??= webAssemblyZstd
      .load()
      .then((library) => library.Zstd.load())
      .then((module) => {
        this.module = module;
      });
    return this.loading;
  }

  compress(bytes: Uint8Array, level?: number): Uint8Array {
    if (this.module !== null) return this.module.compress(bytes, level);
    void this.prepare();
    return rawFrame(bytes);
  }

  decompress(bytes: Uint8Array, maxBytes: number): Uint8Array {
    // If the module cannot be loaded, as under `ulimit -v`, plain JavaScript does all the work.
    if (this.loading === null) this.prepare().catch(() => undefined);
    const output = this.module === null ? null : decompressInWebAssembly(this.module, bytes, maxBytes);
    return output ?? decompressInJavaScript(bytes, maxBytes);
  }
}
