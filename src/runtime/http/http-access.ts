import type { IncomingMessage, Server } from "node:http";
import type { TLSSocket } from "node:tls";
import { isLoopback, javaAddress, plainAddress } from "../../core/base/network-address.ts";
import { TaskRunner } from "../../core/base/tasks.ts";
import type { ListenerConfig, SecurityProtocol } from "../../core/config/node-config.ts";
import {
  certificateDemand,
  httpLoginListener,
  httpTlsListener,
  METRICS_TOKEN,
  metricsTokens,
} from "../../core/config/security/http-security.ts";
import { usesSasl } from "../../core/config/security/login-settings.ts";
import { ANONYMOUS } from "../../core/security/principal.ts";
import type { ServerScope } from "../../core/server/front/scope.ts";
import { RegistryError } from "../../registry/errors.ts";
import { Logins } from "../../registry/logins.ts";
import type { TlsContexts } from "../network/tls-contexts.ts";
import { acceptTls } from "./optional-tls.ts";
import { isSameSecret } from "./same-secret.ts";
import { UNRESTRICTED, type Viewer, viewerOf } from "./viewer.ts";

/** Name of the port in the audit log. */
const AUDITED_NAME = "HTTP";
/** Maximum number of logins that wait for their turn to derive a key. */
const MAX_PENDING_LOGINS = 256;

export interface Refusal {
  readonly status: number;
  readonly text: string;
}

const NEEDS_LOGIN: Refusal = {
  status: 401,
  text: `Log in as a user of the cluster. For /metrics, you can also send the bearer token in ${METRICS_TOKEN}.`,
};
const NEEDS_TLS: Refusal = {
  status: 403,
  text: "This needs a login over TLS. Use https:// with the same port. A node whose listeners have no TLS needs a key store, and https:// in http.listeners.",
};
const NEEDS_CERTIFICATE: Refusal = { status: 401, text: "Log in with a client certificate." };
const NOT_STARTED: Refusal = { status: 503, text: "The node does not know its users yet. Try again." };
const BUSY: Refusal = { status: 503, text: "Too many logins are pending. Try again." };

export interface AccessOptions {
  readonly tls: TlsContexts | undefined;
  /** Token with which the program that has started the node reads everything; null if there is none. */
  readonly supervisorToken: string | null;
  /** Returns whether the node has been ready, so that its users and ACLs are not those of an old snapshot. */
  hasStarted(): boolean;
}

/**
 * Decides who may learn more from a node's HTTP port than the status of its health checks.
 *
 * Strangers do not even get the series without names, because those show when a cluster is weak. The rights of
 * `User:ANONYMOUS` do not count, because it is often a super user for the sake of a plaintext listener between nodes.
 */
export class HttpAccess {
  private readonly scope: ServerScope;
  private readonly options: AccessOptions;
  private readonly listener: ListenerConfig | undefined;
  private readonly metricsTokens: readonly string[];
  private readonly runner = new TaskRunner(RegistryError);
  private logins: Logins | null = null;
  private pendingLogins = 0;

  constructor(scope: ServerScope, options: AccessOptions) {
    this.scope = scope;
    this.options = options;
    this.listener = httpLoginListener(scope.config);
    this.metricsTokens = metricsTokens(scope.config);
  }

  /** Whether everybody may read everything, because the cluster has no logins. */
  get isOpen(): boolean {
    const { config, authorizer, image } = this.scope;
    if (this.listener !== undefined || this.metricsTokens.length > 0) return false;
    if (config.isBroker) return true;
    // A controller's own listeners do not show whether the brokers have logins.
    const endpoints = [...image.cluster.brokers.values()].flatMap(({ listeners }) => [...listeners.values()]);
    return authorizer === null && !endpoints.some((each) => usesSasl(each.securityProtocol as SecurityProtocol));
  }

  /** Makes `server` accept TLS. The holder of a metrics token needs no certificate. */
  secure(server: Server): void {
    const own = this.metricsTokens.length > 0 ? { rejectUnauthorized: false } : {};
    acceptTls(server, this.scope.config, this.options.tls, own);
  }

  /** Returns whether the handshake has admitted a client only because it might have had a metrics token. */
  lacksCertificate({ socket }: IncomingMessage): boolean {
    const { encrypted, authorized } = socket as TLSSocket;
    if (!encrypted || authorized) return false;
    return this.options.tls?.server(httpTlsListener(this.scope.config) as string).rejectUnauthorized === true;
  }

  /** Passes the sender of a request to `done`, or the reason why it counts as a stranger. */
  identify(request: IncomingMessage, acceptsMetricsToken: boolean, done: (result: Viewer | Refusal) => void): void {
    const result = this.judge(request, acceptsMetricsToken);
    if (result !== null) {
      done(result);
      return;
    }
    const socket = request.socket as TLSSocket;
    const credentials = {
      host: javaAddress(socket.remoteAddress ?? ""),
      isApplication: false,
      authorization: request.headers.authorization,
      certificate: socket.authorized ? socket.getPeerX509Certificate()?.raw : undefined,
    };
    this.logins ??= new Logins(this.scope, this.listener as ListenerConfig, AUDITED_NAME);
    this.pendingLogins++;
    this.runner.run(this.logins.identify(credentials), (user) => {
      this.pendingLogins--;
      if (user instanceof RegistryError) done({ status: 401, text: user.message });
      else done(user.principal === ANONYMOUS ? NEEDS_CERTIFICATE : viewerOf(user, this.scope));
    });
  }

  /** Returns the result that needs no look at the users; null if the request has a login to check. */
  private judge(request: IncomingMessage, acceptsMetricsToken: boolean): Viewer | Refusal | null {
    if (this.isOpen) return UNRESTRICTED;
    // Without a challenge, no client is invited to send its password across the network.
    if (!isPrivate(request)) return NEEDS_TLS;
    const { authorized } = request.socket as TLSSocket;
    const { authorization } = request.headers;
    const tokens = [this.options.supervisorToken ?? [], acceptsMetricsToken ? this.metricsTokens : []].flat();
    if (tokens.some((token) => hasBearerToken(request, token))) return UNRESTRICTED;
    if (this.listener === undefined || (authorization === undefined && !authorized)) return NEEDS_LOGIN;
    if (!authorized && certificateDemand(this.scope.config, this.listener) === "required") return NEEDS_CERTIFICATE;
    if (!this.options.hasStarted()) return NOT_STARTED;
    return this.pendingLogins < MAX_PENDING_LOGINS ? null : BUSY;
  }
}

/** Returns whether a request is encrypted, or comes from this machine. */
export function isPrivate({ socket }: IncomingMessage): boolean {
  const { encrypted, remoteAddress, localAddress } = socket as TLSSocket;
  return (
    encrypted ||
    (remoteAddress !== undefined && (isLoopback(plainAddress(remoteAddress)) || remoteAddress === localAddress))
  );
}

export function hasBearerToken({ headers }: IncomingMessage, token: string): boolean {
  return isSameSecret(/^Bearer +(\S+)$/i.exec(headers.authorization ?? "")?.[1], token);
}
