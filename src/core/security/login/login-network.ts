import type { LoginPorts, SaslSettings } from "../../config/security/mechanisms/mechanism.ts";
import type { Connection, ConnectionHandler, ListenHandler, Network, NetworkListener } from "../../ports/index.ts";
import type { SaslClient } from "../../protocol/sasl/exchange.ts";
import { LoginConnection } from "./login-connection.ts";

/** How connections to other nodes are encrypted and authenticated. */
export interface PeerSecurity {
  /** Name of the listener whose TLS configs apply; null for connections without TLS. */
  readonly tls: string | null;
  /** Credentials for SASL; null if the listener does not use SASL. */
  readonly login: SaslSettings | null;
  /** Starts the exchange of `login`, if its settings do not contain the credentials. */
  readonly newClient?: (() => SaslClient) | undefined;
  /** Client id of the requests that log in. Default: none. */
  readonly clientId?: string | undefined;
}

/**
 * A network whose outgoing connections complete TLS setup and authentication before they are
 * reported as open. Callers can therefore treat secured and plaintext listeners alike.
 *
 * So no caller can omit the login by mistake. The price is that re-authentication (KIP-368) must pick its responses out
 * of all others, because the protocol's sessions above it know nothing of logins.
 */
export class LoginNetwork implements Network {
  private readonly inner: Network;
  private readonly ports: LoginPorts;
  private readonly security: PeerSecurity;
  private readonly newClient: (() => SaslClient) | null;

  constructor(inner: Network, ports: LoginPorts, security: PeerSecurity) {
    this.inner = inner;
    this.ports = ports;
    this.security = security;
    this.newClient = security.newClient ?? security.login?.mechanism.clientFactory(security.login, ports) ?? null;
  }

  listen(host: string, port: number, handler: ListenHandler, tls?: string): NetworkListener {
    return this.inner.listen(host, port, handler, tls);
  }

  connect(host: string, port: number, handler: ConnectionHandler): Connection {
    const { login, clientId } = this.security;
    const tls = this.security.tls ?? undefined;
    if (login === null || this.newClient === null) return this.inner.connect(host, port, handler, tls);
    const connection = new LoginConnection(handler, login, this.newClient, this.ports.clock, clientId);
    connection.socket = this.inner.connect(host, port, connection, tls);
    return connection;
  }
}
