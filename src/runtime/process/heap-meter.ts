import type { HeapMeter } from "../../core/server/health/heap-guard.js";

const MB = 2 ** 20;
/** Unless a flag sets the limit, the young generation has at most this share of it, and at most this size. */
const MAX_YOUNG_SHARE = 0.1;
const MAX_YOUNG_BYTES = 192 * MB;

/** Only a full collection calls the listeners. This is cheaper than observing all collections. */
const collections = new FinalizationRegistry<() => void>((listener) => {
  collections.register({}, listener);
  listener();
});

/** The heap of this process. `node:v8` is loaded on first use, because that takes milliseconds. */
export const HEAP_METER: HeapMeter = {
  measure() {
    const v8 = process.getBuiltinModule("node:v8");
    const spaces = v8.getHeapSpaceStatistics().filter(({ space_name: name }) => !name.startsWith("new_"));
    const flags = [process.env.NODE_OPTIONS ?? "", ...process.execArgv].join(" ");
    return {
      used: spaces.reduce((sum, space) => sum + space.space_used_size, 0),
      limit: oldGenerationLimit(flags, v8.getHeapStatistics().heap_size_limit),
    };
  },
  totalBytes: () => process.getBuiltinModule("node:v8").getHeapStatistics().used_heap_size,
  onCollected: (listener) => collections.register({}, listener),
};

/** Returns the size at which V8 aborts. `heapLimit` is higher, because it includes the young generation. */
function oldGenerationLimit(flags: string, heapLimit: number): number {
  const megabytes = Number([...flags.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]);
  if (megabytes > 0) return Math.min(megabytes * MB, heapLimit);
  return heapLimit - Math.min(Math.ceil(heapLimit * MAX_YOUNG_SHARE), MAX_YOUNG_BYTES);
}
