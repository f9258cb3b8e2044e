import type { NodeConfig } from "../config/node-config.ts";
import type { MetadataDelta } from "../metadata/delta.ts";
import { ConfigResource, configKey, type MetadataImage } from "../metadata/image.ts";
import { ImageConfigs } from "../metadata/image-configs.ts";
import type { MetadataPublisher } from "../metadata/loader.ts";
import type { LogManager } from "../storage/log-manager.ts";
import { dynamicStorageConfig } from "./node-storage.ts";

const CLUSTER = configKey(ConfigResource.broker, "");

/**
 * Applies broker config changes to the node's logs at runtime. Topic configs are applied
 * separately, to each log.
 */
export class StorageSettings implements MetadataPublisher {
  private readonly config: NodeConfig;
  private readonly logs: LogManager;
  private readonly configs: ImageConfigs;
  private readonly nodeKey: string;

  constructor(config: NodeConfig, logs: LogManager) {
    this.config = config;
    this.logs = logs;
    this.configs = new ImageConfigs(config);
    this.nodeKey = configKey(ConfigResource.broker, String(config.nodeId));
  }

  onMetadata(delta: MetadataDelta, image: MetadataImage): void {
    if (!delta.configsChanged.has(CLUSTER) && !delta.configsChanged.has(this.nodeKey)) return;
    this.logs.reconfigure(dynamicStorageConfig(this.configs.brokerValues(image), this.config));
  }
}
