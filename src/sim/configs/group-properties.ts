// The short timeouts and small limits of share groups and streams groups.

/** Duration of a share group's record locks. */
export const LOCK_MS = 2000;

/** Broker properties for runs with a share group. */
export const SHARE_PROPERTIES: Readonly<Record<string, string>> = {
  "group.share.min.session.timeout.ms": "1000",
  "group.share.session.timeout.ms": "3000",
  "group.share.min.heartbeat.interval.ms": "100",
  "group.share.heartbeat.interval.ms": "500",
  "group.share.assignment.interval.ms": "300",
  "group.share.min.record.lock.duration.ms": "1000",
  "group.share.record.lock.duration.ms": String(LOCK_MS),
  "group.share.partition.max.record.locks": "200",
  // No record reaches this limit, so only members finish records.
  "group.share.max.delivery.count.limit": "25",
  "share.coordinator.state.topic.num.partitions": "2",
  "share.coordinator.snapshot.update.records.per.snapshot": "20",
  "share.coordinator.cold.partition.snapshot.interval.ms": "5000",
  "share.coordinator.state.topic.prune.interval.ms": "3000",
};

/** Broker properties for runs with a streams group. */
export const STREAMS_PROPERTIES: Readonly<Record<string, string>> = {
  "group.streams.min.session.timeout.ms": "1000",
  "group.streams.session.timeout.ms": "3000",
  "group.streams.min.heartbeat.interval.ms": "100",
  "group.streams.heartbeat.interval.ms": "300",
  "group.streams.assignment.interval.ms": "300",
  "group.streams.initial.rebalance.delay.ms": "300",
  "group.streams.num.standby.replicas": "1",
};
