import type { Schema } from "../../src/core/protocol/schema.js";

/**
 * Fields that Holdfast adds to Apache Kafka's inter-node protocol. No Kafka release uses their
 * tags.
 */
export const OWN_FIELDS: readonly string[] = [
  "ApiVersionsRequest.incarnationId",
  "ApiVersionsResponse.isOtherIncarnation",
  "BrokerHeartbeatRequest.silentBrokers",
  "BrokerHeartbeatRequest.replicaReports",
  "BrokerHeartbeatRequest.timeMs",
  "BrokerHeartbeatRequest.retentionDefaults",
  "BrokerHeartbeatResponse.clockVerdict",
  "BrokerHeartbeatResponse.witnesses",
  "BrokerHeartbeatResponse.committedOffset",
  "EnvelopeRequest.identity",
  "EnvelopeRequest.repeatedData",
  "FetchRequest.isRepair",
  "FetchRequest.isLowOnSpace",
  "FetchRequest.withoutRoom",
  "AlterPartitionRequest.successors",
  "VoteResponse.voterLog",
  "AlterReplicaLogDirsRequest.acceptLoss",
  "DescribeLogDirsRequest.includeHealth",
  "DescribeLogDirsResponse.health",
  "DescribeClusterRequest.backup",
  "DescribeClusterResponse.backup",
  "DescribeClusterRequest.includeClients",
  "DescribeClusterRequest.metricsOf",
  "DescribeClusterResponse.clients",
  "DescribeClusterRequest.includeRetention",
  "DescribeClusterResponse.retention",
  "DescribeClusterRequest.probeDisks",
  "DescribeClusterResponse.diskLatencyMs",
  "DescribeShareGroupOffsetsRequest.includeInFlight",
  "DescribeShareGroupOffsetsResponse.inFlight",
  "DescribeLogDirsRequest.includeForgotten",
  "DescribeLogDirsRequest.stopCheck",
  "DescribeLogDirsRequest.includeRemote",
  "DescribeLogDirsResponse.stopObstacles",
];

/** Returns the schema as Apache Kafka defines it, without Holdfast's own fields. */
export function withoutOwnFields(schema: Schema): Schema {
  const kept = (fields: Schema["fields"]): Schema["fields"] =>
    Object.fromEntries(
      Object.entries(fields)
        .filter(([name]) => !OWN_FIELDS.includes(`${schema.name}.${name}`))
        .map(([name, field]) => [name, field.fields ? { ...field, fields: kept(field.fields) } : field]),
    );
  return { ...schema, fields: kept(schema.fields) };
}
