import { javaAddress, plainAddress } from "../../base/network-address.ts";
import type { ListenerConfig, NodeConfig } from "../../config/node-config.ts";
import type { MetadataDelta } from "../../metadata/delta.ts";
import { ConfigResource } from "../../metadata/image.ts";
import { ImageConfigs } from "../../metadata/image-configs.ts";
import type { MetadataPublisher } from "../../metadata/loader.ts";
import type { Clock, Connection, Handshake, Loop, Ports, Timer, Timers, TimerTask } from "../../ports/index.ts";
import type { ListenerKind } from "../../protocol/apis.ts";
import { createAuthenticator } from "../../security/authenticators.ts";
import type { KafkaPrincipal } from "../../security/principal.ts";
import { ReadBuffers } from "../../storage/files/read-buffers.ts";
import { type ClientFailure, CONNECTION_LIMIT } from "../applications/failure-series.ts";
import { Acceptor, type ListenObserver } from "./acceptor.ts";
import type { BufferedResponses } from "./buffered-responses.ts";
import type { ConnectionFront } from "./connection-front.ts";
import { Dispatcher } from "./dispatcher.ts";
import type { Handler } from "./handler.ts";
import { HeldConnections } from "./held-connections.ts";
import { ConnectionLimits, type ListenerLimits } from "./limits/connection-limits.ts";
import { HostAddresses } from "./limits/host-addresses.ts";
import { NodeReserve } from "./limits/node-reserve.ts";
import { recordLogin } from "./login-record.ts";
import { RateLimitedLogger } from "./rate-limited-logger.ts";
import type { ListenerInfo } from "./request.ts";
import { RequestMemory } from "./request-memory.ts";
import type { NodeScopes, ServerScope } from "./scope.ts";
import { ServerConnection } from "./server-connection.ts";
import type { ServerMetrics } from "./server-metrics.ts";

/** Interval between checks for idle connections, in ms. */
const IDLE_CHECK_MS = 10_000;
/**
 * Maximum number of connections that wait because of a limit. Further connections are closed.
 */
const MAX_WAITING_CONNECTIONS = 1000;
/** Delay before connections that wait because of `max.connection.creation.rate` are considered again, in ms. */
const CREATION_RETRY_MS = 100;
/** How long a bound listener accepts connections while the node is still starting, in ms. */
const START_GRACE_MS = 250;

/** A node's network layer: its listeners, their connections and the request dispatcher. */
export class ServerFront implements ConnectionFront, MetadataPublisher, TimerTask {
  readonly metrics: ServerMetrics;
  readonly bufferedResponses: BufferedResponses;
  readonly memory: RequestMemory;
  readonly requestBuffers: ReadBuffers;
  readonly reserve: NodeReserve;
  readonly held: HeldConnections;
  readonly clock: Clock;
  readonly loop: Loop;
  readonly timers: Timers;
  readonly dispatcher: Dispatcher;
  readonly clientFailures: ConnectionFront["clientFailures"];
  readonly rateLimitedLogger: RateLimitedLogger;
  readonly maxRequestBytes: number;
  readonly maxLoginBytes: number;
  private readonly ports: Ports;
  private readonly config: NodeConfig;
  private readonly scope: ServerScope;
  private readonly limits: ConnectionLimits;
  private readonly maxIdleMs: number;
  private readonly acceptors: Acceptor[] = [];
  private readonly connections = new Set<ServerConnection>();
  /**
   * Connections above `max.connections` or `max.connection.creation.rate`, in order of arrival.
   * They are not read yet.
   */
  private readonly waiting = new Set<ServerConnection>();
  /** TLS handshakes in progress, which count towards the connection limits. */
  private readonly handshakes = new Set<Handshake>();
  private readonly served = new Set<ListenerKind>();
  private nextConnectionId = 0;
  private timer: Timer | null = null;
  private creationTimer: Timer | null = null;
  private lastCheckMs = 0;
  private lastStalledMs = 0;

  constructor(scopes: NodeScopes, handlers: readonly Handler[]) {
    const scope = scopes.server;
    const { ports, config } = scope;
    this.ports = ports;
    this.config = config;
    this.scope = scope;
    this.clock = ports.clock;
    this.loop = ports.loop;
    this.timers = ports.timers;
    this.metrics = scope.services.metrics;
    this.clientFailures = scope.services.clientFailures;
    this.bufferedResponses = scope.services.bufferedResponses;
    const logger = ports.logger.child({ component: "server" });
    this.dispatcher = new Dispatcher(scopes, handlers, this.metrics);
    this.rateLimitedLogger = new RateLimitedLogger(ports.clock, logger);
    this.maxRequestBytes = config.number("socket.request.max.bytes");
    this.maxLoginBytes = config.number("sasl.server.max.receive.size");
    this.memory = new RequestMemory(config.memory.shares.requests, ports.loop, ports.timers);
    this.requestBuffers = new ReadBuffers(ports.observer, config.memory.shares.requests);
    this.held = new HeldConnections(ports.timers, () => scope.raft.contact.isInDoubt);
    const configs = new ImageConfigs(config);
    const hosts = new HostAddresses(ports);
    this.limits = new ConnectionLimits(() => configs.brokerValues(scope.image), hosts);
    this.reserve = new NodeReserve(scope, hosts);
    this.maxIdleMs = config.number("connections.max.idle.ms");
  }

  /**
   * Binds the listeners of type `kind`. They accept connections, but read no requests until `serve`
   * is called. If startup takes a long time, for example because many logs must be loaded, the
   * ports refuse connections until then, so that clients try other brokers.
   */
  listen(kind: ListenerKind, observer: ListenObserver): void {
    for (const listener of this.config.listeners) {
      const isController = this.config.controllerListenerNames.includes(listener.name);
      if (isController !== (kind === "controller")) continue;
      // Brokers need this listener for replication, so clients on other listeners must not block
      // it.
      const isProtected =
        isController ||
        (listener.name === this.config.interBrokerListenerName && this.hasOtherClientListeners(listener));
      const info: ListenerInfo = {
        name: listener.name,
        kind,
        securityProtocol: listener.securityProtocol,
        served: this.dispatcher.servedApis(kind),
      };
      const { ports, config, scope } = this;
      const authenticator = createAuthenticator(listener, ports, config, scope);
      const acceptor = new Acceptor(this, info, isProtected, this.listenerLimits(listener), authenticator, observer);
      this.acceptors.push(acceptor);
      // As in Java, 0.0.0.0 includes IPv6, unless another listener has the same port there.
      const sharesPort = config.listeners.some((other) => other !== listener && other.port === listener.port);
      acceptor.open(ports.network, listener.host === "0.0.0.0" && !sharesPort ? { ...listener, host: "" } : listener);
    }
    if (this.timer === null) {
      this.lastCheckMs = this.clock.monotonicMs();
      this.lastStalledMs = this.ports.loop.stalledMs();
      this.timer = this.ports.timers.schedule(IDLE_CHECK_MS, this);
    }
  }

  /**
   * Starts reading from the connections on listeners of type `kind`, including existing
   * connections.
   */
  serve(kind: ListenerKind): void {
    this.served.add(kind);
    for (const acceptor of this.acceptors) if (acceptor.info.kind === kind) acceptor.reopen(this.ports.network);
    for (const connection of this.connections) if (connection.listener.kind === kind) connection.serve();
  }

  /** Called by an acceptor when it is bound for the first time. */
  onBound(acceptor: Acceptor): void {
    if (!this.served.has(acceptor.info.kind)) this.timers.schedule(START_GRACE_MS, acceptor);
  }

  /** Called by an acceptor `START_GRACE_MS` after `onBound`. */
  onStartDelayed(acceptor: Acceptor): void {
    if (this.served.has(acceptor.info.kind)) return;
    acceptor.pause();
    for (const connection of [...this.connections, ...this.waiting]) {
      if (connection.listener === acceptor.info) connection.destroy();
    }
  }

  /** Returns the port that a listener is bound to; 0 if it is not bound yet. */
  portOf(listenerName: string): number {
    return this.acceptors.find(({ info }) => info.name === listenerName)?.port ?? 0;
  }

  /** Stops listening. Existing connections remain open. */
  stopListening(kind: ListenerKind): void {
    for (const acceptor of this.acceptors) if (acceptor.info.kind === kind) acceptor.close();
  }

  /**
   * Stops listening and closes all connections after their data is sent. Requests in progress get
   * no response.
   */
  close(): void {
    for (const acceptor of this.acceptors) acceptor.close();
    for (const connection of [...this.connections, ...this.waiting]) connection.close();
    this.timer?.cancel();
    this.timer = null;
    this.creationTimer?.cancel();
    this.memory.stop();
    this.bufferedResponses.stop();
    this.held.stop();
  }

  /** Stops listening and closes all connections immediately, without sending the remaining data. */
  destroy(): void {
    this.close();
    for (const connection of [...this.connections, ...this.waiting]) connection.destroy();
  }

  /** Closes the connections on these listeners immediately. */
  closeConnections(listeners: readonly string[]): void {
    for (const connection of [...this.connections, ...this.waiting])
      if (listeners.includes(connection.listener.name)) connection.destroy();
  }

  /** Closes the connections whose password or delegation token is no longer valid. */
  onMetadata(delta: MetadataDelta): void {
    if (delta.credentialsRevoked.size + delta.tokensRevoked.size === 0) return;
    for (const connection of [...this.connections])
      if (connection.authentication.revoke?.(delta)) connection.onRevoked();
  }

  /** The limits by address do not apply to a controller's listener, because only the quorum can change them. */
  private admitsAddress({ kind }: ListenerInfo, address: string): boolean {
    return kind === "controller" || this.limits.admits(address);
  }

  /** Counts a handshake as a connection, or aborts it if there are too many connections. */
  admitHandshake({ info, isProtected }: Acceptor, handshake: Handshake): void {
    const address = plainAddress(handshake.remoteAddress);
    const mayWait = this.waiting.size + this.handshakes.size < MAX_WAITING_CONNECTIONS;
    if (this.admitsAddress(info, address) && (isProtected || this.limits.hasRoom || mayWait)) {
      this.handshakes.add(handshake);
      this.limits.add(address);
    } else if (this.reserve.admits(info, address)) this.reserve.users.add(handshake);
    else {
      this.reportRefusal(info, address);
      handshake.abort();
    }
  }

  onHandshakeEnded(handshake: Handshake): void {
    this.reserve.users.delete(handshake);
    if (!this.handshakes.delete(handshake)) return;
    this.limits.remove(plainAddress(handshake.remoteAddress));
    this.admitWaiting();
  }

  /**
   * Accepts a connection. Closes it and returns null if there are too many, or if no mapping rule matches the
   * client's certificate.
   */
  accept(acceptor: Acceptor, socket: Connection): ServerConnection | null {
    const { info } = acceptor;
    // New connections must not overtake waiting ones.
    const hasRoom = acceptor.limits.waiting === 0 && this.hasRoom(acceptor);
    const address = plainAddress(socket.remoteAddress);
    const { services, image } = this.scope;
    const throttleMs = info.kind === "broker" ? services.quotas.countConnection(address, image.clientQuotas) : 0;
    const isRefused =
      throttleMs > 0 || (hasRoom ? !this.admitsAddress(info, address) : this.waiting.size >= MAX_WAITING_CONNECTIONS);
    if (isRefused && !this.reserve.admits(info, address)) {
      this.reportRefusal(info, address);
      if (throttleMs === 0) socket.destroy();
      else {
        // An address that has exceeded `connection_creation_rate` is kept waiting first.
        socket.pause();
        this.timers.schedule(throttleMs, { onTimer: () => socket.destroy() });
      }
      return null;
    }
    const authentication = acceptor.authenticator.accept(socket);
    if (authentication === null) {
      const reason = "no rule in ssl.principal.mapping.rules matches its certificate";
      this.rateLimitedLogger.warn("Closing a client connection.", {
        listener: info.name,
        remoteAddress: address,
        reason,
      });
      this.recordHandshake(info, address, null, reason);
      socket.destroy();
      return null;
    }
    if (authentication.isComplete && socket.peerCertificate)
      this.recordHandshake(info, address, authentication.principal, null);
    const isWithinLimits = !isRefused && hasRoom && this.tryCreate(acceptor);
    const mayStart = isWithinLimits || isRefused || this.reserve.admits(info, address);
    const isServed = mayStart && this.served.has(info.kind);
    const id = this.nextConnectionId++;
    const connection = new ServerConnection(this, id, info, socket, authentication, isServed);
    if (mayStart) {
      if (!isWithinLimits) this.reserve.users.add(connection);
      this.addConnection(connection);
      return connection;
    }
    this.waiting.add(connection);
    acceptor.limits.waiting++;
    this.rateLimitedLogger.warn(
      this.hasRoom(acceptor)
        ? "A new connection must wait, because max.connection.creation.rate is reached."
        : "A new connection must wait until another one closes, because max.connections is reached.",
      {
        listener: info.name,
        remoteAddress: address,
      },
    );
    return connection;
  }

  private addConnection(connection: ServerConnection): void {
    this.connections.add(connection);
    this.acceptorOf(connection).limits.connections++;
    this.limits.add(connection.remoteAddress);
    this.metrics.connections++;
    this.metrics.connectionsAccepted++;
  }

  private reportRefusal(listener: ListenerInfo, remoteAddress: string): void {
    this.metrics.connectionsRefused++;
    this.rateLimitedLogger.warn("Rejecting a connection because the connection limit has been reached.", {
      listener: listener.name,
      remoteAddress,
      limits: this.limits.describe(),
    });
    this.countRefusal(listener, remoteAddress);
  }

  /** A refused connection has sent nothing. So only another connection from its address shows that it is not a probe. */
  private countRefusal({ name }: ListenerInfo, address: string): void {
    if (this.limits.hasConnections(address))
      this.clientFailures.onLoginFailed("login-failed", unknownClientAt(address), name, CONNECTION_LIMIT);
  }

  /** Returns whether the rate of new connections allows another one. If not, admits the waiting ones later. */
  private tryCreate({ limits, isProtected }: Acceptor): boolean {
    if (this.limits.tryCreate(limits, isProtected, this.clock.monotonicMs())) return true;
    this.creationTimer ??= this.timers.schedule(CREATION_RETRY_MS, {
      onTimer: () => {
        this.creationTimer = null;
        this.admitWaiting();
      },
    });
    return false;
  }

  private hasRoom({ limits, isProtected }: Acceptor): boolean {
    return limits.hasRoom && (isProtected || this.limits.hasRoom);
  }

  private acceptorOf({ listener }: ServerConnection): Acceptor {
    return this.acceptors.find(({ info }) => info === listener) as Acceptor;
  }

  private listenerLimits({ name: listener }: ListenerConfig): ListenerLimits {
    const { config, scope } = this;
    return this.limits.forListener((limit) => {
      const name = `listener.name.${listener.toLowerCase()}.${limit}`;
      // A dynamic limit on a controller's listener could keep out the request that takes it back.
      if (config.controllerListenerNames.includes(listener)) return config.properties.get(name);
      return (
        scope.image.configs.of(ConfigResource.broker, String(config.nodeId)).get(name) ?? config.properties.get(name)
      );
    });
  }

  private admitWaiting(): void {
    const blocked = new Set<Acceptor>();
    for (const connection of this.waiting) {
      const acceptor = this.acceptorOf(connection);
      if (blocked.has(acceptor) || !this.hasRoom(acceptor) || !this.tryCreate(acceptor)) {
        blocked.add(acceptor);
        continue;
      }
      this.waiting.delete(connection);
      acceptor.limits.waiting--;
      const { listener, remoteAddress } = connection;
      if (!this.admitsAddress(listener, remoteAddress)) {
        this.reportRefusal(listener, remoteAddress);
        connection.destroy();
        continue;
      }
      this.addConnection(connection);
      if (this.served.has(listener.kind)) connection.serve();
    }
  }

  /** Records a login with a client certificate, or a failed TLS handshake. */
  recordHandshake(
    { name }: ListenerInfo,
    address: string,
    principal: KafkaPrincipal | null,
    failure: string | null,
  ): void {
    this.metrics.authentications[failure === null ? "successful" : "failed"]++;
    if (failure !== null) this.clientFailures.onLoginFailed("tls-failed", unknownClientAt(address), name, failure);
    this.scope.services.audit?.login({
      principal,
      address: javaAddress(address),
      listener: name,
      mechanism: "TLS",
      failure,
    });
  }

  onLoginRefused(connection: ServerConnection, reason: string): void {
    recordLogin(connection, this.scope, { clientId: connection.earlyClientId, failure: reason });
  }

  onUnexpectedTls(connection: ServerConnection, reason: string): void {
    connection.hasFailedLogin = true;
    this.recordHandshake(connection.listener, connection.remoteAddress, null, reason);
  }

  onConnectionGone(connection: ServerConnection): void {
    const { limits } = this.acceptorOf(connection);
    this.reserve.users.delete(connection);
    if (this.waiting.delete(connection)) limits.waiting--;
    if (!this.connections.delete(connection)) return;
    limits.connections--;
    this.limits.remove(connection.remoteAddress);
    this.metrics.connections--;
    this.metrics.connectionsClosed++;
    if (this.waiting.size > 0) this.admitWaiting();
  }

  /**
   * Closes connections that are idle or take too long to authenticate. Event loop stalls do not
   * count towards either timeout.
   */
  onTimer(): void {
    const now = this.clock.monotonicMs();
    const stalledMs = this.ports.loop.stalledMs();
    const stallMs = Math.max(stalledMs - this.lastStalledMs, now - this.lastCheckMs - 2 * IDLE_CHECK_MS);
    this.lastCheckMs = now;
    this.lastStalledMs = stalledMs;
    this.requestBuffers.shrink();
    this.bufferedResponses.checkReaders();
    // `max.connections` may have been raised, so admit waiting connections.
    this.admitWaiting();
    for (const connection of [...this.connections, ...this.waiting]) {
      if (stallMs > 0) connection.lastActiveMs += stallMs;
      const isLoginLate =
        stallMs <= 0 && now >= connection.authentication.deadlineMs && !connection.authentication.isComplete;
      const isIdle = this.maxIdleMs > 0 && now - connection.lastActiveMs >= this.maxIdleMs;
      if (!isLoginLate && (!isIdle || connection.requestsInFlight > 0)) continue;
      // Do not count a connection that is already closing. It is still here only because its client
      // has not read the remaining data.
      if (connection.isOpen) {
        this.metrics.connectionsIdleClosed++;
        if (this.waiting.has(connection)) this.countRefusal(connection.listener, connection.remoteAddress);
        // A probe may stay silent or ask for the versions, but it does not begin a login.
        else if (connection.authentication.isExchanging === true && !connection.authentication.isComplete)
          this.onLoginRefused(connection, "the client did not finish its login in time");
      }
      connection.destroy();
    }
    this.timer = this.ports.timers.schedule(IDLE_CHECK_MS, this);
  }

  private hasOtherClientListeners(listener: ListenerConfig): boolean {
    const { listeners, controllerListenerNames } = this.config;
    return listeners.some(({ name }) => name !== listener.name && !controllerListenerNames.includes(name));
  }
}

function unknownClientAt(address: string): Pick<ClientFailure, "user" | "host" | "clientId"> {
  return { user: "", host: javaAddress(address), clientId: "" };
}
