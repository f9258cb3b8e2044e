import { concatBytes } from "../../core/base/bytes.ts";
import { EventFeed } from "../../core/base/events.ts";
import type { SeededRandom } from "../../core/base/random.ts";
import type { NodeConfig } from "../../core/config/node-config.ts";
import { nodeConfigOf } from "../../core/config/node-config-from.ts";
import { type Api, Apis } from "../../core/protocol/apis.ts";
import { decode } from "../../core/protocol/codec.ts";
import { decodeRequestHeader, FrameReader } from "../../core/protocol/frames.ts";
import { HoldfastNode } from "../../core/server/node.ts";
import { CONTROLLER_PORT } from "../broker-program.ts";
import { Violation } from "../checkers/violation.ts";
import type { SimCluster } from "../cluster.ts";
import { SimDisk } from "../disk/sim-disk.ts";
import type { Machine } from "../kernel/machine.ts";
import { createSimPorts } from "../ports.ts";
import type { SimNode } from "../sim-node.ts";
import { TlsNetwork } from "./tls-network.ts";

export const FOREIGN_CLUSTER_ID = "Zm9yZWlnbi1jbHVzdGVyIQ";
const HANDSHAKE: readonly Api[] = [Apis.SaslHandshake, Apis.SaslAuthenticate, Apis.ApiVersions];
/** A node that searches for the leader may ask any controller of its cluster. */
const SEARCH: readonly Api[] = [...HANDSHAKE, Apis.Fetch, Apis.FetchSnapshot];
const MAX_REQUEST_BYTES = 104_857_600;

/** Makes the names of nodes lead to other machines, and checks that no node uses such a connection. */
export class MovedAddresses {
  private readonly cluster: SimCluster;
  private readonly configOf: (node: SimNode) => NodeConfig;
  private readonly twins = new Map<SimNode, Machine>();

  constructor(cluster: SimCluster, configOf: (node: SimNode) => NodeConfig) {
    this.cluster = cluster;
    this.configOf = configOf;
  }

  /**
   * Gives a node's address to a peer or to a foreign cluster, or swaps it with a peer's. `restart` may be called with
   * the nodes that have moved. Returns a function that corrects the names, but leaves the connections open.
   */
  inject(node: SimNode, random: SeededRandom, restart: (node: SimNode) => void): () => void {
    const { nodes, network } = this.cluster;
    const peer = random.pick(nodes.filter((each) => each !== node));
    const kind = random.pick(["taken", "swapped", "foreign"]);
    const moves = new Map([[node, kind === "foreign" ? this.foreignTwinOf(node) : peer.machine]]);
    if (kind === "swapped") moves.set(peer, node.machine);
    const misled = random.chance(0.5) ? nodes : [random.pick(nodes.filter((each) => each !== node))];
    const restarts = random.chance(0.5);
    const corrections = [...moves].flatMap(([moved, to]) => {
      if (restarts) restart(moved);
      else for (const { machine } of misled) network.reset(machine, moved.machine, 1);
      return misled.map((from) => this.mislead(from, moved, to));
    });
    return () => {
      for (const correct of corrections) correct();
    };
  }

  /** Leads the new connections from one node to another to the machine `to`, until the returned function is called. */
  mislead(from: SimNode, meant: SimNode, to: Machine): () => void {
    const { cluster } = this;
    const isForeign = cluster.nodes.every(({ machine }) => machine !== to);
    cluster.note(`ADDRESS: for node ${from.id}, the name of node ${meant.id} leads to ${to.name}`);
    const onSend = (chunks: readonly Uint8Array[], port: number): void => {
      const maySearch = port === CONTROLLER_PORT && !isForeign;
      const frame = framesIn(chunks).find((each) => !isHarmless(each, maySearch));
      if (frame === undefined) return;
      const name = Object.values(Apis).find((api) => api.key === decodeRequestHeader(frame).apiKey)?.name;
      // The sender would contain an error that is thrown in its own turn.
      cluster.later(0, () => {
        throw new Violation(70, `node ${from.id} sent ${name} for node ${meant.id} to ${to.name}`);
      });
    };
    return cluster.network.redirect({ from: from.machine, host: meant.machine.address, to, onSend });
  }

  /** Returns the machine of another cluster's only node, which has the id, ports and credentials of `node`. */
  foreignTwinOf(node: SimNode): Machine {
    const twin = this.twins.get(node) ?? this.startTwin(node);
    this.twins.set(node, twin);
    return twin;
  }

  private startTwin(node: SimNode): Machine {
    const { simulation, network, ring } = this.cluster;
    const machine = this.cluster.addMachine(`foreign-${node.id}`, `10.0.2.${node.id}`, null);
    const shared = [...this.configOf(node).properties]
      .filter(([name]) => /listener|sasl/.test(name))
      .map(([name, value]) => [name, value.replaceAll(node.machine.address, machine.address)]);
    const config = nodeConfigOf({
      ...Object.fromEntries(shared),
      "process.roles": "broker,controller",
      "node.id": String(node.id),
      "controller.quorum.voters": `${node.id}@${machine.address}:${CONTROLLER_PORT}`,
      "log.dirs": "/data",
    });
    const healthy = { capacityBytes: Number.MAX_SAFE_INTEGER, failOneOf: 0, frozenUntilUs: 0 };
    const disk = new SimDisk(simulation, machine, { readUs: 50, writeUs: 30, syncUs: 300, ...healthy });
    const process = simulation.startProcess(machine, machine.name);
    const logger = ring.loggerFor(machine.name);
    const ports = createSimPorts(simulation, network, disk, process, simulation.random.fork(), logger);
    const onStopped = (reason: string): never => {
      throw new Violation(70, `${machine.name} stopped: ${reason}`);
    };
    const options = { config, clusterId: FOREIGN_CLUSTER_ID, release: "sim", events: new EventFeed(), onStopped };
    simulation.runAs(process, () =>
      new HoldfastNode({ ...ports, network: new TlsNetwork(ports.network, config) }, options).start(),
    );
    return machine;
  }
}

/** Returns whether a request may reach the wrong node. `maySearch` says that this is a controller of the same cluster. */
export function isHarmless(frame: Uint8Array, maySearch: boolean): boolean {
  const { apiKey, apiVersion, bodyAt } = decodeRequestHeader(frame);
  if (!maySearch || apiKey !== Apis.Vote.key) return (maySearch ? SEARCH : HANDSHAKE).some(({ key }) => key === apiKey);
  // This form asks a bootstrap server for the voters. It names neither a voter nor a candidate.
  const { voterId, topics } = decode(Apis.Vote.request, apiVersion, frame, bodyAt);
  return voterId < 0 && topics.every(({ partitions }) => partitions.every(({ replicaId }) => replicaId < 0));
}

/** `chunks` must consist of whole requests. */
function framesIn(chunks: readonly Uint8Array[]): Uint8Array[] {
  const reader = new FrameReader(MAX_REQUEST_BYTES);
  reader.push(concatBytes(chunks));
  const frames: Uint8Array[] = [];
  for (let frame = reader.next(); frame !== null; frame = reader.next()) frames.push(frame);
  return frames;
}
