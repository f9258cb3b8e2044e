import {
  type Connection,
  type ConnectionHandler,
  type ListenHandler,
  type Network,
  NetworkError,
  type NetworkListener,
  type TurnTask,
} from "../../core/ports/index.ts";
import { allocate } from "../../runtime/network/receive-buffers.ts";
import type { NodeLoop } from "../../runtime/time/loop.ts";
import { setImmediate } from "../../runtime/time/real-time.ts";

/** Bytes that a paused connection holds before its peer must wait, like the kernel's buffers. */
const WINDOW_BYTES = 256 * 1024;
/** Connections pretend to come from privileged ports, which no real client uses. */
const MAX_SOURCE_PORT = 1023;
const SLAB_BYTES = 64 * 1024;

/**
 * Connects the brokers of one process through memory, which costs a fraction of a socket. They still
 * exchange the protocol's bytes. Their listeners are real, and so is every connection that uses TLS
 * or leads to any other address.
 */
export class MemoryNetwork implements Network {
  private readonly sockets: Network;
  private readonly loop: NodeLoop;
  /** Handlers of the plaintext listeners that are listening, by "host:port". */
  private readonly listeners = new Map<string, ListenHandler>();
  private events: (() => void)[] = [];
  private connectionCount = 0;
  private slab = allocate(SLAB_BYTES);
  private slabOffset = 0;

  constructor(sockets: Network, loop: NodeLoop) {
    this.sockets = sockets;
    this.loop = loop;
  }

  listen(host: string, port: number, handler: ListenHandler, tls?: string): NetworkListener {
    if (tls !== undefined) return this.sockets.listen(host, port, handler, tls);
    let address = "";
    const listener = this.sockets.listen(host, port, {
      onListening: (bound) => {
        address = `${host}:${bound}`;
        this.listeners.set(address, handler);
        handler.onListening(bound);
      },
      onListenError: (error) => handler.onListenError(error),
      onAccept: (connection) => handler.onAccept(connection),
    });
    return {
      close: () => {
        if (this.listeners.get(address) === handler) this.listeners.delete(address);
        listener.close();
      },
    };
  }

  connect(host: string, port: number, handler: ConnectionHandler, tls?: string): Connection {
    const address = `${host}:${port}`;
    const listener = tls === undefined ? this.listeners.get(address) : undefined;
    if (listener === undefined) return this.sockets.connect(host, port, handler, tls);
    const sourcePort = 1 + (this.connectionCount++ % MAX_SOURCE_PORT);
    const client = new MemoryConnection(this, host, sourcePort, port);
    client.handler = handler;
    this.later(() => {
      if (client.isEnding) return;
      if (this.listeners.get(address) === listener)
        client.open(new MemoryConnection(this, host, port, sourcePort), listener);
      else client.refuse();
    });
    return client;
  }

  /** Runs `event` after the current turn of the event loop, in order. */
  later(event: () => void): void {
    if (this.events.push(event) === 1) setImmediate(this.runEvents);
  }

  atFlush(task: TurnTask): void {
    this.loop.atFlush(task);
  }

  /** Returns uninitialized memory. Small blocks share a buffer, because each buffer has a high fixed cost. */
  allocate(count: number): Uint8Array {
    if (count > SLAB_BYTES / 4) return allocate(count);
    if (this.slabOffset + count > SLAB_BYTES) {
      this.slab = allocate(SLAB_BYTES);
      this.slabOffset = 0;
    }
    this.slabOffset += count;
    return this.slab.subarray(this.slabOffset - count, this.slabOffset);
  }

  private readonly runEvents = (): void => {
    const { events } = this;
    this.events = [];
    for (const event of events) event();
  };
}

/** One end of a connection. As with a socket, data leaves at the end of the turn that sent it. */
class MemoryConnection implements Connection, TurnTask {
  readonly remoteAddress: string;
  readonly remotePort: number;
  readonly localAddress: string;
  readonly localPort: number;
  handler: ConnectionHandler | null = null;
  bufferedBytes = 0;
  /** Whether this end was closed or is closing. It then receives no more data. */
  isEnding = false;
  private readonly network: MemoryNetwork;
  /** The other end; null until the connection is accepted. */
  private peer: MemoryConnection | null = null;
  private outbox: Uint8Array[] = [];
  /** Data that has arrived but is not delivered yet. A null follows the last data of a closed peer. */
  private inbox: (Uint8Array | null)[] = [];
  private inboxBytes = 0;
  private isFlushScheduled = false;
  private needsDrain = false;
  private isPaused = false;
  private isClosed = false;

  constructor(network: MemoryNetwork, host: string, localPort: number, remotePort: number) {
    this.network = network;
    this.remoteAddress = host;
    this.remotePort = remotePort;
    this.localAddress = host;
    this.localPort = localPort;
  }

  open(server: MemoryConnection, listener: ListenHandler): void {
    this.peer = server;
    server.peer = this;
    server.handler = listener.onAccept(server);
    this.scheduleFlush();
    this.handler?.onOpen();
  }

  refuse(): void {
    this.close(new NetworkError("ECONNREFUSED", `connect ECONNREFUSED ${this.remoteAddress}:${this.remotePort}`));
  }

  send(chunks: readonly Uint8Array[]): void {
    if (this.isEnding) return;
    for (const chunk of chunks) {
      this.outbox.push(chunk);
      this.bufferedBytes += chunk.length;
    }
    if (this.bufferedBytes > WINDOW_BYTES) this.needsDrain = true;
    this.scheduleFlush();
  }

  pause(): void {
    this.isPaused = true;
  }

  resume(): void {
    this.isPaused = false;
    if (this.inbox.length > 0) this.network.later(this.deliver);
  }

  end(): void {
    if (this.peer === null) this.destroy();
    this.isEnding = true;
    this.scheduleFlush();
    // The peer may be waiting for room, although this end will not read again.
    this.resume();
  }

  destroy(): void {
    this.close(null);
  }

  onTurnEnd(): void {
    this.isFlushScheduled = false;
    const { peer } = this;
    if (peer === null || this.isClosed) return;
    if (this.bufferedBytes > 0) {
      if (peer.inboxBytes > WINDOW_BYTES) return;
      peer.receive(this.takeOutbox());
    }
    if (this.isEnding) this.close(null);
    else if (this.needsDrain) this.network.later(() => this.notifyDrain());
  }

  private notifyDrain(): void {
    if (!this.needsDrain || this.isEnding || this.bufferedBytes > 0) return;
    this.needsDrain = false;
    this.handler?.onDrain();
  }

  private scheduleFlush(): void {
    if (this.isFlushScheduled || (this.bufferedBytes === 0 && !this.isEnding)) return;
    this.isFlushScheduled = true;
    this.network.atFlush(this);
  }

  /** Returns a copy of the unsent data, because the sender may reuse its memory. */
  private takeOutbox(): Uint8Array {
    const bytes = this.network.allocate(this.bufferedBytes);
    let at = 0;
    for (const chunk of this.outbox) {
      bytes.set(chunk, at);
      at += chunk.length;
    }
    this.outbox = [];
    this.bufferedBytes = 0;
    return bytes;
  }

  private receive(bytes: Uint8Array | null): void {
    if (this.isClosed) return;
    this.inbox.push(bytes);
    this.inboxBytes += bytes?.length ?? 0;
    this.network.later(this.deliver);
  }

  private readonly deliver = (): void => {
    while (this.inbox.length > 0 && (this.isEnding || !this.isPaused || this.inbox[0] === null)) {
      const bytes = this.inbox.shift() as Uint8Array | null;
      if (bytes === null) {
        this.close(null);
        return;
      }
      this.inboxBytes -= bytes.length;
      if (!this.isEnding) this.handler?.onData(bytes);
    }
    this.peer?.scheduleFlush();
  };

  private close(error: NetworkError | null): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.isEnding = true;
    this.outbox = [];
    this.bufferedBytes = 0;
    this.inbox = [];
    this.inboxBytes = 0;
    this.peer?.receive(null);
    this.network.later(() => this.handler?.onClose(error));
  }
}
