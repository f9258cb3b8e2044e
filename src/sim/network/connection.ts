import { type Connection, type ConnectionHandler, NetworkError } from "../../core/ports/index.ts";
import { EVENT_CONNECTION, EVENT_DATA, type EventKind, SimEvent } from "../kernel/event-queue.ts";
import type { Machine } from "../kernel/machine.ts";
import type { ProcessResource, SimProcess } from "../kernel/process.ts";
import { CallbackEvent } from "../kernel/simulation.ts";
import type { KeptRequest } from "./lateness.ts";
import type { FirewallRule, SimNetwork } from "./sim-network.ts";

/** Size of the pieces in which data arrives over a narrow path. */
const PIECE_BYTES = 16 * 1024;
/**
 * Size of the simulated socket buffer. `Connection.bufferedBytes` counts only unacknowledged bytes
 * beyond it. Its size does not matter to seeds, whose messages are far smaller than any real buffer.
 */
const SOCKET_BUFFER_BYTES = 256 * 1024;
/**
 * Byte used to overwrite released buffers. Code that still reads such a buffer finds an oversized
 * batch length and stops there.
 */
export const POISON_BYTE = 1;
/** Timeout for a connection attempt, in µs. It is fixed because a real node sets its own, whatever the kernel's is. */
const CONNECT_TIMEOUT_US = 12_000_000;
/** Pause before the first repeat of a SYN, in µs (RFC 6298). */
const SYN_RETRY_US = 1_000_000;

/** An event of a connection that calls a function in a process. */
export class ConnectionEvent extends CallbackEvent {
  constructor(process: SimProcess | null, body: () => void) {
    super(EVENT_CONNECTION, process, body);
  }
}

/** A connection attempt: SYN, followed by acceptance, refusal or silence. */
export class ConnectionAttempt {
  readonly endpoint: Endpoint;
  private readonly network: SimNetwork;
  private readonly target: Machine | null;
  private readonly port: number;
  private readonly deadlineUs: number;
  private readonly usesTls: boolean;

  constructor(
    network: SimNetwork,
    process: SimProcess,
    host: string,
    port: number,
    handler: ConnectionHandler,
    usesTls: boolean,
  ) {
    this.usesTls = usesTls;
    this.network = network;
    this.target = network.machineAt(host);
    this.port = port;
    this.deadlineUs = network.simulation.nowUs + CONNECT_TIMEOUT_US;
    this.endpoint = new Endpoint(network, process, handler, network.ephemeralPort(), host, port);
    this.runAfter(network.latencyUs(), () => this.arrive());
  }

  private runAfter(delayUs: number, body: () => void): void {
    this.network.simulation.schedule(new ConnectionEvent(null, body), delayUs);
  }

  private arrive(): void {
    const endpoint = this.endpoint;
    if (!endpoint.process.alive || endpoint.closed) return;
    const ownMachine = endpoint.process.machine;
    const target = this.target;
    if (target === null) {
      endpoint.fail(new NetworkError("ENOTFOUND", `no such host: ${endpoint.remoteAddress}`), 1);
      return;
    }
    const action = this.network.firewallAction(ownMachine, target, this.port);
    const isCut = this.network.isCut(ownMachine, target) || this.network.isCut(target, ownMachine);
    if (!target.powered || isCut || action === "drop") {
      const { nowUs } = this.network.simulation;
      const backoffUs = this.network.lateness.backoffUs(nowUs - this.deadlineUs + CONNECT_TIMEOUT_US, nowUs);
      if (nowUs >= this.deadlineUs) {
        endpoint.fail(new NetworkError("ETIMEDOUT", `no response from ${target.address}:${this.port}`), 1);
      } else this.runAfter(Math.max(SYN_RETRY_US, backoffUs), () => this.arrive());
      return;
    }
    const listener = this.network.listenerAt(target, this.port);
    if (listener === null || action === "reset") {
      const error = new NetworkError("ECONNREFUSED", `connection refused by ${target.address}:${this.port}`);
      endpoint.fail(error, this.network.latencyUs());
      return;
    }
    if (this.usesTls && !listener.usesTls) {
      endpoint.fail(new NetworkError("ECONNRESET", "disconnected during the TLS handshake"), this.network.latencyUs());
      return;
    }
    const accepted = new Endpoint(
      this.network,
      listener.process,
      null,
      this.port,
      ownMachine.address,
      endpoint.localPort,
    );
    const pair = new EndpointPair(this.network, endpoint, accepted);
    endpoint.pair = pair;
    accepted.pair = pair;
    accepted.open = true;
    this.network.simulation.schedule(
      new ConnectionEvent(listener.process, () => {
        if (accepted.closed) return;
        accepted.handler =
          listener.usesTls === this.usesTls ? listener.handler.onAccept(accepted) : awaitHandshake(accepted);
      }),
      1,
    );
    this.network.simulation.schedule(
      new ConnectionEvent(endpoint.process, () => endpoint.onOpened()),
      this.network.latencyUs(),
    );
  }
}

/** A TLS listener lets a plaintext client connect, and closes the connection at its first bytes. */
function awaitHandshake(connection: Connection): ConnectionHandler {
  return { onData: () => connection.destroy(), onOpen() {}, onDrain() {}, onClose() {} };
}

/** Both ends of a connection, with the data in transit between them. */
export class EndpointPair {
  readonly client: Endpoint;
  readonly server: Endpoint;
  readonly id: number;
  private readonly network: SimNetwork;

  constructor(network: SimNetwork, client: Endpoint, server: Endpoint) {
    this.network = network;
    this.client = client;
    this.server = server;
    this.id = network.addPair(this);
  }

  get firewallAction(): FirewallRule["action"] | null {
    const { client, server } = this;
    return this.network.firewallAction(client.process.machine, server.process.machine, server.localPort);
  }

  other(endpoint: Endpoint): Endpoint {
    return endpoint === this.client ? this.server : this.client;
  }

  resumeHeld(): void {
    this.client.resumeHeld();
    this.server.resumeHeld();
  }

  onPoweredUp(machine: Machine): void {
    this.client.notifyOfReboot(machine, this.server);
    this.server.notifyOfReboot(machine, this.client);
  }

  breakBoth(code: string): void {
    this.client.fail(new NetworkError(code, "connection reset"), 1);
    this.server.fail(new NetworkError(code, "connection reset"), 1);
    this.network.removePair(this);
  }

  /** Called when one end has closed. The connection is removed once both ends have closed. */
  onEndClosed(): void {
    if (this.client.closed && this.server.closed) this.network.removePair(this);
  }
}

type Packet = { readonly bytes: Uint8Array | null; readonly reset: boolean };

/** One end of a connection, as seen by the process that owns it. */
class Endpoint implements Connection, ProcessResource {
  readonly process: SimProcess;
  handler: ConnectionHandler | null;
  pair: EndpointPair | null = null;
  open = false;
  closed = false;
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
  private readonly network: SimNetwork;
  /** Chunks sent in the current turn. They are transmitted together at the end of the turn. */
  private outbox: Uint8Array[] = [];
  private outboxBytes = 0;
  private isFlushScheduled = false;
  private isEnding = false;
  private isPaused = false;
  private readonly unreadPackets: Packet[] = [];
  /**
   * Arrival time of the most recently sent data, in µs. Later data never arrives earlier, which
   * preserves the order.
   */
  private lastArrivalUs = 0;
  private readonly blockedPackets: Packet[] = [];
  /** Packets that a proxy keeps; null if it passes them on. */
  private keptPackets: Packet[] | null = null;
  private blockedSinceUs = -1;
  private inTransitBytes = 0;
  private wasFull = false;
  /** Chunks received since the last call to `recycle`; null if `recycle` was never called. */
  private latestChunks: Uint8Array[] | null = null;
  /** Chunks received between the last two calls to `recycle`. */
  private earlierChunks: Uint8Array[] = [];

  constructor(
    network: SimNetwork,
    process: SimProcess,
    handler: ConnectionHandler | null,
    localPort: number,
    remoteAddress: string,
    remotePort: number,
  ) {
    this.network = network;
    this.process = process;
    this.handler = handler;
    this.localAddress = process.machine.address;
    this.localPort = localPort;
    this.remoteAddress = remoteAddress;
    this.remotePort = remotePort;
    process.resources.add(this);
  }

  get bufferedBytes(): number {
    return (
      this.outboxBytes + (this.inTransitBytes > SOCKET_BUFFER_BYTES ? this.inTransitBytes - SOCKET_BUFFER_BYTES : 0)
    );
  }

  onOpened(): void {
    if (this.closed) return;
    this.open = true;
    this.handler?.onOpen();
    if (this.outbox.length > 0 || this.isEnding) this.scheduleFlush();
  }

  send(chunks: readonly Uint8Array[]): void {
    if (this.closed || this.isEnding) return;
    for (const chunk of chunks) {
      this.outbox.push(chunk);
      this.outboxBytes += chunk.length;
    }
    if (this.open) this.scheduleFlush();
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    if (!this.isPaused) return;
    this.isPaused = false;
    if (this.unreadPackets.length === 0) return;
    const parcels = this.unreadPackets.splice(0);
    for (const packet of parcels) this.network.simulation.schedule(new ArrivalEvent(this, packet, this.process), 1);
  }

  /**
   * Overwrites received data that the program has released. A real socket would write the next
   * message into this memory, so overwriting exposes code that still reads it.
   */
  recycle(isUnused: boolean): void {
    if (isUnused) for (const bytes of this.earlierChunks) bytes.fill(POISON_BYTE);
    this.earlierChunks = (isUnused && this.latestChunks) || [];
    this.latestChunks = [];
  }

  end(): void {
    if (this.closed || this.isEnding) return;
    this.isEnding = true;
    if (this.open) this.scheduleFlush();
    else this.fail(null, 1);
  }

  destroy(): void {
    if (this.closed) return;
    if (this.pair !== null) this.dispatch({ bytes: null, reset: true });
    this.fail(null, 1);
  }

  private scheduleFlush(): void {
    if (this.isFlushScheduled) return;
    this.isFlushScheduled = true;
    const process = this.process;
    if (process.inTurn) process.flushes.push(this);
    else this.network.simulation.schedule(new ConnectionEvent(process, () => this.onTurnEnd()), 1);
  }

  /** Transmits all chunks of the turn together. */
  onTurnEnd(): void {
    this.isFlushScheduled = false;
    if (this.closed) return;
    if (this.outboxBytes > 0) {
      const bytes = this.network.allocate(this.outboxBytes);
      let at = 0;
      for (const chunk of this.outbox) {
        bytes.set(chunk, at);
        at += chunk.length;
      }
      this.outbox = [];
      this.outboxBytes = 0;
      this.inTransitBytes += bytes.length;
      if (this.inTransitBytes > SOCKET_BUFFER_BYTES) this.wasFull = true;
      if (this.pair?.client === this && this.keptPackets === null)
        this.network.lateness.inspect(bytes, this.process.machine, this.pair.server.process.machine, () => this.keep());
      const splitOneOf = this.network.behaviour.splitOneOf;
      if (splitOneOf > 0 && bytes.length > 1 && this.network.random.below(splitOneOf) === 0) {
        const cut = 1 + this.network.random.below(bytes.length - 1);
        this.dispatch({ bytes: bytes.subarray(0, cut), reset: false });
        this.dispatch({ bytes: bytes.subarray(cut), reset: false });
      } else this.dispatch({ bytes, reset: false });
    }
    if (this.isEnding) {
      this.dispatch({ bytes: null, reset: false });
      this.fail(null, 1);
    }
  }

  private keep(): KeptRequest {
    const packets: Packet[] = [];
    this.keptPackets = packets;
    return {
      disconnectSender: () => {
        if (this.closed || this.keptPackets !== packets) return;
        packets.push({ bytes: null, reset: false });
        this.fail(new NetworkError("ECONNRESET", "connection reset by a proxy"), this.network.latencyUs());
      },
      deliver: () => {
        this.keptPackets = null;
        for (const packet of packets) this.dispatch(packet);
      },
    };
  }

  /** Schedules the arrival of a packet at the other end, after all previous packets. */
  private dispatch(packet: Packet): void {
    const pair = this.pair;
    this.keptPackets?.push(packet);
    if (pair === null || this.keptPackets !== null) return;
    const network = this.network;
    const to = pair.other(this);
    if (pair.firewallAction === "reset" && !pair.client.closed) {
      pair.client.fail(new NetworkError("ECONNRESET", "connection reset by the other side"), network.latencyUs());
      pair.client.hold({ bytes: null, reset: true });
      return;
    }
    if (this.blockedPackets.length > 0 || this.isBlocked(to) || this.isTooLarge(packet, to)) {
      this.hold(packet);
      return;
    }
    const bytesPerMs = network.limitsOf(this.process.machine, to.process.machine)?.bytesPerMs;
    if (bytesPerMs === undefined || packet.bytes === null) {
      this.transmit(packet, to, 0);
      return;
    }
    for (let at = 0; at < packet.bytes.length; at += PIECE_BYTES) {
      const bytes = packet.bytes.subarray(at, at + PIECE_BYTES);
      this.transmit({ bytes, reset: false }, to, Math.ceil((1000 * bytes.length) / bytesPerMs));
    }
  }

  private transmit(packet: Packet, to: Endpoint, durationUs: number): void {
    const { network } = this;
    const now = network.simulation.nowUs;
    const arrival = Math.max(now + network.latencyUs(), this.lastArrivalUs + 1) + durationUs;
    this.lastArrivalUs = arrival;
    network.simulation.schedule(new TransitEvent(this, to, packet), arrival - now);
  }

  private isTooLarge({ bytes }: Packet, to: Endpoint): boolean {
    const maxBytes = this.network.limitsOf(this.process.machine, to.process.machine)?.maxBytes;
    return maxBytes !== undefined && bytes !== null && bytes.length > maxBytes;
  }

  private isBlocked(to: Endpoint): boolean {
    const ownMachine = this.process.machine;
    const peerMachine = to.process.machine;
    return !peerMachine.powered || this.network.isCut(ownMachine, peerMachine) || this.pair?.firewallAction !== null;
  }

  /**
   * Queues a packet that cannot reach the other machine. The packet is resent when the link is
   * restored, unless the connection times out first.
   */
  hold(packet: Packet): void {
    this.blockedPackets.push(packet);
    if (this.blockedPackets.length > 1) return;
    const simulation = this.network.simulation;
    const since = simulation.nowUs;
    this.blockedSinceUs = since;
    simulation.schedule(
      new ConnectionEvent(null, () => {
        if (this.closed || this.blockedPackets.length === 0 || this.blockedSinceUs !== since) return;
        this.blockedPackets.length = 0;
        this.fail(new NetworkError("ETIMEDOUT", "sent data was never acknowledged"), 1);
      }),
      this.network.lateness.tcp.giveUpUs,
    );
  }

  resumeHeld(): void {
    const pair = this.pair;
    if (pair === null || this.blockedPackets.length === 0 || this.isBlocked(pair.other(this))) return;
    if (this.blockedPackets.some((packet) => this.isTooLarge(packet, pair.other(this)))) return;
    const simulation = this.network.simulation;
    // The longer the link was down, the longer a real sender waits before its next retransmission.
    const waited = simulation.nowUs - this.blockedSinceUs;
    const { random, lateness } = this.network;
    const delay =
      random.below(Math.max(1, lateness.backoffUs(waited, simulation.nowUs))) +
      (this.closed && this === pair.client
        ? lateness.abandonedUs(this.process.machine, pair.server.process.machine)
        : 0);
    const parcels = this.blockedPackets.splice(0);
    this.blockedSinceUs = -1;
    let arrival = Math.max(simulation.nowUs + delay + this.network.latencyUs(), this.lastArrivalUs + 1);
    for (const packet of parcels) {
      simulation.schedule(new TransitEvent(this, pair.other(this), packet), arrival - simulation.nowUs);
      this.lastArrivalUs = arrival++;
    }
  }

  /**
   * Resets the other end after `machine` has rebooted, if this end was on that machine and the
   * other end has sent data that is still unacknowledged. That data is retransmitted, and the
   * machine responds with a reset.
   */
  notifyOfReboot(machine: Machine, other: Endpoint): void {
    if (this.process.machine !== machine || this.process.alive || other.closed || other.inTransitBytes === 0) return;
    const { random, lateness, simulation } = this.network;
    const waitedUs = other.blockedSinceUs < 0 ? 0 : simulation.nowUs - other.blockedSinceUs;
    const delay = random.below(Math.max(SYN_RETRY_US, lateness.backoffUs(waitedUs, simulation.nowUs)));
    other.fail(new NetworkError("ECONNRESET", "connection reset by the other side"), delay + 1);
  }

  /** Called when the other machine has received `bytes` bytes from this end. */
  onDelivered(bytes: number): void {
    this.inTransitBytes -= bytes;
    if (!this.wasFull || this.inTransitBytes > 0 || this.closed) return;
    this.wasFull = false;
    this.network.simulation.schedule(
      new ConnectionEvent(this.process, () => {
        if (!this.closed) this.handler?.onDrain();
      }),
      1,
    );
  }

  onArrived(packet: Packet): void {
    if (this.closed) return;
    if (this.handler === null) {
      // The kernel has accepted the connection but the program has not, so deliver the packet
      // later.
      this.network.simulation.schedule(new ArrivalEvent(this, packet, this.process), 10);
      return;
    }
    if (packet.reset) {
      this.close(new NetworkError("ECONNRESET", "connection reset by the other side"));
      return;
    }
    if (this.isPaused) {
      this.unreadPackets.push(packet);
      return;
    }
    if (packet.bytes === null) this.close(null);
    else {
      this.latestChunks?.push(packet.bytes);
      this.handler.onData(packet.bytes);
    }
  }

  /** Closes this end. The handler is notified of the error in a later turn. */
  fail(error: NetworkError | null, delayUs: number): void {
    if (this.closed) return;
    const process = this.process;
    this.closed = true;
    process.resources.delete(this);
    this.pair?.onEndClosed();
    this.network.simulation.schedule(new ConnectionEvent(process, () => this.handler?.onClose(error)), delayUs);
  }

  private close(error: NetworkError | null): void {
    this.closed = true;
    this.process.resources.delete(this);
    this.pair?.onEndClosed();
    this.handler?.onClose(error);
  }

  /** Closes this end. Unless the machine lost power, its kernel closes the connection, or resets it if data is unread. */
  onProcessDied(powerLost: boolean): void {
    this.closed = true;
    if (!powerLost && this.pair !== null) this.dispatch({ bytes: null, reset: this.unreadPackets.length > 0 });
    this.pair?.onEndClosed();
  }
}

/**
 * A packet in transit. If the receiving process has died, the kernel of its machine responds with a
 * reset.
 */
class TransitEvent extends SimEvent {
  readonly kind: EventKind = EVENT_DATA;
  private readonly from: Endpoint;
  private readonly to: Endpoint;
  private readonly packet: Packet;

  constructor(from: Endpoint, to: Endpoint, packet: Packet) {
    super(to.process.alive ? to.process : null);
    this.from = from;
    this.to = to;
    this.packet = packet;
  }

  override detail(): number {
    return this.packet.bytes === null ? -1 : this.packet.bytes.length;
  }

  run(): void {
    const { from, to, packet } = this;
    if (packet.bytes !== null) from.onDelivered(packet.bytes.length);
    if (!to.process.alive) {
      // The other machine no longer knows about the connection, so its kernel sends a reset.
      if (!from.closed && to.process.machine.powered) {
        from.fail(new NetworkError("ECONNRESET", "connection reset by the other side"), 1);
      }
      return;
    }
    to.onArrived(packet);
  }
}

class ArrivalEvent extends SimEvent {
  readonly kind: EventKind = EVENT_DATA;
  private readonly to: Endpoint;
  private readonly packet: Packet;

  constructor(to: Endpoint, packet: Packet, process: SimProcess) {
    super(process);
    this.to = to;
    this.packet = packet;
  }

  override detail(): number {
    return this.packet.bytes === null ? -1 : this.packet.bytes.length;
  }

  run(): void {
    this.to.onArrived(this.packet);
  }
}
