import type { NodeConfig } from "../config/node-config.ts";
import type { MetadataDelta } from "../metadata/delta.ts";
import type { BrokerRegistration, ControllerRegistration, MetadataImage } from "../metadata/image.ts";
import type { MetadataPublisher } from "../metadata/loader.ts";
import type { Ports } from "../ports/index.ts";

/**
 * Looks up the name of each node that registers. The network then has an address for a first connection during an
 * outage of the name server, and notices a node that has restarted at another address.
 */
export class PeerNames implements MetadataPublisher {
  private readonly ports: Ports;
  private readonly config: NodeConfig;
  /** Registrations whose names were looked up. Unfencing replaces one, which helps if the name was published late. */
  private readonly seen = new WeakSet<BrokerRegistration | ControllerRegistration>();

  constructor(ports: Ports, config: NodeConfig) {
    this.ports = ports;
    this.config = config;
  }

  onMetadata(delta: MetadataDelta, { cluster }: MetadataImage): void {
    if (cluster === delta.image.cluster) return;
    const { interBrokerListenerName, controllerListenerNames, quorumVoters } = this.config;
    const serving = [...cluster.brokers.values()].filter(({ fenced }) => !fenced);
    for (const node of [...serving, ...cluster.controllers.values()]) {
      if (this.seen.has(node)) continue;
      this.seen.add(node);
      const endpoint =
        "fenced" in node
          ? node.listeners.get(interBrokerListenerName)
          : (quorumVoters.find(({ id }) => id === node.id) ?? node.listeners.get(controllerListenerNames[0]));
      if (endpoint !== undefined) this.ports.refreshHost?.(endpoint.host);
    }
  }
}
