import type { Random, Worker } from "../../ports/index.js";

/** Size of a slot in bytes: a 16-byte hash and a float64 offset. */
const SLOT_BYTES = 24;
const FIRST_CAPACITY = 1024;
/**
 * Largest capacity, in slots, at which the map may grow on the main thread. Growing a larger map
 * would block the event loop for too long.
 */
const LOOP_CAPACITY = 131072;

type Allocator = Pick<Worker, "allocate">;

/**
 * The memory of a map. Threads pass it to each other without copying, and only one thread uses it
 * at a time.
 */
export interface OffsetMapMemory {
  readonly seed: number;
  readonly maxSize: number;
  /** Number of keys, including those that a worker thread added before it died. */
  readonly size: Int32Array;
  readonly hashes: Int32Array;
  /** Offset of each slot; −1 if the slot is free. */
  readonly offsets: Float64Array;
}

/**
 * The latest offset of each key (Kafka: SkimpyOffsetMap). A key is identified by a 128-bit hash
 * with a random seed, so it takes 24 bytes, regardless of its length. The map grows up to
 * `keyBytes`.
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
  static createMemory(random: Random, keyBytes: number, allocator: Allocator): OffsetMapMemory {
    return {
      seed: random.below(0x100000000) | 0,
      maxSize: Math.max(1, Math.floor(keyBytes / SLOT_BYTES)),
      size: new Int32Array(allocator.allocate(4)),
      ...emptySlots(allocator, FIRST_CAPACITY),
    };
  }

  /** Returns the cost of growing the map, where 1 is the budget for one turn of the event loop. */
  static growthLoad({ offsets }: OffsetMapMemory): number {
    return offsets.length / LOOP_CAPACITY;
  }

  get isFull(): boolean {
    return this.memory.size[0] >= this.memory.maxSize;
  }

  /**
   * Adds the key `bytes[at, at + length)` with `offset`, which must be higher than all offsets
   * added so far.
   */
  put(bytes: Uint8Array, at: number, length: number, offset: number): void {
    if ((this.memory.size[0] + 1) * 4 > this.capacity * 3) this.grow();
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
    const mask = this.capacity - 1;
    let slot = a & mask;
    while (offsets[slot] >= 0) {
      const i = slot * 4;
      if (hashes[i] === a && hashes[i + 1] === b && hashes[i + 2] === c && hashes[i + 3] === d) break;
      slot = (slot + 1) & mask;
    }
    return slot;
  }

  private grow(): void {
    const { hashes, offsets } = this.memory;
    const { capacity } = this;
    this.memory = { ...this.memory, ...emptySlots(this.allocator, capacity * 2) };
    this.capacity = capacity * 2;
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

function emptySlots(allocator: Allocator, capacity: number): Pick<OffsetMapMemory, "hashes" | "offsets"> {
  return {
    hashes: new Int32Array(allocator.allocate(capacity * 16)),
    offsets: new Float64Array(allocator.allocate(capacity * 8)).fill(-1),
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
