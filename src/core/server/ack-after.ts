import type { NodeConfig } from "../config/node-config.js";
import type { MetadataDelta } from "../metadata/delta.js";
import { ConfigResource, configKey, type MetadataImage } from "../metadata/image.js";
import type { MetadataPublisher } from "../metadata/loader.js";
import type { Ports } from "../ports/index.js";
import type { MetadataRecord } from "../protocol/metadata-records.js";
import type { LogManager } from "../storage/log-manager.js";

/** Cluster-wide setting: whether acknowledgements wait for the write or for fsync. */
const ACK_AFTER = "holdfast.ack.after";

const CLUSTER = configKey(ConfigResource.broker, "");

/**
 * Adds the setting to the first records of a cluster. The config of the first active controller
 * decides. If that has no value, a restored cluster keeps its own, and a new one gets `fsync` unless
 * its data is temporary.
 */
export function withAckAfter(bootstrap: readonly MetadataRecord[], config: NodeConfig): readonly MetadataRecord[] {
  const isExplicit = config.properties.has(ACK_AFTER);
  if (!isExplicit && bootstrap.some(({ kind, value }) => kind === "ConfigRecord" && value.name === ACK_AFTER))
    return bootstrap;
  const ackAfter = isExplicit || !config.boolean("holdfast.sync") ? config.ackAfter : "fsync";
  const value = { resourceType: ConfigResource.broker, resourceName: "", name: ACK_AFTER, value: ackAfter };
  return [...bootstrap, { kind: "ConfigRecord", version: 0, value }];
}

/** Returns the cluster's setting, or this node's configured value if the cluster has none. */
export function effectiveAckAfter(image: MetadataImage, config: NodeConfig): "write" | "fsync" {
  const value = image.configs.of(ConfigResource.broker, "").get(ACK_AFTER);
  return value === "write" || value === "fsync" ? value : config.ackAfter;
}

/**
 * Applies the cluster's setting to the node's logs (`Log.flushAfterWrite`), and warns if the node
 * is configured differently.
 */
export class AckAfterPublisher implements MetadataPublisher {
  private readonly ports: Ports;
  private readonly config: NodeConfig;
  private readonly logs: LogManager;

  constructor(ports: Ports, config: NodeConfig, logs: LogManager) {
    this.ports = ports;
    this.config = config;
    this.logs = logs;
  }

  onMetadata(delta: MetadataDelta, image: MetadataImage): void {
    if (!delta.configsChanged.has(CLUSTER)) return;
    const value = effectiveAckAfter(image, this.config);
    const isOverridden = this.config.properties.has(ACK_AFTER) && value !== this.config.ackAfter;
    if (isOverridden && value !== effectiveAckAfter(delta.image, this.config)) {
      this.ports.logger.warn(
        `The cluster's ${ACK_AFTER} differs from this node's configuration; using the cluster's value.`,
        {
          cluster: value,
          node: this.config.ackAfter,
        },
      );
    }
    this.logs.setFlushAfterWrite(value === "fsync");
  }
}
