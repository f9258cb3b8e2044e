import { type BrokerEvent, EventFeed } from "../../../core/base/events.ts";
import { BROKER_PORT, BrokerProgram } from "../../../sim/broker-program.ts";
import { HEARTBEAT_MS } from "../../../sim/clients/consumer.ts";
import { SimCluster } from "../../../sim/cluster.ts";
import type { SimProcess } from "../../../sim/kernel/process.ts";
import { createSimPorts } from "../../../sim/ports.ts";
import type { SimNode } from "../../../sim/sim-node.ts";
import { ClusterClient } from "../../../sim/workload/client.ts";
import { rackOf, type Settings } from "../../flow/run.ts";
import { TOPIC } from "./ledger.ts";

const NETWORK = { latencyMinUs: 80, latencySpreadUs: 120, splitOneOf: 0, spikeOneOf: 0, spikeUs: 0 };
const DISK = { readUs: 40, writeUs: 40, syncUs: 500 };
/** The default is 45 s, which is too long to watch. */
const SESSION_TIMEOUT_MS = "3000";

/** Simulated brokers, and a controller on a machine of its own, so that any number of brokers can fail. */
export class FlowCluster extends SimCluster {
  readonly program: BrokerProgram;
  readonly brokers: readonly SimNode[];
  readonly controller: SimNode;
  /** Ids of the brokers that can reach only the clients. */
  readonly cutOff = new Set<number>();

  constructor(seed: number, settings: Settings, onEvent: (node: SimNode, event: BrokerEvent) => void) {
    super({ seed, nodeCount: settings.brokers + 1, clientCount: 1, network: { ...NETWORK }, disk: DISK }, false);
    this.brokers = this.nodes.slice(0, -1);
    this.controller = this.nodes[settings.brokers];
    const address = `${this.controller.machine.address}:9093`;
    this.controller.ownProperties = {
      "process.roles": "controller",
      listeners: `CONTROLLER://${address}`,
      "advertised.listeners": `CONTROLLER://${address}`,
    };
    for (const node of this.brokers) {
      const rack = rackOf(node.id, settings);
      node.ownProperties = {
        "process.roles": "broker",
        listeners: `PLAINTEXT://${node.machine.address}:${BROKER_PORT}`,
        ...(rack === "" ? {} : { "broker.rack": rack }),
      };
    }
    this.program = new BrokerProgram(this, {
      properties: {
        "controller.quorum.voters": `${this.controller.id}@${address}`,
        "holdfast.ack.after": "write",
        "holdfast.undo.window.ms": "0",
        "min.insync.replicas": "1",
        "offsets.topic.num.partitions": "1",
        "offsets.topic.replication.factor": String(Math.min(3, settings.brokers)),
        "group.consumer.session.timeout.ms": SESSION_TIMEOUT_MS,
        "group.consumer.min.session.timeout.ms": SESSION_TIMEOUT_MS,
        "group.consumer.heartbeat.interval.ms": String(HEARTBEAT_MS),
        "group.consumer.min.heartbeat.interval.ms": String(HEARTBEAT_MS),
        "group.consumer.assignment.interval.ms": "0",
      },
      feedOf: (node) => {
        const feed = new EventFeed();
        feed.subscribe({ onEvent: (event) => onEvent(node, event) }, "changes");
        return feed;
      },
    });
  }

  startClient(name: string): SimProcess {
    return this.simulation.startProcess(this.clientMachines[0], name);
  }

  /** Returns new connections to the brokers for a client's process. */
  connect(process: SimProcess): ClusterClient {
    const { simulation, network, ring } = this;
    const logger = ring.loggerFor(process.name);
    const ports = createSimPorts(simulation, network, null, process, simulation.random.fork(), logger);
    const addresses = this.brokers.map(({ machine }) => machine.address);
    return new ClusterClient(ports, process.name, addresses, BROKER_PORT, [TOPIC]);
  }

  setCutOff(id: number, isCutOff: boolean): void {
    if (isCutOff) this.cutOff.add(id);
    else this.cutOff.delete(id);
    for (const from of this.nodes) {
      for (const to of this.nodes) {
        const isCut = from !== to && (this.cutOff.has(from.id) || this.cutOff.has(to.id));
        if (isCut === this.network.isCut(from.machine, to.machine)) continue;
        if (isCut) this.network.cut(from.machine, to.machine);
        else this.network.restore(from.machine, to.machine);
      }
    }
  }

  protected override onStoppedOnItsOwn(node: SimNode): void {
    throw new Error(`Node ${node.id} has stopped: ${node.stopReason}`);
  }
}
