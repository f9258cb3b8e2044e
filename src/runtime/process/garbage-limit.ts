import { getHeapSpaceStatistics, getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { setTimeout } from "../time/real-time.ts";

const MIB = 2 ** 20;
/**
 * Percentage by which V8's old space may grow before it is collected. A broker's old space is usually small
 * and record buffers count towards it, so by default V8 would run a full collection for every 6 MB
 * of received records.
 */
const SMALL_HEAP_GROWTH_PERCENT = 300;
const LARGE_HEAP_GROWTH_PERCENT = 30;
/** A forced collection of a larger heap would pause the node for too long. V8's own collections are incremental. */
const MAX_SMALL_HEAP_BYTES = 96 * MIB;
/** Above this size, the pause of a forced collection is worthwhile only if it can free many buffers. */
const MAX_QUICK_HEAP_BYTES = 32 * MIB;
/** Above this memory limit, the budget leaves room for as much garbage as V8 keeps by itself. */
const MAX_TIGHT_LIMIT_BYTES = 4096 * MIB;
/** Shares of the memory limit for the main thread's garbage, and for V8's young generation. */
const GARBAGE_SHARE = 1 / 16;
const YOUNG_SHARE = 1 / 64;
/** Share of the memory limit that heap and buffers may take before their garbage matters. */
const HARMLESS_SHARE = 1 / 5;
/** Fastest growth of the memory that checks must keep up with, in bytes per ms. */
const GROWTH_PER_MS = MIB;
const MIN_CHECK_MS = 10;

let collector: ((options?: { type: "minor" }) => void) | undefined;

/**
 * Bounds the garbage of this thread. V8 knows nothing of the budget, and lets a hundred megabytes of used buffers
 * pile up. The allocator then keeps that memory even after they are collected.
 */
export class GarbageLimit {
  private readonly maxBytes: number;
  private readonly harmlessBytes: number;
  /** Lowest size of heap and buffers since the last full collection. */
  private liveBytes = usedBytes();

  /** Nothing is collected while heap and buffers take less than `harmlessBytes`. */
  constructor(maxBytes: number, harmlessBytes = 0) {
    this.maxBytes = maxBytes;
    this.harmlessBytes = harmlessBytes;
  }

  /** Size of heap and buffers at which garbage is collected. */
  get thresholdBytes(): number {
    return Math.max(this.harmlessBytes, this.liveBytes + this.maxBytes);
  }

  /** Collects garbage if there may be too much. Returns the size of heap and buffers. */
  enforce(): number {
    let bytes = usedBytes();
    if (bytes > this.thresholdBytes) {
      bytes = collect("minor");
      if (bytes > this.thresholdBytes - this.maxBytes / 4) {
        if (this.isPauseWorthwhile()) bytes = collect("full");
        this.liveBytes = bytes;
      }
    }
    this.liveBytes = Math.min(this.liveBytes, bytes);
    return bytes;
  }

  private isPauseWorthwhile(): boolean {
    const { used_heap_size: heap, external_memory: buffers } = getHeapStatistics();
    return heap <= (buffers > this.harmlessBytes ? MAX_SMALL_HEAP_BYTES : MAX_QUICK_HEAP_BYTES);
  }
}

/** Keeps the main thread's garbage in proportion to the memory limit, until the process ends. */
export function limitGarbage(limitBytes: number): void {
  const setHeapGrowth = flagSetter("--heap-growing-percent");
  const setYoungGrowth = flagSetter("--semi-space-growth-factor");
  setHeapGrowth(SMALL_HEAP_GROWTH_PERCENT);
  if (limitBytes > MAX_TIGHT_LIMIT_BYTES) return;
  const garbage = new GarbageLimit(limitBytes * GARBAGE_SHARE, limitBytes * HARMLESS_SHARE);
  const check = (): void => {
    const bytes = garbage.enforce();
    // The maximum sizes of V8's spaces are fixed at the start, but the rates at which they grow are not.
    setHeapGrowth(isHeapSmall() ? SMALL_HEAP_GROWTH_PERCENT : LARGE_HEAP_GROWTH_PERCENT);
    setYoungGrowth(youngBytes() < limitBytes * YOUNG_SHARE ? 2 : 1);
    setTimeout(check, Math.max(MIN_CHECK_MS, Math.floor((garbage.thresholdBytes - bytes) / GROWTH_PER_MS))).unref();
  };
  check();
}

function flagSetter(flag: string): (value: number) => void {
  let current: number | null = null;
  return (value) => {
    if (value !== current) setFlagsFromString(`${flag}=${value}`);
    current = value;
  };
}

/** Collects garbage, and returns the size of heap and buffers. */
function collect(kind: "minor" | "full"): number {
  if (collector === undefined) {
    setFlagsFromString("--expose-gc");
    collector = runInNewContext("globalThis.gc");
  }
  if (kind === "full") collector?.();
  else collector?.({ type: "minor" });
  // Another thread frees the buffers, and only the next collection waits for it.
  collector?.({ type: "minor" });
  return usedBytes();
}

function usedBytes(): number {
  const { used_heap_size: heap, external_memory: buffers } = getHeapStatistics();
  return heap + buffers;
}

function isHeapSmall(): boolean {
  return getHeapStatistics().used_heap_size <= MAX_SMALL_HEAP_BYTES;
}

function youngBytes(): number {
  return getHeapSpaceStatistics().find(({ space_name: name }) => name === "new_space")?.space_size ?? 0;
}
