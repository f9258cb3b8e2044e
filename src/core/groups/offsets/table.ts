import type { Uuid } from "../../base/uuid.ts";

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

/** The part of `Map` that a table needs for the values of one group in one topic. */
export interface ByPartition<T> extends Iterable<[number, T]> {
  readonly size: number;
  get(partition: number): T | undefined;
  set(partition: number, value: T): void;
  delete(partition: number): boolean;
}

/** Stores values by group, topic and partition. Removes maps that become empty. */
export class OffsetTable<T, P extends ByPartition<T> = ByPartition<T>> {
  private readonly byGroup = new Map<string, Map<string, P>>();
  /** Number of groups in each topic, so that a topic without any costs no search. */
  private readonly groupCounts = new Map<string, number>();
  private readonly create: () => P;

  constructor(create: () => P) {
    this.create = create;
  }

  get(group: string, topic: string, partition: number): T | undefined {
    return this.byGroup.get(group)?.get(topic)?.get(partition);
  }

  topicsOf(group: string): ReadonlyMap<string, P> | undefined {
    return this.byGroup.get(group);
  }

  groups(): IterableIterator<string> {
    return this.byGroup.keys();
  }

  topics(): IterableIterator<string> {
    return this.groupCounts.keys();
  }

  hasTopic(topic: string): boolean {
    return this.groupCounts.has(topic);
  }

  /** Yields the values of each group in each of the topics. The table may change in between. */
  *within(topics: ReadonlySet<string>): Generator<[group: string, topic: string, partitions: P], void> {
    if (![...topics].some((topic) => this.hasTopic(topic))) return;
    for (const [group, byTopic] of this.byGroup)
      for (const [topic, partitions] of byTopic) if (topics.has(topic)) yield [group, topic, partitions];
  }

  hasGroup(group: string): boolean {
    return this.byGroup.has(group);
  }

  set(group: string, topic: string, partition: number, value: T): void {
    let topics = this.byGroup.get(group);
    if (topics === undefined) this.byGroup.set(group, (topics = new Map()));
    let partitions = topics.get(topic);
    if (partitions === undefined) {
      topics.set(topic, (partitions = this.create()));
      this.groupCounts.set(topic, (this.groupCounts.get(topic) ?? 0) + 1);
    }
    partitions.set(partition, value);
  }

  delete(group: string, topic: string, partition: number): void {
    const topics = this.byGroup.get(group);
    const partitions = topics?.get(topic);
    if (topics === undefined || partitions === undefined || !partitions.delete(partition)) return;
    if (partitions.size > 0) return;
    topics.delete(topic);
    const others = (this.groupCounts.get(topic) as number) - 1;
    if (others === 0) this.groupCounts.delete(topic);
    else this.groupCounts.set(topic, others);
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
