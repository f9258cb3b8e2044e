import { type BrokerEvent, EventFeed, type EventScope } from "../../core/base/events.ts";
import { Failure } from "../../runtime/failure.ts";
import type { FaultState } from "../../runtime/faults/fault-state.ts";
import { BROKER_PORT, type BrokerOptions, BrokerProgram, CLUSTER_ID } from "../../sim/broker-program.ts";
import { SimCluster } from "../../sim/cluster.ts";
import type { SimProcess } from "../../sim/kernel/process.ts";
import type { SimNode } from "../../sim/sim-node.ts";
import { clusterDefaults } from "../cluster-defaults.ts";
import { ClusterFaults } from "../faults/cluster-faults.ts";
import { corruptLog } from "../faults/corrupt-log.ts";
import type { Corruption, CorruptionSpec } from "../faults/corruption.ts";
import {
  type BrokerState,
  type RunningBroker,
  type RunningCluster,
  requireBroker,
  STOP_LIMIT_MS,
  subscribeToAll,
} from "../running-cluster.ts";

const BROKER_COUNT = 3;
/** Typical latencies of an idle local network and a laptop's disks. */
const NETWORK = { latencyMinUs: 80, latencySpreadUs: 120, splitOneOf: 0, spikeOneOf: 0, spikeUs: 0 };
const DISK = { readUs: 40, writeUs: 40, syncUs: 500 };

/**
 * Broker configs. They match those of `holdfast up`, except that the internal topics have fewer
 * partitions to reduce the load on the browser.
 */
const PROPERTIES = {
  "offsets.topic.num.partitions": "3",
  "transaction.state.log.num.partitions": "3",
  "share.coordinator.state.topic.num.partitions": "1",
  "holdfast.ack.after": "write",
  "holdfast.undo.window.ms": "0",
  ...clusterDefaults(BROKER_COUNT),
};

export type BrokerExtension = (cluster: SimCluster, properties: BrokerOptions["properties"]) => Partial<BrokerOptions>;

/** Three simulated brokers, which the console can observe and break like real ones. */
export class SimulatedCluster extends SimCluster implements RunningCluster {
  readonly program: BrokerProgram;
  readonly brokers: readonly SimulatedBroker[];
  readonly plan: RunningCluster["plan"] = { host: "", clusterId: CLUSTER_ID, ephemeral: true, properties: PROPERTIES };
  readonly faults: ClusterFaults;
  readonly engine = { name: "holdfast" } as const;
  /** Called when something has happened that the console's code may be waiting for. */
  onNews: () => void;
  private diskUs: number = DISK.writeUs;

  /** `extend` returns further options of the brokers, such as tiered storage. */
  constructor(seed: number, extend?: BrokerExtension) {
    super({ seed, nodeCount: BROKER_COUNT, clientCount: 1, network: { ...NETWORK }, disk: DISK }, false);
    this.brokers = this.nodes.map((node) => new SimulatedBroker(this, node));
    this.program = new BrokerProgram(this, {
      properties: PROPERTIES,
      feedOf: (node) => this.brokers[node.index].events,
      ...extend?.(this, PROPERTIES),
    });
    // All brokers use the same port, because each one has its own machine. Network faults identify
    // a broker by its port, so use the broker's id as its port here.
    const ports = this.brokers.map(({ plan: { id } }) => ({ id, port: id, controllerPort: id }));
    this.faults = new ClusterFaults(ports, async (id, state) => this.applyFaults(this.broker(id), state));
    this.onNews = () => undefined;
  }

  subscribe(listener: (broker: number, event: BrokerEvent) => void, scope?: EventScope): () => void {
    return subscribeToAll(this.brokers, listener, scope);
  }

  broker(id: number): SimulatedBroker {
    return requireBroker(this.brokers, id);
  }

  /**
   * Does nothing, because the simulation always supports faults. Only request faults are
   * unsupported, and `applyFaults` rejects those.
   */
  requireFaults(): void {}

  /** Sets the one-way delay of the network and the duration of a disk write, in µs. */
  setDelays(networkUs: number, diskUs: number): void {
    this.network.behaviour.latencyMinUs = networkUs;
    this.diskUs = diskUs;
    for (const broker of this.brokers) this.applyFaults(broker, this.faults.stateOf(broker.plan.id));
  }

  async restart(id: number): Promise<void> {
    const broker = this.broker(id);
    await broker.stop();
    broker.start();
  }

  wipe(id: number): Promise<void> {
    const broker = this.broker(id);
    broker.kill();
    this.wipeNode(broker.node, "lost its directory");
    return Promise.resolve();
  }

  async corrupt(id: number, spec: CorruptionSpec): Promise<Corruption> {
    const { node, plan } = this.broker(id);
    const { disk } = node;
    const process = this.simulation.startProcess(node.machine, "corrupt");
    try {
      // The folder is removed directly, because virtual time stands still during an action.
      return await corruptLog(disk.portFor(process), id, plan.dataDir, spec, (path) => void disk.removeTree(path));
    } finally {
      disk.recount();
      this.simulation.killProcess(process, false);
    }
  }

  protected override onStoppedOnItsOwn(node: SimNode, clean: boolean): void {
    this.brokers[node.index].onEnded(clean ? "" : node.stopReason);
    this.onNews();
  }

  /** Applies the current faults of a broker to its links and its disk. */
  private applyFaults(broker: SimulatedBroker, state: FaultState): void {
    if (state.requests.length > 0) throw new Failure("Per-request faults cannot be simulated.");
    for (const other of this.brokers) {
      const from = broker.node.machine;
      const to = other.node.machine;
      const isCut = state.cuts.some(({ ports, out }) => out && ports.includes(other.plan.id));
      if (isCut === this.network.isCut(from, to)) continue;
      if (isCut) this.network.cut(from, to);
      else this.network.restore(from, to);
    }
    broker.node.disk.behaviour.writeUs = this.diskUs + state.msPerWrite * 1000;
  }
}

class SimulatedBroker implements RunningBroker {
  readonly plan: RunningBroker["plan"];
  /** Process id; always null, because a simulated broker has no process. */
  readonly pid = null;
  readonly node: SimNode;
  readonly events = new EventFeed();
  readonly stateListeners: RunningBroker["stateListeners"] = new Set();
  state: BrokerState = "running";
  lastEnd = "";
  private readonly cluster: SimulatedCluster;

  constructor(cluster: SimulatedCluster, node: SimNode) {
    this.cluster = cluster;
    this.node = node;
    const { address: host } = node.machine;
    this.plan = { id: node.id, host, port: BROKER_PORT, httpPort: null, dataDir: "/data", logFile: "" };
  }

  get isUp(): boolean {
    return this.node.running;
  }

  start(): void {
    if (this.isUp) return;
    this.cluster.startNode(this.node);
    this.lastEnd = "";
    this.setState("running");
  }

  kill(): void {
    if (!this.isUp) return;
    this.cluster.stopNode(this.node, "killed", false);
    this.setState("killed");
  }

  /** Shuts the broker down. Kills the broker if the shutdown takes longer than `limitMs`. */
  async stop(limitMs = STOP_LIMIT_MS): Promise<void> {
    const { cluster, node } = this;
    const { process, program } = node;
    if (process === null || program === null) return;
    cluster.simulation.unstall(process);
    await new Promise<void>((resolve) => {
      cluster.onceStopped(node, () => {
        cluster.onNews();
        resolve();
      });
      cluster.later(limitMs * 1000, () => {
        if (node.process === process) this.kill();
      });
      cluster.simulation.runAs(process, () => program.shutdown());
    });
  }

  pause(): () => void {
    const process = this.requireProcess();
    this.cluster.simulation.stall(process);
    this.setState("paused");
    return () => {
      if (this.node.process === process && this.state === "paused") this.resume();
    };
  }

  resume(): void {
    this.cluster.simulation.unstall(this.requireProcess());
    if (this.state !== "running") this.setState("running");
  }

  /** Called when the broker has stopped on its own. `reason` is "" if a shutdown was requested. */
  onEnded(reason: string): void {
    this.lastEnd = reason;
    this.setState(reason === "" ? "stopped" : "died");
  }

  private requireProcess(): SimProcess {
    const { process } = this.node;
    if (process === null) throw new Failure(`Broker ${this.plan.id} is not running (${this.state}).`);
    return process;
  }

  private setState(state: BrokerState): void {
    this.state = state;
    for (const listener of this.stateListeners) listener(this, null);
  }
}
