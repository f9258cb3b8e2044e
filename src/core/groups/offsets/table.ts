import type { Uuid } from "../../base/uuid.js";

/** A committed offset of a group (Kafka: OffsetAndMetadata). */
export interface CommittedOffset {
  /**
   * Offset of the commit's record in the log; −1 if it has not been written. Of two commits for the
   * same partition, the commit with the higher record offset wins.
   */
  readonly recordOffset: number;
  readonly offset: number;
  /** Leader epoch of the committed offset; −1 if unknown. */
  readonly leaderEpoch: number;
  readonly metadata: string;
  readonly commitTimestampMs: number;
  /** Time at which the offset expires, in ms since 1970; −1 if the broker's retention applies. */
  readonly expireTimestampMs: number;
  /** Id of the topic; the zero UUID if the record contains none. */
  readonly topicId: Uuid;
}

type ByPartition<T> = Map<number, T>;
type ByTopic<T> = Map<string, ByPartition<T>>;

/** Stores values by group, topic and partition. Removes maps that become empty. */
export class OffsetTable<T> {
  private readonly byGroup = new Map<string, ByTopic<T>>();
  private count = 0;

  get size(): number {
    return this.count;
  }

  get(group: string, topic: string, partition: number): T | undefined {
    return this.byGroup.get(group)?.get(topic)?.get(partition);
  }

  topicsOf(group: string): ReadonlyMap<string, ReadonlyMap<number, T>> | undefined {
    return this.byGroup.get(group);
  }

  groups(): IterableIterator<string> {
    return this.byGroup.keys();
  }

  hasGroup(group: string): boolean {
    return this.byGroup.has(group);
  }

  set(group: string, topic: string, partition: number, value: T): void {
    let topics = this.byGroup.get(group);
    if (topics === undefined) this.byGroup.set(group, (topics = new Map()));
    let partitions = topics.get(topic);
    if (partitions === undefined) topics.set(topic, (partitions = new Map()));
    if (!partitions.has(partition)) this.count++;
    partitions.set(partition, value);
  }

  delete(group: string, topic: string, partition: number): void {
    const topics = this.byGroup.get(group);
    const partitions = topics?.get(topic);
    if (topics === undefined || partitions === undefined || !partitions.delete(partition)) return;
    this.count--;
    if (partitions.size === 0) topics.delete(topic);
    if (topics.size === 0) this.byGroup.delete(group);
  }

  forEach(visit: (group: string, topic: string, partition: number, value: T) => void): void {
    for (const [group, topics] of this.byGroup) {
      for (const [topic, partitions] of topics) {
        for (const [partition, value] of partitions) visit(group, topic, partition, value);
      }
    }
  }
}
