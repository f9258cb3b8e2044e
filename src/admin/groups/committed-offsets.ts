import type { TopicPartition } from "../../core/base/topic-partition.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import type { OffsetFetchResponse } from "../../core/protocol/messages/09-offset-fetch.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import { fetchStartOffsets } from "./share-offsets.ts";

/** Last version of OffsetFetch that identifies topics by name. */
const LAST_VERSION_WITH_NAMES = 9;
/** First version of OffsetFetch that accepts several groups in one request. */
const FIRST_BATCHED_VERSION = 8;
const RESPONSE_TIMEOUT_MS = 4_000;

export interface CommittedOffset extends TopicPartition {
  readonly committed: number;
  /** Number of unfinished records, for a share group only. It may have finished records above `committed`. */
  readonly unfinished?: number;
}

export interface CommittedOffsets {
  readonly errorCode: number;
  readonly offsets: readonly CommittedOffset[];
}

/**
 * Returns all committed offsets of groups that have the same coordinator. For a share group, these
 * are its start offsets, below which all records are acknowledged. Before version 8, each group
 * needs its own request.
 */
export async function fetchCommitted(
  link: BrokerLink,
  groups: readonly string[],
): Promise<Map<string, CommittedOffsets>> {
  const found = new Map<string, CommittedOffsets>();
  if ((link.versionOf(Apis.OffsetFetch) ?? 0) >= FIRST_BATCHED_VERSION) {
    const request = { groups: groups.map((groupId) => ({ groupId, topics: null })) };
    const response = await link.call(Apis.OffsetFetch, request, RESPONSE_TIMEOUT_MS, LAST_VERSION_WITH_NAMES);
    for (const each of response.groups) found.set(each.groupId, parseCommittedOffsets(each));
  } else {
    for (const groupId of groups) {
      const response = await link.call(
        Apis.OffsetFetch,
        { groupId, topics: null },
        RESPONSE_TIMEOUT_MS,
        LAST_VERSION_WITH_NAMES,
      );
      found.set(groupId, parseCommittedOffsets(response));
    }
  }
  // The response contains no offsets for share groups, so their start offsets are requested
  // separately.
  const others = [...found].filter(([, { offsets }]) => offsets.length === 0).map(([group]) => group);
  for (const { groupId, offsets } of await fetchStartOffsets(link, others))
    found.set(groupId, { errorCode: ErrorCode.NONE, offsets });
  return found;
}

function parseCommittedOffsets({
  errorCode,
  topics,
}: Pick<OffsetFetchResponse, "errorCode" | "topics">): CommittedOffsets {
  const offsets = topics.flatMap(({ name, partitions }) =>
    partitions
      .filter(({ committedOffset }) => committedOffset >= 0)
      .map((each) => ({ topic: name, partition: each.partitionIndex, committed: each.committedOffset })),
  );
  return { errorCode, offsets };
}
