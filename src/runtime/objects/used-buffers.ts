import { getHeapStatistics, setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";

/** Growth of the buffers at which they are collected. It exceeds the memory that a backup reuses for a directory. */
const COLLECTION_BYTES = 8 * 1024 * 1024;

let collect: ((options: { type: "minor" }) => void) | undefined;
let lowestBytes = Number.POSITIVE_INFINITY;

/**
 * Collects the short-lived buffers of a command that copies much data, if they have piled up. On its own, V8 waits for
 * tens of megabytes. Unlike a broker's `GarbageLimit`, it never runs a full collection.
 */
export function limitUsedBuffers(): void {
  const bytes = getHeapStatistics().external_memory;
  lowestBytes = Math.min(lowestBytes, bytes);
  if (bytes < lowestBytes + COLLECTION_BYTES) return;
  lowestBytes = bytes;
  if (collect === undefined) {
    // A changed flag invalidates the saved code of all modules that are loaded afterwards, so it is set late.
    setFlagsFromString("--expose-gc");
    collect = runInNewContext("globalThis.gc");
  }
  collect?.({ type: "minor" });
}
