import type { Uuid } from "../base/uuid.ts";
import type { NodeConfig } from "../config/node-config.ts";
import type { MetadataDelta } from "../metadata/delta.ts";
import { ConfigResource, type MetadataImage } from "../metadata/image.ts";
import { ACK_AFTER, savedAckAfter } from "../metadata/image-configs.ts";
import type { MetadataPublisher } from "../metadata/loader.ts";
import type { Ports } from "../ports/index.ts";
import type { MetadataRecord } from "../protocol/metadata-records.ts";
import type { LogManager } from "../storage/log-manager.ts";

/**
 * Adds the setting to the first records of a cluster. The config of the first active controller
 * decides. If that has no value, a restored cluster keeps its own, and a new one gets the default.
 */
export function withAckAfter(bootstrap: readonly MetadataRecord[], config: NodeConfig): readonly MetadataRecord[] {
  const hasOwn = bootstrap.some(({ kind, value }) => kind === "ConfigRecord" && value.name === ACK_AFTER);
  if (hasOwn && !config.properties.has(ACK_AFTER)) return bootstrap;
  const value = { resourceType: ConfigResource.broker, resourceName: "", name: ACK_AFTER, value: config.ackAfter };
  return [...bootstrap, { kind: "ConfigRecord", version: 0, value }];
}

/**
 * Applies the cluster's setting to the node's logs, and warns if the node is configured differently. A start replays
 * records that later ones may have replaced, so syncs end only once the metadata has this run's registration.
 */
export class AckAfterPublisher implements MetadataPublisher {
  private readonly ports: Ports;
  private readonly config: NodeConfig;
  private readonly logs: LogManager;
  private readonly incarnationId: Uuid;
  /** The cluster's setting; null until the metadata is current. */
  private current: "write" | "fsync" | null = null;

  constructor(ports: Ports, config: NodeConfig, logs: LogManager, incarnationId: Uuid) {
    this.ports = ports;
    this.config = config;
    this.logs = logs;
    this.incarnationId = incarnationId;
  }

  onMetadata(_delta: MetadataDelta, image: MetadataImage): void {
    const { config, logs } = this;
    const value = savedAckAfter(image) ?? config.ackAfter;
    if (value === "fsync") logs.setFlushAfterWrite(true);
    if (value === this.current || (this.current === null && !this.isRegistered(image))) return;
    this.current = value;
    logs.setFlushAfterWrite(value === "fsync");
    if (value !== config.ackAfter && config.properties.has(ACK_AFTER))
      this.ports.logger.warn(
        `The cluster's ${ACK_AFTER} differs from this node's configuration; using the cluster's value.`,
        { cluster: value, node: config.ackAfter },
      );
  }

  private isRegistered({ cluster }: MetadataImage): boolean {
    const { isBroker, nodeId } = this.config;
    return (isBroker ? cluster.brokers : cluster.controllers).get(nodeId)?.incarnationId === this.incarnationId;
  }
}
