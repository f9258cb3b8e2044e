import { createServer, type Server, type ServerOpts, type Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type { NodeConfig } from "../../core/config/node-config.ts";
import type { ConnectionHandler, ListenHandler, Logger, Network, NetworkListener } from "../../core/ports/index.ts";
import type { NodeLoop } from "../time/loop.ts";
import type { NodeTimers } from "../time/timers.ts";
import { Handshakes } from "./handshakes.ts";
import { HostNames } from "./host-names.ts";
import { ReceiveBuffers } from "./receive-buffers.ts";
import {
  acceptSocket,
  connectSocket,
  KEEP_ALIVE_MS,
  networkError,
  type SocketConnection,
  type SocketResources,
} from "./socket-connection.ts";
import type { TlsContexts } from "./tls-contexts.ts";
import { TlsMemory } from "./tls-memory.ts";
import { WritePacer } from "./write-pacer.ts";

export interface NetworkSettings {
  /** `socket.connection.setup.timeout.ms`: timeout for establishing a connection. */
  readonly connectTimeoutMs: number;
  /**
   * `socket.listen.backlog.size`: number of established connections that the kernel queues until
   * the broker accepts them. The kernel caps the value.
   */
  readonly backlog: number;
  /** TLS settings of the listeners; undefined if none uses TLS. */
  readonly tls?: TlsContexts;
  /** Memory for large TLS writes, in bytes; undefined for no limit. */
  readonly tlsBytes?: number;
}

const DEFAULT_NETWORK: NetworkSettings = { connectTimeoutMs: 10_000, backlog: 1024 };

/**
 * Returns the network settings from `config`. The default backlog is longer than Apache Kafka's,
 * because clients would otherwise wait for seconds when many of them connect at the same time.
 */
export function networkSettings(config: NodeConfig): NetworkSettings {
  const name = "socket.listen.backlog.size";
  return {
    connectTimeoutMs: config.number("socket.connection.setup.timeout.ms"),
    backlog: config.properties.has(name) ? config.number(name) : DEFAULT_NETWORK.backlog,
    tlsBytes: config.memory.shares.tls,
  };
}

/** Implements the Network port with Node's TCP sockets. */
export class NodeNetwork implements Network, SocketResources {
  readonly hostNames: HostNames;
  readonly buffers: ReceiveBuffers = new ReceiveBuffers();
  readonly tlsMemory: TlsMemory;
  readonly pacer: WritePacer = new WritePacer();
  private readonly loop: NodeLoop;
  private readonly timers: NodeTimers;
  private readonly settings: NetworkSettings;

  constructor(loop: NodeLoop, timers: NodeTimers, settings: NetworkSettings = DEFAULT_NETWORK, logger?: Logger) {
    this.hostNames = new HostNames(timers, logger);
    this.tlsMemory = new TlsMemory(settings.tlsBytes ?? Number.POSITIVE_INFINITY);
    this.settings = settings;
    this.loop = loop;
    this.timers = timers;
  }

  listen(host: string, port: number, handler: ListenHandler, tls?: string): NetworkListener {
    const { backlog } = this.settings;
    const secured = tls === undefined ? null : { contexts: this.contexts, name: tls };
    return new Listener(this.loop, this, { host, port, backlog }, secured, handler);
  }

  connect(host: string, port: number, handler: ConnectionHandler, tls?: string): SocketConnection {
    const options = tls === undefined ? null : this.contexts.client(tls);
    const target = {
      host,
      port,
      timeoutMs: this.settings.connectTimeoutMs,
      tls: options,
      names: this.hostNames,
    };
    return connectSocket(this.loop, this.timers, this, target, handler);
  }

  get tlsStores(): TlsContexts | undefined {
    return this.settings.tls;
  }

  private get contexts(): TlsContexts {
    const { tls } = this.settings;
    if (tls === undefined) throw new Error("this network has no TLS settings");
    return tls;
  }
}

/** The name of a TLS listener and the contexts that contain its settings. */
interface SecuredListener {
  readonly contexts: TlsContexts;
  readonly name: string;
}

class Listener implements NetworkListener {
  private readonly server: Server;
  private readonly handshakes: Handshakes;
  private isClosed = false;

  constructor(
    loop: NodeLoop,
    resources: SocketResources,
    at: { readonly host: string; readonly port: number; readonly backlog: number },
    tls: SecuredListener | null,
    handler: ListenHandler,
  ) {
    this.handshakes = new Handshakes(handler);
    const options = { noDelay: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS };
    const accept = (socket: Socket): void => acceptSocket(loop, resources, socket, handler);
    this.server =
      tls === null
        ? createServer({ ...options, pauseOnConnect: true }, accept)
        : tlsServer(tls, options, accept, handler, this.handshakes);
    this.server.on("connection", () => resources.pacer.onAccepted());
    this.server.once("error", (error: NodeJS.ErrnoException) => {
      if (!this.isClosed) handler.onListenError(networkError(error));
    });
    const { host, port, backlog } = at;
    this.server.listen({ host: host === "" ? undefined : host, port, backlog, exclusive: true }, () => {
      const address = this.server.address();
      if (!this.isClosed && address !== null && typeof address === "object") handler.onListening(address.port);
    });
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    this.server.close();
    this.handshakes.abortAll();
  }
}

/** Creates a server that accepts a connection once its TLS handshake is complete. */
function tlsServer(
  { contexts, name }: SecuredListener,
  socketOptions: ServerOpts,
  accept: (socket: Socket) => void,
  handler: ListenHandler,
  handshakes: Handshakes,
): Server {
  const options = contexts.server(name);
  const report = (socket: TLSSocket & { readonly _parent?: Socket }, error: Error): void =>
    // Once the connection is closed, only the TCP socket still knows the address.
    handler.onHandshakeFailed?.(socket.remoteAddress ?? socket._parent?.remoteAddress ?? "", networkError(error));
  // Load the module only when TLS is used, because loading it slows down startup.
  const { createServer: createTlsServer } = process.getBuiltinModule("node:tls");
  const server = createTlsServer({ ...options, ...socketOptions }, (socket: TLSSocket) => {
    if (!handshakes.complete(socket)) return void socket.destroy();
    const hasCertificate = socket.getPeerX509Certificate() !== undefined;
    // Node leaves two checks to the server: it lets a client resume a session without the required
    // certificate, and it accepts an invalid certificate if one was requested but not required.
    const isRejected = hasCertificate ? !socket.authorized && options.requestCert : options.rejectUnauthorized;
    if (!isRejected) accept(socket);
    else {
      report(socket, hasCertificate ? untrustedError(socket) : new Error("the client has no certificate"));
      socket.destroy();
    }
  });
  contexts.keepCurrent(name, server);
  server.on("connection", (socket: Socket) => handshakes.start(socket));
  server.on("tlsClientError", (error, socket) => {
    // Health checks and port scanners only open and close a connection, or stay silent, so do not report them.
    const isProbe = (error as NodeJS.ErrnoException).code === "ECONNRESET" || isSilent(socket);
    // Node uses the same code after it has closed a connection because of the certificate.
    if (socket.authorizationError) report(socket, untrustedError(socket));
    else if (!isProbe) report(socket, error);
    // Node closes the connection itself, except after a timeout.
    socket.destroy();
  });
  return server;
}

function isSilent(socket: TLSSocket & { readonly _parent?: Socket }): boolean {
  return socket._parent?.bytesRead === 0;
}

function untrustedError(socket: TLSSocket): Error {
  return new Error(`the client's certificate is not trusted (${socket.authorizationError})`);
}
