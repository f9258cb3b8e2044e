import type { PeerLogin } from "../../config/security/login-settings.js";
import type {
  Connection,
  ConnectionHandler,
  ListenHandler,
  Network,
  NetworkListener,
  Ports,
} from "../../ports/index.js";
import type { SaslClient } from "../../protocol/sasl/exchange.js";
import { PlainClient } from "../../protocol/sasl/plain.js";
import { SaltedPasswords, ScramClient } from "../../protocol/sasl/scram-client.js";
import { findScramMechanism } from "../../protocol/sasl/scram-mechanisms.js";
import { LoginConnection } from "./login-connection.js";

/** How connections to other nodes are encrypted and authenticated. */
export interface PeerSecurity {
  /** Name of the listener whose TLS configs apply; null for connections without TLS. */
  readonly tls: string | null;
  /** Credentials for SASL; null if the listener does not use SASL. */
  readonly login: PeerLogin | null;
}

export type LoginPorts = Pick<Ports, "clock" | "secrets" | "random">;

/**
 * A network whose outgoing connections complete TLS setup and authentication before they are
 * reported as open. Callers can therefore treat secured and plaintext listeners alike.
 */
export class LoginNetwork implements Network {
  private readonly inner: Network;
  private readonly ports: LoginPorts;
  private readonly security: PeerSecurity;
  private readonly passwords: SaltedPasswords;

  constructor(inner: Network, ports: LoginPorts, security: PeerSecurity) {
    this.inner = inner;
    this.ports = ports;
    this.security = security;
    this.passwords = new SaltedPasswords(ports.secrets);
  }

  listen(host: string, port: number, handler: ListenHandler, tls?: string): NetworkListener {
    return this.inner.listen(host, port, handler, tls);
  }

  connect(host: string, port: number, handler: ConnectionHandler): Connection {
    const { login } = this.security;
    const tls = this.security.tls ?? undefined;
    if (login === null) return this.inner.connect(host, port, handler, tls);
    const connection = new LoginConnection(handler, login, () => this.newClient(login), this.ports.clock);
    connection.socket = this.inner.connect(host, port, connection, tls);
    return connection;
  }

  private newClient(login: PeerLogin): SaslClient {
    const mechanism = findScramMechanism(login.mechanism);
    if (mechanism === null) return new PlainClient(login);
    return new ScramClient(mechanism, this.ports, login, this.passwords);
  }
}
