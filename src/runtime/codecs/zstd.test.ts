import assert from "node:assert/strict";
import { test } from "node:test";
import { Zstd } from "@hpcc-js/wasm-zstd";
import { SeededRandom } from "../../core/base/random.js";
import { CompressionError } from "../../core/ports/index.js";
import { decompressInJavaScript, decompressInWebAssembly } from "./zstd-decoders.js";
import { narrowWindows } from "./zstd-frames.js";

const module = await Zstd.load();
const DECODERS = {
  JavaScript: decompressInJavaScript,
  WebAssembly: (bytes: Uint8Array, maxBytes: number) => decompressInWebAssembly(module, bytes, maxBytes),
};
const WINDOW_AT = 5;
const WINDOW_OF_128_MB = 17 << 3;
const SKIPPABLE = Uint8Array.of(0x53, 0x2a, 0x4d, 0x18, 2, 0, 0, 0, 7, 7);
const isTooLarge = (error: unknown) => error instanceof CompressionError && error.isTooLarge;

/** Returns a frame like those of Java's client, without a size and with a large window. */
function streamed(bytes: Uint8Array) {
  module.reset();
  const frame = Buffer.concat([module.compressChunk(bytes), module.compressEnd()]);
  frame[WINDOW_AT] = WINDOW_OF_128_MB;
  return frame;
}

/** Returns random bytes that repeat after 1,000, so that matches reach into earlier blocks. */
function sample(length: number, seed = 1) {
  const random = new SeededRandom(seed);
  return Buffer.alloc(length, Buffer.from(Array.from({ length: 1000 }, () => random.below(256))));
}

for (const [name, decompress] of Object.entries(DECODERS)) {
  test(`the ${name} decoder reads several frames that omit their size, up to the limit`, () => {
    for (const length of [1, 5000, 131_073, 1_200_000]) {
      const parts = [sample(length), sample(300, 2)];
      const frames = Buffer.concat([streamed(parts[0]), SKIPPABLE, streamed(parts[1])]);
      const copy = Buffer.from(frames);
      assert.ok(Buffer.concat(parts).equals(decompress(frames, length + 300) as Uint8Array), `${length} bytes`);
      assert.throws(() => decompress(frames, length + 299), isTooLarge);
      assert.throws(() => decompress(frames.subarray(0, -4), length + 300));
      assert.deepEqual(frames, copy);
    }
  });
}

test("the WebAssembly decoder leaves more than 16 MiB to the other", () => {
  const repeatedByte = (isLast: boolean) => [isLast ? 3 : 2, 0, 0x10, 42];
  const blocks = Array.from({ length: 129 }, (_, at) => repeatedByte(at === 128));
  const frame = Uint8Array.of(0x28, 0xb5, 0x2f, 0xfd, 0, 7 << 3, ...blocks.flat());
  assert.equal(DECODERS.WebAssembly(frame, 2 ** 28), null);
  assert.equal(DECODERS.JavaScript(frame, 2 ** 28).length, 129 * 131_072);
});

test("every frame's window is narrowed to what its blocks can fill", () => {
  const small = streamed(sample(100));
  const frames = Buffer.concat([small, SKIPPABLE, streamed(sample(300_000))]);
  narrowWindows(frames, 2 ** 28);
  const windowOf = (frameAt: number) => 2 ** (10 + (frames[frameAt + WINDOW_AT] >> 3));
  // The frames have one and three blocks.
  assert.deepEqual([windowOf(0), windowOf(small.length + SKIPPABLE.length)], [131_072, 524_288]);
});

test("damaged frames are rejected or decoded alike by both decoders", () => {
  const random = new SeededRandom(7);
  const original = sample(4000);
  const intact = streamed(original);
  for (let i = 0; i < 300; i++) {
    const frame = Buffer.from(intact);
    frame[random.below(i % 2 === 0 ? 24 : frame.length)] = random.below(256);
    let output: Uint8Array | null;
    try {
      output = DECODERS.WebAssembly(frame, 10_000);
    } catch (error) {
      assert.ok(error instanceof CompressionError, `case ${i}: ${error}`);
      continue;
    }
    assert.ok(Buffer.from(output as Uint8Array).equals(DECODERS.JavaScript(frame, 10_000)), `case ${i}`);
  }
  assert.ok(original.equals(DECODERS.WebAssembly(intact, 10_000) as Uint8Array));
});
