import { CHUNK_BYTES } from "../admin/backup/manifest.ts";
import type { BackupStore } from "./store.ts";

/**
 * Limits the number of chunks in transfer to a store's `lanes`, by lending each its memory. New memory for each chunk
 * would outlive a slow transfer's quick garbage collections, and then need full ones.
 */
export class Lanes {
  /** The memory of the free lanes. It is empty until a lane is first used. */
  private readonly free: Uint8Array[];
  private readonly waiting: ((memory: Uint8Array) => void)[] = [];

  constructor({ lanes = 1 }: Pick<BackupStore, "lanes">) {
    this.free = Array.from({ length: lanes }, () => new Uint8Array(0));
  }

  /** Returns the memory of a lane, with at least `bytes` and `CHUNK_BYTES`. Callers get a lane in the order of their calls. */
  async take(bytes: number): Promise<Uint8Array> {
    const memory = this.free.pop() ?? (await new Promise<Uint8Array>((resolve) => this.waiting.push(resolve)));
    const needed = Math.max(bytes, CHUNK_BYTES);
    return memory.length >= needed ? memory : new Uint8Array(needed);
  }

  /** Runs `work` with the memory of a lane. */
  async use<R>(bytes: number, work: (memory: Uint8Array) => Promise<R>): Promise<R> {
    const memory = await this.take(bytes);
    try {
      return await work(memory);
    } finally {
      this.release(memory);
    }
  }

  release(memory: Uint8Array): void {
    const next = this.waiting.shift();
    if (next === undefined) this.free.push(memory);
    else next(memory);
  }
}
