/**
 * Traffic that this broker has served since startup as the leader of a topic's partitions (Kafka:
 * BrokerTopicMetrics). The counters are plain fields, because they are updated on the hot path.
 */
export class TopicStats {
  readonly topic: string;
  recordsIn: number;
  bytesIn: number;
  /** Bytes sent to consumers. Replication traffic is not counted. */
  bytesOut: number;
  /** Appends to partitions, and how many of them failed. */
  produceRequests: number;
  failedProduceRequests: number;
  /** Consumer fetches from partitions, and how many of them failed. */
  fetchRequests: number;
  failedFetchRequests: number;

  constructor(topic: string) {
    this.topic = topic;
    this.recordsIn = 0;
    this.bytesIn = 0;
    this.bytesOut = 0;
    this.produceRequests = 0;
    this.failedProduceRequests = 0;
    this.fetchRequests = 0;
    this.failedFetchRequests = 0;
  }
}

/** The statistics of all topics. Deleted topics are kept, because a counter must not decrease. */
export class TopicStatsTable {
  private readonly byTopic: Map<string, TopicStats>;

  constructor() {
    this.byTopic = new Map();
  }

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
