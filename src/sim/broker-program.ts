import type { EventFeed } from "../core/base/events.ts";
import type { Uuid } from "../core/base/uuid.ts";
import type { NodeConfig } from "../core/config/node-config.ts";
import { nodeConfigOf } from "../core/config/node-config-from.ts";
import type { Ports } from "../core/ports/index.ts";
import { formatNode } from "../core/server/format.ts";
import { HoldfastNode } from "../core/server/node.ts";
import { runDueChecks } from "../core/server/test-hooks.ts";
import { StorageError } from "../core/storage/storage-error.ts";
import type { SimCluster } from "./cluster.ts";
import { DATA_DIRECTORIES } from "./data-directories.ts";
import type { SimProcess } from "./kernel/process.ts";
import { TlsNetwork } from "./network/tls-network.ts";
import { createSimPorts } from "./ports.ts";
import type { GrowthPlan } from "./scenario.ts";
import type { Program, RunningProgram, SimNode } from "./sim-node.ts";
import type { WorkerObserver, WorkerPlan } from "./sim-worker.ts";

export const CLUSTER_ID: Uuid = "c2ltdWxhdGVkLWNsdXN0ZA";
export const BROKER_PORT = 9092;
export const CONTROLLER_PORT = 9093;
export const REPLICATION_PORT = 9094;

export interface BrokerOptions extends Pick<Ports, "observer" | "smallSizes" | "tieredStorage"> {
  /** Broker properties other than the node id and the addresses. */
  readonly properties: Readonly<Record<string, string>>;
  /** Returns the properties in which a node differs from the others. */
  propertiesOf?(node: SimNode): Record<string, string>;
  /** Makes the quorum dynamic, with node 1 as its first voter. */
  readonly growth?: GrowthPlan;
  /** Returns the event feed for a broker that is about to start. */
  feedOf(node: SimNode): EventFeed;
  /** Behaviour of the worker threads. By default, they process only large batches. */
  readonly worker?: WorkerPlan & WorkerObserver;
  /** Returns ports that throw now and then. If it is given, the brokers contain errors as in production. */
  readonly withErrors?: (ports: Ports) => Ports;
  /** Called after the broker is created and before it starts. */
  onCreated?(node: SimNode, broker: HoldfastNode): void;
}

/**
 * Runs the production `HoldfastNode` on each simulated node, configured by properties like a real
 * broker.
 */
export class BrokerProgram implements Program {
  private readonly cluster: SimCluster;
  private readonly options: BrokerOptions;

  constructor(cluster: SimCluster, options: BrokerOptions) {
    this.cluster = cluster;
    this.options = options;
  }

  /** In a static quorum, this creates only the data directory, because the broker formats it on its first start. */
  format(node: SimNode, joins = false): void {
    const { simulation } = this.cluster;
    const formatter = simulation.startProcess(node.machine, "format");
    node.disk.portFor(formatter).makeDirectory(DATA_DIRECTORIES[0]);
    if (this.options.growth !== undefined) this.formatDynamic(node, formatter, node.id === 1 && !joins);
    node.disk.root.sync();
    simulation.killProcess(formatter, false);
  }

  private formatDynamic(node: SimNode, formatter: SimProcess, isStandalone: boolean): void {
    const { simulation, network, ring } = this.cluster;
    const { id, disk, machine } = node;
    const random = simulation.random.fork();
    const ports = createSimPorts(simulation, network, disk, formatter, random, ring.loggerFor(machine.name));
    const voter = { id, directoryId: "", host: machine.address, port: CONTROLLER_PORT };
    const options = {
      clusterId: CLUSTER_ID,
      nodeId: id,
      directories: this.options.properties["log.dirs"].split(","),
      metadataDirectory: DATA_DIRECTORIES[0],
      release: "sim",
      timestamp: ports.clock.wallMs(),
      ignoreFormatted: false,
      initialVoters: isStandalone ? { listenerName: "CONTROLLER", voters: [voter] } : null,
    };
    // The faults of the old disk must not fail the formatting of the new one.
    const { capacityBytes, failOneOf } = disk.behaviour;
    Object.assign(disk.behaviour, { capacityBytes: Number.MAX_SAFE_INTEGER, failOneOf: 0 });
    formatNode(options, ports);
    Object.assign(disk.behaviour, { capacityBytes, failOneOf });
  }

  start(node: SimNode): RunningProgram {
    const { cluster, options } = this;
    const process = node.process;
    if (process === null) throw new Error("a program must start within its process");
    const simPorts = createSimPorts(
      cluster.simulation,
      cluster.network,
      node.disk,
      process,
      cluster.simulation.random.fork(),
      cluster.ring.loggerFor(node.machine.name),
      options.worker,
    );
    const { observer, smallSizes, tieredStorage } = options;
    const config = this.nodeConfig(node);
    const ports = {
      ...simPorts,
      network: new TlsNetwork(simPorts.network, config),
      observer,
      smallSizes,
      tieredStorage,
    };
    const broker = new HoldfastNode(options.withErrors?.(ports) ?? ports, {
      containsBugs: options.withErrors !== undefined,
      config,
      clusterId: CLUSTER_ID,
      release: "sim",
      events: options.feedOf(node),
      onStopped: (reason, clean) => cluster.onProgramStopped(node, process, reason, clean),
    });
    options.onCreated?.(node, broker);
    try {
      broker.start();
    } catch (error) {
      // A real broker process would exit with this error message.
      if (!(error instanceof StorageError)) throw error;
      cluster.onProgramStopped(node, process, error.message, false);
    }
    return {
      shutdown: () => broker.shutdown(),
      runDueChecks: () => runDueChecks(broker),
      hasOfflineDirectory: () => broker.status.offlineLogDirs.length > 0,
    };
  }

  nodeConfig(node: SimNode): NodeConfig {
    const identity = identityProperties(node, this.options.properties["inter.broker.listener.name"] === "REPLICATION");
    return nodeConfigOf({
      ...identity,
      ...quorumProperties(node, this.cluster.nodes, this.options.growth),
      ...this.options.properties,
      ...this.options.propertiesOf?.(node),
      ...node.ownProperties,
    });
  }
}

function quorumProperties(node: SimNode, nodes: readonly SimNode[], growth?: GrowthPlan): Record<string, string> {
  const addressOf = ({ machine }: SimNode): string => `${machine.address}:${CONTROLLER_PORT}`;
  if (growth === undefined)
    return { "controller.quorum.voters": nodes.map((each) => `${each.id}@${addressOf(each)}`).join(",") };
  const known = node.id === 1 && growth.isFirstUnaware && !node.knowsAllControllers ? [node] : nodes;
  return {
    "controller.quorum.bootstrap.servers": known.map(addressOf).join(","),
    "controller.quorum.auto.join.enable": String(growth.hasAutoJoin),
  };
}

/** Returns the properties that set the node's id and addresses. */
function identityProperties(node: SimNode, hasReplicationPort: boolean): Record<string, string> {
  const { address } = node.machine;
  const replication = hasReplicationPort ? `,REPLICATION://${address}:${REPLICATION_PORT}` : "";
  return {
    "process.roles": "broker,controller",
    "node.id": String(node.id),
    listeners: `PLAINTEXT://${address}:${BROKER_PORT}${replication},CONTROLLER://${address}:${CONTROLLER_PORT}`,
    "advertised.listeners": `PLAINTEXT://${address}:${BROKER_PORT}${replication}`,
    "controller.listener.names": "CONTROLLER",
    "inter.broker.listener.name": "PLAINTEXT",
    "listener.security.protocol.map": "PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT",
    "log.dirs": DATA_DIRECTORIES[0],
  };
}
