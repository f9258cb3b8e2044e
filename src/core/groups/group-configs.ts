import type { BrokerNames, GroupNames } from "../config/catalogue.ts";
import type { NodeConfig } from "../config/node-config.ts";
import type { MetadataImage } from "../metadata/image.ts";
import { ImageConfigs } from "../metadata/image-configs.ts";

/** Configs that can be set for each consumer group. Times are in ms. */
export interface ConsumerGroupConfig {
  readonly sessionTimeoutMs: number;
  readonly heartbeatIntervalMs: number;
  /** Minimum time between two target assignments, in ms. */
  readonly assignmentIntervalMs: number;
}

/** Provides each group's effective configs, which can change while the broker is running. */
export class GroupConfigs {
  readonly node: NodeConfig;
  private readonly configs: ImageConfigs;

  constructor(node: NodeConfig) {
    this.node = node;
    this.configs = new ImageConfigs(node);
  }

  /** Returns a group's values, and a function that returns one of them within the broker's limits. */
  of(groupId: string, image: MetadataImage) {
    const values = this.configs.groupValues(groupId, image);
    // The broker's limits may have changed after the group's config was set, so apply the limits
    // again.
    const limited = (name: GroupNames["number"], min: BrokerNames["number"], max: BrokerNames["number"]) =>
      Math.min(Math.max(values.number(name), this.node.number(min)), this.node.number(max));
    return { values, limited };
  }

  consumerConfig(groupId: string, image: MetadataImage): ConsumerGroupConfig {
    const { limited } = this.of(groupId, image);
    return {
      sessionTimeoutMs: limited(
        "consumer.session.timeout.ms",
        "group.consumer.min.session.timeout.ms",
        "group.consumer.max.session.timeout.ms",
      ),
      heartbeatIntervalMs: limited(
        "consumer.heartbeat.interval.ms",
        "group.consumer.min.heartbeat.interval.ms",
        "group.consumer.max.heartbeat.interval.ms",
      ),
      assignmentIntervalMs: limited(
        "consumer.assignment.interval.ms",
        "group.consumer.min.assignment.interval.ms",
        "group.consumer.max.assignment.interval.ms",
      ),
    };
  }
}
