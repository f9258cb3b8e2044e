import { assert } from "../../base/assert.ts";
import type { Uuid } from "../../base/uuid.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import { changedQuotas, clientQuotaKey } from "../client-quotas.ts";
import { ELR_VERSION, KRAFT_VERSION, METADATA_VERSION } from "../feature-levels.ts";
import {
  type BrokerRegistration,
  type ClientQuotaImage,
  ConfigResource,
  type ControllerRegistration,
  configKey,
  type MetadataImage,
  NO_LEADER,
  type PartitionImage,
} from "../image.ts";
import {
  hasPreferredLeader,
  isReassigning,
  isReservedDirectory,
  mergePartitionChange,
  partitionFromRecord,
  withoutElr,
} from "../partition.ts";
import type { ClientQuotaRecord, ConfigRecord } from "../records.ts";
import { brokerFromRecord, controllerFromRecord, FENCE, mergeBrokerChange } from "../registration.ts";
import { AclState } from "./acls.ts";
import { PartitionIndex, PartitionSet } from "./partition-index.ts";
import { ReplicaEvidence } from "./replica-evidence.ts";

export interface TopicState {
  readonly name: string;
  readonly id: Uuid;
  readonly partitions: PartitionImage[];
}

const NO_CONFIGS: ReadonlyMap<string, string> = new Map();

/**
 * The metadata as the active controller sees it, including uncommitted records. Handlers only read
 * this state, and only `replay` changes it. The indexes save handlers from iterating over all
 * partitions.
 */
export class ControllerState {
  readonly topics = new Map<Uuid, TopicState>();
  readonly topicsByName = new Map<string, TopicState>();
  readonly brokers: Map<number, BrokerRegistration>;
  readonly controllers: Map<number, ControllerRegistration>;
  readonly configs: Map<string, ReadonlyMap<string, string>>;
  /** Levels of all finalized features except metadata.version. */
  readonly features: Map<string, number>;
  /** Existing SCRAM credentials, as `mechanism:user`. */
  readonly scramCredentials: Set<string>;
  delegationTokens: MetadataImage["delegationTokens"];
  metadataVersion: number;
  nextProducerId: number;
  readonly acls: AclState;
  /** Client quotas by entity (see `clientQuotaKey`). */
  readonly clientQuotas: Map<string, ClientQuotaImage>;

  /**
   * Topic names by collision key. Names that differ only in "." and "_" have the same key. Names
   * without either character are omitted.
   */
  readonly namesByCollisionKey = new Map<string, Set<string>>();
  /**
   * Offset of each broker's registration. For a broker in the initial image, this is the image's
   * offset.
   */
  readonly registrationOffsets = new Map<number, number>();
  /**
   * Offset at which each broker was last fenced by this controller. The broker must apply the log
   * up to this offset before it is unfenced.
   */
  readonly fencingOffsets = new Map<number, number>();
  readonly directoryOwners = new Map<Uuid, number>();
  /** Partitions, indexed by the id of each broker in their ISR. */
  readonly inIsr = new PartitionIndex<number>();
  readonly inElr = new PartitionIndex<number>();
  readonly leads = new PartitionIndex<number>();
  /** Partitions by directory id. Reserved ids are omitted. */
  readonly inDirectory = new PartitionIndex<Uuid>();
  readonly leaderless = new PartitionSet();
  /** Partitions that are not led by their first replica, which is the preferred leader. */
  readonly imbalanced = new PartitionSet();
  readonly reassigning = new PartitionSet();
  /** Reports from the brokers. Unlike the rest of the state, they do not come from records. */
  readonly evidence = new ReplicaEvidence();

  constructor(image: MetadataImage) {
    this.brokers = new Map(image.cluster.brokers);
    this.controllers = new Map(image.cluster.controllers);
    this.configs = new Map(image.configs.byResource);
    this.features = new Map(image.features.finalized);
    this.scramCredentials = new Set(image.scram.keys());
    this.delegationTokens = image.delegationTokens;
    this.metadataVersion = image.features.metadataVersion;
    this.nextProducerId = image.producerIds.nextProducerId;
    this.acls = new AclState(image.acls.values());
    this.clientQuotas = new Map(image.clientQuotas);
    for (const broker of this.brokers.values()) {
      this.registrationOffsets.set(broker.id, image.offset);
      for (const id of broker.directories) this.directoryOwners.set(id, broker.id);
    }
    for (const topic of image.topics.byId.values()) {
      this.addTopic(topic.id, topic.name);
      for (const partition of topic.partitions) this.setPartition(topic.id, partition);
    }
  }

  get isElrEnabled(): boolean {
    return (this.features.get(ELR_VERSION) ?? 0) >= 1;
  }

  partition(topicId: Uuid, index: number): PartitionImage | undefined {
    return this.topics.get(topicId)?.partitions[index];
  }

  configsOf(type: number, name: string): ReadonlyMap<string, string> {
    return this.configs.get(configKey(type, name)) ?? NO_CONFIGS;
  }

  /** Returns whether the broker is registered, unfenced and not shutting down. */
  isActive(brokerId: number): boolean {
    const broker = this.brokers.get(brokerId);
    return broker !== undefined && !broker.fenced && !broker.inControlledShutdown;
  }

  replay(record: MetadataRecord, offset: number): void {
    switch (record.kind) {
      case "TopicRecord":
        this.addTopic(record.value.topicId, record.value.name);
        break;
      case "PartitionRecord":
        this.setPartition(record.value.topicId, partitionFromRecord(record.value));
        break;
      case "PartitionChangeRecord": {
        const { topicId, partitionId } = record.value;
        const before = this.partition(topicId, partitionId);
        assert(before !== undefined, `change of partition ${topicId}:${partitionId}, which does not exist`);
        this.setPartition(topicId, mergePartitionChange(before, record.value));
        break;
      }
      case "RemoveTopicRecord":
        this.removeTopic(record.value.topicId);
        break;
      case "ClearElrRecord":
        this.clearElr(record.value.topicName);
        break;
      case "RegisterBrokerRecord":
        this.setBroker(brokerFromRecord(record.value));
        this.registrationOffsets.set(record.value.brokerId, offset);
        break;
      case "UnregisterBrokerRecord":
        this.removeBroker(record.value.brokerId, record.value.brokerEpoch);
        break;
      case "FenceBrokerRecord":
        this.setBroker({ ...this.requireBroker(record.value.id, record.value.epoch), fenced: true });
        this.fencingOffsets.set(record.value.id, offset);
        break;
      case "UnfenceBrokerRecord":
        this.setBroker({ ...this.requireBroker(record.value.id, record.value.epoch), fenced: false });
        break;
      case "BrokerRegistrationChangeRecord": {
        const { brokerId, brokerEpoch } = record.value;
        this.setBroker(mergeBrokerChange(this.requireBroker(brokerId, brokerEpoch), record.value));
        if (record.value.fenced === FENCE) this.fencingOffsets.set(brokerId, offset);
        break;
      }
      case "UnregisterControllerRecord":
        this.controllers.delete(record.value.controllerId);
        break;
      case "RegisterControllerRecord":
        this.controllers.set(record.value.controllerId, controllerFromRecord(record.value));
        break;
      case "ConfigRecord":
        this.setConfig(record.value);
        break;
      case "FeatureLevelRecord":
        // Control records determine kraft.version, even if Apache Kafka's bootstrap.checkpoint
        // contains it (KAFKA-18979).
        if (record.value.name === KRAFT_VERSION) break;
        if (record.value.name === METADATA_VERSION) this.metadataVersion = record.value.featureLevel;
        else if (record.value.featureLevel === 0) this.features.delete(record.value.name);
        else this.features.set(record.value.name, record.value.featureLevel);
        break;
      case "ProducerIdsRecord":
        this.nextProducerId = record.value.nextProducerId;
        break;
      case "UserScramCredentialRecord":
        this.scramCredentials.add(`${record.value.mechanism}:${record.value.name}`);
        break;
      case "RemoveUserScramCredentialRecord":
        this.scramCredentials.delete(`${record.value.mechanism}:${record.value.name}`);
        break;
      case "AccessControlEntryRecord":
        this.acls.add(record.value);
        break;
      case "RemoveAccessControlEntryRecord":
        this.acls.remove(record.value.id);
        break;
      case "ClientQuotaRecord":
        this.setQuotas(record.value);
        break;
      case "DelegationTokenRecord":
        this.delegationTokens = this.delegationTokens.set(record.value.tokenId, record.value);
        break;
      case "RemoveDelegationTokenRecord":
        this.delegationTokens = this.delegationTokens.delete(record.value.tokenId);
        break;
      default:
        // Records in a metadata transaction apply as soon as they are appended, so the beginning and
        // end of a transaction do not matter.
        break;
    }
  }

  private addTopic(id: Uuid, name: string): void {
    assert(!this.topicsByName.has(name), `topic ${name} already exists`);
    const topic: TopicState = { name, id, partitions: [] };
    this.topics.set(id, topic);
    this.topicsByName.set(name, topic);
    if (!hasCollisionCharacter(name)) return;
    const key = collisionKey(name);
    const names = this.namesByCollisionKey.get(key);
    if (names === undefined) this.namesByCollisionKey.set(key, new Set([name]));
    else names.add(name);
  }

  private removeTopic(id: Uuid): void {
    const topic = this.topics.get(id);
    assert(topic !== undefined, `removal of topic ${id}, which does not exist`);
    for (const partition of topic.partitions) this.removePartition(id, partition);
    this.topics.delete(id);
    this.topicsByName.delete(topic.name);
    this.configs.delete(configKey(ConfigResource.topic, topic.name));
    const key = collisionKey(topic.name);
    const names = this.namesByCollisionKey.get(key);
    names?.delete(topic.name);
    if (names?.size === 0) this.namesByCollisionKey.delete(key);
  }

  private clearElr(name: string): void {
    const named = this.topicsByName.get(name);
    const topics = name === "" ? this.topics.values() : named === undefined ? [] : [named];
    for (const topic of topics) {
      for (const partition of topic.partitions) {
        if (partition.elr.length > 0 || partition.lastKnownElr.length > 0) {
          this.setPartition(topic.id, withoutElr(partition));
        }
      }
    }
  }

  private setPartition(topicId: Uuid, partition: PartitionImage): void {
    const topic = this.topics.get(topicId);
    assert(topic !== undefined, `partition of topic ${topicId}, which does not exist`);
    const before = topic.partitions[partition.index];
    topic.partitions[partition.index] = partition;
    this.reindex(topicId, partition.index, before, partition);
  }

  private removePartition(topicId: Uuid, partition: PartitionImage): void {
    this.reindex(topicId, partition.index, partition, undefined);
  }

  /**
   * Updates the indexes for one partition. Touches only what has changed, because this runs for
   * each partition of a dead broker.
   */
  private reindex(topicId: Uuid, index: number, before?: PartitionImage, after?: PartitionImage): void {
    moveKeys(this.inIsr, topicId, index, before?.isr ?? NONE, after?.isr ?? NONE);
    moveKeys(this.inElr, topicId, index, before?.elr ?? NONE, after?.elr ?? NONE);
    moveKeys(this.inDirectory, topicId, index, before?.directories ?? NONE, after?.directories ?? NONE);
    const oldLeader = before?.leader;
    const newLeader = after?.leader;
    if (oldLeader !== newLeader) {
      if (oldLeader === NO_LEADER) this.leaderless.remove(topicId, index);
      else if (oldLeader !== undefined) this.leads.remove(oldLeader, topicId, index);
      if (newLeader === NO_LEADER) this.leaderless.add(topicId, index);
      else if (newLeader !== undefined) this.leads.add(newLeader, topicId, index);
    }
    const isImbalanced = after !== undefined && !hasPreferredLeader(after);
    if (before === undefined || isImbalanced === hasPreferredLeader(before)) {
      if (isImbalanced) this.imbalanced.add(topicId, index);
      else this.imbalanced.remove(topicId, index);
    }
    if (after !== undefined && isReassigning(after)) this.reassigning.add(topicId, index);
    else if (before !== undefined && isReassigning(before)) this.reassigning.remove(topicId, index);
  }

  private setBroker(broker: BrokerRegistration): void {
    const before = this.brokers.get(broker.id);
    if (before !== undefined) for (const id of before.directories) this.directoryOwners.delete(id);
    for (const id of broker.directories) this.directoryOwners.set(id, broker.id);
    this.brokers.set(broker.id, broker);
  }

  private removeBroker(id: number, epoch: number): void {
    for (const directory of this.requireBroker(id, epoch).directories) this.directoryOwners.delete(directory);
    this.brokers.delete(id);
    this.registrationOffsets.delete(id);
    this.fencingOffsets.delete(id);
  }

  private requireBroker(id: number, epoch: number): BrokerRegistration {
    const broker = this.brokers.get(id);
    assert(broker !== undefined && broker.epoch === epoch, `broker ${id} is not registered with epoch ${epoch}`);
    return broker;
  }

  private setQuotas(record: ClientQuotaRecord): void {
    const key = clientQuotaKey(record.entity);
    const quotas = changedQuotas(this.clientQuotas.get(key), record);
    if (quotas === null) this.clientQuotas.delete(key);
    else this.clientQuotas.set(key, quotas);
  }

  private setConfig(record: ConfigRecord): void {
    const key = configKey(record.resourceType, record.resourceName);
    const values = new Map(this.configs.get(key) ?? []);
    if (record.value === null) values.delete(record.name);
    else values.set(record.name, record.value);
    if (values.size === 0) this.configs.delete(key);
    else this.configs.set(key, values);
  }
}

const NONE: readonly never[] = [];

function moveKeys<K extends number | Uuid>(
  index: PartitionIndex<K>,
  topicId: Uuid,
  partition: number,
  before: readonly K[],
  after: readonly K[],
): void {
  if (before === after) return;
  for (const key of before) if (!after.includes(key)) index.remove(key, topicId, partition);
  for (const key of after) if (!before.includes(key) && !isReserved(key)) index.add(key, topicId, partition);
}

/**
 * Returns whether the key is a reserved directory id, which no index contains. Broker ids are never
 * reserved.
 */
function isReserved(key: number | Uuid): boolean {
  return typeof key === "string" && isReservedDirectory(key);
}

export function hasCollisionCharacter(name: string): boolean {
  return name.includes(".") || name.includes("_");
}

/**
 * Returns a key that is the same for topic names that differ only in "." and "_". Such names
 * collide, because metrics of Kafka clients do not distinguish the two characters.
 */
export function collisionKey(name: string): string {
  return name.replaceAll(".", "_");
}
