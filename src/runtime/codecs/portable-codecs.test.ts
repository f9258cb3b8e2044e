import assert from "node:assert/strict";
import { test } from "node:test";
import { compressFrameSync, decompressFrameSync } from "lz4-napi";
import { compressSync, uncompressSync } from "snappy";
import { SeededRandom } from "../../core/base/random.ts";
import { CompressionError } from "../../core/ports/index.ts";
import { compressLz4, decompressLz4 } from "./lz4.ts";
import { compressSnappy, decompressSnappy } from "./snappy.ts";
import { xxHash32 } from "./xx-hash-32.ts";

interface Codec {
  readonly name: string;
  readonly compress: (bytes: Uint8Array) => Uint8Array;
  readonly decompress: (bytes: Uint8Array, maxBytes: number) => Uint8Array;
  readonly nativeCompress: (bytes: Buffer) => Uint8Array;
  readonly nativeDecompress: (bytes: Buffer) => Uint8Array;
}

const CODECS: Codec[] = [
  {
    name: "snappy",
    compress: compressSnappy,
    decompress: decompressSnappy,
    nativeCompress: (bytes) => compressSync(bytes),
    nativeDecompress: (bytes) => uncompressSync(bytes) as Uint8Array,
  },
  {
    name: "lz4",
    compress: compressLz4,
    decompress: decompressLz4,
    nativeCompress: compressFrameSync,
    nativeDecompress: decompressFrameSync,
  },
];
const SEEDS = 150;

/**
 * Returns random data up to several blocks long: noise, long runs, near and far repetitions, or a
 * mix.
 */
function sample(random: SeededRandom): Buffer {
  const length = random.below(2) === 0 ? random.below(40) : random.below(200_000);
  const bytes = Buffer.alloc(length);
  for (let at = 0; at < length;) {
    const count = Math.min(length - at, 1 + random.below(random.below(3) === 0 ? 5000 : 80));
    const kind = random.below(3);
    if (kind === 0) bytes.fill(random.below(256), at, at + count);
    else if (kind === 1 && at > 0) bytes.copy(bytes, at, random.below(at), Math.min(at, length - count) + count);
    else for (let i = at; i < at + count; i++) bytes[i] = random.below(256);
    at += count;
  }
  return bytes;
}

for (const { name, compress, decompress, nativeCompress, nativeDecompress } of CODECS) {
  test(`${name} in JavaScript is compatible with the native module and compresses repeated words`, () => {
    for (let seed = 0; seed < SEEDS; seed++) {
      const bytes = sample(new SeededRandom(seed));
      const why = `seed ${seed}, ${bytes.length} bytes`;
      assert.ok(bytes.equals(decompress(nativeCompress(bytes), bytes.length)), `reading: ${why}`);
      assert.ok(bytes.equals(nativeDecompress(Buffer.from(compress(bytes)))), `writing: ${why}`);
    }
    const words = Buffer.from("the same words again and again, ".repeat(10_000));
    assert.ok(compress(words).length < words.length / 15);
  });

  test(`${name} in JavaScript handles damaged, truncated and oversized data without exceeding the size limit`, () => {
    for (let seed = 0; seed < SEEDS; seed++) {
      const random = new SeededRandom(seed);
      const bytes = sample(random);
      const small = Buffer.from(nativeCompress(bytes));
      if (bytes.length > 0) assert.throws(() => decompress(small, bytes.length - 1), CompressionError);
      assert.throws(() => decompress(small.subarray(0, random.below(small.length)), bytes.length), CompressionError);
      for (let i = 0; i < 1 + random.below(4); i++) small[random.below(small.length)] = random.below(256);
      try {
        assert.ok(decompress(small, 1_000_000).length <= 1_000_000);
      } catch (error) {
        assert.ok(error instanceof CompressionError, `seed ${seed}: ${error}`);
      }
    }
  });
}

test("lz4 in JavaScript reads frames with sizes and checksums, and detects damage", () => {
  const content = Buffer.from("hello, hello, hello");
  const frame = Buffer.alloc(64);
  frame.writeUInt32LE(0x184d2204, 0);
  frame[4] = 0x40 | 0x20 | 0x10 | 0x08 | 0x04;
  frame[5] = 0x40;
  frame.writeUInt32LE(content.length, 6);
  frame[14] = xxHash32(frame.subarray(4, 14)) >>> 8;
  frame.writeUInt32LE(0x80000000 + content.length, 15);
  content.copy(frame, 19);
  let at = 19 + content.length;
  at = frame.writeUInt32LE(xxHash32(content), at);
  at = frame.writeUInt32LE(0, at);
  at = frame.writeUInt32LE(xxHash32(content), at);
  const whole = frame.subarray(0, at);
  assert.ok(content.equals(decompressLz4(whole, 100)));
  assert.ok(content.equals(decompressFrameSync(whole)));
  for (const changed of [7, 20, 38, at - 1]) {
    const damaged = Buffer.from(whole);
    damaged[changed] ^= 1;
    assert.throws(() => decompressLz4(damaged, 100), CompressionError, `byte ${changed}`);
  }
});

test("higher lz4 levels compress better, and the native module reads the result", () => {
  for (let seed = 0; seed < SEEDS; seed++) {
    const bytes = sample(new SeededRandom(seed));
    const level = 1 + (seed % 17);
    assert.ok(bytes.equals(decompressFrameSync(Buffer.from(compressLz4(bytes, level)))), `seed ${seed}`);
  }
  const random = new SeededRandom(1);
  const words = Array.from({ length: 300 }, () => random.next().toString(36));
  const bytes = Buffer.from(Array.from({ length: 30_000 }, () => words[random.below(words.length)]).join(" "));
  const sizes = [undefined, 1, 4, 12].map((level) => compressLz4(bytes, level).length);
  for (let i = 1; i < sizes.length; i++) assert.ok(sizes[i] < sizes[i - 1], sizes.join(" "));
});
