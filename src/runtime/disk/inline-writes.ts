import * as fs from "node:fs";
import type { DiskCompletion, TurnTask } from "../../core/ports/index.ts";
import type { NodeLoop } from "../time/loop.ts";
import { performance } from "../time/real-time.ts";

/**
 * Maximum size of a synchronous write, in bytes. Larger writes use the thread pool, because its
 * overhead is small in comparison.
 */
const MAX_INLINE_BYTES = 256 * 1024;
/**
 * Duration at which a write counts as slow, in ms. A slow write has usually waited for the disk
 * because the page cache was full, although occasionally its thread was just preempted.
 */
const SLOW_WRITE_MS = 5;
/**
 * A slow write adds 3 to the suspicion score and any other write subtracts 1, so two slow writes
 * out of three cause a switch to the thread pool.
 */
const SLOW_WRITE_SUSPICION = 3;
const MAX_SUSPICION = 5;
/** Time for which all writes use the thread pool after the disk is found to be slow, in ms. */
const POOL_ONLY_MS = 250;

/**
 * Writes to the page cache synchronously, within the current event loop turn. For a 16 KiB write,
 * waking the thread pool costs several times as much as copying into the cache, and the result
 * arrives a turn later. After several slow writes, writes temporarily use the thread pool to avoid
 * blocking on the disk. Completions are reported at the end of the turn.
 *
 * The price is that a full page cache blocks the event loop, for at most two writes before the pool takes over.
 */
export class InlineWrites implements TurnTask {
  private readonly loop: NodeLoop;
  private completions: DiskCompletion[] = [];
  private suspicion = 0;
  private poolOnlyUntilMs = 0;

  constructor(loop: NodeLoop) {
    this.loop = loop;
  }

  /**
   * Writes the chunks. Returns false if the write was incomplete, in which case the caller must
   * rewrite all chunks through the thread pool, which reports any error. The descriptor is not used
   * after this call.
   */
  write(fd: number, position: number, chunks: readonly Uint8Array[], completion: DiskCompletion): boolean {
    let bytes = 0;
    for (let i = 0; i < chunks.length; i++) bytes += chunks[i].length;
    if (bytes > MAX_INLINE_BYTES) return false;
    const begin = performance.now();
    if (begin < this.poolOnlyUntilMs) return false;
    let written = 0;
    try {
      written =
        chunks.length === 1 ? fs.writeSync(fd, chunks[0], 0, bytes, position) : fs.writevSync(fd, chunks, position);
    } catch {
      // The thread pool will get the same error and report it.
      return false;
    }
    const end = performance.now();
    this.trackDuration(end - begin, end);
    if (written < bytes) return false;
    this.completions.push(completion);
    if (this.completions.length === 1) this.loop.atTurnEnd(this);
    return true;
  }

  private trackDuration(durationMs: number, nowMs: number): void {
    if (durationMs <= SLOW_WRITE_MS) {
      if (this.suspicion > 0) this.suspicion--;
      return;
    }
    this.suspicion += SLOW_WRITE_SUSPICION;
    if (this.suspicion < MAX_SUSPICION) return;
    this.suspicion = 0;
    this.poolOnlyUntilMs = nowMs + POOL_ONLY_MS;
  }

  onTurnEnd(): void {
    const { completions } = this;
    this.completions = [];
    for (let i = 0; i < completions.length; i++) completions[i].onDiskDone(null);
  }
}
