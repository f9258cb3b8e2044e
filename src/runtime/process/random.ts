import { randomFillSync } from "node:crypto";
import { assert } from "../../core/base/assert.ts";
import type { Random } from "../../core/ports/index.ts";

const POOL_BYTES = 4096;
/** 2^48, the largest supported bound. */
const RANGE = 281474976710656;

/**
 * Random numbers from the operating system. They are drawn a page at a time, because a call for six
 * bytes costs as much as a call for a page.
 */
export class NodeRandom implements Random {
  private readonly pool: Buffer;
  private at: number = POOL_BYTES;

  constructor() {
    this.pool = Buffer.allocUnsafeSlow(POOL_BYTES);
  }

  below(bound: number): number {
    assert(Number.isInteger(bound) && bound > 0 && bound <= RANGE, "the bound of a random number must be in [1, 2^48]");
    // Reject numbers at or above the last multiple of the bound, because they would bias the result
    // towards low values.
    const limit = RANGE - (RANGE % bound);
    for (;;) {
      const number = this.pool.readUIntBE(this.take(6), 6);
      if (number < limit) return number % bound;
    }
  }

  fill(bytes: Uint8Array): void {
    if (bytes.length > 256) randomFillSync(bytes);
    else {
      const from = this.take(bytes.length);
      bytes.set(this.pool.subarray(from, from + bytes.length));
    }
  }

  /** Takes `count` unused bytes from the pool and returns their offset in the pool. */
  private take(count: number): number {
    if (this.at + count > POOL_BYTES) {
      randomFillSync(this.pool);
      this.at = 0;
    }
    const from = this.at;
    this.at += count;
    return from;
  }
}
