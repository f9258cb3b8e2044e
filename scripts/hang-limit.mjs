// @ts-check
// Tells a job that hangs from one that is only slow because the machine is busy.
import { existsSync, readFileSync } from "node:fs";

const NS_PER_MS = 1e6;
/** Shortest time between two checks of a job that is near its limit, in ms. */
const MIN_CHECK_MS = 100;

/**
 * Returns how long a process's main thread has waited for a core, in ms; 0 if the system does not report it.
 * @type {(pid: number) => number}
 */
export function starvedMs(pid) {
  const path = `/proc/${pid}/schedstat`;
  return existsSync(path) ? Number(readFileSync(path, "utf8").split(" ")[1]) / NS_PER_MS : 0;
}

/**
 * Calls `onLimit` when `limitMs` have passed, without the time that `excusedMs` returns. Returns a function that cancels.
 * @type {(limitMs: number, excusedMs: () => number, onLimit: () => void) => () => void}
 */
export function startLimit(limitMs, excusedMs, onLimit) {
  const begin = Date.now();
  const check = () => {
    const leftMs = limitMs - (Date.now() - begin) + excusedMs();
    if (leftMs <= 0) onLimit();
    else timer = setTimeout(check, Math.max(leftMs, MIN_CHECK_MS));
  };
  let timer = setTimeout(check, limitMs);
  return () => clearTimeout(timer);
}
