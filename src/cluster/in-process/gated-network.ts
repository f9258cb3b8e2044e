import type {
  Connection,
  ConnectionHandler,
  ListenHandler,
  Network,
  NetworkError,
  NetworkListener,
} from "../../core/ports/index.ts";
import { ForwardingConnection } from "../../runtime/faults/forwarding-network.ts";
import type { GateResource, ProcessGate } from "./process-gate.ts";

/**
 * Counts the open sockets of a cluster's brokers, including sockets that killed brokers left
 * behind.
 */
export class OpenSockets {
  private count = 0;
  private waiting: (() => void)[] = [];

  onOpened(): void {
    this.count++;
  }

  onClosed(): void {
    this.count--;
    if (this.count > 0) return;
    const { waiting } = this;
    this.waiting = [];
    for (const each of waiting) each();
  }

  waitUntilNone(): Promise<void> {
    if (this.count === 0) return Promise.resolve();
    return new Promise((resolve) => this.waiting.push(resolve));
  }
}

/**
 * The network of one broker in this process. Events pass through the broker's gate, and its sockets
 * close when the broker is killed.
 */
export class GatedNetwork implements Network {
  private readonly inner: Network;
  private readonly gate: ProcessGate;
  private readonly sockets: OpenSockets;

  constructor(inner: Network, gate: ProcessGate, sockets: OpenSockets) {
    this.inner = inner;
    this.gate = gate;
    this.sockets = sockets;
  }

  listen(host: string, port: number, handler: ListenHandler, tls?: string): NetworkListener {
    const { gate, sockets } = this;
    const gated: ListenHandler = {
      onListening: (bound) => gate.run(() => handler.onListening(bound)),
      onListenError: (error) => gate.run(() => handler.onListenError(error)),
      onHandshakeStarted: (handshake) => gate.run(() => handler.onHandshakeStarted?.(handshake)),
      onHandshakeEnded: (handshake) => gate.run(() => handler.onHandshakeEnded?.(handshake)),
      onHandshakeFailed: (address, error) => gate.run(() => handler.onHandshakeFailed?.(address, error)),
      onAccept: (socket) => {
        const accepted = new GatedConnection(gate, sockets);
        accepted.accept(socket, handler);
        return accepted;
      },
    };
    const listener = this.inner.listen(host, port, gated, tls);
    const resource = { onProcessKilled: () => listener.close() };
    gate.addResource(resource);
    return {
      close: () => {
        gate.removeResource(resource);
        listener.close();
      },
    };
  }

  connect(host: string, port: number, handler: ConnectionHandler, tls?: string): Connection {
    const connection = new GatedConnection(this.gate, this.sockets);
    connection.connect(this.inner, host, port, handler, tls);
    return connection;
  }
}

/** A connection that sends on behalf of the broker and delivers events to the broker's handler. */
class GatedConnection extends ForwardingConnection implements GateResource {
  private readonly gate: ProcessGate;
  private readonly sockets: OpenSockets;

  constructor(gate: ProcessGate, sockets: OpenSockets) {
    super(null);
    this.gate = gate;
    this.sockets = sockets;
    sockets.onOpened();
    gate.addResource(this);
  }

  connect(network: Network, host: string, port: number, handler: ConnectionHandler, tls?: string): void {
    this.handler = handler;
    this.socket = network.connect(host, port, this, tls);
  }

  accept(socket: Connection, handler: ListenHandler): void {
    this.socket = socket;
    // The gate defers this call while the broker is paused, and queues later events behind it.
    this.gate.run(() => {
      this.handler = handler.onAccept(this);
    });
  }

  override send(chunks: readonly Uint8Array[]): void {
    if (!this.gate.isDead) super.send(chunks);
  }

  protected deliver(event: () => void): void {
    this.gate.run(event);
  }

  override onClose(error: NetworkError | null): void {
    this.sockets.onClosed();
    this.gate.removeResource(this);
    super.onClose(error);
  }

  onProcessKilled(): void {
    this.socket?.destroy();
  }
}
