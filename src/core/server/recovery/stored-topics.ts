import { findNewReader } from "../../base/new-readers.ts";
import { REMOTE_METADATA_TOPIC } from "../../config/tiered-storage.ts";
import { savedAccessRules } from "../../metadata/access/access-rules.ts";
import { denialToAll, readersOf } from "../../metadata/acls.ts";
import { isInternalTopic } from "../../metadata/coordinator-types.ts";
import { ConfigResource, type MetadataImage, type TopicImage } from "../../metadata/image.ts";
import { imageFromSnapshot, snapshotRecords } from "../../metadata/snapshot.ts";
import { isTieredTopic } from "../../metadata/tiered-topics.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import { mayHaveForgottenTiering, REBUILD_EPOCHS } from "../../tiers/deleted-topics.ts";
import type { NodeContents } from "./node-contents.ts";

/** What a cluster has saved in its remote store. Each image has the offset and epoch at which it was saved. */
export interface StoredMetadata {
  readonly newest: MetadataImage | null;
  /** The images that were kept after earlier rebuilds and takeovers, newest first. */
  readonly superseded: readonly MetadataImage[];
  /** Ids of the topics whose logs have a saved state. */
  readonly topicIds: ReadonlySet<string>;
  /** Id of the `__remote_log_metadata` that the store belongs to; null if none is recorded. */
  readonly indexId: string | null;
}

export interface StoredTopics {
  /** The survivor, with the topics from the store in its metadata. */
  readonly survivor: NodeContents;
  /** Names of the topics that the survivor lacked, and of those that it had with other replicas or configs. */
  readonly added: readonly string[];
  readonly updated: readonly string[];
  /** Names of the forgotten topics that cannot return, because another topic has their name. */
  readonly blocked: readonly string[];
  /** Names of the added topics that are denied to all users, because the survivor lacks their ACLs. */
  readonly closed: readonly string[];
}

/**
 * Completes a survivor's topics from the store. An image that is later than the survivor's decides all of its topics.
 * One from before an earlier rebuild only returns the topics that still have remote records, or their configs if they
 * were tiered then. Users and ACLs are never taken, so that the right to write to the store grants none in the cluster.
 * Instead, an added topic that would have new readers is closed.
 */
export function withStoredTopics(survivor: NodeContents, stored: StoredMetadata): StoredTopics {
  const own = survivor.metadata.image;
  const blocked = new Set<string>();
  const closed = new Map<string, TopicImage>();
  let image = own;
  let { knownEpoch } = survivor;
  for (const saved of [stored.newest ?? [], stored.superseded].flat()) {
    if (!hasCommonHistory(saved, own)) continue;
    const topics = [...saved.topics.byId.values()];
    if (saved === stored.newest && ((saved.epoch || own.epoch) - own.epoch || saved.offset - own.offset) > 0) {
      image = withTopics(image, saved, topics);
      knownEpoch = Math.max(knownEpoch, saved.epoch);
    } else if (saved !== stored.newest || own.epoch - saved.epoch >= REBUILD_EPOCHS) {
      const { byId, byName } = image.topics;
      const forgotten = topics.filter(({ id }) => !byId.has(id) && (stored.topicIds.has(id) || id === stored.indexId));
      const returning = forgotten.filter(({ name }) => name === REMOTE_METADATA_TOPIC || !byName.has(name));
      for (const topic of forgotten) if (!returning.includes(topic)) blocked.add(topic.name);
      if (returning.length > 0) image = withTopics(image, saved, returning);
      const untiered = topics.filter(
        ({ id, name }) =>
          stored.topicIds.has(id) && byId.has(id) && isTieredTopic(saved, name) && mayHaveForgottenTiering(image, name),
      );
      if (untiered.length > 0) image = withConfigs(image, saved, untiered);
    }
    for (const topic of topics)
      if (image.topics.byId.has(topic.id) && gainsReaders(topic, saved, own)) closed.set(topic.id, topic);
  }
  if (closed.size > 0) image = withDenials(image, [...closed.values()]);
  const changed = [...image.topics.byId.values()].filter(({ id }) => settingsOf(image, id) !== settingsOf(own, id));
  const names = (isKnown: boolean): string[] =>
    changed.flatMap(({ id, name }) => (own.topics.byId.has(id) === isKnown ? name : [])).sort();
  return {
    survivor: { ...survivor, knownEpoch, metadata: { ...survivor.metadata, image } },
    added: names(false),
    updated: names(true),
    blocked: [...blocked].sort(),
    closed: [...closed.values()].map(({ name }) => name).sort(),
  };
}

/** Returns whether the survivor lacks a topic, and would let a client read it that the saved ACLs did not. */
function gainsReaders({ id, name }: TopicImage, saved: MetadataImage, own: MetadataImage): boolean {
  const { authorizer = null, superUsers = [] } = savedAccessRules(saved) ?? {};
  if (own.topics.byId.has(id) || authorizer === "none" || isInternalTopic(name) || name === REMOTE_METADATA_TOPIC)
    return false;
  const [before, after] = [saved, own].map(({ acls }) => readersOf(name, acls.values(), authorizer !== "closed"));
  return findNewReader(before, after, superUsers) !== null;
}

/** Returns `image` with an ACL for each topic that denies Read to all users. It has the topic's id. */
function withDenials(image: MetadataImage, topics: readonly TopicImage[]): MetadataImage {
  const denials = topics.map(
    ({ id, name }): MetadataRecord => ({
      kind: "AccessControlEntryRecord",
      version: 0,
      value: { id, ...denialToAll(name) },
    }),
  );
  return imageFromSnapshot([...snapshotRecords(image), ...denials], image.offset, image.epoch);
}

/** Clusters can be formatted with the same id, but their topics and directories have random ones. */
function hasCommonHistory(saved: MetadataImage, own: MetadataImage): boolean {
  const idsIn = ({ cluster, topics }: MetadataImage): string[] => [
    ...topics.byId.keys(),
    ...[...cluster.brokers.values()].flatMap(({ directories }) => directories),
  ];
  const known = new Set(idsIn(own));
  return idsIn(saved).some((id) => known.has(id));
}

/** Returns a topic's replicas and configs as a text for comparisons; "" if the image lacks it. */
function settingsOf({ topics, configs }: MetadataImage, id: string): string {
  const topic = topics.byId.get(id);
  if (topic === undefined) return "";
  const replicas = topic.partitions.map((each) => each.replicas);
  return JSON.stringify([replicas, [...configs.of(ConfigResource.topic, topic.name)].sort()]);
}

/** Returns `image` with these topics of `saved` in place of those with the same names, and with their brokers. */
function withTopics(image: MetadataImage, saved: MetadataImage, topics: readonly TopicImage[]): MetadataImage {
  const names = new Set(topics.map(({ name }) => name));
  const brokers = new Set(topics.flatMap(({ partitions }) => partitions.flatMap(({ replicas }) => replicas)));
  const isTaken = (from: MetadataImage, { kind, value }: MetadataRecord): boolean => {
    if (kind === "TopicRecord" || kind === "PartitionRecord")
      return names.has(from.topics.byId.get(value.topicId)?.name ?? "");
    if (kind === "RegisterBrokerRecord")
      return brokers.has(value.brokerId) && !image.cluster.brokers.has(value.brokerId);
    return kind === "ConfigRecord" && value.resourceType === ConfigResource.topic && names.has(value.resourceName);
  };
  const records = [
    ...[...snapshotRecords(image)].filter((record) => !isTaken(image, record)),
    ...[...snapshotRecords(saved)].filter((record) => isTaken(saved, record)),
  ];
  const nextProducerId = Math.max(image.producerIds.nextProducerId, saved.producerIds.nextProducerId);
  return { ...imageFromSnapshot(records, image.offset, image.epoch), producerIds: { nextProducerId } };
}

/** Returns `image` with the configs that these topics have in `saved`. Their replicas may have moved since. */
function withConfigs(image: MetadataImage, saved: MetadataImage, topics: readonly TopicImage[]): MetadataImage {
  const names = new Set(topics.map(({ name }) => name));
  const configs = [...snapshotRecords(saved)].filter(
    ({ kind, value }) =>
      kind === "ConfigRecord" && value.resourceType === ConfigResource.topic && names.has(value.resourceName),
  );
  return imageFromSnapshot([...snapshotRecords(image), ...configs], image.offset, image.epoch);
}
