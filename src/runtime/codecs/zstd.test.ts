import assert from "node:assert/strict";
import { test } from "node:test";
import { constants, zstdCompressSync } from "node:zlib";
import { SeededRandom } from "../../core/base/random.ts";
import { CompressionError } from "../../core/ports/index.ts";
import { NodeCompression } from "./compression.ts";
import { checkZstdFrames } from "./zstd-frames.ts";

const ZSTD = 4;
const SKIPPABLE = Uint8Array.of(0x53, 0x2a, 0x4d, 0x18, 2, 0, 0, 0, 7, 7);
const compression = new NodeCompression();
const isTooLarge = (error: unknown): boolean => error instanceof CompressionError && error.isTooLarge;

/** Returns a frame that omits its size, like those of Java's client. */
function streamed(bytes: Uint8Array): Buffer {
  return zstdCompressSync(bytes, { params: { [constants.ZSTD_c_contentSizeFlag]: 0 } });
}

/** Returns random bytes that repeat after 1,000, so that matches reach into earlier blocks. */
function sample(length: number, seed = 1): Buffer {
  const random = new SeededRandom(seed);
  return Buffer.alloc(length, Buffer.from(Array.from({ length: 1000 }, () => random.below(256))));
}

test("several frames that omit their size are decompressed, up to the limit", () => {
  for (const length of [1, 5000, 131_073, 1_200_000]) {
    const parts = [sample(length), sample(300, 2)];
    const frames = Buffer.concat([streamed(parts[0]), SKIPPABLE, streamed(parts[1])]);
    assert.ok(Buffer.concat(parts).equals(compression.decompress(ZSTD, frames, length + 300)), `${length} bytes`);
    assert.throws(() => compression.decompress(ZSTD, frames, length + 299), isTooLarge);
    assert.throws(() => compression.decompress(ZSTD, frames.subarray(0, -4), length + 300), CompressionError);
  }
});

test("a frame that is cut off anywhere is recognized as unfinished", () => {
  const frame = streamed(sample(300_000));
  checkZstdFrames(frame, false);
  for (let length = 0; length < frame.length; length++)
    assert.throws(() => checkZstdFrames(frame.subarray(0, length), false), CompressionError, `${length} bytes`);
});
