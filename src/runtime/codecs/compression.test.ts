import assert from "node:assert/strict";
import { createRequire } from "node:module";
import { test } from "node:test";
import { crc32c } from "../../core/base/crc32c.ts";
import { SeededRandom } from "../../core/base/random.ts";
import { type CodecId, CompressionError } from "../../core/ports/index.ts";
import { decompressedBytes, lz4FrameBytes } from "../../core/protocol/records/content-size.ts";
import { NodeCompression } from "./compression.ts";
import { loadDigest } from "./digest.ts";
import { decompressLoneBlock } from "./lz4.ts";
import { isOutOfMemory, requireAddressSpace, requireMemory } from "./out-of-memory.ts";
import { xxHash32 } from "./xx-hash-32.ts";

const CODECS: [string, CodecId][] = [
  ["gzip", 1],
  ["snappy", 2],
  ["lz4", 3],
  ["zstd", 4],
];
const text = new TextEncoder().encode("the same words again and again, ".repeat(10_000));

for (const [name, codec] of CODECS) {
  test(`${name}: decompressing restores the original data`, () => {
    const compression = new NodeCompression();
    const small = compression.compress(codec, text);
    assert.ok(small.length < text.length / 10);
    assert.deepEqual(compression.decompress(codec, small, text.length), text);
    // If a zstd frame does not contain its decompressed size, the size of its last block is
    // estimated.
    const tolerance = codec === 4 ? 131_072 : 0;
    assert.ok(Math.abs(decompressedBytes(codec, small) - text.length) <= tolerance);
    assert.ok(decompressedBytes(codec, small, true) >= text.length - tolerance);
  });

  test(`${name}: oversized and damaged data throw a CompressionError`, () => {
    const compression = new NodeCompression();
    const small = compression.compress(codec, text);
    const isTooLarge = (error: unknown) => error instanceof CompressionError && error.isTooLarge;
    assert.throws(() => compression.decompress(codec, small, text.length - 1), isTooLarge);
    assert.throws(
      () => compression.decompress(codec, small.subarray(0, small.length >> 1), text.length),
      CompressionError,
    );
    assert.throws(() => compression.decompress(codec, new Uint8Array(20).fill(0xa5), text.length), CompressionError);
  });
}

for (const [name, codec] of CODECS.filter(([name]) => name === "gzip" || name === "zstd")) {
  test(`${name}: data of any size is restored, and its last byte counts against the limit`, () => {
    const compression = new NodeCompression();
    for (const size of [1, 16_383, 16_384, 16_385, 100_000, 2 ** 21 - 1, 2 ** 21, 2 ** 21 + 1, 5_000_000]) {
      const plain = Uint8Array.from({ length: size }, (_, at) => at % 251);
      const packed = compression.compress(codec, plain);
      assert.equal(Buffer.compare(compression.decompress(codec, packed, size), plain), 0, `${size} bytes`);
      if (size > 1) assert.throws(() => compression.decompress(codec, packed, size - 1), { isTooLarge: true });
    }
  });
}

test("gzip: the size in a trailer neither passes if it is wrong nor hides an earlier member", () => {
  const compression = new NodeCompression();
  const packed = compression.compress(1, text);
  const lying = Uint8Array.from(packed).fill(0x7f, -4);
  assert.throws(() => compression.decompress(1, lying, 2 ** 31), CompressionError);
  const both = Buffer.concat([packed, compression.compress(1, text.subarray(0, 10))]);
  assert.equal(compression.decompress(1, both, 2 ** 20).length, text.length + 10);
  assert.throws(() => compression.decompress(1, both, text.length), { isTooLarge: true });
});

test("an allocation that is too large throws before it reaches native code", () => {
  requireMemory(100_000_000);
  assert.throws(() => requireMemory(2 ** 47), isOutOfMemory);
  requireAddressSpace(2 ** 30);
  assert.throws(() => requireAddressSpace(2 ** 52), RangeError);
  assert.equal(isOutOfMemory(new Error("unexpected end of file")), false);
});

test("CRC-32C matches the standard check value whether computed in one step or incrementally", () => {
  const digest = loadDigest();
  const check = new TextEncoder().encode("123456789");
  assert.equal(digest.crc32c(check, 0, 9), 0xe3069283);
  const whole = digest.crc32c(text, 0, text.length);
  assert.equal(digest.crc32cUpdate(digest.crc32c(text, 0, 1000), text, 1000, text.length), whole);
  assert.equal(
    digest.crc32cUpdate(digest.crc32c(text, 0, text.length - 10), text, text.length - 10, text.length),
    whole,
  );
});

test("CRC-32C stays the same when the native module takes over in the middle of a checksum", () => {
  const bytes = Uint8Array.from({ length: 3 << 20 }, (_, at) => at % 251);
  const digest = loadDigest();
  let crc = digest.crc32c(bytes, 0, 1000);
  for (let at = 1000; at < bytes.length; at += 100_000)
    crc = digest.crc32cUpdate(crc, bytes, at, Math.min(at + 100_000, bytes.length));
  assert.equal(crc, crc32c(bytes, 0, bytes.length));
  assert.equal(digest.crc32c(bytes, 0, bytes.length), crc);
});

test("lz4: the size of a frame is known before it is decompressed", () => {
  const compression = new NodeCompression();
  const random = new SeededRandom(5);
  for (const length of [0, 1, 14, 65_536, 65_537, 300_000]) {
    // Mix compressible and random parts.
    const bytes = Uint8Array.from({ length }, (_, i) => ((i >> 10) % 3 === 0 ? random.below(256) : i >> 9));
    const frame = compression.compress(3, bytes);
    assert.equal(lz4FrameBytes(frame), length);
    assert.equal(lz4FrameBytes(frame, "estimate"), length);
  }
  assert.throws(() => lz4FrameBytes(compression.compress(3, text).subarray(0, 100)), CompressionError);
});

test("lz4: a frame of one block has the same result as in the native decoder of frames, whatever is damaged", () => {
  const native: typeof import("lz4-napi") = createRequire(import.meta.url)("lz4-napi");
  const random = new SeededRandom(7);
  let decoded = 0;
  for (let round = 0; round < 2000; round++) {
    const lines = Array.from({ length: 1 + random.below(40) }, () => `{"parcel":${random.below(1e6)}}`);
    const frame = native.compressFrameSync(lines.join(), { contentChecksum: round % 2 === 0 });
    frame[5] = (4 + random.below(4)) << 4;
    frame[6] = xxHash32(frame.subarray(4, 6)) >>> 8;
    if (round % 3 > 0) frame[random.below(frame.length)] ^= 1 << random.below(8);
    const output = decompressLoneBlock(frame, native.uncompressSync);
    if (output === null) continue;
    assert.deepEqual(output, native.decompressFrameSync(frame));
    decoded++;
  }
  assert.ok(decoded > 500, String(decoded));
});

test("lz4: a block with too few literals at its end is rejected, even if its last bytes match the content", () => {
  // The block's last bytes are the distance of a match, a token and two literals. The content ends with the same five.
  const ending = [8, 0, 0x20, 1, 2];
  const block = [0x87, 8, 0, 0x20, 1, 2, 9, 9, 9, ...ending];
  const frame = Uint8Array.of(4, 0x22, 0x4d, 0x18, 0x60, 0x40, 0x82, block.length, 0, 0, 0, ...block, 0, 0, 0, 0);
  const compression = new NodeCompression();
  assert.deepEqual([...compression.decompress(3, frame, 100).subarray(-5)], ending);
  assert.throws(() => compression.decompress(3, frame, 100, true), /an lz4 block is invalid/);
});
