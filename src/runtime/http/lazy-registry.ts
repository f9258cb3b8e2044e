import type { IncomingMessage, Server, ServerResponse } from "node:http";
import { isLoopback } from "../../core/base/network-address.ts";
import type { ListenerConfig } from "../../core/config/node-config.ts";
import { registryListener } from "../../core/config/security/registry-listener.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import type { BrokerScope } from "../../core/server/front/scope.ts";
import type { HoldfastNode } from "../../core/server/node.ts";
import type { RegistryHost, RegistryServer } from "../../registry/server.ts";
import type { TlsContexts } from "../network/tls-contexts.ts";
import { LOOPBACK_ADVICE, namesLoopback } from "./host-header.ts";
import { nodeHttp } from "./node-http.ts";
import { acceptTls } from "./optional-tls.ts";

/** A bearer token that lists many groups exceeds Node's default limit. */
export const SERVER_OPTIONS = { maxHeaderSize: 128 * 1024 };

const PATHS = /^\/+(schemas|subjects|compatibility|config|mode|contexts|associations|v1|\?|$)/;

export interface RegistryOptions extends Pick<RegistryHost, "run" | "issued"> {
  readonly tls: TlsContexts | undefined;
  load(): Promise<{ readonly RegistryServer: typeof RegistryServer }>;
}

/** A broker's schema registry, whose code is loaded when it is first used. */
export class LazyRegistry {
  private readonly node: HoldfastNode;
  private readonly options: RegistryOptions;
  private readonly scope: BrokerScope;
  private server: RegistryServer | null = null;

  private constructor(node: HoldfastNode, scope: BrokerScope, options: RegistryOptions) {
    this.node = node;
    this.scope = scope;
    this.options = options;
    scope.services.schemaChecks.validator = (topic, batch, done) =>
      this.use(
        (server) => server.batches.validate(topic, batch, done),
        (message) => done({ error: ErrorCode.REQUEST_TIMED_OUT, message, recordErrors: [] }),
      );
  }

  /** Adds the registry to a node that has started. Returns null if the node is not configured to have one. */
  static attach(node: HoldfastNode, options: RegistryOptions): LazyRegistry | null {
    const scope = node.brokerScope;
    return scope?.config.boolean("holdfast.schema.registry") ? new LazyRegistry(node, scope, options) : null;
  }

  serves({ url = "" }: IncomingMessage): boolean {
    return PATHS.test(url);
  }

  handle(request: IncomingMessage, response: ServerResponse): void {
    this.use(
      (server) => server.handle(request, response),
      (message) => response.writeHead(500).end(JSON.stringify({ error_code: 500, message })),
    );
  }

  /** Starts a server that has only the registry's routes. */
  listen(host: string, port: number): Server {
    const server = nodeHttp().createServer(SERVER_OPTIONS, (request, response) => {
      if (isLoopback(host) && !namesLoopback(request)) response.writeHead(403).end(LOOPBACK_ADVICE);
      else this.handle(request, response);
    });
    this.secure(server);
    return server.listen({ host: host || undefined, port, exclusive: true });
  }

  /** Makes a server that has only the registry's routes accept TLS. */
  secure(server: Server): void {
    acceptTls(server, this.node.config, this.options.tls);
  }

  private use(work: (server: RegistryServer) => void, onFailed: (reason: string) => void): void {
    const { node, scope, server } = this;
    const { load, run, issued } = this.options;
    if (server !== null) {
      run(() => work(server));
      return;
    }
    const host = {
      scope,
      listener: registryListener(node.config) as ListenerConfig,
      isReady: () => node.status.ready,
      run,
      issued,
    };
    load().then(
      (loaded) => run(() => work((this.server ??= new loaded.RegistryServer(host)))),
      (error: Error) => run(() => onFailed(`The schema registry cannot be loaded: ${error.message}`)),
    );
  }
}
