import type { Random, Worker } from "../../ports/index.ts";

/** Size of a slot in bytes: a 16-byte hash and a float64 offset. */
const SLOT_BYTES = 24;
const FIRST_CAPACITY = 1024;
/**
 * Largest capacity, in slots, at which the map may grow on the main thread. Growing a larger map
 * would block the event loop for too long.
 */
const LOOP_CAPACITY = 131072;
/** Highest share of used slots. Beyond that, lookups become slow. */
export const MAX_LOAD_FACTOR = 0.9;
/** Share of used slots at which a table grows, if it can. */
const GROWTH_LOAD_FACTOR = 0.75;
/** Largest size of a temporary table, as a share of the buffer. Together, they take twice as much. */
const MAX_TEMPORARY_SHARE = 1 / 32;

type Allocator = Pick<Worker, "allocate">;

/**
 * The memory of a map. Threads pass it to each other without copying, and only one thread uses it
 * at a time.
 */
export interface OffsetMapMemory {
  readonly seed: number;
  readonly maxSize: number;
  /** Capacity of the last table, in slots. */
  readonly finalCapacity: number;
  /** Memory for the last table; null until a map has needed it. The next map can reuse it. */
  readonly buffer: ArrayBufferLike | null;
  /** Number of keys, including those that a worker thread added before it died. */
  readonly size: Int32Array;
  readonly hashes: Int32Array;
  /** Offset of each slot; −1 if the slot is free. */
  readonly offsets: Float64Array;
}

export interface OffsetMapLimits {
  /** Memory for the slots that are in use. */
  readonly keyBytes: number;
  /** Number of records, and so the most keys that there can be. */
  readonly records: number;
  /** The `buffer` of a map that is no longer in use, or null. */
  readonly spareBuffer: ArrayBufferLike | null;
}

/**
 * The latest offset of each key (Kafka: SkimpyOffsetMap). A key is identified by a 128-bit hash
 * with a random seed, so it takes 24 bytes, regardless of its length. A small map doubles. A larger
 * one moves into the buffer in one step, because the tables that it would outgrow are freed only
 * when all threads have collected their garbage.
 *
 * The hash need not be cryptographic, because anyone who could make two keys collide can also write tombstones.
 */
export class OffsetMap {
  /** Memory of the map, which is replaced when the map grows. */
  memory: OffsetMapMemory;
  private readonly allocator: Allocator;
  private readonly hash: Int32Array = new Int32Array(4);
  private capacity: number;

  constructor(memory: OffsetMapMemory, allocator: Allocator) {
    this.memory = memory;
    this.allocator = allocator;
    this.capacity = memory.offsets.length;
  }

  /** Returns the memory of an empty map. */
  static createMemory(random: Random, limits: OffsetMapLimits, allocator: Allocator): OffsetMapMemory {
    const { keyBytes, records, spareBuffer } = limits;
    const maxSize = Math.max(1, Math.floor(keyBytes / SLOT_BYTES));
    const slots = bufferSlots(maxSize);
    // A job that is repeated after its thread died may count its keys twice.
    const finalCapacity = Math.min(slots, 2 * records + 2);
    const capacity = Math.min(FIRST_CAPACITY, finalCapacity);
    return {
      seed: random.below(0x100000000) | 0,
      maxSize,
      finalCapacity,
      // The buffer's size is a dynamic config.
      buffer: spareBuffer?.byteLength === slots * SLOT_BYTES ? spareBuffer : null,
      size: new Int32Array(allocator.allocate(4)),
      ...emptySlots(allocator.allocate(capacity * SLOT_BYTES), capacity),
    };
  }

  /** Returns the cost of growing the map, where 1 is the budget for one turn of the event loop. */
  static growthLoad({ offsets }: OffsetMapMemory): number {
    return offsets.length / LOOP_CAPACITY;
  }

  get isFull(): boolean {
    const { size, maxSize, finalCapacity } = this.memory;
    // A lookup ends only at a free slot.
    return size[0] >= Math.min(maxSize, finalCapacity - 1);
  }

  /**
   * Adds the key `bytes[at, at + length)` with `offset`, which must be higher than all offsets
   * added so far.
   */
  put(bytes: Uint8Array, at: number, length: number, offset: number): void {
    const { capacity, memory } = this;
    if (memory.size[0] >= capacity * GROWTH_LOAD_FACTOR && capacity < memory.finalCapacity) this.grow();
    const slot = this.find(bytes, at, length);
    const { size, hashes, offsets } = this.memory;
    if (offsets[slot] < 0) {
      hashes.set(this.hash, slot * 4);
      size[0]++;
    }
    offsets[slot] = offset;
  }

  /** Returns the latest offset of the key, or −1 if the map does not contain the key. */
  get(bytes: Uint8Array, at: number, length: number): number {
    return this.memory.offsets[this.find(bytes, at, length)];
  }

  private find(bytes: Uint8Array, at: number, length: number): number {
    const { hash } = this;
    hash128(bytes, at, length, this.memory.seed, hash);
    return this.findSlot(hash[0], hash[1], hash[2], hash[3]);
  }

  /** Returns the slot that contains this hash, or the free slot where the hash belongs. */
  private findSlot(a: number, b: number, c: number, d: number): number {
    const { hashes, offsets } = this.memory;
    const { capacity } = this;
    let slot = (a & 0x7fffffff) % capacity;
    while (offsets[slot] >= 0) {
      const i = slot * 4;
      if (hashes[i] === a && hashes[i + 1] === b && hashes[i + 2] === c && hashes[i + 3] === d) break;
      if (++slot === capacity) slot = 0;
    }
    return slot;
  }

  private grow(): void {
    const { capacity, allocator, memory } = this;
    const { hashes, offsets, maxSize, finalCapacity } = memory;
    const slots = bufferSlots(maxSize);
    this.capacity = Math.min(capacity * 2, finalCapacity);
    if (this.capacity <= slots * MAX_TEMPORARY_SHARE)
      this.memory = { ...memory, ...emptySlots(allocator.allocate(this.capacity * SLOT_BYTES), this.capacity) };
    else {
      // The operating system provides only the pages that a table uses.
      const buffer = memory.buffer ?? allocator.allocate(slots * SLOT_BYTES);
      this.capacity = finalCapacity;
      this.memory = { ...memory, buffer, ...emptySlots(buffer, finalCapacity) };
    }
    const to = this.memory;
    for (let i = 0; i < capacity; i++) {
      if (offsets[i] < 0) continue;
      const from = i * 4;
      const slot = this.findSlot(hashes[from], hashes[from + 1], hashes[from + 2], hashes[from + 3]);
      for (let word = 0; word < 4; word++) to.hashes[slot * 4 + word] = hashes[from + word];
      to.offsets[slot] = offsets[i];
    }
  }
}

function bufferSlots(maxSize: number): number {
  return Math.max(maxSize + 1, Math.floor(maxSize / MAX_LOAD_FACTOR));
}

function emptySlots(buffer: ArrayBufferLike, capacity: number): Pick<OffsetMapMemory, "hashes" | "offsets"> {
  return {
    hashes: new Int32Array(buffer, 0, capacity * 4),
    offsets: new Float64Array(buffer, capacity * 16, capacity).fill(-1),
  };
}

const C = [0x239b961b, 0xab0e9789, 0x38b34ae5, 0xa1e38b93].map((each) => each | 0);
const ROTATE_K = [15, 16, 17, 18];
const ROTATE_H = [19, 17, 15, 13];
const ADD = [0x561ccd1b, 0x0bcaa747, 0x96cd1c35, 0x32ac3b17].map((each) => each | 0);

/** Writes the 128-bit MurmurHash3 (x86 variant) of `bytes[at, at + length)` to `into`. */
function hash128(bytes: Uint8Array, at: number, length: number, seed: number, into: Int32Array): void {
  into.fill(seed);
  const blocksEnd = at + (length & ~15);
  for (let i = at; i < blocksEnd; i += 16) {
    for (let lane = 0; lane < 4; lane++) {
      const j = i + lane * 4;
      const k = bytes[j] | (bytes[j + 1] << 8) | (bytes[j + 2] << 16) | (bytes[j + 3] << 24);
      const mixed = Math.imul(rotate(Math.imul(k, C[lane]), ROTATE_K[lane]), C[(lane + 1) & 3]);
      const h = rotate(into[lane] ^ mixed, ROTATE_H[lane]) + into[(lane + 1) & 3];
      into[lane] = Math.imul(h, 5) + ADD[lane];
    }
  }
  for (let lane = 0; lane < 4; lane++) {
    let k = 0;
    for (let byte = 0; byte < 4; byte++) {
      const j = blocksEnd + lane * 4 + byte;
      if (j < at + length) k |= bytes[j] << (byte * 8);
    }
    into[lane] ^= Math.imul(rotate(Math.imul(k, C[lane]), ROTATE_K[lane]), C[(lane + 1) & 3]) ^ length;
  }
  blend(into);
  for (let lane = 0; lane < 4; lane++) into[lane] = finish(into[lane]);
  blend(into);
}

function blend(h: Int32Array): void {
  h[0] += h[1] + h[2] + h[3];
  for (let lane = 1; lane < 4; lane++) h[lane] += h[0];
}

function rotate(x: number, by: number): number {
  return (x << by) | (x >>> (32 - by));
}

function finish(x: number): number {
  let h = x ^ (x >>> 16);
  h = Math.imul(h, 0x85ebca6b);
  h ^= h >>> 13;
  h = Math.imul(h, 0xc2b2ae35);
  return h ^ (h >>> 16);
}
