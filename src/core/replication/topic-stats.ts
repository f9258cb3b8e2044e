/**
 * Traffic that this broker has served since startup as the leader of a topic's partitions (Kafka:
 * BrokerTopicMetrics). The counters are plain fields, because they are updated on the hot path.
 */
export class TopicStats {
  readonly topic: string;
  recordsIn = 0;
  bytesIn = 0;
  /** Bytes sent to consumers. Replication traffic is not counted. */
  bytesOut = 0;
  /** Appends to partitions, and how many of them failed. */
  produceRequests = 0;
  failedProduceRequests = 0;
  /** Consumer fetches from partitions, and how many of them failed. */
  fetchRequests = 0;
  failedFetchRequests = 0;

  constructor(topic: string) {
    this.topic = topic;
  }
}

/** The statistics of all topics. Deleted topics are kept, because a counter must not decrease. */
export class TopicStatsTable {
  private readonly byTopic = new Map<string, TopicStats>();

  of(topic: string): TopicStats {
    let stats = this.byTopic.get(topic);
    if (stats === undefined) {
      stats = new TopicStats(topic);
      this.byTopic.set(topic, stats);
    }
    return stats;
  }

  all(): Iterable<TopicStats> {
    return this.byTopic.values();
  }
}
