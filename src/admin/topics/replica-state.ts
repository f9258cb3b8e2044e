import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { DEBUGGING_REPLICA } from "../../core/protocol/messages/02-list-offsets.ts";
import type {
  DescribeTopicPartitionsRequest,
  DescribeTopicPartitionsResponse,
} from "../../core/protocol/messages/75-describe-topic-partitions.ts";
import type { Admin } from "../admin.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import { LATEST, listOffsets } from "../records/partition-offsets.ts";

const TIMEOUT_MS = 2_000;

/**
 * Returns the end offset of a replica's log, as reported by the replica's broker. Sends the same
 * request as Apache Kafka's tools. Returns null if the broker has no such replica or does not
 * report the offset. Throws a `Failure` if the broker does not respond.
 */
export async function fetchReplicaEndOffset(
  link: BrokerLink,
  topic: string,
  partition: number,
): Promise<number | null> {
  const options = { replicaId: DEBUGGING_REPLICA, timeoutMs: TIMEOUT_MS };
  const [logEnd] = (await listOffsets(link, [{ topic, partition }], LATEST, options)).values();
  return logEnd.errorCode === ErrorCode.NONE && logEnd.offset >= 0 ? logEnd.offset : null;
}

/**
 * Returns a partition's eligible leader replicas (ELR), which are outside the ISR but have all
 * committed records. The list is empty if the brokers do not support the request.
 */
export async function fetchEligibleReplicas(
  admin: Admin,
  topic: string,
  partition: number,
): Promise<readonly number[]> {
  const link = await admin.any();
  const cursor = { topicName: topic, partitionIndex: partition };
  const response = await describePartitions(link, { topics: [{ name: topic }], responsePartitionLimit: 1, cursor });
  return eligibleReplicaIds(response?.topics[0]?.partitions ?? []).get(partition) ?? [];
}

/**
 * Like `fetchEligibleReplicas`, for all partitions of a topic, by partition number.
 */
export async function fetchAllEligibleReplicas(admin: Admin, topic: string): Promise<Map<number, readonly number[]>> {
  return eligibleReplicaIds(await fetchPartitionStates(admin, topic));
}

type PartitionState = DescribeTopicPartitionsResponse["topics"][number]["partitions"][number];

/** Describes a topic's partitions, one page at a time. Returns none if the brokers do not support the request. */
export async function fetchPartitionStates(admin: Admin, topic: string): Promise<PartitionState[]> {
  const link = await admin.any();
  const found: PartitionState[] = [];
  let cursor: DescribeTopicPartitionsRequest["cursor"] = null;
  do {
    const response = await describePartitions(link, { topics: [{ name: topic }], cursor });
    found.push(...(response?.topics[0]?.partitions ?? []));
    cursor = response?.nextCursor ?? null;
  } while (cursor !== null);
  return found;
}

/** Describes partitions. Returns null if the broker does not support the request. */
async function describePartitions(
  link: BrokerLink,
  request: Pick<DescribeTopicPartitionsRequest, "topics" | "cursor"> & { responsePartitionLimit?: number },
): Promise<DescribeTopicPartitionsResponse | null> {
  return link.versionOf(Apis.DescribeTopicPartitions) === null
    ? null
    : link.call(Apis.DescribeTopicPartitions, request, TIMEOUT_MS);
}

function eligibleReplicaIds(partitions: readonly PartitionState[]): Map<number, readonly number[]> {
  return new Map(partitions.map((each) => [each.partitionIndex, each.eligibleLeaderReplicas ?? []]));
}
