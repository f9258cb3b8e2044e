import type { Random } from "../ports/random.ts";

/**
 * sfc32, a small and fast seeded generator. A seed must always produce the same sequence, because
 * simulator seeds are kept as regression tests.
 */
export class SeededRandom implements Random {
  private a: number;
  private b: number;
  private c: number = 0xb7e15162;
  private counter = 1;

  constructor(seed: number) {
    this.a = 0x9e3779b9 ^ (seed | 0);
    this.b = 0x243f6a88 ^ Math.floor(seed / 4294967296);
    for (let i = 0; i < 15; i++) this.next();
  }

  /** Returns 32 random bits as an unsigned integer. */
  next(): number {
    const t = (this.a + this.b + this.counter) | 0;
    this.counter = (this.counter + 1) | 0;
    this.a = this.b ^ (this.b >>> 9);
    this.b = (this.c + (this.c << 3)) | 0;
    this.c = ((this.c << 21) | (this.c >>> 11)) + t;
    this.c |= 0;
    return t >>> 0;
  }

  below(bound: number): number {
    return Math.floor((this.next() / 4294967296) * bound);
  }

  /** Returns a number in [0, 1). */
  fraction(): number {
    return this.next() / 4294967296;
  }

  chance(probability: number): boolean {
    return this.fraction() < probability;
  }

  /** Returns an integer in [low, high]. */
  between(low: number, high: number): number {
    return low + this.below(high - low + 1);
  }

  pick<T>(items: readonly T[]): T {
    return items[this.below(items.length)];
  }

  shuffle<T>(items: T[]): T[] {
    for (let i = items.length - 1; i > 0; i--) {
      const j = this.below(i + 1);
      const t = items[i];
      items[i] = items[j];
      items[j] = t;
    }
    return items;
  }

  fill(bytes: Uint8Array): void {
    for (let i = 0; i < bytes.length; i++) bytes[i] = this.next();
  }

  /**
   * Returns an independent generator, so that one component's draws do not change another
   * component's sequence.
   */
  fork(): SeededRandom {
    return new SeededRandom(this.next() * 2097152 + (this.next() >>> 11));
  }
}
