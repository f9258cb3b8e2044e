import { PersistentMap } from "../base/persistent-map.ts";
import type { Uuid } from "../base/uuid.ts";
import type { ForcedConfig } from "../config/emergency/forced-configs.ts";
import type {
  AccessControlEntryRecord,
  ClientQuotaRecord,
  DelegationTokenRecord,
  UserScramCredentialRecord,
} from "./records.ts";

/**
 * The cluster's metadata at one offset of the metadata log (Kafka: MetadataImage). An image is
 * immutable. A `MetadataDelta` creates the next image, which shares all unchanged parts with this
 * one. If a part is the same object in two images, it has not changed.
 */
export interface MetadataImage {
  /** Offset of the last record included in this image; −1 before the first record. */
  readonly offset: number;
  /** Leader epoch of the record at `offset`. */
  readonly epoch: number;
  readonly features: FeaturesImage;
  readonly cluster: ClusterImage;
  readonly topics: TopicsImage;
  readonly configs: ConfigsImage;
  readonly producerIds: ProducerIdsImage;
  /** Client quotas by entity (see `clientQuotaKey`). */
  readonly clientQuotas: PersistentMap<string, ClientQuotaImage>;
  /** SCRAM credentials by `<mechanism>:<user>`. */
  readonly scram: PersistentMap<string, UserScramCredentialRecord>;
  readonly acls: PersistentMap<Uuid, AccessControlEntryRecord>;
  /** Delegation tokens by id. */
  readonly delegationTokens: PersistentMap<string, DelegationTokenRecord>;
}

export interface FeaturesImage {
  /** Level of `metadata.version`; 0 if the log does not contain it yet. */
  readonly metadataVersion: number;
  /**
   * Levels of all finalized features except `metadata.version`. Features at level 0 are omitted.
   */
  readonly finalized: ReadonlyMap<string, number>;
  /**
   * Level of `kraft.version`, which comes from the log's control records rather than from feature
   * records.
   */
  readonly kraftVersion: number;
}

export interface ClusterImage {
  readonly brokers: ReadonlyMap<number, BrokerRegistration>;
  readonly controllers: ReadonlyMap<number, ControllerRegistration>;
}

export interface Endpoint {
  readonly host: string;
  readonly port: number;
  /** Id of the security protocol: 0 PLAINTEXT, 1 SSL, 2 SASL_PLAINTEXT, 3 SASL_SSL. */
  readonly securityProtocol: number;
}

export interface VersionRange {
  readonly min: number;
  readonly max: number;
}

export interface BrokerRegistration {
  readonly id: number;
  readonly epoch: number;
  readonly incarnationId: Uuid;
  /** Endpoints by listener name. */
  readonly listeners: ReadonlyMap<string, Endpoint>;
  readonly features: ReadonlyMap<string, VersionRange>;
  readonly rack: string | null;
  readonly fenced: boolean;
  readonly inControlledShutdown: boolean;
  readonly isMigratingZkBroker: boolean;
  /** Ids of the online log directories, sorted; empty if the broker registered without any. */
  readonly directories: readonly Uuid[];
  /**
   * Ids of the cordoned log directories; null if the broker has never reported any
   * (metadata.version below 4.3-IV0).
   */
  readonly cordonedDirectories: readonly Uuid[] | null;
}

export interface ControllerRegistration {
  readonly id: number;
  readonly incarnationId: Uuid;
  readonly zkMigrationReady: boolean;
  readonly listeners: ReadonlyMap<string, Endpoint>;
  readonly features: ReadonlyMap<string, VersionRange>;
}

export interface TopicsImage {
  readonly byName: ReadonlyMap<string, TopicImage>;
  readonly byId: ReadonlyMap<Uuid, TopicImage>;
}

/**
 * Returns the topic that a request refers to. Newer request versions contain the topic's id, while
 * older versions contain its name and an empty id.
 */
export function findTopic(topics: TopicsImage, name: string, id: Uuid): TopicImage | undefined {
  return id === "" ? topics.byName.get(name) : topics.byId.get(id);
}

export interface TopicImage {
  readonly name: string;
  readonly id: Uuid;
  /** Partitions by index. */
  readonly partitions: readonly PartitionImage[];
}

export const NO_LEADER = -1;
export const RECOVERED = 0;
export const RECOVERING = 1;
export type LeaderRecoveryState = 0 | 1;

/** State of one partition (Kafka: PartitionRegistration). */
export interface PartitionImage {
  readonly index: number;
  /** Broker ids of the replicas, in order of leader preference. */
  readonly replicas: readonly number[];
  /** Log directory of each replica, in the order of `replicas`. */
  readonly directories: readonly Uuid[];
  readonly isr: readonly number[];
  /**
   * Eligible leader replicas (KIP-966), which are not in the ISR but have all committed records.
   */
  readonly elr: readonly number[];
  /**
   * The replicas that have lost their eligibility since the ISR fell below its minimum size. Without a leader, the last
   * leader comes first, which is all that Apache Kafka stores. So does a RECOVERING leader that is proven complete.
   */
  readonly lastKnownElr: readonly number[];
  readonly removingReplicas: readonly number[];
  readonly addingReplicas: readonly number[];
  /** Broker id of the leader; `NO_LEADER` if no replica can be elected. */
  readonly leader: number;
  readonly leaderRecoveryState: LeaderRecoveryState;
  readonly leaderEpoch: number;
  readonly partitionEpoch: number;
}

export interface ProducerIdsImage {
  /** First unused producer id. */
  readonly nextProducerId: number;
}

/** Ids of Kafka's ConfigResource.Type. */
export const ConfigResource = { topic: 2, broker: 4, brokerLogger: 8, clientMetrics: 16, group: 32 } as const;

const NO_CONFIGS: ReadonlyMap<string, string> = new Map();

type Resources = PersistentMap<string, ReadonlyMap<string, string>>;

/** The results of `withPrefix`. They are not a field, so that images with the same contents are equal. */
const selections = new WeakMap<ConfigsImage, Map<string, Resources>>();

/** Config overrides by resource. The broker with an empty name represents the whole cluster. */
export class ConfigsImage {
  /** Overrides by `configKey(type, name)`. Resources without overrides are omitted. */
  readonly byResource: Resources;
  /** This node's `holdfast.force.configs`. Only `of` applies them, so they never reach a snapshot or the controller. */
  readonly forced: readonly ForcedConfig[];
  /** The resources that have a forced value, by key. */
  private readonly changed = new Map<string, ReadonlyMap<string, string>>();

  constructor(byResource: Resources, forced: readonly ForcedConfig[] = []) {
    this.byResource = byResource;
    this.forced = forced;
    for (const { kind, resource, name, value } of forced) {
      const values = this.of(ConfigResource[kind], resource);
      if (values.has(name))
        this.changed.set(configKey(ConfigResource[kind], resource), new Map(values).set(name, value));
    }
  }

  /** Returns the overrides that are in effect on this node. */
  of(type: number, name: string): ReadonlyMap<string, string> {
    const changed = this.changed.size === 0 ? undefined : this.changed.get(configKey(type, name));
    return changed ?? this.stored(type, name);
  }

  /** Returns the value that a forced one hides; null if there is none. */
  storedValueOf({ kind, resource, name }: ForcedConfig): string | null {
    return this.stored(ConfigResource[kind], resource).get(name) ?? null;
  }

  /**
   * Returns the resources whose keys begin with `prefix`. Only the first call searches for them, because later images
   * inherit the selection. It stays the same object until one of these resources changes.
   */
  withPrefix(prefix: string): Resources {
    const known = selections.get(this) ?? new Map<string, Resources>();
    const found = known.get(prefix) ?? PersistentMap.of([...this.byResource].filter(([key]) => key.startsWith(prefix)));
    selections.set(this, known.set(prefix, found));
    return found;
  }

  /** Returns the image in which these resources have new overrides. */
  with(changes: ReadonlyMap<string, ReadonlyMap<string, string>>): ConfigsImage {
    const apply = (before: Resources, prefix: string): Resources => {
      let all = before;
      for (const [key, values] of changes)
        if (key.startsWith(prefix)) all = values.size === 0 ? all.delete(key) : all.set(key, values);
      return all;
    };
    const next = new ConfigsImage(apply(this.byResource, ""), this.forced);
    selections.set(
      next,
      new Map(Array.from(selections.get(this) ?? [], ([prefix, each]) => [prefix, apply(each, prefix)])),
    );
    return next;
  }

  stored(type: number, name: string): ReadonlyMap<string, string> {
    return this.byResource.get(configKey(type, name)) ?? NO_CONFIGS;
  }
}

export function configKey(type: number, name: string): string {
  return `${type}:${name}`;
}

export function parseConfigKey(key: string): { type: number; name: string } {
  const colon = key.indexOf(":");
  return { type: Number(key.slice(0, colon)), name: key.slice(colon + 1) };
}

export interface ClientQuotaImage {
  readonly entity: ClientQuotaRecord["entity"];
  /** Limits by quota name. */
  readonly quotas: ReadonlyMap<string, number>;
}

export function emptyImage(forced: readonly ForcedConfig[] = []): MetadataImage {
  return {
    offset: -1,
    epoch: 0,
    features: { metadataVersion: 0, finalized: new Map(), kraftVersion: 0 },
    cluster: { brokers: PersistentMap.empty(), controllers: PersistentMap.empty() },
    topics: { byName: PersistentMap.empty(), byId: PersistentMap.empty() },
    configs: new ConfigsImage(PersistentMap.empty(), forced),
    producerIds: { nextProducerId: 0 },
    clientQuotas: PersistentMap.empty(),
    scram: PersistentMap.empty(),
    acls: PersistentMap.empty(),
    delegationTokens: PersistentMap.empty(),
  };
}
