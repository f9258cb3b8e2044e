import { hostPortText } from "../../core/base/network-address.ts";
import {
  type Connection,
  type ConnectionHandler,
  type ListenHandler,
  type Network,
  NetworkError,
  type NetworkListener,
  type Timer,
  type Timers,
} from "../../core/ports/index.ts";
import { ForwardingConnection } from "./forwarding-network.ts";

/** A link, blocked in one or both directions, to the broker that listens on these ports. */
export interface LinkCut {
  readonly ports: readonly number[];
  /** Whether outgoing data is blocked. */
  readonly out: boolean;
  /** Whether incoming data is blocked. */
  readonly in: boolean;
}

/** Connection timeout, in ms, as on a real network. */
const CONNECT_TIMEOUT_MS = 10_000;

/**
 * A network that can block its links to given ports. Links are blocked on the connecting side, so
 * each broker in a partitioned pair blocks its own outgoing connections. A blocked link reports no
 * errors: data sent over it arrives when the link is restored, as with TCP retransmissions, and new
 * connections are neither accepted nor refused.
 */
export class FaultableNetwork implements Network {
  private readonly inner: Network;
  private readonly timers: Timers;
  private readonly connections = new Set<FaultableConnection>();
  private cuts: readonly LinkCut[] = [];

  constructor(inner: Network, timers: Timers) {
    this.inner = inner;
    this.timers = timers;
  }

  /** Replaces the set of blocked links. */
  setCuts(cuts: readonly LinkCut[]): void {
    this.cuts = cuts;
    // Buffered data is delivered in a separate event loop turn.
    for (const connection of this.connections) this.timers.schedule(0, { onTimer: () => connection.onCutsChanged() });
  }

  listen(host: string, port: number, handler: ListenHandler, tls?: string): NetworkListener {
    return this.inner.listen(host, port, handler, tls);
  }

  connect(host: string, port: number, handler: ConnectionHandler, tls?: string): Connection {
    const connection = new FaultableConnection(this, this.timers, { host, port, tls }, handler);
    this.connections.add(connection);
    connection.start(this.inner);
    return connection;
  }

  // The following methods are called by the connections.

  isBlocked(port: number, direction: "out" | "in"): boolean {
    for (const cut of this.cuts) if (cut[direction] && cut.ports.includes(port)) return true;
    return false;
  }

  forget(connection: FaultableConnection): void {
    this.connections.delete(connection);
  }
}

class FaultableConnection extends ForwardingConnection {
  private readonly network: FaultableNetwork;
  private readonly timers: Timers;
  private readonly host: string;
  private readonly port: number;
  private readonly tls: string | undefined;
  /**
   * Network to connect through once the link is restored; null if the link was up when this
   * connection was opened.
   */
  private inner: Network | null = null;
  private timer: Timer | null = null;
  /** Events that arrived over the link while it was blocked. */
  private heldEvents: (() => void)[] = [];
  private queued: Uint8Array[] = [];
  private endsAfterQueue = false;
  private isDestroyed = false;
  private isClosed = false;

  constructor(
    network: FaultableNetwork,
    timers: Timers,
    { host, port, tls }: { readonly host: string; readonly port: number; readonly tls: string | undefined },
    handler: ConnectionHandler,
  ) {
    super(handler);
    this.network = network;
    this.timers = timers;
    this.host = host;
    this.port = port;
    this.tls = tls;
  }

  start(inner: Network): void {
    if (!this.isBlocked("out") && !this.isBlocked("in")) {
      this.socket = inner.connect(this.host, this.port, this, this.tls);
      return;
    }
    this.inner = inner;
    this.timer = this.timers.schedule(CONNECT_TIMEOUT_MS, {
      onTimer: () => {
        const text = `no connection to ${hostPortText(this.host, this.port)} within ${CONNECT_TIMEOUT_MS} ms`;
        this.finish(new NetworkError("ETIMEDOUT", text));
      },
    });
  }

  override get remoteAddress(): string {
    return this.socket?.remoteAddress ?? this.host;
  }

  override get remotePort(): number {
    return this.port;
  }

  override get bufferedBytes(): number {
    let bytes = super.bufferedBytes;
    for (const chunk of this.queued) bytes += chunk.length;
    return bytes;
  }

  override send(chunks: readonly Uint8Array[]): void {
    if (this.socket !== null && this.queued.length === 0 && !this.isBlocked("out")) this.socket.send(chunks);
    else this.queued.push(...chunks);
  }

  recycle(isUnused: boolean): void {
    this.socket?.recycle?.(isUnused);
  }

  free(bytes: Uint8Array): void {
    this.socket?.free?.(bytes);
  }

  override end(): void {
    if (this.queued.length > 0 && this.socket !== null) this.endsAfterQueue = true;
    else if (this.socket === null) this.destroy();
    else this.socket.end();
  }

  override destroy(): void {
    this.isDestroyed = true;
    this.heldEvents = [];
    this.queued = [];
    if (this.socket !== null) this.socket.destroy();
    else this.timers.schedule(0, { onTimer: () => this.finish(null) });
  }

  onCutsChanged(): void {
    if (this.isClosed || this.isDestroyed) return;
    if (this.socket === null) {
      if (this.isBlocked("out") || this.isBlocked("in")) return;
      this.timer?.cancel();
      this.timer = null;
      this.socket = (this.inner as Network).connect(this.host, this.port, this, this.tls);
    }
    if (!this.isBlocked("out") && this.queued.length > 0) {
      const { queued } = this;
      this.queued = [];
      this.socket.send(queued);
      if (this.endsAfterQueue) this.socket.end();
    }
    while (this.heldEvents.length > 0 && !this.isBlocked("in")) this.heldEvents.shift()?.();
  }

  /** Overridden to avoid creating a closure while the link is not blocked. */
  override onData(bytes: Uint8Array): void {
    if (this.heldEvents.length === 0 && !this.isBlocked("in")) this.handler?.onData(bytes);
    else super.onData(bytes);
  }

  /** This event is delivered even if the link is blocked, because it concerns outgoing data. */
  override onDrain(): void {
    this.handler?.onDrain();
  }

  override onClose(error: NetworkError | null): void {
    if (this.isDestroyed) this.finish(error);
    else this.deliver(() => this.finish(error));
  }

  protected deliver(event: () => void): void {
    if (this.heldEvents.length === 0 && !this.isBlocked("in")) event();
    else this.heldEvents.push(event);
  }

  private isBlocked(direction: "out" | "in"): boolean {
    return this.network.isBlocked(this.port, direction);
  }

  private finish(error: NetworkError | null): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.timer?.cancel();
    this.timer = null;
    this.network.forget(this);
    this.handler?.onClose(error);
  }
}
