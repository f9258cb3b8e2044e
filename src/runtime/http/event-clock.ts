import { createHash } from "node:crypto";
import { readlinkSync } from "node:fs";
import { bootId } from "../time/boot-id.ts";
import { monotonicNs } from "../time/real-time.ts";

/** The clock that timestamps events. */
export interface EventClock {
  /**
   * Returns an id that two processes share if and only if their event times are comparable, as far
   * as this machine can tell.
   */
  id(clusterId: string): string;
  /** Returns the monotonic time in ns, from an arbitrary origin. */
  nowNs(): number;
}

const ID_LENGTH = 16;

/**
 * The monotonic clock that starts when this machine boots. Its id is a hash that includes the
 * cluster id, so it identifies neither the boot nor the host, and two clusters on one machine
 * cannot be correlated.
 */
export const machineClock: EventClock = {
  id(clusterId: string): string {
    const hash = createHash("sha256").update(`holdfast clock\n${clusterId}\n${bootId()}\n${timeNamespace()}`);
    return hash.digest("hex").slice(0, ID_LENGTH);
  },
  nowNs: monotonicNs,
};

/**
 * Returns the id of this process's time namespace. On Linux, a group of processes such as a
 * container can have its own monotonic clock.
 */
function timeNamespace(): string {
  try {
    return readlinkSync("/proc/self/ns/time");
  } catch {
    // Without time namespaces, all processes share one clock.
    return "";
  }
}
