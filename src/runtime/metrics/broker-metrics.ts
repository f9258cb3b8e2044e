import type { MetadataImage } from "../../core/metadata/image.ts";
import { apiByKey } from "../../core/protocol/apis.ts";
import type { RaftNode } from "../../core/raft/raft-node.ts";
import type { Partition } from "../../core/replication/partition.ts";
import type { ReplicaManager } from "../../core/replication/replica-manager.ts";
import type { TopicStats } from "../../core/replication/topic-stats.ts";
import type { ServerMetrics } from "../../core/server/front/server-metrics.ts";
import { lacksReplica } from "../../core/server/health/cluster-findings.ts";
import type { HoldfastNode } from "../../core/server/node.ts";
import { exposeDamage } from "./damage-metrics.ts";
import { exposeDisks } from "./disk-metrics.ts";
import type { Exposition } from "./exposition.ts";
import { exposeHealth } from "./health-metrics.ts";
import { exposeThrottles } from "./throttle-metrics.ts";

// Metric names match those that Strimzi's JMX exporter configuration uses for Apache Kafka.

/**
 * Adds this node's broker and controller metrics. `idle` is the fraction of time (0–1) that the
 * event loop has been idle since the last scrape.
 */
export function* exposeNode(node: HoldfastNode, idle: number, into: Exposition): Iterable<void> {
  const { replicas, serverMetrics, image, raft } = node;
  exposeController(node, image, into);
  if (raft !== null) exposeRaft(raft, into);
  if (serverMetrics !== null) exposeRequests(serverMetrics, into);
  into.gauge(
    "kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent",
    "Fraction of time that the event loop is idle, 0 to 1.",
    idle,
  );
  into.gauge(
    "kafka_network_socketserver_networkprocessoravgidle_percent",
    "Fraction of time that the event loop is idle, 0 to 1.",
    idle,
  );
  into.gauge(
    "kafka_log_logmanager_offlinelogdirectorycount",
    "Failed data directories.",
    node.status.offlineLogDirs.length,
  );
  into.counter("holdfast_audit_dropped_total", "Entries that the audit log could not store.", node.droppedAuditEntries);
  yield;
  yield* exposeHealth(node, into);
  exposeDamage(node, into);
  yield;
  exposeDisks(node, into);
  if (replicas === null) return;
  exposeThrottles(replicas, into);
  yield* exposeReplicas(replicas.partitions(), into);
  yield* exposeTopicStats(replicas, into);
  yield* exposeLogs(replicas.partitions(), into);
}

function exposeController(node: HoldfastNode, image: MetadataImage | null, into: Exposition): void {
  const isActive = node.status.isActiveController;
  let offline = 0;
  let partitions = 0;
  let fenced = 0;
  let active = 0;
  if (isActive && image !== null) {
    for (const topic of image.topics.byName.values()) {
      partitions += topic.partitions.length;
      for (const { leader } of topic.partitions) if (leader < 0) offline++;
    }
    for (const broker of image.cluster.brokers.values()) {
      if (broker.fenced) fenced++;
      else active++;
    }
  }
  const name = "kafka_controller_kafkacontroller";
  into.gauge(`${name}_activecontrollercount`, "1 on the active controller, 0 elsewhere.", isActive ? 1 : 0);
  into.gauge(
    `${name}_offlinepartitionscount`,
    "Partitions without a leader. 0 unless this node is the active controller.",
    offline,
  );
  into.gauge(
    `${name}_globalpartitioncount`,
    "Partitions in the cluster. 0 unless this node is the active controller.",
    partitions,
  );
  into.gauge(
    `${name}_globaltopiccount`,
    "Topics in the cluster. 0 unless this node is the active controller.",
    isActive ? (image?.topics.byName.size ?? 0) : 0,
  );
  into.gauge(`${name}_activebrokercount`, "Unfenced brokers. 0 unless this node is the active controller.", active);
  into.gauge(`${name}_fencedbrokercount`, "Fenced brokers. 0 unless this node is the active controller.", fenced);
  into.counter(
    "kafka_controller_controllerstats_uncleanleaderelections_total",
    "Unclean leader elections while this node was the active controller.",
    node.uncleanElections,
  );
}

function exposeRaft(raft: RaftNode, into: Exposition): void {
  const name = "kafka_server_raftmetrics";
  const { voted } = raft.quorum.state;
  into.gauge(`${name}_current_leader`, "Leader of the metadata quorum; -1 if unknown.", raft.leaderId ?? -1);
  into.gauge(`${name}_current_epoch`, "Epoch of the metadata quorum.", raft.epoch);
  into.gauge(`${name}_current_vote`, "Candidate that this node voted for in this epoch; -1 if none.", voted?.id ?? -1);
  into.gauge(
    `${name}_high_watermark`,
    "High watermark of the metadata log; -1 if unknown.",
    raft.highWatermark === 0 ? -1 : raft.highWatermark,
  );
  into.gauge(`${name}_log_end_offset`, "End offset of the metadata log.", raft.logEndOffset);
  const state = raft.quorum.state.name;
  const stateLabel = state === "follower" && !raft.voterIds().includes(raft.nodeId) ? "observer" : state;
  into
    .family(`${name}_current_state`, "gauge", "1 for the current raft state of this node.")
    .sample(1, { state: stateLabel });
}

function exposeLogins(
  { authentications, reauthentications, expiredConnectionsKilled }: ServerMetrics,
  into: Exposition,
): void {
  const name = "kafka_server_socket_server_metrics";
  into.counter(
    `${name}_successful_authentication_total`,
    "Logins with SASL or a certificate.",
    authentications.successful,
  );
  into.counter(`${name}_failed_authentication_total`, "Failed SASL logins and TLS handshakes.", authentications.failed);
  into.counter(`${name}_successful_reauthentication_total`, "Renewed SASL sessions.", reauthentications.successful);
  into.counter(`${name}_failed_reauthentication_total`, "Failed renewals of SASL sessions.", reauthentications.failed);
  into.counter(
    `${name}_expired_connections_killed_count`,
    "Connections closed because their SASL session had expired.",
    expiredConnectionsKilled,
  );
}

function exposeRequests(metrics: ServerMetrics, into: Exposition): void {
  exposeLogins(metrics, into);
  into.gauge("kafka_server_socket_server_metrics_connection_count", "Open connections.", metrics.connections);
  into.counter(
    "kafka_server_socket_server_metrics_connection_creation_total",
    "Accepted connections.",
    metrics.connectionsAccepted,
  );
  into.counter(
    "kafka_server_socket_server_metrics_connection_close_total",
    "Closed connections.",
    metrics.connectionsClosed,
  );
  into.counter(
    "holdfast_throttled_requests_total",
    "Requests after which the client had to pause because of a quota.",
    metrics.requestsThrottled,
  );
  into.family("kafka_network_requestmetrics_requests_total", "counter", "Requests by API.");
  forEachApi(metrics.requests, (request, value) => into.sample(value, { request }));
  into.family(
    "kafka_network_requestmetrics_totaltimems_sum",
    "counter",
    "Total time from the last byte of each request to its response, in ms.",
  );
  forEachApi(metrics.requestMs, (request, value) => into.sample(value, { request }));
  into.family("kafka_network_requestmetrics_totaltimems_count", "counter", "Responses by API.");
  forEachApi(metrics.responses, (request, value) => into.sample(value, { request }));
}

function forEachApi(values: Float64Array, visit: (name: string, value: number) => void): void {
  values.forEach((value, key) => {
    if (value > 0) visit(apiByKey(key)?.name ?? String(key), value);
  });
}

function* exposeReplicas(partitions: readonly Partition[], into: Exposition): Iterable<void> {
  const led = partitions.filter((partition) => partition.isLeader);
  const count = (holds: (partition: Partition) => boolean): number => led.filter(holds).length;
  const name = "kafka_server_replicamanager";
  into.gauge(`${name}_partitioncount`, "Replicas on this broker.", partitions.length);
  into.gauge(`${name}_leadercount`, "Partitions that this broker leads.", led.length);
  into.gauge(
    `${name}_underreplicatedpartitions`,
    "Partitions led by this broker that have an out-of-sync replica.",
    count(isUnderReplicated),
  );
  into.gauge(
    `${name}_underminisrpartitioncount`,
    "Partitions led by this broker with fewer in-sync replicas than min.insync.replicas.",
    count(isUnderMinIsr),
  );
  into.gauge(
    `${name}_atminisrpartitioncount`,
    "Partitions led by this broker with exactly min.insync.replicas in-sync replicas.",
    count(isAtMinIsr),
  );
  into.gauge(
    `${name}_offlinereplicacount`,
    "Replicas in failed data directories.",
    partitions.filter((each) => !each.isUsable).length,
  );
  for (const [metric, help, holds] of [
    ["underreplicated", "1 if a replica is not in sync.", isUnderReplicated],
    ["underminisr", "1 if there are fewer in-sync replicas than min.insync.replicas.", isUnderMinIsr],
    ["atminisr", "1 if there are exactly min.insync.replicas in-sync replicas.", isAtMinIsr],
  ] as const) {
    into.family(`kafka_cluster_partition_${metric}`, "gauge", help);
    for (const partition of led) into.partition(holds(partition) ? 1 : 0, partition.topic, partition.index);
    yield;
  }
}

function isUnderReplicated({ isr, image }: Partition): boolean {
  // As in Apache Kafka, a move raises no alarm while its new replicas catch up.
  return lacksReplica({ isr, replicas: image.replicas, adding: image.addingReplicas });
}

function isUnderMinIsr(partition: Partition): boolean {
  return partition.isr.length < partition.effectiveMinIsr;
}

function isAtMinIsr(partition: Partition): boolean {
  return partition.isr.length === partition.effectiveMinIsr;
}

function* exposeLogs(partitions: readonly Partition[], into: Exposition): Iterable<void> {
  for (const [metric, help, read] of [
    ["size", "Size of the log in bytes.", (log) => log.sizeInBytes],
    ["logstartoffset", "Start offset of the log.", (log) => log.logStartOffset],
    ["logendoffset", "End offset of the log.", (log) => log.logEndOffset],
  ] as readonly [string, string, (log: NonNullable<Partition["log"]>) => number][]) {
    into.family(`kafka_log_log_${metric}`, "gauge", help);
    for (const { log, topic, index } of partitions) if (log !== null) into.partition(read(log), topic, index);
    yield;
  }
}

const TOPIC_COUNTERS: readonly [string, string, (stats: TopicStats) => number][] = [
  ["messagesin", "Records appended by producers.", (stats) => stats.recordsIn],
  ["bytesin", "Bytes appended by producers.", (stats) => stats.bytesIn],
  ["bytesout", "Bytes sent to consumers.", (stats) => stats.bytesOut],
  ["totalproducerequests", "Partitions in Produce requests.", (stats) => stats.produceRequests],
  ["failedproducerequests", "Partitions for which a Produce request failed.", (stats) => stats.failedProduceRequests],
  ["totalfetchrequests", "Partitions in consumers' Fetch requests.", (stats) => stats.fetchRequests],
  [
    "failedfetchrequests",
    "Partitions for which a consumer's Fetch request failed.",
    (stats) => stats.failedFetchRequests,
  ],
];

/**
 * Adds the topic metrics. Samples without a topic label are totals over all topics, including
 * deleted ones.
 */
function* exposeTopicStats(replicas: ReplicaManager, into: Exposition): Iterable<void> {
  const all = [...replicas.topicStats.all()];
  const present = all.filter(({ topic }) => replicas.partitionsOf(topic).length > 0);
  for (const [metric, help, read] of TOPIC_COUNTERS) {
    into.family(`kafka_server_brokertopicmetrics_${metric}_total`, "counter", help);
    let sum = 0;
    for (const stats of all) sum += read(stats);
    into.sample(sum);
    for (const stats of present) into.sample(read(stats), { topic: stats.topic });
    yield;
  }
}
