import type { ProcessUsage } from "../../core/server/health/resource-findings.js";
import { processDescriptors } from "../disk/descriptors.js";

/** Measures the memory and the descriptors of this process. */
export function processUsage(): ProcessUsage {
  const descriptors = processDescriptors();
  return {
    memory: measureMemory(),
    files: { used: descriptors.openCount, limit: descriptors.limit },
  };
}

function measureMemory(): ProcessUsage["memory"] {
  try {
    // On Linux, each of these calls opens a file.
    return processDescriptors().open(() => {
      const machine = process.getBuiltinModule("node:os").totalmem();
      return { used: process.memoryUsage.rss(), limit: Math.min(process.constrainedMemory() || machine, machine) };
    });
  } catch (error) {
    // A node without descriptors, or without /proc, must still report its other findings.
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
    return { used: 0, limit: Number.POSITIVE_INFINITY };
  }
}
