import type * as InNode from "./real-time.ts";

// Replaces real-time.ts in a browser tab, which has no `process`. The build fails if the tab's code imports more.

export const { setTimeout, clearTimeout } = globalThis;
export const monotonicNs: typeof InNode.monotonicNs = () => Math.round(globalThis.performance.now() * 1e6);
