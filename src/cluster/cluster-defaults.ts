/**
 * Returns the default properties of all brokers in a cluster of this size. Topics are replicated,
 * and consumer groups rebalance without an initial delay.
 */
export function clusterDefaults(brokers: number): Record<string, string> {
  const replicas = Math.min(3, brokers);
  const majority = Math.floor(replicas / 2) + 1;
  return {
    "default.replication.factor": String(replicas),
    "min.insync.replicas": String(majority),
    "offsets.topic.replication.factor": String(replicas),
    "transaction.state.log.replication.factor": String(replicas),
    "transaction.state.log.min.isr": String(majority),
    "share.coordinator.state.topic.replication.factor": String(replicas),
    "share.coordinator.state.topic.min.isr": String(majority),
    // By default, the first member of a group waits three seconds for its partitions.
    "group.initial.rebalance.delay.ms": "0",
    "group.streams.initial.rebalance.delay.ms": "0",
  };
}
