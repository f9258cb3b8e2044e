import type { EventFeed } from "../base/events.js";
import type { NodeConfig } from "../config/node-config.js";
import type { Coordinator } from "../coordinator/coordinator.js";
import type { GroupCoordinator } from "../groups/group-coordinator.js";
import type { MetadataDelta } from "../metadata/delta.js";
import type { MetadataImage } from "../metadata/image.js";
import type { Ports } from "../ports/index.js";
import type { ReplicaManager } from "../replication/replica-manager.js";
import { BrokerLinks } from "./broker-links.js";
import { PartitionMarkers } from "./partition-markers.js";
import { type ProducerIdSource, TransactionCoordinator } from "./transaction-coordinator.js";
import { Verifier } from "./verifier.js";

/**
 * The transaction subsystem of a broker. It coordinates a share of the transactions, verifies every
 * transaction that writes to this broker's partitions, and writes markers to those partitions.
 */
export class Transactions implements Coordinator {
  readonly coordinator: TransactionCoordinator;
  readonly verifier: Verifier;
  readonly markers: PartitionMarkers;
  private readonly verifierLinks: BrokerLinks;
  /** A verification waits for the markers of the previous transaction, so these must not queue behind one. */
  private readonly markerLinks: BrokerLinks;

  constructor(
    ports: Ports,
    config: NodeConfig,
    replicas: ReplicaManager,
    groups: GroupCoordinator,
    producerIds: ProducerIdSource,
    events: EventFeed,
  ) {
    const { nodeId, interBrokerListenerName: listener } = config;
    const requestTimeoutMs = config.number("request.timeout.ms");
    const options = { clientId: String(nodeId), listener, requestTimeoutMs };
    this.verifierLinks = new BrokerLinks(ports, options);
    this.markerLinks = new BrokerLinks(ports, options);
    this.markers = new PartitionMarkers(ports, replicas, groups, requestTimeoutMs);
    const parts = {
      logs: replicas.coordinatorPort,
      links: this.markerLinks,
      writer: this.markers,
      producerIds,
      events,
    };
    this.coordinator = new TransactionCoordinator(ports, config, parts);
    this.verifier = new Verifier(ports, nodeId, this.verifierLinks, this.coordinator);
  }

  start(image: MetadataImage): void {
    this.coordinator.start(image);
  }

  stop(): void {
    this.coordinator.stop();
    this.verifierLinks.close();
    this.markerLinks.close();
  }

  onMetadata(delta: MetadataDelta, image: MetadataImage): void {
    this.coordinator.onMetadata(delta, image);
    for (const brokerId of delta.brokersChanged) this.verifierLinks.closeIfGone(brokerId, image);
  }
}
