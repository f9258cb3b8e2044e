import type { NodeConfig } from "../config/node-config.ts";
import { usesTls } from "../config/security/login-settings.ts";
import type { MetadataDelta } from "../metadata/delta.ts";
import { ConfigResource, configKey, type MetadataImage } from "../metadata/image.ts";
import type { MetadataPublisher } from "../metadata/loader.ts";
import type { Logger, TlsStores } from "../ports/index.ts";

interface TlsStoreHost {
  /** Returns the metadata at the end of the node's own log; null if it is unknown. */
  readNewestImage(): MetadataImage | null;
  /** Returns whether an image has all committed metadata. */
  isComplete(image: MetadataImage): boolean;
  /** Closes the connections that these listeners have accepted. */
  closeConnections(listeners: readonly string[]): void;
}

/**
 * Reloads the node's key and trust stores when its own dynamic configs change. Even setting a
 * config to its current value triggers a reload, because the files may have changed.
 *
 * A start skips the changes that it replays, because an earlier store may trust an authority that has been removed.
 */
export class TlsStoreSettings implements MetadataPublisher {
  private readonly logger: Logger;
  private readonly stores: TlsStores;
  private readonly host: TlsStoreHost;
  private readonly name: string;
  /** Offset of the last record that the node had on disk when it started; −1 if there was none. */
  private readonly diskOffset: number;
  private isCaughtUp = false;
  /** Whether dynamic configs have been applied. */
  private hasApplied = false;

  constructor(logger: Logger, config: NodeConfig, stores: TlsStores, host: TlsStoreHost) {
    this.logger = logger;
    this.stores = stores;
    this.host = host;
    this.name = String(config.nodeId);
    // The node needs its stores to reach the quorum, which replays the log only afterwards.
    const names = [...config.listeners.map(({ name }) => name), ...config.controllerListenerNames];
    const hasTls = names.some((name) => usesTls(config.protocols.get(name) ?? 0));
    const onDisk = hasTls ? host.readNewestImage() : null;
    this.diskOffset = onDisk?.offset ?? -1;
    if (onDisk !== null) this.apply(onDisk);
  }

  onMetadata(delta: MetadataDelta, image: MetadataImage): void {
    if (this.isCaughtUp) {
      if (delta.configsChanged.has(configKey(ConfigResource.broker, this.name))) this.apply(image);
    } else if (image.offset >= this.diskOffset && this.host.isComplete(image)) {
      this.isCaughtUp = true;
      // A new or outdated disk may have admitted clients that the current stores reject.
      this.host.closeConnections(this.apply(image));
    }
  }

  /** Returns the names of the listeners whose stores have changed. */
  private apply(image: MetadataImage): readonly string[] {
    const { logger } = this;
    const overrides = image.configs.of(ConfigResource.broker, this.name);
    if (overrides.size === 0 && !this.hasApplied) return [];
    this.hasApplied = true;
    const { reason, listeners } = this.stores.replace(overrides);
    if (reason !== null) {
      logger.error("The new key and trust stores cannot be used; keeping the previous stores.", { reason });
    } else if (listeners.length > 0) {
      logger.info("New connections will use the updated key and trust stores.", { listeners: listeners.join() });
    }
    return listeners;
  }
}
