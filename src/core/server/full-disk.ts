import type { NodeConfig } from "../config/node-config.js";
import { ImageConfigs } from "../metadata/image-configs.js";
import { DiskError, type Ports } from "../ports/index.js";
import { freeSpace, isFull } from "../storage/directories/free-space.js";
import { readStoredMetadata } from "./stored-metadata.js";

/**
 * Applies retention to each log directory whose disk is full. A node must write before it can run,
 * so its usual retention would never get a turn.
 */
export function freeFullDisks(ports: Ports, config: NodeConfig): void {
  const configs = new ImageConfigs(config);
  for (const directory of config.logDirs) {
    try {
      if (!isFull(ports.disk, directory)) continue;
      const image = readStoredMetadata(ports, config.metadataLogDir)?.image;
      const freedBytes = freeSpace(ports, directory, ({ topic, topicId }) => {
        const values = image?.topics.byId.has(topicId) === true ? configs.valuesOf(topic, image) : null;
        // The oldest records of a tiered topic are not on this disk.
        return values === null || values.boolean("remote.storage.enable") ? null : values.log;
      });
      ports.logger.warn("A disk is full, so retention was applied before the start.", { path: directory, freedBytes });
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      // Opening the directory reports why it cannot be used.
      ports.logger.debug("No space could be freed in a directory.", { path: directory, error: error.message });
    }
  }
}
