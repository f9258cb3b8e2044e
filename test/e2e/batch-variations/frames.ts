// Encoders of our own, because a library cannot write invalid frames, and its output changes with its version.

import { crc32 } from "node:zlib";
import { xxHash32 } from "../../../src/runtime/codecs/xx-hash-32.ts";
import { type Bytes, bigEndian, type Draw, firstRun, join, littleEndian, piecesOf, varint } from "./draw.ts";

export function gzip(draw: Draw, content: Uint8Array): Buffer {
  const members = draw.split(content, draw.vary("several members", 1, 2, 3));
  if (draw.has("empty member")) members.splice(draw.below(members.length + 1), 0, new Uint8Array(0));
  return join(
    ...members.map((each) => join(gzipMember(draw, each), draw.vary("padded member", [], [0], [0, 0, 0, 0]))),
  );
}

function gzipMember(draw: Draw, content: Uint8Array): Buffer {
  const flags = draw.vary("optional fields", 0, 1, 2, 4, 8, 16, 31) | draw.vary("reserved bit", 0, 32, 64, 128);
  const header = join(
    [0x1f, 0x8b, draw.vary("method", 8, 0, 7), flags, ...draw.noise(6)],
    flags & 4 ? [3, 0, 1, 2, 3] : [],
    flags & 8 ? [65, 0] : [],
    flags & 16 ? [66, 0] : [],
  );
  const pieces = [...piecesOf(content, 65_535), new Uint8Array(0)];
  const blocks = pieces.map((each) =>
    join([each.length === 0 ? 1 : 0], littleEndian(2, each.length), littleEndian(2, ~each.length), each),
  );
  if (draw.has("zlib header")) return join([0x78, 0x9c], ...blocks, bigEndian(4, adler32(content)));
  if (draw.has("no header")) return join(...blocks);
  return join(
    header,
    flags & 2 ? littleEndian(2, crc32(header) + draw.vary("wrong header checksum", 0, 1)) : [],
    ...blocks,
    littleEndian(4, crc32(content) + draw.vary("wrong content checksum", 0, 1)),
    littleEndian(4, content.length + draw.vary("wrong content size", 0, 1, -1)),
  );
}

function adler32(content: Uint8Array): number {
  const [low, high] = content.reduce(([a, b], byte) => [(a + byte) % 65_521, (a + b + byte) % 65_521], [1, 0]);
  return high * 65_536 + low;
}

export function snappy(draw: Draw, content: Uint8Array): Buffer {
  if (draw.chance(0.3)) return snappyBlock(draw, content);
  const streams = draw.split(content, draw.vary("several streams", 1, 2, 3));
  if (draw.has("empty stream")) streams.splice(draw.below(streams.length + 1), 0, new Uint8Array(0));
  return join(...streams.map((each) => snappyStream(draw, each)));
}

function snappyStream(draw: Draw, content: Uint8Array): Buffer {
  const pieces = content.length === 0 ? [] : draw.split(content, 1 + draw.below(3));
  if (draw.has("empty block")) pieces.splice(draw.below(pieces.length + 1), 0, new Uint8Array(0));
  const blocks = pieces.map((each) => snappyBlock(draw, each));
  if (draw.has("block without bytes")) blocks.splice(draw.below(blocks.length + 1), 0, join());
  return join(
    [0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, draw.vary("magic", 0x59, 0x58), 0],
    bigEndian(4, draw.vary("version", 1, 0, 2, -1, 1 << 24)),
    bigEndian(4, draw.vary("compatible version", 1, 0, 2, -1, 1 << 24)),
    ...blocks.map((each) => join(bigEndian(4, each.length + draw.vary("wrong block size", 0, 1, -1)), each)),
  );
}

function snappyBlock(draw: Draw, content: Uint8Array): Buffer {
  const literal = (bytes: Uint8Array): Bytes => {
    if (bytes.length === 0) return [];
    const size = draw.vary("wide literal length", bytes.length > 60 ? 3 : 0, 3, 4);
    if (size === 0) return join([(bytes.length - 1) << 2], bytes);
    return join([(59 + size) << 2], littleEndian(size, bytes.length - 1), bytes);
  };
  const stated = Math.max(0, content.length + draw.vary("wrong content size", 0, 1, -1));
  const length = varint(BigInt(stated), draw.vary("padded content size", 1, 4, 5, 6));
  const run = firstRun(content);
  if (run === null) return join(length, literal(content));
  const count = Math.min(64, run[1] - run[0] - 1);
  const distance = draw.vary("wrong distance", 1, 0, run[0] + 2);
  const kind = draw.oneOf(2, 3);
  const copy = join([((count - 1) << 2) | kind], littleEndian(2 * kind - 2, distance));
  return join(length, literal(content.subarray(0, run[0] + 1)), copy, literal(content.subarray(run[0] + 1 + count)));
}

export function lz4(draw: Draw, content: Uint8Array): Buffer {
  if (draw.has("legacy frame")) {
    const block = lz4Block(draw, content);
    return join(littleEndian(4, 0x184c2102), littleEndian(4, block.length), block);
  }
  return framesOf(draw, content, lz4Frame);
}

function lz4Frame(draw: Draw, content: Uint8Array): Buffer {
  const flags =
    draw.vary("version", 0x40, 0, 0x80, 0xc0) |
    draw.vary("linked blocks", 0x20, 0) |
    draw.oneOf(0, 0, 0, 4, 4, 8, 12, 16, 28) |
    draw.vary("reserved bit", 0, 2) |
    draw.vary("dictionary", 0, 1);
  const sizeCode = draw.vary("block size code", draw.oneOf(4, 4, 4, 5, 6, 7), 0, 3);
  const descriptor = join(
    [flags, (sizeCode << 4) | draw.vary("reserved bit", 0, 1, 8, 128)],
    flags & 8 ? littleEndian(8, content.length + draw.vary("wrong content size", 0, 1, -content.length)) : [],
    flags & 1 ? littleEndian(4, draw.below(2)) : [],
  );
  const magic = littleEndian(4, 0x184d2204);
  // Clients before Kafka 0.10 included the magic number in the checksum.
  const checksum = xxHash32(draw.has("old header checksum") ? join(magic, descriptor) : descriptor) >>> 8;
  const maxBytes = draw.vary("large block", 65_536, 65_537, 70_000);
  const pieces = draw.split(content, draw.oneOf(1, 1, 2, 3)).flatMap((each) => piecesOf(each, maxBytes));
  if (draw.has("empty block")) pieces.splice(draw.below(pieces.length + 1), 0, new Uint8Array(0));
  const blocks = pieces.map((each) => {
    const packed = lz4Block(draw, each);
    const isStored = draw.chance(0.2) || (packed.length > 65_536 && !draw.has("large block"));
    const block = isStored ? each : packed;
    if (each.length === 0 && !isStored) draw.quirks.add("empty compressed block");
    return join(
      littleEndian(4, block.length + (isStored ? 2 ** 31 : 0)),
      block,
      flags & 16 ? littleEndian(4, xxHash32(block) + draw.vary("wrong block checksum", 0, 1)) : [],
    );
  });
  const start = join(magic, descriptor, [checksum & 255], ...blocks);
  if (draw.has("no end mark")) return start;
  return join(
    start,
    littleEndian(4, draw.vary("stored end mark", 0, 2 ** 31)),
    flags & 4 && !draw.has("no content checksum")
      ? littleEndian(4, xxHash32(content) + draw.vary("wrong content checksum", 0, 1))
      : [],
  );
}

function lz4Block(draw: Draw, content: Uint8Array): Buffer {
  const extension = (length: number): number[] =>
    length < 15 ? [] : [...new Array(Math.floor((length - 15) / 255)).fill(255), (length - 15) % 255];
  const sequence = (literals: Uint8Array, more: number): Buffer =>
    join([(Math.min(15, literals.length) << 4) | Math.min(15, more)], extension(literals.length), literals);
  const match = (from: number, at: number, end: number, distance: number): Buffer =>
    join(sequence(content.subarray(from, at), end - at - 4), littleEndian(2, distance), extension(end - at - 4));
  const run = firstRun(content);
  if (run === null) return sequence(content, 0);
  // A block must end with five literals, and its last match must begin at least twelve bytes before its end.
  const at = run[0] + 1;
  const end = Math.min(run[1], content.length - draw.vary("late match", 5, 0, 1, 2, 3, 4));
  if (end - at < 4 || (at > content.length - 12 && !draw.has("late match"))) return sequence(content, 0);
  const distance = draw.vary("wrong distance", 1, 0, at + 1);
  const first = match(0, at, end, distance);
  if (end === content.length && draw.chance(0.5)) return first;
  const lastAt = content.length - 9;
  const earlier = join(content).lastIndexOf(content.subarray(lastAt, lastAt + 4), lastAt - 1);
  if (lastAt >= end && earlier >= end && draw.chance(0.3)) {
    draw.quirks.add("late match");
    return join(first, match(end, lastAt, lastAt + 4, lastAt - earlier), sequence(content.subarray(lastAt + 4), 0));
  }
  return join(first, sequence(content.subarray(end), draw.vary("match length in last token", 0, 1, 15)));
}

export function zstd(draw: Draw, content: Uint8Array): Buffer {
  return framesOf(draw, content, zstdFrame);
}

function zstdFrame(draw: Draw, content: Uint8Array): Buffer {
  const sizeBytes = draw.oneOf(0, 0, 4, 8);
  const isSingleSegment = sizeBytes > 0 && draw.chance(0.5);
  const dictionaryKind = draw.vary("dictionary", 0, 1, 2);
  const flags =
    (sizeBytes === 0 ? 0 : Math.log2(sizeBytes) << 6) |
    (isSingleSegment ? 32 : 0) |
    draw.vary("unused bit", 0, 16) |
    draw.vary("reserved bit", 0, 8) |
    draw.vary("wrong content checksum", 0, 4) |
    dictionaryKind;
  const usualWindow = draw.vary("small window", draw.oneOf(7, 11, 13) << 3, 0, 3 << 3);
  const window = draw.vary("large window", usualWindow, 17 << 3, (17 << 3) + 1, 18 << 3, 21 << 3, 255);
  const blocks = draw.split(content, draw.oneOf(1, 2, 3)).flatMap((each): [number, number, Bytes][] => {
    const run = firstRun(each);
    if (run === null || run[0] === 0 || run[1] === each.length) return [[0, each.length, each]];
    return [
      [0, run[0], each.subarray(0, run[0])],
      [1, run[1] - run[0], [each[run[0]]]],
      [0, each.length - run[1], each.subarray(run[1])],
    ];
  });
  if (draw.has("empty block"))
    blocks.splice(
      draw.below(blocks.length + 1),
      0,
      draw.oneOf<[number, number, Bytes]>([0, 0, []], [1, 0, [7]], [2, 0, []], [2, 2, [0, 0]], [3, 0, []]),
    );
  if (blocks.some(([kind]) => kind === 2)) draw.quirks.add("empty compressed block");
  const last = draw.vary("no last block", blocks.length - 1, -1);
  return join(
    littleEndian(4, draw.vary("magic", 0xfd2fb528, 0xfd2fb527, 0xfd2fb529)),
    isSingleSegment ? [flags] : [flags, window],
    dictionaryKind === 0 ? [] : littleEndian(dictionaryKind, draw.below(2)),
    sizeBytes === 0 ? [] : littleEndian(sizeBytes, content.length + draw.vary("wrong content size", 0, 1, -1)),
    ...blocks.map(([kind, size, bytes], i) => join(littleEndian(3, size * 8 + kind * 2 + Number(i === last)), bytes)),
    flags & 4 ? draw.noise(draw.oneOf(0, 4)) : [],
  );
}

/** Returns frames of lz4 or zstd, which have the same skippable frames. */
function framesOf(draw: Draw, content: Uint8Array, frame: (draw: Draw, content: Uint8Array) => Buffer): Buffer {
  const frames = draw.split(content, draw.vary("several frames", 1, 2, 3)).map((each) => frame(draw, each));
  const insert = (extra: Buffer): unknown => frames.splice(draw.below(frames.length + 1), 0, extra);
  if (draw.has("empty frame")) insert(frame(draw, new Uint8Array(0)));
  if (draw.has("skippable frame")) {
    const size = draw.oneOf(0, 1, 20);
    insert(join(littleEndian(4, 0x184d2a50 + draw.below(16)), littleEndian(4, size), draw.noise(size)));
  }
  return join(...frames);
}
