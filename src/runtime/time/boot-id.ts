import { readFileSync } from "node:fs";
import { hostname, uptime } from "node:os";
import { wallMs } from "./real-time.js";

/**
 * Precision of the computed boot time, in seconds. The result varies slightly, because uptime and
 * wall clock are read one after the other and the wall clock gets adjusted.
 */
const BOOT_TIME_PRECISION_S = 60;

let known: string | null = null;

/**
 * Returns an id of the machine's current boot: Linux's random boot id, or the host name and boot
 * time on other systems.
 */
export function bootId(): string {
  known ??= readBootId();
  return known;
}

function readBootId(): string {
  try {
    return readFileSync("/proc/sys/kernel/random/boot_id", "utf8").trim();
  } catch {
    // The file exists only on Linux.
    return `${hostname()}-${Math.round((wallMs() / 1000 - uptime()) / BOOT_TIME_PRECISION_S)}`;
  }
}
