import type { Network } from "../../core/ports/index.ts";
import { NodeNetwork } from "../../runtime/network/network.ts";
import { NodeClock } from "../../runtime/time/clock.ts";
import { NodeLoop } from "../../runtime/time/loop.ts";
import { clearTimeout, monotonicNs, setTimeout, wallMs } from "../../runtime/time/real-time.ts";
import { NodeTimers } from "../../runtime/time/timers.ts";
import type { ClientRuntime } from "./client-runtime.ts";

let network: Network | null = null;

/** The client runtime of this process, with the real network, clocks and random numbers. */
export const THIS_PROCESS: ClientRuntime = {
  get network() {
    if (network === null) {
      const clock = new NodeClock();
      network = new NodeNetwork(new NodeLoop(clock), new NodeTimers(clock));
    }
    return network;
  },
  recordPorts: async () => (await import("./record-ports.ts")).recordPorts(),
  wallMs,
  monotonicNs,
  later(ms, body, keepsProcessAlive = true) {
    const timer = setTimeout(body, ms);
    if (!keepsProcessAlive) timer.unref();
    return { cancel: () => clearTimeout(timer) };
  },
  pause: (ms) => new Promise((resolve) => setTimeout(resolve, ms)),
  below: (bound) => Math.floor(Math.random() * bound),
};
