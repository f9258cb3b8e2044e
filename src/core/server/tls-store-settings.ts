import type { NodeConfig } from "../config/node-config.ts";
import type { MetadataDelta } from "../metadata/delta.ts";
import { ConfigResource, configKey, type MetadataImage } from "../metadata/image.ts";
import type { MetadataPublisher } from "../metadata/loader.ts";
import type { Logger, TlsStores } from "../ports/index.ts";

/**
 * Reloads the node's key and trust stores when its own dynamic configs change. Even setting a
 * config to its current value triggers a reload, because the files may have changed.
 */
export class TlsStoreSettings implements MetadataPublisher {
  private readonly stores: TlsStores;
  private readonly logger: Logger;
  private readonly name: string;

  constructor({ nodeId }: Pick<NodeConfig, "nodeId">, stores: TlsStores, logger: Logger) {
    this.stores = stores;
    this.logger = logger;
    this.name = String(nodeId);
  }

  onMetadata(delta: MetadataDelta, image: MetadataImage): void {
    if (!delta.configsChanged.has(configKey(ConfigResource.broker, this.name))) return;
    const { reason, listeners } = this.stores.replace(image.configs.of(ConfigResource.broker, this.name));
    if (reason !== null) {
      this.logger.error("The new key and trust stores cannot be used; keeping the previous stores.", { reason });
    } else if (listeners.length > 0) {
      this.logger.info("New connections will use the updated key and trust stores.", { listeners: listeners.join() });
    }
  }
}
