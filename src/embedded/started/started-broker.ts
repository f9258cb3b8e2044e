import type { Corruption, CorruptionSpec } from "../../cluster/faults/corruption.ts";
import type { PowerLoss } from "../../cluster/faults/power-losses.ts";
import { clientPortOf } from "../../cluster/plan.ts";
import type { RunningBroker } from "../../cluster/running-cluster.ts";
import type { BrokerHandle } from "../broker-handle.ts";
import { resolveCorruption } from "../corruption.ts";
import { formatValue } from "../error.ts";
import type { Fault } from "../faults.ts";
import type { InjectedFaults } from "./injected-faults.ts";
import type { StartedCluster } from "./started-cluster.ts";
import { waitUntilServing } from "./waits.ts";

/** The handle that `Holdfast.broker` returns. Its methods fail with a `HoldfastError` if the cluster was stopped. */
export class StartedBroker implements BrokerHandle {
  readonly id: number;
  readonly host: string;
  readonly port: number;
  readonly #started: StartedCluster;
  readonly #faults: InjectedFaults;
  readonly #broker: RunningBroker;

  constructor(started: StartedCluster, faults: InjectedFaults, broker: RunningBroker) {
    this.id = broker.plan.id;
    this.host = started.cluster.plan.advertisedHost ?? started.cluster.plan.host;
    this.port = clientPortOf(broker.plan);
    this.#started = started;
    this.#faults = faults;
    this.#broker = broker;
  }

  get isUp(): boolean {
    return this.#started.stopping === null && this.#broker.state === "running";
  }

  kill(): Promise<void> {
    return this.#started.run(async () => this.#broker.kill());
  }

  stop(): Promise<void> {
    return this.#started.run(() => this.#broker.stop());
  }

  restart(): Promise<void> {
    return this.#started.run(async () => {
      await this.#started.cluster.restart(this.id);
      await this.#started.restores.repeating(() => waitUntilServing(this.#started, this.#broker, "after its restart"));
    });
  }

  async wipe(): Promise<void> {
    await this.#started.run(() => this.#started.cluster.wipe(this.id));
    this.#started.history.note(`The data of broker ${this.id} was deleted`);
  }

  async corrupt(spec: CorruptionSpec): Promise<Corruption> {
    const corruption = await this.#started.run(
      () => this.#started.cluster.corrupt(this.id, resolveCorruption(spec)),
      "INVALID_ARGUMENT",
    );
    this.#started.history.note(`A log of broker ${this.id} was damaged with ${formatValue(spec)}`);
    return corruption;
  }

  async powerLoss(): Promise<PowerLoss> {
    const [loss] = await this.#faults.cutPower([this.id]);
    return loss;
  }

  pause(): Promise<Fault> {
    return this.#faults.inject({ type: "pause", broker: this.id });
  }

  slowDisk(options: { readonly msPerWrite: number }): Promise<Fault> {
    return this.#faults.inject({ ...options, type: "slow-disk", broker: this.id });
  }
}
