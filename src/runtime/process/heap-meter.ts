import type { HeapMeter } from "../../core/server/state/heap-gauge.ts";

const MB = 2 ** 20;
/** Unless a flag sets the limit, the young generation has at most this share of it, and at most this size. */
const MAX_YOUNG_SHARE = 0.1;
const MAX_YOUNG_BYTES = 192 * MB;
/** Compiled code grows for hours. It counts towards V8's limit, but the budget has room for it outside the share. */
const CODE_SPACE = /^(code|trusted)_/;

/**
 * Only a full collection calls the listeners, because V8 creates symbols in the old generation. An object
 * would go with the next minor collection. This is cheaper than observing all collections.
 */
const collections = new FinalizationRegistry<() => void>((listener) => {
  collections.register(Symbol(), listener);
  listener();
});

/** Measures this process's heap against its share. `node:v8` is loaded on first use, because that takes milliseconds. */
export function heapMeter(shareBytes: number): HeapMeter {
  let limit: number | null = null;
  return {
    limitBytes() {
      limit ??= Math.min(
        shareBytes,
        oldGenerationLimit(process.getBuiltinModule("node:v8").getHeapStatistics().heap_size_limit),
      );
      return limit;
    },
    measure() {
      const v8 = process.getBuiltinModule("node:v8");
      const spaces = v8.getHeapSpaceStatistics().filter(({ space_name: name }) => !name.startsWith("new_"));
      const sizeOf = (some: typeof spaces): number => some.reduce((sum, space) => sum + space.space_used_size, 0);
      const ofShare = {
        used: sizeOf(spaces.filter(({ space_name: name }) => !CODE_SPACE.test(name))),
        limit: shareBytes,
      };
      const ofV8 = { used: sizeOf(spaces), limit: oldGenerationLimit(v8.getHeapStatistics().heap_size_limit) };
      return ofShare.used / ofShare.limit > ofV8.used / ofV8.limit ? ofShare : ofV8;
    },
    totalBytes: () => process.getBuiltinModule("node:v8").getHeapStatistics().used_heap_size,
    onCollected: (listener) => collections.register(Symbol(), listener),
  };
}

/** Returns the value of `--max-old-space-size`, in bytes; null if it is not set. */
export function configuredHeapBytes(): number | null {
  const flags = [process.env.NODE_OPTIONS ?? "", ...process.execArgv].join(" ");
  return Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]) * MB || null;
}

/** Returns the size at which V8 aborts. `heapLimit` is higher, because it includes the young generation. */
function oldGenerationLimit(heapLimit: number): number {
  const configured = configuredHeapBytes();
  if (configured !== null) return Math.min(configured, heapLimit);
  return heapLimit - Math.min(Math.ceil(heapLimit * MAX_YOUNG_SHARE), MAX_YOUNG_BYTES);
}
