import type { ProcessLimits } from "../../core/config/memory/budget.ts";
import type { ProcessUsage } from "../../core/server/health/resource-findings.ts";
import { processDescriptors } from "../disk/descriptors.ts";
import { controlGroupLimit } from "./control-group.ts";
import { configuredHeapBytes } from "./heap-meter.ts";

export function processLimits(): ProcessLimits {
  const machine = process.getBuiltinModule("node:os").totalmem() || Number.POSITIVE_INFINITY;
  return {
    memoryBytes: Math.min(controlGroupLimit() ?? (process.constrainedMemory() || machine), machine),
    heapBytes: configuredHeapBytes(),
  };
}

/** Measures the memory and the descriptors of this process. `limitBytes` is the limit of its memory budget. */
export function processUsage(limitBytes: number): ProcessUsage {
  const descriptors = processDescriptors();
  return {
    memory: measureMemory(limitBytes),
    files: { used: descriptors.openCount, limit: descriptors.limit },
  };
}

function measureMemory(limitBytes: number): ProcessUsage["memory"] {
  try {
    // On Linux, each of these calls opens a file.
    return processDescriptors().open(() => ({
      used: process.memoryUsage.rss(),
      limit: Math.min(limitBytes, processLimits().memoryBytes),
    }));
  } catch (error) {
    // A node without descriptors, or without /proc, must still report its other findings.
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    return { used: 0, limit: Number.POSITIVE_INFINITY };
  }
}
