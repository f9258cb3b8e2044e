/**
 * DescribeCluster (key 60): returns the brokers or controllers of the cluster.
 *
 * - 0: first version
 * - 1: request and response add endpointType
 * - 2: request adds includeFencedBrokers; response adds isFenced
 *
 * The fields `backup` are Holdfast extensions for `holdfast backup create`. Apache Kafka ignores
 * unknown tags.
 */
import { array, bool, bytes, int8, int16, int32, int64, message, string, struct, uuid, type Value } from "../schema.js";

export const DescribeClusterRequest = message("DescribeClusterRequest", "0-2", "0+", {
  includeClusterAuthorizedOperations: bool("0+"),
  endpointType: int8("1+", { default: 1 }),
  includeFencedBrokers: bool("2+"),
  backup: struct("2+", { nullable: "2+", default: null, tag: 10_000 }).of({
    /** Whether the broker delays the commits of transactions until the next request, or a timeout. */
    holdCommits: bool("2+"),
    includeMetadata: bool("2+"),
  }),
});
export type DescribeClusterRequest = Value<typeof DescribeClusterRequest>;

export const DescribeClusterResponse = message("DescribeClusterResponse", "0-2", "0+", {
  throttleTimeMs: int32("0+"),
  errorCode: int16("0+"),
  errorMessage: string("0+", { nullable: "0+", default: null }),
  endpointType: int8("1+", { default: 1 }),
  clusterId: string("0+"),
  controllerId: int32("0+", { default: -1 }),
  brokers: array("0+").of({
    brokerId: int32("0+"),
    host: string("0+"),
    port: int32("0+"),
    rack: string("0+", { nullable: "0+", default: null }),
    isFenced: bool("2+"),
  }),
  clusterAuthorizedOperations: int32("0+", { default: -2147483648 }),
  backup: struct("2+", { nullable: "2+", default: null, tag: 10_000 }).of({
    metadataOffset: int64("2+"),
    /** The metadata, as a batch of metadata records; empty unless it was requested. */
    metadata: bytes("2+"),
    /** Whether `metadata` lacks credentials that the client may not see. */
    lacksUsers: bool("2+"),
    /** Number of transactions that this broker has committed since it started. */
    commits: int64("2+"),
    /** Whether a committed transaction may still lack a marker. */
    isCommitting: bool("2+"),
    /** The partitions that this broker leads, and whose high watermark it knows. */
    partitions: array("2+").of({
      topicId: uuid("2+"),
      partition: int32("2+"),
      leaderEpoch: int32("2+"),
      logStartOffset: int64("2+"),
      highWatermark: int64("2+"),
      cleanedOffset: int64("2+"),
      deleteRetentionMs: int64("2+"),
      sizeBytes: int64("2+"),
    }),
  }),
});
export type DescribeClusterResponse = Value<typeof DescribeClusterResponse>;
