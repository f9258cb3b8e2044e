import { assert } from "../base/assert.ts";
import { equalBytes } from "../base/bytes.ts";
import type { Uuid } from "../base/uuid.ts";
import type { MetadataRecord } from "../protocol/metadata-records.ts";
import { NewerReleaseError } from "../protocol/protocol-error.ts";
import { changedQuotas, clientQuotaKey } from "./client-quotas.ts";
import { ClusterDelta } from "./cluster-delta.ts";
import { KRAFT_VERSION, unknownLevel } from "./feature-levels.ts";
import { type ConfigsImage, configKey, type FeaturesImage, type MetadataImage } from "./image.ts";
import type { ClientQuotaRecord } from "./records.ts";
import { TopicsDelta } from "./topics-delta.ts";

/**
 * Collects the changes that a series of records makes to an image (Kafka: MetadataDelta). The cost
 * of a delta, including `apply`, depends on the number of changes, not on the size of the image.
 */
export class MetadataDelta {
  readonly image: MetadataImage;
  readonly topics: TopicsDelta;
  readonly cluster: ClusterDelta;
  /** Keys of the resources whose overrides changed, as returned by `configKey`: "type:name". */
  readonly configsChanged = new Set<string>();
  featuresChanged = false;
  /** Ids of the ACLs that were added or removed. */
  readonly aclsChanged = new Set<Uuid>();
  /** Keys of the quotas and SCRAM credentials that records have changed. A snapshot's changes are not listed. */
  readonly quotasChanged = new Set<string>();
  readonly credentialsChanged = new Set<string>();
  /** Keys of the SCRAM credentials that were replaced or deleted, even if they exist again. */
  readonly credentialsRevoked = new Set<string>();
  /** Ids of the delegation tokens that were removed, or that now expire earlier. */
  readonly tokensRevoked = new Set<string>();

  private readonly configEdits = new Map<string, Map<string, string | null>>();
  private metadataVersion: number;
  private finalized: ReadonlyMap<string, number>;
  private kraftVersion: number;
  private nextProducerId: number;
  private clientQuotas: MetadataImage["clientQuotas"];
  private scram: MetadataImage["scram"];
  private acls: MetadataImage["acls"];
  private delegationTokens: MetadataImage["delegationTokens"];

  constructor(image: MetadataImage) {
    this.image = image;
    this.topics = new TopicsDelta(image.topics);
    this.cluster = new ClusterDelta(image.cluster);
    this.metadataVersion = image.features.metadataVersion;
    this.finalized = image.features.finalized;
    this.kraftVersion = image.features.kraftVersion;
    this.nextProducerId = image.producerIds.nextProducerId;
    this.clientQuotas = image.clientQuotas;
    this.scram = image.scram;
    this.acls = image.acls;
    this.delegationTokens = image.delegationTokens;
  }

  /** Ids of the brokers that registered, changed their registration, or were unregistered. */
  get brokersChanged(): ReadonlySet<number> {
    return this.cluster.brokersChanged;
  }

  /**
   * Applies a record. If the record contradicts the current state, the log must be corrupt, so an
   * assertion fails and stops the node.
   */
  replay(record: MetadataRecord): void {
    switch (record.kind) {
      case "TopicRecord":
        this.topics.create(record.value.topicId, record.value.name);
        break;
      case "PartitionRecord":
        this.topics.setPartition(record.value);
        break;
      case "PartitionChangeRecord":
        this.topics.changePartition(record.value);
        break;
      case "RemoveTopicRecord": {
        const name = this.topics.remove(record.value.topicId);
        this.dropConfigs(configKey(2, name));
        break;
      }
      case "ClearElrRecord":
        this.topics.clearElr(record.value.topicName);
        break;
      case "RegisterBrokerRecord":
        this.cluster.registerBroker(record.value);
        break;
      case "UnregisterBrokerRecord":
        this.cluster.unregisterBroker(record.value.brokerId, record.value.brokerEpoch);
        break;
      case "FenceBrokerRecord":
        this.cluster.setFenced(record.value.id, record.value.epoch, true);
        break;
      case "UnfenceBrokerRecord":
        this.cluster.setFenced(record.value.id, record.value.epoch, false);
        break;
      case "BrokerRegistrationChangeRecord":
        this.cluster.changeBroker(record.value);
        break;
      case "RegisterControllerRecord":
        this.cluster.registerController(record.value);
        break;
      case "UnregisterControllerRecord":
        this.cluster.removeController(record.value.controllerId);
        break;
      case "ConfigRecord": {
        const { resourceType, resourceName, name, value } = record.value;
        const key = configKey(resourceType, resourceName);
        let edits = this.configEdits.get(key);
        if (edits === undefined) {
          edits = new Map();
          this.configEdits.set(key, edits);
          this.configsChanged.add(key);
        }
        edits.set(name, value);
        break;
      }
      case "FeatureLevelRecord":
        this.setFeature(record.value.name, record.value.featureLevel);
        break;
      case "ProducerIdsRecord":
        this.nextProducerId = record.value.nextProducerId;
        break;
      case "ClientQuotaRecord":
        this.setQuota(record.value);
        break;
      case "UserScramCredentialRecord": {
        const key = `${record.value.mechanism}:${record.value.name}`;
        if (isReplaced(this.scram.get(key), record.value)) this.credentialsRevoked.add(key);
        this.scram = this.scram.set(key, record.value);
        this.credentialsChanged.add(key);
        break;
      }
      case "RemoveUserScramCredentialRecord":
        this.scram = this.scram.delete(`${record.value.mechanism}:${record.value.name}`);
        this.credentialsRevoked.add(`${record.value.mechanism}:${record.value.name}`);
        this.credentialsChanged.add(`${record.value.mechanism}:${record.value.name}`);
        break;
      case "AccessControlEntryRecord":
        this.acls = this.acls.set(record.value.id, record.value);
        this.aclsChanged.add(record.value.id);
        break;
      case "RemoveAccessControlEntryRecord":
        this.acls = this.acls.delete(record.value.id);
        this.aclsChanged.add(record.value.id);
        break;
      case "DelegationTokenRecord":
        if (
          record.value.expirationTimestamp < (this.delegationTokens.get(record.value.tokenId)?.expirationTimestamp ?? 0)
        )
          this.tokensRevoked.add(record.value.tokenId);
        this.delegationTokens = this.delegationTokens.set(record.value.tokenId, record.value);
        break;
      case "RemoveDelegationTokenRecord":
        this.delegationTokens = this.delegationTokens.delete(record.value.tokenId);
        this.tokensRevoked.add(record.value.tokenId);
        break;
      case "NoOpRecord":
      case "ZkMigrationStateRecord":
        break;
      case "BeginTransactionRecord":
      case "EndTransactionRecord":
      case "AbortTransactionRecord":
        assert(false, `${record.kind} belongs to the loader, not to a delta`);
        break;
      default:
        break;
    }
  }

  setKraftVersion(level: number): void {
    if (level === this.kraftVersion) return;
    this.kraftVersion = level;
    this.featuresChanged = true;
  }

  /**
   * Copies the parts of another image that are always replaced as a whole: producer ids, quotas,
   * SCRAM credentials, ACLs and tokens.
   */
  replaceWholeParts(image: MetadataImage): void {
    this.nextProducerId = image.producerIds.nextProducerId;
    this.clientQuotas = image.clientQuotas;
    for (const key of this.scram.keys())
      if (isReplaced(this.scram.get(key), image.scram.get(key))) this.credentialsRevoked.add(key);
    for (const { tokenId, expirationTimestamp } of this.delegationTokens.values())
      if ((image.delegationTokens.get(tokenId)?.expirationTimestamp ?? 0) < expirationTimestamp)
        this.tokensRevoked.add(tokenId);
    this.scram = image.scram;
    this.delegationTokens = image.delegationTokens;
    // An ACL never changes, so it is enough to compare ids.
    for (const id of this.acls.keys()) if (!image.acls.has(id)) this.aclsChanged.add(id);
    for (const id of image.acls.keys()) if (!this.acls.has(id)) this.aclsChanged.add(id);
    if (this.aclsChanged.size > 0) this.acls = image.acls;
  }

  apply(offset: number, epoch: number): MetadataImage {
    const before = this.image;
    const features: FeaturesImage = this.featuresChanged
      ? { metadataVersion: this.metadataVersion, finalized: this.finalized, kraftVersion: this.kraftVersion }
      : before.features;
    return {
      offset,
      epoch,
      features,
      cluster: this.cluster.apply(),
      topics: this.topics.apply(),
      configs: this.applyConfigs(),
      producerIds:
        this.nextProducerId === before.producerIds.nextProducerId
          ? before.producerIds
          : { nextProducerId: this.nextProducerId },
      clientQuotas: this.clientQuotas,
      scram: this.scram,
      acls: this.acls,
      delegationTokens: this.delegationTokens,
    };
  }

  private dropConfigs(key: string): void {
    const before = this.image.configs.byResource.get(key);
    const edits = this.configEdits.get(key);
    if (before === undefined && edits === undefined) return;
    const dropped = new Map<string, string | null>();
    if (before !== undefined) for (const name of before.keys()) dropped.set(name, null);
    this.configEdits.set(key, dropped);
    this.configsChanged.add(key);
  }

  private applyConfigs(): ConfigsImage {
    if (this.configEdits.size === 0) return this.image.configs;
    const changes = new Map<string, ReadonlyMap<string, string>>();
    for (const [key, edits] of this.configEdits) {
      const values = new Map(this.image.configs.byResource.get(key) ?? []);
      for (const [name, value] of edits) {
        if (value === null) values.delete(name);
        else values.set(name, value);
      }
      changes.set(key, values);
    }
    return this.image.configs.with(changes);
  }

  private setFeature(name: string, level: number): void {
    // Ignore kraft.version here. Apache Kafka's storage tool writes it to bootstrap.checkpoint, but
    // the control records contain the actual level (KAFKA-18979).
    if (name === KRAFT_VERSION) return;
    this.featuresChanged = true;
    if (name === "metadata.version") {
      // The records that follow may have fields or meanings that this release does not know.
      const problem = unknownLevel(name, level);
      if (problem !== null) throw new NewerReleaseError(problem);
      this.metadataVersion = level;
      return;
    }
    const finalized = new Map(this.finalized);
    if (level === 0) finalized.delete(name);
    else finalized.set(name, level);
    this.finalized = finalized;
  }

  private setQuota(record: ClientQuotaRecord): void {
    const key = clientQuotaKey(record.entity);
    this.quotasChanged.add(key);
    const quotas = changedQuotas(this.clientQuotas.get(key), record);
    this.clientQuotas = quotas === null ? this.clientQuotas.delete(key) : this.clientQuotas.set(key, quotas);
  }
}

type Credential = { readonly storedKey: Uint8Array } | undefined;

/** Returns whether a SCRAM credential existed, and is now another one or gone. */
function isReplaced(before: Credential, after: Credential): boolean {
  return before !== undefined && (after === undefined || !equalBytes(before.storedKey, after.storedKey));
}
