import type { EventFeed } from "../base/events.ts";
import type { NodeConfig } from "../config/node-config.ts";
import type { Coordinator } from "../coordinator/coordinator.ts";
import type { GroupCoordinator } from "../groups/group-coordinator.ts";
import type { MetadataDelta } from "../metadata/delta.ts";
import type { MetadataImage } from "../metadata/image.ts";
import type { Ports } from "../ports/index.ts";
import type { ReplicaManager } from "../replication/replica-manager.ts";
import { BrokerLinks } from "./broker-links.ts";
import { PartitionMarkers } from "./partition-markers.ts";
import { type ProducerIdSource, TransactionCoordinator } from "./transaction-coordinator.ts";
import { Verifier } from "./verifier.ts";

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
