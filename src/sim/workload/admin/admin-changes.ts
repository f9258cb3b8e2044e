import type { CheckedCluster } from "../../checkers/cluster-checker.ts";
import type { SimProcess } from "../../kernel/process.ts";
import { type ClusterClient, clientFor } from "../client.ts";

const INTERVAL_US = 700_000;

/** An administrator that keeps changing the cluster's metadata, one change at a time. */
export abstract class AdminWorkload {
  protected readonly world: CheckedCluster;
  private readonly name: string;
  private process: SimProcess | null = null;
  private isBusy = false;

  /** Creates an administrator whose client id is `name`. */
  constructor(world: CheckedCluster, name: string) {
    this.world = world;
    this.name = name;
  }

  get isStarted(): boolean {
    return this.process !== null;
  }

  start(): void {
    const { world } = this;
    const process = world.simulation.startProcess(world.clientMachines[0], this.name);
    this.process = process;
    const client = clientFor(world, process, this.name, []);
    const change = (): void => {
      this.isBusy = true;
      this.change(client, () => {
        this.isBusy = false;
      });
    };
    const tick = () => {
      if (world.simulation.nowUs > this.endMs * 1000) return;
      world.later(INTERVAL_US, tick);
      if (!this.isBusy) world.simulation.runAs(process, change);
    };
    tick();
  }

  /** Virtual time after which no change starts, in ms. */
  protected abstract get endMs(): number;

  /** Starts a change. Calls `done` when the request has received a response or has failed. */
  protected abstract change(client: ClusterClient, done: () => void): void;
}
