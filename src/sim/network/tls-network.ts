import type { NodeConfig } from "../../core/config/node-config.ts";
import { tlsListenersOf } from "../../core/config/security/login-settings.ts";
import type { Connection, ConnectionHandler, ListenHandler, Network, NetworkListener } from "../../core/ports/index.ts";

/** A node's network. It encrypts nothing, but throws like the real one if the node has no TLS context of a name. */
export class TlsNetwork implements Network {
  private readonly inner: Network;
  private readonly contexts: ReturnType<typeof tlsListenersOf>;

  constructor(inner: Network, config: NodeConfig) {
    this.inner = inner;
    this.contexts = tlsListenersOf(config);
  }

  listen(host: string, port: number, handler: ListenHandler, tls?: string): NetworkListener {
    requireContext(this.contexts.servers, tls);
    return this.inner.listen(host, port, handler, tls);
  }

  connect(host: string, port: number, handler: ConnectionHandler, tls?: string): Connection {
    requireContext(this.contexts.clients, tls);
    return this.inner.connect(host, port, handler, tls);
  }
}

function requireContext(names: readonly string[], tls: string | undefined): void {
  if (tls !== undefined && !names.includes(tls)) throw new Error(`there are no TLS settings for ${tls}`);
}
