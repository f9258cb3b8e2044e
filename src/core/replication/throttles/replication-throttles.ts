import type { NodeConfig } from "../../config/node-config.ts";
import type { Overrides } from "../../config/settings.ts";
import { ConfigResource, type MetadataImage } from "../../metadata/image.ts";
import type { Clock } from "../../ports/index.ts";
import { BulkWrites } from "./bulk-writes.ts";
import { ReplicationQuota } from "./replication-quota.ts";

/** The configs of replication throttles (KIP-73): a broker's rate, and a topic's throttled replicas. */
export const THROTTLE_CONFIGS = {
  leader: { rate: "leader.replication.throttled.rate", replicas: "leader.replication.throttled.replicas" },
  follower: { rate: "follower.replication.throttled.rate", replicas: "follower.replication.throttled.replicas" },
} as const;
/** The config that limits a broker's moves between its log directories. */
export const MOVE_RATE_CONFIG = "replica.alter.log.dirs.io.max.bytes.per.second";
export const THROTTLE_SIDES = ["leader", "follower"] as const;
export type ThrottleSide = (typeof THROTTLE_SIDES)[number];

/** Returns the rate that the dynamic config `name` sets for a broker, in bytes per second; infinite if none. */
export function throttledRate({ configs }: MetadataImage, nodeId: number, name: string): number {
  const own = configs.of(ConfigResource.broker, String(nodeId)).get(name);
  const rate = Number(own ?? configs.of(ConfigResource.broker, "").get(name));
  // The default, which means no limit, is the largest 64-bit number.
  return Number.isSafeInteger(rate) && rate >= 0 ? rate : Number.POSITIVE_INFINITY;
}

/** This broker's replication throttles, as the dynamic configs define them. */
export class ReplicationThrottles {
  readonly leader: ReplicationQuota;
  readonly follower: ReplicationQuota;
  readonly bulk: BulkWrites = new BulkWrites();
  private readonly nodeId: number;
  /** The partitions listed for this broker, by a topic's configs, so that each list is parsed once. */
  private readonly listed: Record<ThrottleSide, WeakMap<Overrides, ReadonlySet<number>>> = {
    leader: new WeakMap(),
    follower: new WeakMap(),
  };

  constructor(clock: Clock, config: NodeConfig) {
    const windowSeconds =
      config.number("replication.quota.window.num") * config.number("replication.quota.window.size.seconds");
    this.leader = new ReplicationQuota(clock, windowSeconds);
    this.follower = new ReplicationQuota(clock, windowSeconds);
    this.nodeId = config.nodeId;
  }

  updateRates(image: MetadataImage): void {
    for (const side of THROTTLE_SIDES)
      this[side].setRate(throttledRate(image, this.nodeId, THROTTLE_CONFIGS[side].rate));
  }

  /** Returns whether a rate is set and the topic lists this broker's replica of partition `index`. */
  appliesTo(side: ThrottleSide, topic: string, index: number, { configs }: MetadataImage): boolean {
    if (!this[side].isLimited) return false;
    const overrides = configs.of(ConfigResource.topic, topic);
    const list = overrides.get(THROTTLE_CONFIGS[side].replicas);
    if (list === undefined) return false;
    if (list.trim() === "*") return true;
    let indexes = this.listed[side].get(overrides);
    if (indexes === undefined) {
      const pairs = list.split(",").map((item) => item.split(":").map(Number));
      indexes = new Set(pairs.filter(([, broker]) => broker === this.nodeId).map(([partition]) => partition));
      this.listed[side].set(overrides, indexes);
    }
    return indexes.has(index);
  }
}
