import type { MetadataImage } from "../../core/metadata/image.ts";
import { apiByKey } from "../../core/protocol/apis.ts";
import type { RaftNode } from "../../core/raft/raft-node.ts";
import type { Partition } from "../../core/replication/partition.ts";
import type { ReplicaManager } from "../../core/replication/replica-manager.ts";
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
  into.single("kafka_server_kafkarequesthandlerpool_requesthandleravgidle_percent", idle);
  into.single("kafka_network_socketserver_networkprocessoravgidle_percent", idle);
  into.single("kafka_log_logmanager_offlinelogdirectorycount", node.status.offlineLogDirs.length);
  into.single("holdfast_audit_dropped_total", node.droppedAuditEntries);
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
  into.single(`${name}_activecontrollercount`, isActive ? 1 : 0);
  into.single(`${name}_offlinepartitionscount`, offline);
  into.single(`${name}_globalpartitioncount`, partitions);
  into.single(`${name}_globaltopiccount`, isActive ? (image?.topics.byName.size ?? 0) : 0);
  into.single(`${name}_activebrokercount`, active);
  into.single(`${name}_fencedbrokercount`, fenced);
  into.single("kafka_controller_controllerstats_uncleanleaderelections_total", node.uncleanElections);
}

function exposeRaft(raft: RaftNode, into: Exposition): void {
  const name = "kafka_server_raftmetrics";
  const { voted } = raft.quorum.state;
  into.single(`${name}_current_leader`, raft.leaderId ?? -1);
  into.single(`${name}_current_epoch`, raft.epoch);
  into.single(`${name}_current_vote`, voted?.id ?? -1);
  into.single(`${name}_high_watermark`, raft.highWatermark === 0 ? -1 : raft.highWatermark);
  into.single(`${name}_log_end_offset`, raft.logEndOffset);
  const state = raft.quorum.state.name;
  const stateLabel = state === "follower" && !raft.voterIds().includes(raft.nodeId) ? "observer" : state;
  into.family(`${name}_current_state`).sample(1, { state: stateLabel });
}

function exposeLogins(
  { authentications, reauthentications, expiredConnectionsKilled }: ServerMetrics,
  into: Exposition,
): void {
  const name = "kafka_server_socket_server_metrics";
  into.single(`${name}_successful_authentication_total`, authentications.successful);
  into.single(`${name}_failed_authentication_total`, authentications.failed);
  into.single(`${name}_successful_reauthentication_total`, reauthentications.successful);
  into.single(`${name}_failed_reauthentication_total`, reauthentications.failed);
  into.single(`${name}_expired_connections_killed_count`, expiredConnectionsKilled);
}

function exposeRequests(metrics: ServerMetrics, into: Exposition): void {
  exposeLogins(metrics, into);
  into.single("kafka_server_socket_server_metrics_connection_count", metrics.connections);
  into.single("kafka_server_socket_server_metrics_connection_creation_total", metrics.connectionsAccepted);
  into.single("kafka_server_socket_server_metrics_connection_close_total", metrics.connectionsClosed);
  into.single("holdfast_throttled_requests_total", metrics.requestsThrottled);
  into.family("kafka_network_requestmetrics_requests_total");
  forEachApi(metrics.requests, (request, value) => into.sample(value, { request }));
  into.family("kafka_network_requestmetrics_totaltimems_sum");
  forEachApi(metrics.requestMs, (request, value) => into.sample(value, { request }));
  into.family("kafka_network_requestmetrics_totaltimems_count");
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
  into.single(`${name}_partitioncount`, partitions.length);
  into.single(`${name}_leadercount`, led.length);
  into.single(`${name}_underreplicatedpartitions`, count(isUnderReplicated));
  into.single(`${name}_underminisrpartitioncount`, count(isUnderMinIsr));
  into.single(`${name}_atminisrpartitioncount`, count(isAtMinIsr));
  into.single(`${name}_offlinereplicacount`, partitions.filter((each) => !each.isUsable).length);
  for (const [metric, holds] of [
    ["underreplicated", isUnderReplicated],
    ["underminisr", isUnderMinIsr],
    ["atminisr", isAtMinIsr],
  ] as const) {
    into.family(`kafka_cluster_partition_${metric}`);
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
  for (const [metric, property] of [
    ["size", "sizeInBytes"],
    ["logstartoffset", "logStartOffset"],
    ["logendoffset", "logEndOffset"],
  ] as const) {
    into.family(`kafka_log_log_${metric}`);
    for (const { log, topic, index } of partitions) if (log !== null) into.partition(log[property], topic, index);
    yield;
  }
}

const TOPIC_COUNTERS = [
  ["messagesin", "recordsIn"],
  ["bytesin", "bytesIn"],
  ["bytesout", "bytesOut"],
  ["totalproducerequests", "produceRequests"],
  ["failedproducerequests", "failedProduceRequests"],
  ["totalfetchrequests", "fetchRequests"],
  ["failedfetchrequests", "failedFetchRequests"],
] as const;

/**
 * Adds the topic metrics. Samples without a topic label are totals over all topics, including
 * deleted ones.
 */
function* exposeTopicStats(replicas: ReplicaManager, into: Exposition): Iterable<void> {
  const all = [...replicas.topicStats.all()];
  const present = all.filter(({ topic }) => replicas.partitionsOf(topic).length > 0);
  for (const [metric, property] of TOPIC_COUNTERS) {
    into.family(`kafka_server_brokertopicmetrics_${metric}_total`);
    let sum = 0;
    for (const stats of all) sum += stats[property];
    into.sample(sum);
    for (const stats of present) into.sample(stats[property], { topic: stats.topic });
    yield;
  }
}
