import { assert } from "../base/assert.ts";
import type { PersistentMap } from "../base/persistent-map.ts";
import type { Uuid } from "../base/uuid.ts";
import type { PartitionImage, TopicImage, TopicsImage } from "./image.ts";
import { mergePartitionChange, partitionFromRecord, withoutElr } from "./partition.ts";
import type { PartitionChangeRecord, PartitionRecord } from "./records.ts";

/** Changes to one topic. */
export interface TopicDelta {
  readonly topicId: Uuid;
  readonly name: string;
  /** Whether the topic was created since the previous image. */
  readonly isNew: boolean;
  /** Current state of the new and changed partitions, by index. */
  readonly changedPartitions: Map<number, PartitionImage>;
}

/** Topics that were created, changed or deleted since the previous image (Kafka: TopicsDelta). */
export class TopicsDelta {
  readonly image: TopicsImage;
  readonly changed = new Map<Uuid, TopicDelta>();
  /**
   * Names of the deleted topics, by id. Contains only topics that were in the previous image. A
   * recreated topic has a new id.
   */
  readonly deleted = new Map<Uuid, string>();
  /** Ids of the topics created since the previous image, by name. */
  private readonly created = new Map<string, Uuid>();

  constructor(image: TopicsImage) {
    this.image = image;
  }

  create(topicId: Uuid, name: string): void {
    const other = this.image.byName.get(name);
    assert(other === undefined || this.deleted.has(other.id), `topic ${name} already exists`);
    assert(!this.created.has(name), `topic ${name} already exists`);
    this.created.set(name, topicId);
    this.changed.set(topicId, { topicId, name, isNew: true, changedPartitions: new Map() });
  }

  setPartition(record: PartitionRecord): void {
    this.getOrCreateDelta(record.topicId).changedPartitions.set(record.partitionId, partitionFromRecord(record));
  }

  changePartition(record: PartitionChangeRecord): void {
    const delta = this.getOrCreateDelta(record.topicId);
    const before =
      delta.changedPartitions.get(record.partitionId) ??
      this.image.byId.get(record.topicId)?.partitions[record.partitionId];
    assert(before !== undefined, `change of ${delta.name}-${record.partitionId}, which does not exist`);
    delta.changedPartitions.set(record.partitionId, mergePartitionChange(before, record));
  }

  /** Removes a topic and returns its name. */
  remove(topicId: Uuid): string {
    const delta = this.changed.get(topicId);
    this.changed.delete(topicId);
    const before = this.image.byId.get(topicId);
    if (before !== undefined && !this.deleted.has(topicId)) {
      this.deleted.set(topicId, before.name);
      return before.name;
    }
    assert(delta !== undefined, `removal of topic ${topicId}, which does not exist`);
    this.created.delete(delta.name);
    return delta.name;
  }

  /**
   * Clears the eligible leader replicas of one topic, or of all topics if `name` is empty
   * (KIP-966).
   */
  clearElr(name: string): void {
    if (name === "") {
      for (const topic of this.image.byId.values()) {
        if (!this.deleted.has(topic.id)) this.clearTopicElr(topic.id, topic);
      }
      for (const id of this.created.values()) this.clearTopicElr(id, undefined);
      return;
    }
    const id = this.created.get(name) ?? this.image.byName.get(name)?.id;
    if (id !== undefined && !this.deleted.has(id)) this.clearTopicElr(id, this.image.byId.get(id));
  }

  apply(): TopicsImage {
    if (this.changed.size === 0 && this.deleted.size === 0) return this.image;
    let byName = this.image.byName as PersistentMap<string, TopicImage>;
    let byId = this.image.byId as PersistentMap<Uuid, TopicImage>;
    for (const [id, name] of this.deleted) {
      byId = byId.delete(id);
      byName = byName.delete(name);
    }
    for (const delta of this.changed.values()) {
      const partitions = this.image.byId.get(delta.topicId)?.partitions.slice() ?? [];
      for (const partition of delta.changedPartitions.values()) partitions[partition.index] = partition;
      const topic: TopicImage = { name: delta.name, id: delta.topicId, partitions };
      byId = byId.set(topic.id, topic);
      byName = byName.set(topic.name, topic);
    }
    return { byName, byId };
  }

  private clearTopicElr(id: Uuid, topic: TopicImage | undefined): void {
    const changed = this.changed.get(id)?.changedPartitions;
    for (const partition of topic?.partitions ?? []) {
      if (changed?.has(partition.index)) continue;
      if (hasElr(partition)) this.getOrCreateDelta(id).changedPartitions.set(partition.index, withoutElr(partition));
    }
    for (const partition of changed?.values() ?? []) {
      if (hasElr(partition)) changed?.set(partition.index, withoutElr(partition));
    }
  }

  private getOrCreateDelta(topicId: Uuid): TopicDelta {
    let delta = this.changed.get(topicId);
    if (delta === undefined) {
      const topic = this.image.byId.get(topicId);
      assert(topic !== undefined && !this.deleted.has(topicId), `partition of topic ${topicId}, which does not exist`);
      delta = { topicId, name: topic.name, isNew: false, changedPartitions: new Map() };
      this.changed.set(topicId, delta);
    }
    return delta;
  }
}

function hasElr(partition: PartitionImage): boolean {
  return partition.elr.length > 0 || partition.lastKnownElr.length > 0;
}
