import { assert } from "../../core/base/assert.ts";
import type { SeededRandom } from "../../core/base/random.ts";
import {
  type Connection,
  type ConnectionHandler,
  type ListenHandler,
  type Network,
  NetworkError,
  type NetworkListener,
} from "../../core/ports/index.ts";
import type { Machine } from "../kernel/machine.ts";
import type { ProcessResource, SimProcess } from "../kernel/process.ts";
import type { Simulation } from "../kernel/simulation.ts";
import { ConnectionAttempt, ConnectionEvent, type EndpointPair } from "./connection.ts";
import { Lateness } from "./lateness.ts";

/** Behaviour of the simulated network. */
export interface NetworkBehaviour {
  /** Minimum one-way latency in µs. */
  latencyMinUs: number;
  /** Maximum random delay added to the latency, in µs. */
  latencySpreadUs: number;
  /** Split rate: one in this many transmissions is split in two; 0 for no splits. */
  splitOneOf: number;
  /** Spike rate: one in this many transmissions is delayed by up to `spikeUs`; 0 for no spikes. */
  spikeOneOf: number;
  spikeUs: number;
}

/** A rule against the connections that one machine opens to another. Those in the other direction keep working. */
export interface FirewallRule {
  readonly from: Machine;
  readonly to: Machine;
  /** The port on `to`; undefined for all ports. */
  readonly port?: number;
  /**
   * `drop` is silent. `reset` refuses new connections as if nothing were listening, and resets an open one at its
   * next packet. Only `from` sees that reset.
   */
  readonly action: "drop" | "reset";
}

/** Properties of the path from one machine to another. */
export interface PathLimits {
  /** Size above which a transmission is lost, as with a wrong MTU. */
  readonly maxBytes?: number;
  /** Bandwidth of each connection. */
  readonly bytesPerMs?: number;
}

/** A name that leads the new connections of one machine to the wrong one. */
export interface Redirect {
  readonly from: Machine;
  readonly host: string;
  readonly to: Machine;
  /** Called with all data that `from` sends on such a connection, even after the name is corrected. */
  onSend(chunks: readonly Uint8Array[], port: number): void;
}

const SLAB_BYTES = 64 * 1024;
/**
 * The network between all machines. Links can be blocked in one direction, and connections deliver
 * data in order.
 */
export class SimNetwork {
  readonly simulation: Simulation;
  readonly random: SeededRandom;
  readonly behaviour: NetworkBehaviour;
  readonly lateness: Lateness;
  private spikeOneOf: number;
  private readonly machines: Machine[] = [];
  private readonly listeners = new Map<string, Listener>();
  private readonly connections = new Set<EndpointPair>();
  /**
   * Number of faults that currently block the link from one machine to another. It is a count
   * because faults can overlap.
   */
  private readonly blockCounts: number[][] = [];
  private rules: readonly FirewallRule[] = [];
  private paths: readonly (PathLimits & { readonly from: Machine; readonly to: Machine })[] = [];
  private redirects: readonly Redirect[] = [];
  private nextPort = 40000;
  private connectionCount = 0;
  private slab: Uint8Array = new Uint8Array(SLAB_BYTES);
  private slabOffset = 0;

  constructor(simulation: Simulation, behaviour: NetworkBehaviour) {
    this.simulation = simulation;
    this.random = simulation.random.fork();
    this.lateness = new Lateness(this.random);
    this.behaviour = behaviour;
    this.spikeOneOf = behaviour.spikeOneOf;
  }

  /** The released name of `lateness.tcp.backoffUs`. */
  get retransmitUsMax(): number {
    return this.lateness.tcp.backoffUs;
  }

  set retransmitUsMax(backoffUs: number) {
    this.lateness.tcp = { ...this.lateness.tcp, backoffUs };
  }

  addMachine(machine: Machine): void {
    assert(machine.index === this.machines.length, "machines must be added in the order of their index");
    this.machines.push(machine);
    for (const row of this.blockCounts) row.push(0);
    this.blockCounts.push(this.machines.map(() => 0));
  }

  portFor(process: SimProcess): Network {
    return new SimNetworkPort(this, process);
  }

  isCut(from: Machine, to: Machine): boolean {
    return this.blockCounts[from.index][to.index] > 0;
  }

  /**
   * Blocks all data from one machine to another until `restore` is called. Data that is sent in the
   * meantime arrives afterwards.
   */
  cut(from: Machine, to: Machine): void {
    this.blockCounts[from.index][to.index]++;
  }

  restore(from: Machine, to: Machine): void {
    assert(this.blockCounts[from.index][to.index] > 0, "only a cut link can be restored");
    this.blockCounts[from.index][to.index]--;
    this.resumeHeld();
  }

  /** Applies a rule until the returned function or `restoreAll` is called. */
  block(rule: FirewallRule): () => void {
    this.rules = [...this.rules, rule];
    return () => {
      this.rules = this.rules.filter((each) => each !== rule);
      this.resumeHeld();
    };
  }

  /** Applies limits until the returned function or `restoreAll` is called. */
  limit(from: Machine, to: Machine, limits: PathLimits): () => void {
    const path = { ...limits, from, to };
    this.paths = [...this.paths, path];
    return () => {
      this.paths = this.paths.filter((each) => each !== path);
      this.resumeHeld();
    };
  }

  /** Applies a redirect until the returned function or `restoreAll` is called. */
  redirect(redirect: Redirect): () => void {
    this.redirects = [...this.redirects, redirect];
    return () => {
      this.redirects = this.redirects.filter((each) => each !== redirect);
    };
  }

  redirectOf(from: Machine, host: string): Redirect | undefined {
    return this.redirects.findLast((each) => each.from === from && each.host === host);
  }

  limitsOf(from: Machine, to: Machine): PathLimits | null {
    for (const path of this.paths) if (path.from === from && path.to === to) return path;
    return null;
  }

  /** Returns the action of the first rule against such a connection; null if there is none. */
  firewallAction(from: Machine, to: Machine, port: number): FirewallRule["action"] | null {
    for (const rule of this.rules)
      if (rule.from === from && rule.to === to && (rule.port ?? port) === port) return rule.action;
    return null;
  }

  /**
   * Restores all links and stops latency spikes, so that the cluster can recover within a limited
   * time.
   */
  restoreAll(): void {
    this.spikeOneOf = 0;
    this.lateness.traps.clear();
    this.rules = [];
    this.paths = [];
    this.redirects = [];
    for (const row of this.blockCounts) row.fill(0);
    this.resumeHeld();
  }

  /**
   * Called when a machine is powered on again. The machine has forgotten its previous connections,
   * so they are reset.
   */
  onPoweredUp(machine: Machine): void {
    for (const pair of [...this.connections]) pair.onPoweredUp(machine);
    this.resumeHeld();
  }

  private resumeHeld(): void {
    for (const pair of this.connections) pair.resumeHeld();
  }

  /**
   * Resets about one in `oneOf` connections between two machines. Returns the number of connections
   * that were reset.
   */
  reset(a: Machine, b: Machine, oneOf: number): number {
    let count = 0;
    for (const pair of [...this.connections]) {
      const clientMachine = pair.client.process.machine;
      const serverMachine = pair.server.process.machine;
      if (!((clientMachine === a && serverMachine === b) || (clientMachine === b && serverMachine === a))) continue;
      if (this.random.below(oneOf) !== 0) continue;
      count++;
      pair.breakBoth("ECONNRESET");
    }
    return count;
  }

  latencyUs(): number {
    const behaviour = this.behaviour;
    let latency = behaviour.latencyMinUs + this.random.below(behaviour.latencySpreadUs + 1);
    if (this.spikeOneOf > 0 && this.random.below(this.spikeOneOf) === 0) {
      latency += this.random.below(behaviour.spikeUs + 1);
    }
    return latency;
  }

  machineAt(address: string): Machine | null {
    for (const machine of this.machines) {
      if (machine.address === address || machine.name === address) return machine;
    }
    return null;
  }

  listenerAt(machine: Machine, port: number): Listener | null {
    return this.listeners.get(`${machine.index}:${port}`) ?? null;
  }

  addListener(process: SimProcess, port: number, handler: ListenHandler, usesTls: boolean): Listener {
    const actual = port === 0 ? this.nextPort++ : port;
    const listener = new Listener(this, process, actual, handler, usesTls);
    const key = `${process.machine.index}:${actual}`;
    if (this.listeners.has(key)) {
      const error = new NetworkError("EADDRINUSE", `address in use: ${process.machine.address}:${actual}`);
      this.simulation.schedule(new ConnectionEvent(process, () => handler.onListenError(error)), 1);
      return listener;
    }
    this.listeners.set(key, listener);
    process.resources.add(listener);
    this.simulation.schedule(new ConnectionEvent(process, () => handler.onListening(actual)), 1);
    return listener;
  }

  removeListener(listener: Listener): void {
    const key = `${listener.process.machine.index}:${listener.port}`;
    if (this.listeners.get(key) === listener) this.listeners.delete(key);
  }

  addPair(pair: EndpointPair): number {
    this.connections.add(pair);
    return ++this.connectionCount;
  }

  removePair(pair: EndpointPair): void {
    this.connections.delete(pair);
  }

  /**
   * Allocates memory for received data from a larger buffer, as real sockets do. This is also ten
   * times cheaper than allocating a buffer for each transmission.
   */
  allocate(bytes: number): Uint8Array {
    if (bytes > SLAB_BYTES / 4) return new Uint8Array(bytes);
    if (this.slabOffset + bytes > SLAB_BYTES) {
      this.slab = new Uint8Array(SLAB_BYTES);
      this.slabOffset = 0;
    }
    this.slabOffset += bytes;
    return this.slab.subarray(this.slabOffset - bytes, this.slabOffset);
  }

  ephemeralPort(): number {
    return this.nextPort++;
  }
}

class Listener implements NetworkListener, ProcessResource {
  readonly network: SimNetwork;
  readonly process: SimProcess;
  readonly port: number;
  readonly handler: ListenHandler;
  readonly usesTls: boolean;

  constructor(network: SimNetwork, process: SimProcess, port: number, handler: ListenHandler, usesTls: boolean) {
    this.network = network;
    this.process = process;
    this.port = port;
    this.handler = handler;
    this.usesTls = usesTls;
  }

  close(): void {
    this.network.removeListener(this);
    this.process.resources.delete(this);
  }

  onProcessDied(): void {
    this.network.removeListener(this);
  }
}

class SimNetworkPort implements Network {
  private readonly network: SimNetwork;
  private readonly process: SimProcess;

  constructor(network: SimNetwork, process: SimProcess) {
    this.network = network;
    this.process = process;
  }

  listen(_host: string, port: number, handler: ListenHandler, tls?: string): NetworkListener {
    return this.network.addListener(this.process, port, handler, tls !== undefined);
  }

  connect(host: string, port: number, handler: ConnectionHandler, tls?: string): Connection {
    const redirect = this.network.redirectOf(this.process.machine, host);
    const address = redirect?.to.address ?? host;
    const { endpoint } = new ConnectionAttempt(this.network, this.process, address, port, handler, tls !== undefined);
    if (redirect === undefined) return endpoint;
    const send = endpoint.send.bind(endpoint);
    endpoint.send = (chunks) => {
      redirect.onSend(chunks, port);
      send(chunks);
    };
    return endpoint;
  }
}
