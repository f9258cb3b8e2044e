import type { Controller } from "../../metadata/controller.ts";
import type { BrokerRegistration, Endpoint } from "../../metadata/image.ts";
import type {
  Connection,
  ConnectionHandler,
  NetworkError,
  Ports,
  Timer,
  TimerTask,
  TurnTask,
} from "../../ports/index.ts";
import type { ClientConnection, ConnectionObserver } from "../front/request.ts";

/**
 * Maximum time to wait for pending probes before fencing a dead broker, in ms. The wait allows
 * brokers that die together to be fenced in one step.
 */
const GATHER_MS = 5;

/**
 * Lets the active controller detect dead brokers before their sessions expire. When the connection
 * that carries a broker's heartbeats breaks, the detector connects to the broker's listener. If the
 * attempt is refused, the process is gone or cut off by a firewall. If it is accepted or gets no
 * response, the session timeout applies.
 */
export class FailureDetector implements ConnectionObserver, TimerTask, TurnTask {
  private readonly ports: Ports;
  private readonly controller: Controller;
  private readonly listenerName: string;
  /** Connection that carried each broker's latest heartbeat, by broker id. */
  private readonly heartbeats = new Map<number, ClientConnection>();
  private readonly probes = new Set<Probe>();
  /** Epochs of the brokers whose processes are gone, by broker id. */
  private readonly deadBrokers = new Map<number, number>();
  private timer: Timer | null = null;
  private isFencingScheduled = false;

  /** Creates a detector that probes brokers on the inter-broker listener `listenerName`. */
  constructor(ports: Ports, controller: Controller, listenerName: string) {
    this.ports = ports;
    this.controller = controller;
    this.listenerName = listenerName;
  }

  /**
   * Records a heartbeat. Call this method for each heartbeat that the active controller accepts. If
   * `mayShutDown` is true, the broker's connection is expected to close.
   */
  onHeartbeat(brokerId: number, connection: ClientConnection, mayShutDown: boolean): void {
    const known = this.heartbeats.get(brokerId);
    if (mayShutDown) {
      if (known !== undefined) this.stopObserving(brokerId, known);
      return;
    }
    if (known === connection) return;
    if (known !== undefined) this.stopObserving(brokerId, known);
    if (!connection.isOpen) {
      this.onConnectionBroken(brokerId);
      return;
    }
    this.heartbeats.set(brokerId, connection);
    connection.observe(this);
  }

  onConnectionClosed(connection: ClientConnection): void {
    for (const [brokerId, known] of [...this.heartbeats]) {
      if (known !== connection) continue;
      this.heartbeats.delete(brokerId);
      this.onConnectionBroken(brokerId);
    }
  }

  private onConnectionBroken(brokerId: number): void {
    if (!this.controller.active) return;
    this.controller.onBrokerConnectionBroken(brokerId);
    this.probe(brokerId);
  }

  /**
   * Probes all brokers when this controller becomes active, because a broker that died with the
   * previous controller never connected to this one.
   */
  onActivated(): void {
    for (const brokerId of this.controller.unfencedBrokers()) this.probe(brokerId);
  }

  /**
   * Probes a broker that refused a connection from this node's own broker. This covers a broker
   * that died before its first heartbeat to this controller, and so has no heartbeat connection
   * that could break.
   */
  onRefused(brokerId: number): void {
    if (this.controller.active) this.probe(brokerId);
  }

  onResigned(): void {
    for (const [brokerId, connection] of [...this.heartbeats]) this.stopObserving(brokerId, connection);
    for (const probe of [...this.probes]) probe.cancel();
    this.probes.clear();
    this.deadBrokers.clear();
    this.timer?.cancel();
    this.timer = null;
  }

  /** Called by a probe with its result. */
  onProbed(probe: Probe, isDead: boolean): void {
    if (!this.probes.delete(probe)) return;
    // A broker whose heartbeat connection is open still runs, so the refusal came from a firewall.
    if (isDead && !this.heartbeats.has(probe.brokerId)) this.deadBrokers.set(probe.brokerId, probe.brokerEpoch);
    if (this.deadBrokers.size === 0) return;
    if (this.probes.size === 0) this.scheduleFencing();
    else this.timer ??= this.ports.timers.schedule(GATHER_MS, this);
  }

  onTimer(): void {
    this.timer = null;
    this.fenceDead();
  }

  onTurnEnd(): void {
    this.isFencingScheduled = false;
    this.fenceDead();
  }

  private probe(brokerId: number): void {
    const broker = this.controller.state?.brokers.get(brokerId);
    if (broker === undefined || broker.fenced) return;
    for (const probe of this.probes) if (probe.brokerId === brokerId && probe.brokerEpoch === broker.epoch) return;
    const endpoint = findEndpoint(broker, this.listenerName);
    if (endpoint === undefined) return;
    const probe = new Probe(this, brokerId, broker.epoch);
    this.probes.add(probe);
    probe.connection = this.ports.network.connect(endpoint.host, endpoint.port, probe);
  }

  /** Schedules fencing for the end of the turn, because more dead brokers may be found by then. */
  private scheduleFencing(): void {
    if (this.isFencingScheduled) return;
    this.isFencingScheduled = true;
    this.ports.loop.atTurnEnd(this);
  }

  private fenceDead(): void {
    this.timer?.cancel();
    this.timer = null;
    const brokers = this.controller.state?.brokers;
    const ids: number[] = [];
    // Skip brokers that have registered again with a new incarnation.
    for (const [brokerId, epoch] of this.deadBrokers) if (brokers?.get(brokerId)?.epoch === epoch) ids.push(brokerId);
    this.deadBrokers.clear();
    if (ids.length > 0) this.controller.fenceDead(ids);
  }

  private stopObserving(brokerId: number, connection: ClientConnection): void {
    this.heartbeats.delete(brokerId);
    this.unobserveIdle(connection);
  }

  private unobserveIdle(connection: ClientConnection): void {
    for (const other of this.heartbeats.values()) if (other === connection) return;
    connection.unobserve(this);
  }
}

function findEndpoint(broker: BrokerRegistration, listenerName: string): Endpoint | undefined {
  return broker.listeners.get(listenerName) ?? broker.listeners.values().next().value;
}

/** One attempt to connect to a broker. The connection carries no data. */
class Probe implements ConnectionHandler {
  readonly brokerId: number;
  readonly brokerEpoch: number;
  /** The connection attempt. Set right after construction, before any event. */
  connection: Connection | null = null;
  private readonly detector: FailureDetector;

  constructor(detector: FailureDetector, brokerId: number, brokerEpoch: number) {
    this.detector = detector;
    this.brokerId = brokerId;
    this.brokerEpoch = brokerEpoch;
  }

  cancel(): void {
    this.connection?.destroy();
  }

  onOpen(): void {
    this.connection?.destroy();
    this.detector.onProbed(this, false);
  }

  onData(): void {}

  onDrain(): void {}

  onClose(error: NetworkError | null): void {
    this.detector.onProbed(this, error?.code === "ECONNREFUSED");
  }
}
