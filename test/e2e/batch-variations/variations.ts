import { crc32c } from "../../../src/core/base/crc32c.ts";
import { CODEC_NAMES } from "../../../src/core/protocol/records/compression.ts";
import { type Bytes, bigEndian, Draw, join, varint } from "./draw.ts";
import { gzip, lz4, snappy, zstd } from "./frames.ts";

export interface Variation {
  readonly seed: number;
  readonly codec: string;
  /** The batch's unusual properties; none if an ordinary client could have sent it. */
  readonly quirks: readonly string[];
  readonly batch: Uint8Array;
  /** The topic's `compression.type`. */
  readonly compressionType: (typeof COMPRESSION_TYPES)[number];
}

export const COMPRESSION_TYPES = ["producer", "gzip"] as const;

const COUNT = 10_000;
const TIMESTAMP = 1_700_000_000_000;
const ENCODERS = [(_: Draw, content: Uint8Array): Buffer => join(content), gzip, snappy, lz4, zstd];

/** Returns the same batches in every run. Each has a right CRC, so a broker has to look inside. */
export function variations(): Variation[] {
  return Array.from({ length: COUNT }, (_, seed) => variation(seed));
}

function variation(seed: number): Variation {
  const draw = new Draw(seed);
  const codec = draw.oneOf(0, 1, 2, 3, 3, 4);
  // Only one layer has quirks, so that a rejection for one layer does not hide a mistake in another.
  const layer = codec === 0 ? draw.oneOf("records", "header") : draw.oneOf("records", "frame", "frame", "frame", "end");
  const count = 1 + draw.below(3);
  draw.quirkRate = layer === "records" ? 0.04 / count : 0;
  const records = join(...Array.from({ length: count }, (_, index) => record(draw, index)));
  const content = damage(draw, "records", records);
  draw.quirkRate = layer === "frame" ? 0.06 : 0;
  const frames = ENCODERS[codec](draw, content);
  draw.quirkRate = layer === "end" ? 0.3 : 0;
  const payload = damage(draw, "frames", frames);
  draw.quirkRate = layer === "header" ? 0.12 : 0;
  const batch = batchOf(draw, seed, codec, count, payload);
  const compressionType = layer === "records" && draw.chance(0.25) ? "gzip" : "producer";
  return { seed, codec: CODEC_NAMES[codec], quirks: [...draw.quirks], batch, compressionType };
}

function damage(draw: Draw, layer: string, bytes: Buffer): Buffer {
  if (draw.has(`cut ${layer}`)) return bytes.subarray(0, Math.max(0, bytes.length - 1 - draw.below(12)));
  if (draw.has(`bytes after ${layer}`)) {
    const length = draw.oneOf(1, 2, 3, 4, 5, 8, 9, 12, 16, 20);
    return join(bytes, draw.oneOf(new Uint8Array(length), draw.noise(length), bytes.subarray(0, length)));
  }
  if (draw.has(`flipped bit in ${layer}`)) bytes[draw.below(Math.min(bytes.length, 60))] ^= 1 << draw.below(8);
  return bytes;
}

function record(draw: Draw, index: number): Buffer {
  const number = (value: number | bigint, maxSize = 5): Bytes => {
    const zigzag = value < 0 ? -2n * BigInt(value) - 1n : 2n * BigInt(value);
    if (draw.has("overflowing varint")) return varint(zigzag | (1n << BigInt(7 * maxSize - 1)));
    return varint(zigzag, draw.vary("padded varint", 1, 2, maxSize, maxSize + 1));
  };
  const sized = (name: string, bytes: Bytes | null): Buffer =>
    bytes === null
      ? join(number(draw.vary(`negative ${name} length`, -1, -2, -(2 ** 31))))
      : join(number(bytes.length + draw.vary(`wrong ${name} length`, 0, 1, -1, 2 ** 30)), bytes);
  const headers = Array.from({ length: draw.oneOf(0, 0, 0, 1, 2) }, () =>
    join(
      sized("header key", draw.vary<Bytes | null>("odd header key", [104], null, [], [0xff, 0xc0])),
      sized("header value", draw.oneOf(null, draw.noise(3))),
    ),
  );
  // Zeros continue into the count of headers, so a match can reach the end of the records.
  const zeros = new Uint8Array(draw.chance(0.2) && index === 0 ? 70_000 : 5 + draw.below(300));
  // The first block of lz4 ends among bytes that allow only short matches.
  for (let at = 64_000; at < Math.min(zeros.length, 66_000); at++) zeros[at] = 1 + draw.below(5);
  const body = join(
    [draw.vary("record attributes", 0, 1, 128, 255)],
    number(draw.vary<number | bigint>("timestamp", index, -1 - TIMESTAMP, -2 - TIMESTAMP, 2n ** 62n, -(2n ** 63n)), 10),
    number(draw.vary("offset delta", index, index + 1, -1, 2 ** 31 - 1)),
    sized("key", draw.oneOf(null, draw.noise(0), draw.noise(4))),
    sized("value", draw.oneOf<Bytes | null>(null, draw.noise(20), zeros, zeros)),
    number(headers.length + draw.vary("wrong header count", 0, 1, -1, 2 ** 30)),
    ...headers,
    draw.vary("bytes after headers", [], [0]),
  );
  return join(number(body.length + draw.vary("wrong record length", 0, 1, -1, -body.length)), body);
}

function batchOf(draw: Draw, seed: number, codec: number, count: number, payload: Uint8Array): Buffer {
  const isIdempotent = draw.chance(0.5);
  const flags =
    draw.vary("log append time", 0, 8) |
    draw.vary("transactional", 0, 16) |
    draw.vary("control", 0, 32) |
    draw.vary("delete horizon", 0, 64) |
    draw.vary("unused attribute", 0, 128, 256, 32_768);
  const checked = join(
    bigEndian(2, flags | draw.vary("unknown codec", codec, 5, 7)),
    bigEndian(4, draw.vary("last offset delta", count - 1, count, -1, 2 ** 31 - 1)),
    bigEndian(8, draw.vary("base timestamp", TIMESTAMP, -1, -5, 0, 2 ** 62)),
    bigEndian(8, draw.vary("max timestamp", TIMESTAMP + count - 1, -1, 0, 2 ** 62)),
    bigEndian(8, draw.vary("producer id", isIdempotent ? seed : -1, -2 - seed, 2 ** 40 + seed)),
    bigEndian(2, draw.vary("producer epoch", isIdempotent ? 0 : -1, -1, -2, 5, 32_767)),
    bigEndian(4, draw.vary("sequence", isIdempotent ? 0 : -1, -1, -2, 5, 2 ** 31 - 1)),
    bigEndian(4, draw.vary("record count", count, 0, -1, count + 1)),
    payload,
  );
  return join(
    bigEndian(8, draw.vary("base offset", 0, 1, -1)),
    bigEndian(4, checked.length + 9),
    bigEndian(4, draw.vary("leader epoch", -1, 0, 7, -2)),
    [2],
    bigEndian(4, crc32c(checked, 0, checked.length)),
    checked,
  );
}
