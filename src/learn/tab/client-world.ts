import type { ClientRuntime } from "../../admin/client-runtime.js";
import { brokerAddresses, Target } from "../../console/server/target.js";
import { SeededRandom } from "../../core/base/random.js";
import type { SimEvent } from "../../sim/kernel/event-queue.js";
import type { SimProcess } from "../../sim/kernel/process.js";
import { START_WALL_MS } from "../../sim/kernel/simulation.js";
import { SimTimers } from "../../sim/kernel/time.js";
import { SIM_CODECS } from "../../sim/ports.js";
import type { Moment } from "./protocol.js";
import { SimulatedCluster } from "./simulated-cluster.js";

/**
 * A simulated cluster and one client on its own machine. The client is ordinary promise-based code
 * that runs between simulation events.
 */
export class ClientWorld {
  readonly cluster: SimulatedCluster;
  /** The cluster as seen by the client's code. */
  readonly target: Target;
  /** Whether something has happened that the client's code may be waiting for. */
  hasNews = false;
  /** Waits until the client's code can make no more progress at this virtual time. */
  private readonly turn: () => Promise<void>;
  private uncaughtError: unknown = null;

  /**
   * Creates the cluster and the client. `turn` must resolve in a later iteration of the real event
   * loop. `onEvent` is called after each event of the simulation.
   */
  constructor(seed: number, turn: () => Promise<void>, onEvent: () => void = () => undefined) {
    this.turn = turn;
    const cluster = new SimulatedCluster(seed);
    this.cluster = cluster;
    const [machine] = cluster.clientMachines;
    const client = cluster.simulation.startProcess(machine, "console");
    this.target = new Target(brokerAddresses(cluster), cluster, false, [], createClientRuntime(cluster, client, seed));
    cluster.onNews = () => {
      this.hasNews = true;
    };
    cluster.simulation.observer = {
      afterEvent: (event: SimEvent) => {
        if (event.process === client) this.hasNews = true;
        onEvent();
      },
      onThrown: (_process: SimProcess, error: unknown) => {
        this.uncaughtError ??= error;
      },
    };
  }

  get us(): Moment {
    return this.cluster.simulation.nowUs;
  }

  /**
   * Runs the cluster and the client up to virtual time `us`. Stops early and returns false if
   * `isEnough` returns true. `isEnough` is checked only after the last event in a microsecond.
   */
  async play(us: Moment, isEnough: () => boolean): Promise<boolean> {
    const { simulation } = this.cluster;
    for (;;) {
      if (this.hasNews) {
        this.hasNews = false;
        await this.turn();
      }
      const next = simulation.queue.peek();
      if ((next === null || next.at > simulation.nowUs) && isEnough()) return false;
      if (next === null || next.at > us) break;
      simulation.step();
      if (this.uncaughtError !== null) throw this.uncaughtError;
    }
    simulation.nowUs = Math.max(simulation.nowUs, us);
    return true;
  }
}

/**
 * Returns the clock, timers and network of the client's process. The clock shows the exact virtual
 * time.
 */
function createClientRuntime(cluster: SimulatedCluster, client: SimProcess, seed: number): ClientRuntime {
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
