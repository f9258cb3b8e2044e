import { createHash } from "node:crypto";
import { readlinkSync } from "node:fs";
import { bootId } from "../time/boot-id.js";
import { monotonicNs } from "../time/real-time.js";

/** The clock that timestamps events. */
export interface EventClock {
  /**
   * Returns an id that is equal for all processes whose event times are comparable, and different
   * for all others, as far as this machine can tell.
   */
  id(clusterId: string): string;
  /** Returns the monotonic time in ns, from an arbitrary origin. */
  nowNs(): number;
}

const ID_LENGTH = 16;

/**
 * The monotonic clock since this machine's boot. Its id is a hash that includes the cluster id, so
 * that it reveals neither the boot nor the host, and two clusters on one machine cannot be
 * correlated.
 */
export const machineClock: EventClock = {
  id(clusterId: string): string {
    const hash = createHash("sha256").update(`holdfast clock\n${clusterId}\n${bootId()}\n${timeNamespace()}`);
    return hash.digest("hex").slice(0, ID_LENGTH);
  },
  nowNs: monotonicNs,
};

/**
 * Returns the id of this process's time namespace. On Linux, processes such as those of a container
 * can have their own monotonic clock.
 */
function timeNamespace(): string {
  try {
    return readlinkSync("/proc/self/ns/time");
  } catch {
    // Without time namespaces, all processes share one clock.
    return "";
  }
}
