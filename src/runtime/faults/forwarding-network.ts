import type { Connection, ConnectionHandler, NetworkError } from "../../core/ports/index.ts";

/**
 * A connection that forwards calls to a socket, and the socket's events to a handler. Subclasses
 * decide when events are delivered, and may override individual calls. They must implement
 * `recycle` themselves, because recycled memory may still contain undelivered bytes.
 */
export abstract class ForwardingConnection implements Connection, ConnectionHandler {
  /** The underlying socket; null until it is created. */
  protected socket: Connection | null = null;
  /** Receiver of the events; null until the connection is accepted. */
  protected handler: ConnectionHandler | null;

  constructor(handler: ConnectionHandler | null) {
    this.handler = handler;
  }

  /** Runs `event` immediately, delays it or drops it. Delayed events stay in order. */
  protected abstract deliver(event: () => void): void;

  get remoteAddress(): string {
    return this.socket?.remoteAddress ?? "";
  }

  get remotePort(): number {
    return this.socket?.remotePort ?? 0;
  }

  get localAddress(): string {
    return this.socket?.localAddress ?? "";
  }

  get localPort(): number {
    return this.socket?.localPort ?? 0;
  }

  get peerCertificate(): Uint8Array | null {
    return this.socket?.peerCertificate ?? null;
  }

  get bufferedBytes(): number {
    return this.socket?.bufferedBytes ?? 0;
  }

  get isDeferred(): boolean {
    return this.socket?.isDeferred === true;
  }

  send(chunks: readonly Uint8Array[]): void {
    this.socket?.send(chunks);
  }

  prioritize(): void {
    this.socket?.prioritize?.();
  }

  pause(): void {
    this.socket?.pause();
  }

  resume(): void {
    this.socket?.resume();
  }

  end(): void {
    this.socket?.end();
  }

  destroy(resets?: boolean): void {
    this.socket?.destroy(resets);
  }

  onOpen(): void {
    this.deliver(() => this.handler?.onOpen());
  }

  onData(bytes: Uint8Array): void {
    this.deliver(() => this.handler?.onData(bytes));
  }

  onDrain(): void {
    this.deliver(() => this.handler?.onDrain());
  }

  onClose(error: NetworkError | null): void {
    this.deliver(() => this.handler?.onClose(error));
  }
}
