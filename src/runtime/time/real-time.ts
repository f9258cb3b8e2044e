/**
 * The timers and clocks that existed when this module was loaded. Tests may replace the globals
 * with fake timers from Vitest, Jest or `node:test`, but a cluster in the test's process must keep
 * running in real time. All code outside the core must import timers and clocks from here.
 */
export const { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate } = globalThis;

const found = globalThis.performance;
const now = found.now.bind(found);
const eventLoopUtilization = found.eventLoopUtilization.bind(found);
export const performance = { now, eventLoopUtilization };

/** Returns the wall-clock time in ms since 1970. */
export const wallMs = globalThis.Date.now;

const { bigint } = process.hrtime;
/** Returns the monotonic time in ns. */
export const monotonicNs = (): number => Number(bigint());
