import type { ClientRuntime } from "../../admin/client/client-runtime.ts";
import { SeededRandom } from "../../core/base/random.ts";
import type { SimProcess } from "../../sim/kernel/process.ts";
import { START_WALL_MS } from "../../sim/kernel/simulation.ts";
import { SimTimers } from "../../sim/kernel/time.ts";
import { SIM_CODECS } from "../../sim/ports.ts";
import type { SimulatedCluster } from "./simulated-cluster.ts";

/**
 * Returns the clock, timers and network of the client's process. The clock shows the exact virtual
 * time.
 */
export function createClientRuntime(
  cluster: Pick<SimulatedCluster, "simulation" | "network">,
  client: SimProcess,
  seed: number,
): ClientRuntime {
  const { simulation } = cluster;
  const timers = new SimTimers(simulation, client);
  const random = new SeededRandom(seed + 11);
  const later: ClientRuntime["later"] = (ms, body) => timers.schedule(ms, { onTimer: body });
  return {
    network: cluster.network.portFor(client),
    recordPorts: () => Promise.resolve(SIM_CODECS),
    wallMs: () => Math.floor(START_WALL_MS + simulation.nowUs / 1000),
    monotonicNs: () => simulation.nowUs * 1000,
    later,
    pause: (ms) => new Promise((resolve) => void later(ms, resolve)),
    below: (bound) => random.below(bound),
  };
}
