import type { ClientRuntime } from "./client-runtime.ts";

function unavailable(): never {
  throw new Error("A client in a browser tab must use the runtime of its simulated cluster.");
}

/** Replaces this-process.ts in a browser tab, which has no sockets. */
export const THIS_PROCESS: ClientRuntime = {
  get network() {
    return unavailable();
  },
  recordPorts: unavailable,
  wallMs: unavailable,
  monotonicNs: unavailable,
  later: unavailable,
  pause: unavailable,
  below: unavailable,
};
