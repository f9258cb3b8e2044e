/**
 * A clock and timers that stand still while this process does: while its event loop is blocked, it
 * is suspended, or it waits for a core. Brokers in this process cannot work during that time either,
 * so it must not count against the timeouts of calls to them.
 */
import { clearInterval, clearTimeout, performance, setInterval, setTimeout } from "./real-time.ts";

const PROBE_MS = 100;
/** Most time that counts between two readings of the clock, in ms. The rest is a stall. */
const MAX_GAP_MS = PROBE_MS + 20;
/** Number of probes after which an unused clock stops probing, so that an idle process can sleep. */
const IDLE_PROBES = 600;

let probe: NodeJS.Timeout | undefined;
let idleProbes = 0;
let lastReadingMs = 0;
let stalledMs = 0;

/** Returns the monotonic time in ms, excluding stalls. */
export function awakeMs(): number {
  idleProbes = 0;
  if (probe === undefined) {
    lastReadingMs = performance.now();
    probe = setInterval(onProbe, PROBE_MS).unref();
  }
  return read();
}

/** Calls `body` once `ms` have passed, excluding stalls. */
export function afterAwakeMs(ms: number, body: () => void, keepsProcessAlive = true): { cancel(): void } {
  const dueMs = awakeMs() + ms;
  let timer: NodeJS.Timeout;
  const sleep = (leftMs: number): void => {
    // Waking up in between keeps the probe running, and stays below the limit of Node's timers.
    timer = setTimeout(onWake, Math.min(Math.ceil(leftMs), (PROBE_MS * IDLE_PROBES) / 2));
    if (!keepsProcessAlive) timer.unref();
  };
  const onWake = (): void => {
    const leftMs = dueMs - awakeMs();
    if (leftMs > 0) sleep(leftMs);
    else body();
  };
  sleep(ms);
  return { cancel: () => clearTimeout(timer) };
}

function onProbe(): void {
  read();
  if (++idleProbes < IDLE_PROBES) return;
  clearInterval(probe);
  probe = undefined;
}

function read(): number {
  const nowMs = performance.now();
  stalledMs += Math.max(0, nowMs - lastReadingMs - MAX_GAP_MS);
  lastReadingMs = nowMs;
  return nowMs - stalledMs;
}
