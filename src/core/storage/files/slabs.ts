import type { Observer } from "../../ports/index.ts";

/**
 * Reusable memory that must be released after each use.
 *
 * V8 counts each new buffer towards its next garbage collection, which would take a third of a busy broker's time. So
 * the memory that records arrive in is reused, but only where the code can prove that nobody needs it any more. The
 * simulator overwrites released memory with random bytes, to find a release that comes too early.
 */
export interface Loan {
  readonly memory: Uint8Array;
  /**
   * Releases the memory. Call this method once for each use. If it is never called, the garbage
   * collector frees the memory.
   */
  release(): void;
}

const SLAB_BYTES = 262144;

/** A block of memory into which records are copied one after the other. */
export class Slab implements Loan {
  readonly memory: Uint8Array;
  private readonly slabs: Slabs;
  private at = 0;
  /**
   * Reference count. Each batch in the block holds a reference, as does each reader of a batch. The
   * block holds one itself while it is being filled.
   */
  private refCount = 0;

  constructor(slabs: Slabs) {
    this.memory = new Uint8Array(slabs.slabBytes);
    this.slabs = slabs;
  }

  get room(): number {
    return this.memory.length - this.at;
  }

  /**
   * Copies the bytes into the block and returns the copy. The bytes must fit into the remaining
   * space.
   */
  put(bytes: Uint8Array): Uint8Array {
    const copy = this.memory.subarray(this.at, this.at + bytes.length);
    copy.set(bytes);
    this.at += bytes.length;
    return copy;
  }

  use(): void {
    this.refCount++;
  }

  release(): void {
    if (--this.refCount > 0) return;
    this.at = 0;
    this.slabs.onUnused(this);
  }
}

/**
 * Reuses blocks that are no longer needed. Allocating new blocks would trigger garbage collections,
 * which cost more than copying.
 */
export class Slabs {
  readonly slabBytes: number;
  private current: Slab | null = null;
  private unused: Slab[] = [];
  private readonly observer: Observer | undefined;

  constructor(slabBytes = SLAB_BYTES, observer?: Observer) {
    this.observer = observer;
    this.slabBytes = slabBytes;
  }

  /** Returns a block with room for `bytes`, which must be at most `slabBytes`. */
  withRoom(bytes: number): Slab {
    const { current } = this;
    if (current !== null && current.room >= bytes) return current;
    const next = this.unused.pop() ?? new Slab(this);
    next.use();
    this.current = next;
    current?.release();
    return next;
  }

  onUnused(slab: Slab): void {
    this.observer?.onMemoryReleased?.(slab.memory);
    this.unused.push(slab);
  }

  /** Releases half of the unused blocks. Called every few seconds. */
  shrink(): void {
    this.unused.length >>= 1;
  }
}
