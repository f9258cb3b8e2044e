import type { Network } from "../../core/ports/index.js";
import { NodeNetwork } from "../../runtime/network/network.js";
import { NodeClock } from "../../runtime/time/clock.js";
import { NodeLoop } from "../../runtime/time/loop.js";
import { clearTimeout, monotonicNs, setTimeout, wallMs } from "../../runtime/time/real-time.js";
import { NodeTimers } from "../../runtime/time/timers.js";
import type { ClientRuntime } from "./client-runtime.js";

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
  recordPorts: async () => (await import("./record-ports.js")).recordPorts(),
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
