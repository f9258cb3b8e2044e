export interface TopicPartition {
  readonly topic: string;
  readonly partition: number;
}

/** Returns `topic-partition`, as in Kafka. */
export function nameOf({ topic, partition }: TopicPartition): string {
  return `${topic}-${partition}`;
}

/** Returns the topic of a partition name such as "orders-3". */
export function topicOf(partitionName: string): string {
  return partitionName.slice(0, partitionName.lastIndexOf("-"));
}

/** Groups partition numbers by topic. */
export function groupPartitionsByTopic(partitions: Iterable<TopicPartition>): Map<string, number[]> {
  const topics = new Map<string, number[]>();
  for (const { topic, partition } of partitions) {
    const indexes = topics.get(topic);
    if (indexes === undefined) topics.set(topic, [partition]);
    else indexes.push(partition);
  }
  return topics;
}
