import type { Uuid } from "../base/uuid.ts";
import type { Partition } from "./partition.ts";

/** The partitions with a replica on this broker, by topic id and by name. */
export class PartitionSet {
  private readonly byId = new Map<Uuid, (Partition | undefined)[]>();
  private readonly byName = new Map<string, (Partition | undefined)[]>();
  private list: readonly Partition[] | null = NONE;

  find(topic: string, index: number): Partition | null {
    return this.byName.get(topic)?.[index] ?? null;
  }

  findById(topicId: Uuid, index: number): Partition | null {
    return this.byId.get(topicId)?.[index] ?? null;
  }

  /** Returns all partitions. The array is replaced whenever the set changes. */
  all(): readonly Partition[] {
    if (this.list === null) {
      const list: Partition[] = [];
      for (const partitions of this.byId.values()) {
        for (const partition of partitions) if (partition !== undefined) list.push(partition);
      }
      this.list = list;
    }
    return this.list;
  }

  ofTopic(topic: string): readonly (Partition | undefined)[] {
    return this.byName.get(topic) ?? NONE;
  }

  add(partition: Partition): void {
    let partitions = this.byId.get(partition.topicId);
    if (partitions === undefined) {
      partitions = [];
      this.byId.set(partition.topicId, partitions);
      this.byName.set(partition.topic, partitions);
    }
    // Fill the holes, so that V8 keeps its fast array representation.
    while (partitions.length < partition.index) partitions.push(undefined);
    partitions[partition.index] = partition;
    this.list = null;
  }

  remove(partition: Partition): void {
    const partitions = this.byId.get(partition.topicId);
    if (partitions === undefined || partitions[partition.index] !== partition) return;
    partitions[partition.index] = undefined;
    this.list = null;
    if (partitions.some((one) => one !== undefined)) return;
    this.byId.delete(partition.topicId);
    // A new topic may already use the same name.
    if (this.byName.get(partition.topic) === partitions) this.byName.delete(partition.topic);
  }
}

const NONE: readonly never[] = [];
