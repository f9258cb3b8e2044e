/**
 * The real timers and clocks. Tests may replace the globals with fake timers from Vitest, Jest or
 * `node:test`, but a cluster in the test's process must keep running in real time. All code outside
 * the core must import timers and clocks from here.
 */
export const setTimeout = original(globalThis, "setTimeout");
export const clearTimeout = original(globalThis, "clearTimeout");
export const setInterval = original(globalThis, "setInterval");
export const clearInterval = original(globalThis, "clearInterval");
export const setImmediate = original(globalThis, "setImmediate");

const found = original(globalThis, "performance");
const now = found.now.bind(found);
/** Bun and Deno do not measure their event loops. */
const eventLoopUtilization: typeof found.eventLoopUtilization =
  found.eventLoopUtilization?.bind(found) ?? (() => ({ idle: now(), active: 0, utilization: 0 }));
export const performance = { now, eventLoopUtilization };

/** Returns the wall-clock time in ms since 1970. */
export const wallMs = original(globalThis, "Date").now;

const { bigint } = original(process, "hrtime");
/** Returns the monotonic time in ns. */
export const monotonicNs = (): number => Number(bigint());

/** Returns a global. The fakes of Vitest, Jest and Sinon have a clock, which keeps what they have replaced. */
function original<Owner, Name extends keyof Owner & string>(owner: Owner, name: Name): Owner[Name] {
  const { clock } = (owner[name] ?? {}) as { clock?: Record<string, Owner[Name]> };
  return clock?.[`_${name}`] ?? owner[name];
}
