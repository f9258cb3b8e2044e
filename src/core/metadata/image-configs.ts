import { FORCE_CONFIGS } from "../config/emergency/forced-configs.ts";
import type { NodeConfig } from "../config/node-config.ts";
import {
  type BrokerOverrides,
  brokerSettings,
  groupSettings,
  NO_OVERRIDES,
  type TopicSettings,
  topicSettings,
} from "../config/settings.ts";
import { REMOTE_METADATA_TOPIC } from "../config/tiered-storage.ts";
import { internalTopicSpec } from "./coordinator-types.ts";
import { ConfigResource, configKey, type MetadataImage } from "./image.ts";
import { KEEPS_EVERYTHING } from "./remote-index-guards.ts";
import { hasClusterHold, RETENTION_HOLD } from "./retention-hold.ts";

/** Cluster-wide setting: whether acknowledgements wait for the write or for fsync. */
export const ACK_AFTER = "holdfast.ack.after";

const CLUSTER = configKey(ConfigResource.broker, "");

/** Returns the value of `holdfast.ack.after` that the cluster has saved; null if it has none. */
export function savedAckAfter(image: MetadataImage): "write" | "fsync" | null {
  const value = image.configs.byResource.get(CLUSTER)?.get(ACK_AFTER);
  return value === "write" || value === "fsync" ? value : null;
}

/**
 * The effective configs on this node: the overrides in an image, combined with the node's own
 * configuration.
 */
export class ImageConfigs {
  readonly config: NodeConfig;

  constructor(config: NodeConfig) {
    this.config = config;
  }

  valuesOf(topic: string, image: MetadataImage): TopicSettings {
    return topicSettings(this.topicOverrides(topic, image), this.overrides(image), this.config);
  }

  /**
   * Returns a topic's overrides. If a user created a coordinator's topic without a cleanup policy,
   * the topic gets the configs of an internal topic. Otherwise, retention would delete the
   * coordinator's state. The index of the remote segments never expires, however it was created.
   */
  topicOverrides(topic: string, image: MetadataImage): ReadonlyMap<string, string> {
    const own = image.configs.of(ConfigResource.topic, topic);
    const spec = own.has("cleanup.policy") ? null : internalTopicSpec(topic, this.config);
    const all =
      spec === null ? own : new Map([...spec.configs.map(({ name, value }) => [name, value] as const), ...own]);
    return topic === REMOTE_METADATA_TOPIC ? new Map([...all, ...KEEPS_EVERYTHING]) : all;
  }

  /** Returns the configs of a topic that has none of its own. */
  topicDefaults(image: MetadataImage): TopicSettings {
    return topicSettings(NO_OVERRIDES, this.overrides(image), this.config);
  }

  /** Returns whether this broker or the cluster has a hold. No config of one broker lifts the cluster's hold. */
  isRetentionHeld(image: MetadataImage): boolean {
    // Retention takes dynamic configs as agreed by all replicas, which a forced value is not.
    if (this.config.text(FORCE_CONFIGS) !== "") return true;
    return hasClusterHold(image) || this.brokerValues(image).boolean(RETENTION_HOLD);
  }

  brokerValues(image: MetadataImage): ReturnType<typeof brokerSettings> {
    return brokerSettings(this.overrides(image), this.config);
  }

  groupValues(group: string, image: MetadataImage): ReturnType<typeof groupSettings> {
    return groupSettings(image.configs.of(ConfigResource.group, group), this.overrides(image), this.config);
  }

  overrides(image: MetadataImage): BrokerOverrides {
    return {
      cluster: image.configs.of(ConfigResource.broker, ""),
      broker: image.configs.of(ConfigResource.broker, String(this.config.nodeId)),
    };
  }
}
