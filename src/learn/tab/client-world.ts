import { createClientRuntime } from "../../cluster/simulated/client-runtime.ts";
import { type BrokerExtension, SimulatedCluster } from "../../cluster/simulated/simulated-cluster.ts";
import { brokerAddresses, Target } from "../../console/server/target.ts";
import type { SimEvent } from "../../sim/kernel/event-queue.ts";
import type { SimProcess } from "../../sim/kernel/process.ts";
import type { Moment } from "./protocol.ts";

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
  constructor(
    seed: number,
    turn: () => Promise<void>,
    onEvent: () => void = () => undefined,
    extend?: BrokerExtension,
  ) {
    this.turn = turn;
    const cluster = new SimulatedCluster(seed, extend);
    this.cluster = cluster;
    const [machine] = cluster.clientMachines;
    const client = cluster.simulation.startProcess(machine, "console");
    // The page's brokers have no streams groups, and a run must send the same requests in Node.
    const runtime = { ...createClientRuntime(cluster, client, seed), ignoredApis: /Streams/ };
    this.target = new Target(brokerAddresses(cluster), cluster, false, [], runtime);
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
