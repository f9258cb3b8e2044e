import type { ListenerConfig } from "../../config/node-config.ts";
import { usesTls } from "../../config/security/login-settings.ts";
import type {
  Connection,
  ConnectionHandler,
  Handshake,
  ListenHandler,
  Network,
  NetworkError,
  NetworkListener,
  TimerTask,
} from "../../ports/index.ts";
import type { Authenticator } from "../../security/authenticators.ts";
import type { ListenerLimits } from "./limits/connection-limits.ts";
import type { ListenerInfo } from "./request.ts";
import type { ServerFront } from "./server-front.ts";

/** Receives the results of `listen`. It is called once for each listener, in a later turn. */
export interface ListenObserver {
  /**
   * Called when the listener is bound. If the configured port is 0, `port` is the port that the
   * system chose.
   */
  onListening(listener: ListenerInfo, port: number): void;
  /** Called when binding fails, which means that the node cannot start. */
  onListenFailed(listener: ListenerInfo, error: NetworkError): void;
}

/** Accepts the connections of one listener. */
export class Acceptor implements ListenHandler, TimerTask {
  readonly info: ListenerInfo;
  readonly isProtected: boolean;
  readonly limits: ListenerLimits;
  readonly authenticator: Authenticator;
  port = 0;
  private readonly front: ServerFront;
  private readonly observer: ListenObserver;
  private host = "";
  private socket: NetworkListener | null = null;
  /** Whether the port is closed until `serve` is called. */
  private isPaused = false;

  constructor(
    front: ServerFront,
    info: ListenerInfo,
    isProtected: boolean,
    limits: ListenerLimits,
    authenticator: Authenticator,
    observer: ListenObserver,
  ) {
    this.front = front;
    this.info = info;
    this.isProtected = isProtected;
    this.limits = limits;
    this.authenticator = authenticator;
    this.observer = observer;
  }

  open(network: Network, { host, port }: ListenerConfig): void {
    this.host = host;
    this.listen(network, port);
  }

  close(): void {
    this.socket?.close();
    this.socket = null;
    this.isPaused = false;
  }

  pause(): void {
    if (this.socket === null) return;
    this.close();
    this.isPaused = true;
  }

  reopen(network: Network): void {
    if (!this.isPaused) return;
    this.isPaused = false;
    this.listen(network, this.port);
  }

  private listen(network: Network, port: number): void {
    const { name, securityProtocol } = this.info;
    this.socket = network.listen(this.host, port, this, usesTls(securityProtocol) ? name : undefined);
  }

  onTimer(): void {
    this.front.onStartDelayed(this);
  }

  onListening(port: number): void {
    if (this.port !== 0) return;
    this.port = port;
    this.front.onBound(this);
    this.observer.onListening(this.info, port);
  }

  onListenError(error: NetworkError): void {
    this.socket = null;
    this.observer.onListenFailed(this.info, error);
  }

  onHandshakeStarted(handshake: Handshake): void {
    this.front.admitHandshake(this, handshake);
  }

  onHandshakeEnded(handshake: Handshake): void {
    this.front.onHandshakeEnded(handshake);
  }

  onHandshakeFailed(remoteAddress: string, error: NetworkError): void {
    const fields = { listener: this.info.name, remoteAddress, reason: error.message };
    this.front.rateLimitedLogger.warn("A client failed the TLS handshake.", fields);
    this.front.recordHandshake(this.info, remoteAddress, null, error.message);
  }

  onAccept(socket: Connection): ConnectionHandler {
    return this.front.accept(this, socket) ?? IGNORE_EVENTS;
  }
}

/** Handler for connections that are not served. */
const IGNORE_EVENTS: ConnectionHandler = {
  onOpen(): void {},
  onData(): void {},
  onDrain(): void {},
  onClose(): void {},
};
