import { isThrottleOfMove, parseThrottleList } from "../admin/reassignments/throttle-lists.ts";
import { isPortableProperty } from "../cluster/snapshots/portable.ts";
import { ConfigResource, type MetadataImage } from "../core/metadata/image.ts";
import type { MetadataRecord } from "../core/protocol/metadata-records.ts";
import { THROTTLE_CONFIGS } from "../core/replication/throttles/replication-throttles.ts";
import { SEEDED_ACCESS } from "../core/security/configured-access.ts";

type Config = Extract<MetadataRecord, { kind: "ConfigRecord" }>["value"];

const { leader: LEADER, follower: FOLLOWER } = THROTTLE_CONFIGS;

/** Adapts dynamic configs to a restored cluster, whose brokers may have new ids and whose moves are complete. */
export class RestoredConfigs {
  private readonly newId: (id: number) => number | null;
  /** Topics whose lists of throttled replicas belong to a move. */
  private readonly moved = new Set<string>();
  private readonly keepsRates: boolean;

  /** `newId` maps the ids of the brokers, and returns null for a node that is not restored. */
  constructor({ topics, configs }: MetadataImage, newId: (id: number) => number | null) {
    this.newId = newId;
    let hasOwnList = false;
    for (const { name } of topics.byId.values()) {
      const values = configs.of(ConfigResource.topic, name);
      const lists = { leader: values.get(LEADER.replicas) ?? "", follower: values.get(FOLLOWER.replicas) ?? "" };
      if (isThrottleOfMove(lists)) this.moved.add(name);
      hasOwnList ||= Object.values(lists).some((list) => list === "*" || (list !== "" && !this.moved.has(name)));
    }
    // As at the end of a move, the brokers' rates go with the last list.
    this.keepsRates = this.moved.size === 0 || hasOwnList;
  }

  /** Returns a config as it is restored, or null if it is left out. */
  restore(config: Config): Config | null {
    if (config.resourceType === ConfigResource.broker) return this.ofBroker(config);
    const { resourceType, resourceName, name, value } = config;
    const isList = resourceType === ConfigResource.topic && (name === LEADER.replicas || name === FOLLOWER.replicas);
    if (!isList || value === null || value.trim() === "*") return config;
    if (this.moved.has(resourceName)) return null;
    const entries = parseThrottleList(value).flatMap(([partition, broker]) => {
      const id = this.newId(broker);
      return id === null ? [] : `${partition}:${id}`;
    });
    return { ...config, value: entries.join() };
  }

  private ofBroker(config: Config): Config | null {
    const { resourceName, name, value } = config;
    // Unlike a list of paths, this cordon fits any installation.
    const isCordon = name === "cordoned.log.dirs" && value?.trim() === "*";
    // Unlike a snapshot, a backup has the users, so a seed must not bring back the deleted ones.
    if (!isPortableProperty(name) && !isCordon && name !== SEEDED_ACCESS) return null;
    if (resourceName === "") return config;
    const id = this.newId(Number(resourceName));
    const isRate = name === LEADER.rate || name === FOLLOWER.rate;
    return id === null || (isRate && !this.keepsRates) ? null : { ...config, resourceName: String(id) };
  }
}
