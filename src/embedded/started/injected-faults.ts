import type { PowerLoss } from "../../cluster/faults/power-losses.ts";
import { HoldfastError } from "../error.ts";
import {
  checkBroker,
  createFaultHandle,
  type Fault,
  type FaultSpec,
  resolveFault,
  toClusterFaults,
} from "../faults.ts";
import type { Hold, HoldSpec } from "../holds.ts";
import { requireIssuer } from "../logins.ts";
import { invalidValue } from "../options.ts";
import { requireInProcess } from "../time.ts";
import { describeFault } from "../waiting/fault-history.ts";
import type { StartedCluster } from "./started-cluster.ts";
import { waitUntilInSync, waitUntilServing } from "./waits.ts";

/** Injects and heals a started cluster's faults and holds, and notes them in its history. */
export class InjectedFaults {
  private readonly started: StartedCluster;
  private readonly holds = new Set<Hold>();

  constructor(started: StartedCluster) {
    this.started = started;
  }

  async cutPower(brokers: readonly number[]): Promise<readonly PowerLoss[]> {
    if (!Array.isArray(brokers) || brokers.length === 0)
      throw invalidValue("The brokers", brokers, "an array of broker ids", "INVALID_ARGUMENT");
    const ids = [...new Set(brokers)];
    for (const id of ids) checkBroker(id, this.started.brokerIds);
    const losses = await this.started.run(() => this.started.cluster.cutPower(ids), "UNSUPPORTED");
    this.started.history.note(`The power of broker${ids.length === 1 ? "" : "s"} ${ids.join(", ")} was cut`);
    return losses;
  }

  async inject(spec: FaultSpec): Promise<Fault> {
    const { cluster, options, brokerIds } = this.started;
    this.started.requireRunning();
    const resolved = resolveFault(spec, brokerIds);
    return this.started.run(async () => {
      if (resolved.type === "pause") {
        const broker = cluster.broker(resolved.broker);
        if (broker.state !== "running") {
          throw new HoldfastError("BROKER_DOWN", `Broker ${resolved.broker} is not running, so it cannot be paused.`);
        }
        const resume = broker.pause();
        return createFaultHandle(spec, async () => resume());
      }
      if (resolved.type === "issuer-down" || resolved.type === "slow-issuer") {
        const heal = requireIssuer(cluster.plan.issuer, `A fault of type "${resolved.type}"`).addFault(resolved);
        return this.track(spec, async () => heal());
      }
      if (options.engine === "kafka") {
        const text = `A fault of type "${resolved.type}" requires \`engine: "holdfast"\`. Apache Kafka's brokers can be killed, stopped, restarted, paused and wiped.`;
        throw new HoldfastError("UNSUPPORTED", text);
      }
      cluster.requireFaults();
      const ends = await Promise.all(toClusterFaults(resolved).map((each) => cluster.faults.add(each)));
      return this.track(spec, async () => {
        // Stopping the cluster has already healed all faults.
        if (this.started.stopping === null) await this.started.run(() => Promise.all(ends.map((end) => end())));
      });
    }, "UNSUPPORTED");
  }

  private track(spec: FaultSpec, heal: () => Promise<void>): Fault {
    const noteEnd = this.started.history.begin(describeFault(spec));
    return createFaultHandle(spec, () => heal().then(noteEnd));
  }

  async hold(spec: HoldSpec): Promise<Hold> {
    const { cluster, runtime, brokerIds, history, placement } = this.started;
    return this.started.run(async () => {
      const [{ checkHold, RequestHold }, ports] = await Promise.all([import("../holds.ts"), runtime.recordPorts()]);
      this.started.requireRunning();
      checkHold(spec, brokerIds);
      const owner = { active: this.holds, history, placement };
      return new RequestHold(spec, requireInProcess(cluster, "hold").tap, ports, owner);
    });
  }

  async endHolds(): Promise<void> {
    await Promise.all([...this.holds].map((hold) => hold.end()));
  }

  async healAll(): Promise<void> {
    const { cluster, client, history, options, restores } = this.started;
    const heal = async (): Promise<void> => {
      this.started.requireRunning();
      const { brokers, faults } = cluster;
      await this.endHolds();
      cluster.plan.issuer?.heal();
      await faults.heal(null);
      history.endAll();
      await Promise.all(brokers.map(async (broker) => (broker.isUp ? broker.resume() : broker.start())));
      await Promise.all(brokers.map((broker) => waitUntilServing(this.started, broker, "after healing")));
      const { topics } = await client.retry((admin) => admin.metadata(null));
      for (const { name } of topics) await waitUntilInSync(this.started, name ?? "", options.readyTimeoutMs);
    };
    await client.reporting(() => restores.repeating(heal));
  }
}
