import { connect, isIP, Socket } from "node:net";
import type { ConnectionOptions, TLSSocket } from "node:tls";
import { hostPortText } from "../../core/base/network-address.ts";
import {
  type Connection,
  type ConnectionHandler,
  type ListenHandler,
  NetworkError,
  type Timer,
  type Timers,
  type TimerTask,
  type TurnTask,
} from "../../core/ports/index.ts";
import { remainingChunks } from "../disk/disk-file.ts";
import type { NodeLoop } from "../time/loop.ts";
import { AddressWatch } from "./address-watch.ts";
import { writeDirectly } from "./direct-write.ts";
import type { HostNames } from "./host-names.ts";
import { serverProblem } from "./name-constraints.ts";
import { allocate, type ReceiveBuffers, type SocketReader } from "./receive-buffers.ts";
import { resetOnClose } from "./reset-on-close.ts";
import { MIN_WRITE_BYTES, type TlsMemory } from "./tls-memory.ts";
import type { PacedWriter, WritePacer } from "./write-pacer.ts";

/** Idle time after which the kernel probes whether the peer's machine is alive, in ms. */
export const KEEP_ALIVE_MS = 60_000;
/** The same for outgoing connections. They are few, and a firewall must not forget them before a failover needs them. */
const OUTGOING_KEEP_ALIVE_MS = 5_000;
/** Maximum size of a write to a plaintext stream, in bytes. `bufferedBytes` falls only when a whole write is done. */
const PLAIN_WRITE_BYTES = 1024 * 1024;
/** Maximum size of a write to a prioritized connection, in bytes. */
const PRIORITY_WRITE_BYTES = 4 * 1024 * 1024;
/** Number of queued bytes above which `onDrain` is called once the queue has drained. */
const DRAIN_MARK_BYTES = 256 * 1024;
/**
 * Maximum total size, in bytes, up to which the chunks from one event loop turn are joined. Joining
 * is cheaper than passing each chunk to the kernel.
 */
const MAX_JOIN_BYTES = 8 * 1024;
const JOIN_SLAB_BYTES = 64 * 1024;

let joinSlab = allocate(JOIN_SLAB_BYTES);
let joinAt = 0;

/** What all sockets of a network share. */
export interface SocketResources {
  readonly buffers: ReceiveBuffers;
  readonly tlsMemory: TlsMemory;
  readonly pacer: WritePacer;
}

/** connecting → open → closed, or connecting → closed. */
type State = "connecting" | "open" | "closed";

/**
 * A TCP connection. Data sent during an event loop turn is passed to the kernel in one system call
 * at the end of that turn. Socket events after `onClose` or `end` are dropped.
 */
export class SocketConnection implements Connection, TurnTask, TimerTask, PacedWriter {
  remoteAddress = "";
  remotePort = 0;
  localAddress = "";
  localPort = 0;
  peerCertificate: Uint8Array | null = null;
  private readonly loop: NodeLoop;
  private readonly reader: SocketReader;
  private handler: ConnectionHandler;
  private socket: Socket | null = null;
  private state: State = "connecting";
  private outbox: Uint8Array[] = [];
  private outboxBytes = 0;
  /** Data that has been flushed, but waits for the socket's current write. */
  private unwritten: Uint8Array[] = [];
  private unwrittenBytes = 0;
  private readonly resources: SocketResources;
  private tlsWriteBytes = MIN_WRITE_BYTES;
  private hasPriority = false;
  private isFlushScheduled = false;
  private isEnding = false;
  private isPaused = false;
  private isReceiving = false;
  private hasPassedDrainMark = false;
  private error: NetworkError | null = null;
  private deadline: Timer | null = null;
  /** Null unless this side connected to a host name. */
  private watch: AddressWatch | null = null;
  private readonly onWritten: () => void;

  constructor(loop: NodeLoop, resources: SocketResources, handler: ConnectionHandler) {
    this.loop = loop;
    this.reader = resources.buffers.reader();
    this.resources = resources;
    this.handler = handler;
    this.onWritten = () => this.onChunksWritten();
  }

  get bufferedBytes(): number {
    return this.outboxBytes + this.unwrittenBytes + (this.socket?.writableLength ?? 0);
  }

  get isDeferred(): boolean {
    return this.resources.pacer.waiting.has(this);
  }

  send(chunks: readonly Uint8Array[]): void {
    if (this.isEnding || this.state === "closed") return;
    for (let i = 0; i < chunks.length; i++) {
      this.outbox.push(chunks[i]);
      this.outboxBytes += chunks[i].length;
    }
    if (this.state === "open") this.scheduleFlush();
  }

  pause(): void {
    this.isPaused = true;
    if (this.state === "open") this.socket?.pause();
  }

  resume(): void {
    this.isPaused = false;
    if (this.state === "open") this.socket?.resume();
  }

  recycle(isUnused: boolean): void {
    // If a wrapper delayed delivery of the data, do not recycle the memory, because it may already
    // be in use for the next read.
    this.reader.recycle(isUnused && this.isReceiving);
  }

  makeRoom(headBytes: number, restBytes: number, memory?: Uint8Array): Uint8Array | null {
    return this.isReceiving ? this.reader.makeRoom(headBytes, restBytes, memory) : null;
  }

  prioritize(): void {
    this.hasPriority = true;
  }

  free(bytes: Uint8Array): void {
    // Garbage collection may take minutes to release the memory in a mostly idle process.
    (bytes.buffer as ArrayBuffer).transfer(0);
  }

  end(): void {
    if (this.isEnding || this.state === "closed") return;
    this.isEnding = true;
    if (this.state === "open") this.scheduleFlush();
    else this.socket?.destroy();
  }

  destroy(resets = false): void {
    if (resets && this.state === "open" && this.socket !== null) resetOnClose(this.socket);
    this.isEnding = true;
    this.discardOutput();
    this.socket?.destroy();
  }

  /** Called when the connection attempt times out. */
  onTimer(): void {
    this.deadline = null;
    if (this.state !== "connecting") return;
    this.fail(new NetworkError("ETIMEDOUT", `no response from ${hostPortText(this.remoteAddress, this.remotePort)}`));
  }

  private fail(error: NetworkError): void {
    this.error = error;
    this.socket?.destroy();
  }

  onTurnEnd(): void {
    this.isFlushScheduled = false;
    if (this.state !== "open" || this.socket === null) return;
    if (this.outboxBytes > 0) this.flush(this.socket);
    if (this.isEnding && this.unwrittenBytes === 0) this.socket.destroySoon();
  }

  connectTo({ host, port, timeoutMs, tls, names }: ConnectTarget, timers: Timers): void {
    this.remoteAddress = host;
    this.remotePort = port;
    this.reader.expectResponses();
    this.prioritize();
    if (isIP(host) === 0) this.watch = new AddressWatch(names, timers, host, (error) => this.fail(error));
    const options = {
      host,
      port,
      lookup: this.watch?.lookup,
      noDelay: true,
      keepAlive: true,
      keepAliveInitialDelay: OUTGOING_KEEP_ALIVE_MS,
      onread: this.onread(),
    };
    const socket = tls === null ? connect(options) : connectTls({ ...tls, ...options });
    this.attach(socket);
    this.deadline = timers.schedule(timeoutMs, this);
    socket.once(tls === null ? "connect" : "secureConnect", () => {
      this.deadline?.cancel();
      this.deadline = null;
      if (this.isEnding) return;
      const problem = tls !== null && isIP(host) === 0 ? serverProblem(socket as TLSSocket, tls) : null;
      if (problem !== null) return this.fail(new NetworkError("PERMITTED_VIOLATION", problem));
      this.onSocketOpened(socket);
      this.handler.onOpen();
    });
  }

  /**
   * Takes over a socket that a listener accepted. `listenHandler` returns the handler for the
   * socket's events.
   */
  accept(socket: Socket, listenHandler: ListenHandler): void {
    const { _handle: handle } = socket as unknown as { _handle: { useUserBuffer?: unknown } | null };
    if (handle === null) return;
    const certificate = (socket as Partial<TLSSocket>).getPeerX509Certificate?.();
    if (certificate !== undefined) this.peerCertificate = certificate.raw;
    if (typeof handle.useUserBuffer === "function" && !("encrypted" in socket)) {
      // A server cannot set the read options of its sockets, so a second socket takes over the
      // handle.
      (socket as unknown as { _handle: null })._handle = null;
      this.attach(new Socket({ handle, onread: this.onread() } as unknown as ConstructorParameters<typeof Socket>[0]));
    } else {
      socket.on("data", (bytes: Buffer) =>
        this.onSocketData(new Uint8Array(bytes.buffer, bytes.byteOffset, bytes.length)),
      );
      this.attach(socket);
    }
    const own = this.socket as Socket;
    this.remoteAddress = plainAddress(own.remoteAddress ?? "");
    this.remotePort = own.remotePort ?? 0;
    this.state = "open";
    this.localAddress = plainAddress(own.localAddress ?? "");
    this.localPort = own.localPort ?? 0;
    this.handler = listenHandler.onAccept(this);
    if (!this.isPaused) own.resume();
  }

  private onread(): { buffer: () => Uint8Array; callback: (count: number) => boolean } {
    const { reader } = this;
    let isAfterRead = false;
    return {
      // Called after each read and for each connection attempt. A host name with several addresses
      // may need several attempts.
      buffer: () => {
        if (!isAfterRead) return reader.current;
        isAfterRead = false;
        return reader.nextBuffer() as Uint8Array;
      },
      callback: (count) => {
        isAfterRead = true;
        this.onSocketData(reader.take(count));
        return true;
      },
    };
  }

  private attach(socket: Socket): void {
    this.socket = socket;
    socket.on("error", (error: NodeJS.ErrnoException) => {
      this.error ??= networkError(error);
    });
    socket.once("close", () => this.onSocketClosed());
  }

  private onSocketOpened(socket: Socket): void {
    this.state = "open";
    this.localAddress = plainAddress(socket.localAddress ?? "");
    this.localPort = socket.localPort ?? 0;
    this.remoteAddress = plainAddress(socket.remoteAddress ?? this.remoteAddress);
    this.watch?.onResponded();
    if (this.isPaused) socket.pause();
    if (this.outboxBytes > 0) this.scheduleFlush();
  }

  private onSocketData(bytes: Uint8Array): void {
    if (this.isEnding || this.state !== "open") return;
    this.watch?.onResponded();
    this.isReceiving = true;
    this.handler.onData(bytes);
    this.isReceiving = false;
  }

  private onSocketClosed(): void {
    if (this.state === "closed") return;
    this.state = "closed";
    this.deadline?.cancel();
    this.deadline = null;
    this.reader.close();
    this.resources.tlsMemory.release(this.tlsWriteBytes);
    this.watch?.close();
    this.discardOutput();
    // Ignore errors that occur while this side is closing the connection.
    const error = this.isEnding ? null : this.error;
    this.isEnding = true;
    this.handler.onClose(error);
  }

  private discardOutput(): void {
    this.outbox.length = 0;
    this.outboxBytes = 0;
    this.unwritten.length = 0;
    this.unwrittenBytes = 0;
  }

  private scheduleFlush(): void {
    if (this.isFlushScheduled) return;
    this.isFlushScheduled = true;
    this.loop.atFlush(this);
  }

  private flush(socket: Socket): void {
    const bytes = this.outboxBytes;
    const isJoined = this.outbox.length > 1 && bytes <= MAX_JOIN_BYTES;
    const chunks = isJoined ? [joinChunks(this.outbox, bytes)] : this.outbox;
    this.outbox = [];
    this.outboxBytes = 0;
    this.watch?.onSent();
    const written = "encrypted" in socket || this.unwrittenBytes > 0 ? 0 : writeDirectly(socket, chunks);
    if (written < bytes) {
      for (const chunk of written === 0 ? chunks : remainingChunks(chunks, written))
        if (chunk.length > 0) this.unwritten.push(chunk);
      this.unwrittenBytes += bytes - written;
      this.requestWrite(socket);
    } else if (this.hasPassedDrainMark || bytes > DRAIN_MARK_BYTES) process.nextTick(this.onWritten);
    // Set the flag even if the kernel accepted everything immediately, because a caller that saw
    // the data queued expects `onDrain`.
    if (bytes > DRAIN_MARK_BYTES || this.bufferedBytes > DRAIN_MARK_BYTES) this.hasPassedDrainMark = true;
  }

  private maxWriteBytes(socket: Socket): number {
    if (this.hasPriority) return PRIORITY_WRITE_BYTES;
    if (!("encrypted" in socket)) return PLAIN_WRITE_BYTES;
    this.tlsWriteBytes = this.resources.tlsMemory.grow(this.tlsWriteBytes, this.unwrittenBytes);
    return this.tlsWriteBytes;
  }

  private requestWrite(socket: Socket): void {
    const isPaced = !this.hasPriority && this.unwrittenBytes > MIN_WRITE_BYTES && "encrypted" in socket;
    if (isPaced) this.resources.pacer.add(this);
    else this.writePiece();
  }

  /** Writes the next piece of `unwritten`, unless a write is in progress. */
  writePiece(): void {
    const socket = this.socket as Socket;
    if (this.unwrittenBytes === 0 || socket.writableLength > 0 || !socket.writable) return;
    const bytes = Math.min(this.unwrittenBytes, this.maxWriteBytes(socket));
    this.unwrittenBytes -= bytes;
    this.writeToStream(socket, takeBytes(this.unwritten, bytes));
    if (this.isEnding && this.unwrittenBytes === 0) this.scheduleFlush();
  }

  private writeToStream(socket: Socket, chunks: readonly Uint8Array[]): void {
    const last = chunks.length - 1;
    if (last > 0) socket.cork();
    for (let i = 0; i < last; i++) socket.write(chunks[i]);
    socket.write(chunks[last], this.onWritten);
    if (last > 0) socket.uncork();
  }

  private onChunksWritten(): void {
    if (this.unwrittenBytes > 0) this.requestWrite(this.socket as Socket);
    if (!this.hasPassedDrainMark || this.state !== "open" || this.isEnding || this.bufferedBytes > 0) return;
    this.hasPassedDrainMark = false;
    this.handler.onDrain();
  }
}

/** Address and options of an outgoing connection. */
export interface ConnectTarget {
  readonly names: HostNames;
  readonly host: string;
  readonly port: number;
  readonly timeoutMs: number;
  /** TLS options; null for a plaintext connection. */
  readonly tls: ConnectionOptions | null;
}

export function connectSocket(
  loop: NodeLoop,
  timers: Timers,
  resources: SocketResources,
  target: ConnectTarget,
  handler: ConnectionHandler,
): SocketConnection {
  const connection = new SocketConnection(loop, resources, handler);
  connection.connectTo(target, timers);
  return connection;
}

function connectTls(options: ConnectionOptions): Socket {
  // Node sends no server name by itself. Routers need it, but it must not be an address.
  const servername = isIP(options.host ?? "") === 0 ? options.host : undefined;
  const socket = process.getBuiltinModule("node:tls").connect({ servername, ...options });
  // Node does not apply these two options to TLS sockets.
  return socket.setNoDelay(true).setKeepAlive(true, OUTGOING_KEEP_ALIVE_MS);
}

export function acceptSocket(loop: NodeLoop, resources: SocketResources, socket: Socket, handler: ListenHandler): void {
  new SocketConnection(loop, resources, NO_HANDLER).accept(socket, handler);
}

/** Placeholder until the listener's owner returns the handler. */
const NO_HANDLER: ConnectionHandler = { onOpen() {}, onData() {}, onDrain() {}, onClose() {} };

function joinChunks(chunks: readonly Uint8Array[], bytes: number): Uint8Array {
  if (joinAt + bytes > JOIN_SLAB_BYTES) {
    joinSlab = allocate(JOIN_SLAB_BYTES);
    joinAt = 0;
  }
  const from = joinAt;
  for (let i = 0; i < chunks.length; i++) {
    joinSlab.set(chunks[i], joinAt);
    joinAt += chunks[i].length;
  }
  return joinSlab.subarray(from, joinAt);
}

/** Removes the first `bytes` bytes from `chunks`, and returns them. */
function takeBytes(chunks: Uint8Array[], bytes: number): Uint8Array[] {
  let count = 0;
  let left = bytes;
  while (left > 0 && chunks[count].length <= left) left -= chunks[count++].length;
  const taken = chunks.splice(0, count);
  if (left > 0) {
    taken.push(chunks[0].subarray(0, left));
    chunks[0] = chunks[0].subarray(left);
  }
  return taken;
}

/** Removes the IPv6 prefix that a dual-stack socket adds to IPv4 addresses. */
function plainAddress(address: string): string {
  return address.startsWith("::ffff:") ? address.slice(7) : address;
}

/**
 * Returns a NetworkError with the system's error code. If several addresses were tried, the first
 * error is used.
 */
export function networkError(error: NodeJS.ErrnoException): NetworkError {
  const inner = (error as unknown as { errors?: NodeJS.ErrnoException[] }).errors?.[0];
  // OpenSSL's messages surround the reason with addresses and source positions.
  const message = /:SSL routines:[^:]*:([^:]+)/.exec(error.message)?.[1] ?? error.message;
  return new NetworkError(error.code ?? inner?.code ?? "EIO", message || (inner?.message ?? "connection failed"));
}
