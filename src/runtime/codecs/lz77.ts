import { CompressionError } from "../../core/ports/index.ts";

/**
 * Maximum distance of a match. Snappy and lz4 both encode data as literals and copies of earlier
 * bytes, and a copy can reach at most this far back.
 */
const MAX_DISTANCE = 65_535;
const MIN_MATCH_BYTES = 4;
/**
 * In lz4, the last match of a block must start at least this many bytes before the end of the
 * block, and the last five bytes must be literals.
 */
export const MATCH_MARGIN = 12;
export const LITERAL_TAIL = 5;
const HASH_BITS = 14;
/** After 2^5 misses, the search takes longer steps to skip incompressible data quickly. */
const MISSES_PER_STEP_BITS = 5;

/**
 * Callback for each match. The `length` bytes at `at` equal the bytes that start `distance` bytes
 * earlier.
 */
export type OnMatch = (at: number, length: number, distance: number) => void;

/**
 * Finds matches greedily. Compares each position only with the latest position that has the same
 * hash.
 */
export function findMatches(input: Uint8Array, from: number, to: number, onMatch: OnMatch): void {
  const table = new Int32Array(1 << HASH_BITS).fill(-1);
  let misses = 0;
  for (let at = from; at < to - MATCH_MARGIN;) {
    const word = wordAt(input, at);
    const slot = hashSlot(word);
    const before = table[slot];
    table[slot] = at;
    if (before < 0 || at - before > MAX_DISTANCE || wordAt(input, before) !== word) {
      at += 1 + (misses++ >> MISSES_PER_STEP_BITS);
      continue;
    }
    let length = MIN_MATCH_BYTES;
    while (at + length < to - LITERAL_TAIL && input[before + length] === input[at + length]) length++;
    onMatch(at, length, at - before);
    at += length;
    misses = 0;
  }
}

/**
 * Finds long matches by comparing up to `tries` earlier positions with the same hash, nearest
 * first. If a longer match starts one byte later, that match is preferred. The range must not be
 * longer than `MAX_DISTANCE`.
 */
export function findLongestMatches(input: Uint8Array, from: number, to: number, tries: number, onMatch: OnMatch): void {
  const search = new ChainSearch(input, from, to, tries);
  const last = to - MATCH_MARGIN - 1;
  for (let at = from; at <= last;) {
    let length = search.longestAt(at);
    if (length < MIN_MATCH_BYTES) {
      at++;
      continue;
    }
    let { distance } = search;
    while (at < last) {
      const later = search.longestAt(at + 1);
      if (later <= length) break;
      length = later;
      distance = search.distance;
      at++;
    }
    onMatch(at, length, distance);
    at += length;
  }
}

/** Searches for matches at increasing positions. */
class ChainSearch {
  /** Distance of the last match that `longestAt` found. */
  distance = 0;
  private readonly input: Uint8Array;
  private readonly from: number;
  private readonly end: number;
  private readonly tries: number;
  /** Latest position for each hash. */
  private readonly latest: Int32Array;
  /** For each position, the previous position with the same hash. */
  private readonly earlier: Int32Array;
  private indexedUntil: number;

  constructor(input: Uint8Array, from: number, to: number, tries: number) {
    this.input = input;
    this.from = from;
    this.end = to - LITERAL_TAIL;
    this.tries = tries;
    this.latest = new Int32Array(1 << HASH_BITS).fill(-1);
    this.earlier = new Int32Array(to - from);
    this.indexedUntil = from;
  }

  longestAt(at: number): number {
    const { input, from, end, latest, earlier } = this;
    for (; this.indexedUntil < at; this.indexedUntil++) {
      const slot = hashSlot(wordAt(input, this.indexedUntil));
      earlier[this.indexedUntil - from] = latest[slot];
      latest[slot] = this.indexedUntil;
    }
    let longest = 0;
    let before = latest[hashSlot(wordAt(input, at))];
    for (let left = this.tries; left > 0 && before >= 0 && at + longest < end; left--) {
      if (input[before + longest] === input[at + longest]) {
        let length = 0;
        while (at + length < end && input[before + length] === input[at + length]) length++;
        if (length > longest) {
          longest = length;
          this.distance = at - before;
        }
      }
      before = earlier[before - from];
    }
    return longest;
  }
}

function hashSlot(word: number): number {
  return Math.imul(word, 0x9e3779b1) >>> (32 - HASH_BITS);
}

function wordAt(b: Uint8Array, at: number): number {
  return b[at] | (b[at + 1] << 8) | (b[at + 2] << 16) | (b[at + 3] << 24);
}

/** Output buffer for decompression. It grows as needed, up to `maxBytes`. */
export class OutputBuffer {
  private bytes: Uint8Array;
  private readonly maxBytes: number;
  length = 0;

  constructor(expectedBytes: number, maxBytes: number) {
    this.bytes = new Uint8Array(Math.min(expectedBytes, maxBytes));
    this.maxBytes = maxBytes;
  }

  result(): Uint8Array {
    return this.bytes.subarray(0, this.length);
  }

  append(input: Uint8Array, from: number, count: number): void {
    if (from + count > input.length) throw new CompressionError("unexpected end of data");
    this.reserve(count);
    this.bytes.set(input.subarray(from, from + count), this.length);
    this.length += count;
  }

  /**
   * Appends a copy of the `count` bytes that start `distance` bytes before the end. The source
   * range may overlap the bytes being appended.
   */
  repeat(distance: number, count: number): void {
    if (distance === 0 || distance > this.length) throw new CompressionError("a copy refers to data before the start");
    this.reserve(count);
    const { bytes, length: to } = this;
    if (distance >= count) bytes.copyWithin(to, to - distance, to - distance + count);
    else for (let i = to; i < to + count; i++) bytes[i] = bytes[i - distance];
    this.length += count;
  }

  private reserve(count: number): void {
    const wanted = this.length + count;
    if (wanted <= this.bytes.length) return;
    if (wanted > this.maxBytes) throw CompressionError.tooLarge(this.maxBytes);
    const larger = new Uint8Array(Math.min(this.maxBytes, Math.max(wanted, 2 * this.bytes.length)));
    larger.set(this.result());
    this.bytes = larger;
  }
}
