import { Apis } from "../../../protocol/apis.ts";
import type { DecodedRequestHeader } from "../../../protocol/frames.ts";
import { REGISTRY_CLIENT } from "../../../replication/conditional-append.ts";
import type { ListenerInfo } from "../request.ts";
import type { ServerScope } from "../scope.ts";
import type { HostAddresses } from "./host-addresses.ts";

const CONNECTIONS_PER_BROKER = 32;
/** The client ids with which nodes connect to brokers. */
export const NODE_CLIENT: RegExp = /^((broker|controller|node)-\d+-|(dead-letters-)?\d+$)/;

/**
 * Connections that the cluster's nodes may open to the inter-broker listener beyond every limit and quota. They
 * must come from a node's address. Clients may share that address, so each request must also have a node's client id.
 */
export class NodeReserve {
  /** The connections and TLS handshakes that use the reserve. */
  readonly users = new Set<object>();
  private readonly scope: ServerScope;
  private readonly hosts: HostAddresses;

  constructor(scope: ServerScope, hosts: HostAddresses) {
    this.scope = scope;
    this.hosts = hosts;
  }

  admits(listener: ListenerInfo, address: string): boolean {
    const { brokers, controllers } = this.scope.image.cluster;
    if (listener.name !== this.scope.config.interBrokerListenerName) return false;
    if (brokers.size < 2 || this.users.size >= brokers.size * CONNECTIONS_PER_BROKER) return false;
    return [...brokers.values(), ...controllers.values()].some(({ listeners }) =>
      [...listeners.values()].some(({ host }) => this.hosts.matches(host, address) !== false),
    );
  }

  allows(connection: object, { apiKey, clientId }: DecodedRequestHeader): boolean {
    if (this.users.size === 0 || !this.users.has(connection)) return true;
    const isLogin = apiKey === Apis.SaslHandshake.key || apiKey === Apis.SaslAuthenticate.key;
    return isLogin || clientId === REGISTRY_CLIENT || NODE_CLIENT.test(clientId ?? "");
  }
}
