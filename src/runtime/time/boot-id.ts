import { readFileSync } from "node:fs";
import { hostname, uptime } from "node:os";
import { wallMs } from "./real-time.ts";

/**
 * Precision of the computed boot time, in seconds. The computed value varies slightly, because the
 * uptime and the wall clock are not read at the same instant, and the wall clock may be adjusted.
 */
const BOOT_TIME_PRECISION_S = 60;

let known: string | null = null;

/**
 * Returns an id for the machine's current boot: the random boot id on Linux, or the host name and
 * boot time on other systems.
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
