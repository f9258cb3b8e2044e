// The requests that stand in for OffsetFetch, OffsetCommit and OffsetDelete if a group is a share group.

import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import type { BrokerLink } from "../client/broker-link.ts";

const RESPONSE_TIMEOUT_MS = 4_000;

/** Error codes by topic and partition, as in the responses to OffsetCommit and OffsetDelete. */
export interface PartitionErrors {
  readonly topics: readonly {
    readonly name: string;
    readonly partitions: readonly { readonly partitionIndex: number; readonly errorCode: number }[];
  }[];
}

/** Returns the start offsets and lags of those `groups` that are share groups with offsets. */
export async function fetchStartOffsets(link: BrokerLink, groups: readonly string[]) {
  if (groups.length === 0 || link.versionOf(Apis.DescribeShareGroupOffsets) === null) return [];
  const request = { groups: groups.map((groupId) => ({ groupId, topics: null })) };
  const response = await link.call(Apis.DescribeShareGroupOffsets, request, RESPONSE_TIMEOUT_MS);
  return response.groups.flatMap(({ groupId, topics }) => {
    const offsets = topics.flatMap(({ topicName: topic, partitions }) =>
      partitions
        .filter(({ errorCode, startOffset }) => errorCode === ErrorCode.NONE && startOffset >= 0)
        .map(({ partitionIndex: partition, startOffset: committed, lag }) => {
          return { topic, partition, committed, ...(lag >= 0 && { unfinished: lag }) };
        }),
    );
    return offsets.length === 0 ? [] : { groupId, offsets };
  });
}

/** Sets the start offsets of a share group without members, and creates the group if necessary. */
export async function alterStartOffsets(
  link: BrokerLink,
  groupId: string,
  topics: readonly {
    readonly name: string;
    readonly partitions: readonly { readonly partitionIndex: number; readonly committedOffset: number }[];
  }[],
): Promise<PartitionErrors> {
  const { errorCode, responses } = await link.call(Apis.AlterShareGroupOffsets, {
    groupId,
    topics: topics.map(({ name, partitions }) => ({
      topicName: name,
      partitions: partitions.map((each) => ({ ...each, startOffset: each.committedOffset })),
    })),
  });
  if (errorCode === ErrorCode.NONE) return { topics: responses.map((each) => ({ ...each, name: each.topicName })) };
  return {
    topics: topics.map(({ name, partitions }) => ({
      name,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
    })),
  };
}

/**
 * Deletes a share group's state in a topic. Returns null if there is no such share group. Throws a
 * `Failure` if `partitions` is not null, because only whole topics can be deleted.
 */
export async function deleteStartOffsets(
  link: BrokerLink,
  groupId: string,
  topic: string,
  partitions: readonly number[] | null,
): Promise<(PartitionErrors & { readonly errorCode: number }) | null> {
  if (link.versionOf(Apis.DeleteShareGroupOffsets) === null) return null;
  // Without topics, the request only checks the group.
  const topics = partitions === null ? [{ topicName: topic }] : [];
  const { errorCode, responses } = await link.call(Apis.DeleteShareGroupOffsets, { groupId, topics });
  if (errorCode === ErrorCode.GROUP_ID_NOT_FOUND || errorCode === ErrorCode.UNSUPPORTED_VERSION) return null;
  if (errorCode === ErrorCode.NONE && partitions !== null) {
    const text = `Group ${groupId} is a share group, whose offsets can only be deleted for a whole topic.`;
    throw new Failure(text, `Use --topic ${topic}.`);
  }
  // The broker reports a topic in which the group has no offsets as unknown.
  const failed = responses.filter((each) => each.errorCode !== ErrorCode.UNKNOWN_TOPIC_OR_PARTITION);
  const results = failed.map((each) => ({ partitionIndex: 0, errorCode: each.errorCode }));
  return { errorCode, topics: [{ name: topic, partitions: results }] };
}
