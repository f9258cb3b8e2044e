import type { Socket } from "node:net";
import type { Handshake, ListenHandler } from "../../core/ports/index.ts";

/**
 * Tracks a listener's TLS handshakes and notifies the listener's handler when each one starts and
 * ends.
 */
export class Handshakes {
  private readonly handler: ListenHandler;
  /**
   * Handshakes in progress, keyed by connection address, which a TCP socket and its TLS socket
   * share.
   */
  private readonly pending = new Map<string, Handshake>();

  constructor(handler: ListenHandler) {
    this.handler = handler;
  }

  /** Starts tracking a new TCP socket. */
  start(socket: Socket): void {
    const { remoteAddress } = socket;
    // The address is missing if the client has already reset the connection.
    if (remoteAddress === undefined) return void socket.destroy();
    const key = socketKey(socket);
    const isPending = (): boolean => this.pending.get(key) === handshake;
    const handshake: Handshake = {
      remoteAddress,
      abort: () => {
        if (isPending()) socket.destroy();
      },
    };
    // A client may reuse its port before Node reports that the previous connection has closed.
    this.end(key);
    this.pending.set(key, handshake);
    socket.once("close", () => {
      if (isPending()) this.end(key);
    });
    this.handler.onHandshakeStarted?.(handshake);
  }

  /** Ends the handshake of a TLS socket. Returns false if its connection is already gone. */
  complete(socket: Socket): boolean {
    return this.end(socketKey(socket));
  }

  abortAll(): void {
    for (const handshake of this.pending.values()) handshake.abort();
  }

  private end(key: string): boolean {
    const handshake = this.pending.get(key);
    if (handshake === undefined) return false;
    this.pending.delete(key);
    this.handler.onHandshakeEnded?.(handshake);
    return true;
  }
}

function socketKey({ localAddress, remoteAddress, remotePort }: Socket): string {
  return `${localAddress} ${remoteAddress} ${remotePort}`;
}
