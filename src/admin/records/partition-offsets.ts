import { groupPartitionsByTopic, nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, errorMessage, isRetriable } from "../../core/protocol/errors.ts";
import { Failure } from "../../runtime/failure.ts";
import { DeniedFailure, onTopic } from "../access/rights.ts";
import { errorFailure, topicNotFound } from "../error-failure.ts";
import { type Isolation, isolationLevel } from "./isolation.ts";
import type { ReadLink, RecordSource } from "./record-source.ts";

/** Special timestamps in ListOffsets requests. */
export const EARLIEST = -2;
export const LATEST = -1;
export const EARLIEST_LOCAL = -4;
export const LATEST_TIERED = -5;

const RETRY_PAUSE_MS = 50;
/**
 * Timeout for a leader's response, in ms. A leader that does not respond may be paused, so the next
 * attempt uses the newly elected leader.
 */
const RESPONSE_TIMEOUT_MS = 4_000;

/**
 * Returns the first offset at or after a timestamp in each partition, or −1 if there is no such
 * record. The timestamp may also be EARLIEST or LATEST. With `read_committed`, LATEST is the last
 * stable offset. Waits while a partition has no leader.
 */
export async function offsetsAt(
  admin: RecordSource,
  partitions: readonly TopicPartition[],
  timestamp: number,
  isolation?: Isolation,
): Promise<Map<string, number>> {
  const found = new Map<string, number>();
  const deadline = admin.runtime.wallMs() + admin.retryLimitMs;
  let problem = "";
  for (;;) {
    const remaining = partitions.filter((each) => !found.has(nameOf(each)));
    if (remaining.length === 0) return found;
    if (admin.runtime.wallMs() > deadline) throw new Failure(`${nameOf(remaining[0])}: ${problem}`);
    if (problem !== "") await admin.runtime.pause(RETRY_PAUSE_MS);
    problem = "no leader is responding.";
    for (const [leader, wanted] of await groupByLeader(admin, remaining)) {
      let listed: Awaited<ReturnType<typeof listOffsets>>;
      try {
        listed = await listOffsets(await admin.broker(leader), wanted, timestamp, { isolation });
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
        problem = error.message;
        continue;
      }
      for (const [name, { errorCode, offset }] of listed) {
        if (errorCode === ErrorCode.NONE) found.set(name, offset);
        else if (isRetriable(errorCode)) problem = errorMessage(errorCode);
        else throw errorFailure(errorCode, null, name, onTopic("describe", name.slice(0, name.lastIndexOf("-"))));
      }
    }
  }
}

export interface ListedOffset {
  /** Offset; −1 if there is none. */
  readonly offset: number;
  /** Timestamp of the record at `offset`, in ms; −1 if unknown. */
  readonly timestamp: number;
}

/**
 * Sends ListOffsets to one broker and returns the results by partition name. `timestamp` has the
 * same meaning as in `offsetsAt`.
 */
export async function listOffsets(
  link: ReadLink,
  partitions: readonly TopicPartition[],
  timestamp: number,
  options: { readonly replicaId?: number; readonly timeoutMs?: number; readonly isolation?: Isolation } = {},
): Promise<Map<string, ListedOffset & { readonly errorCode: number }>> {
  const { replicaId = -1, timeoutMs = RESPONSE_TIMEOUT_MS, isolation } = options;
  const topics = [...groupPartitionsByTopic(partitions)].map(([name, indexes]) => ({
    name,
    partitions: indexes.map((partitionIndex) => ({ partitionIndex, timestamp })),
  }));
  const request = { replicaId, isolationLevel: isolationLevel(isolation), topics };
  const response = await link.call(Apis.ListOffsets, request, timeoutMs);
  return new Map(
    response.topics.flatMap(({ name, partitions: each }) =>
      each.map(({ partitionIndex, errorCode, offset, timestamp: found }) => [
        `${name}-${partitionIndex}`,
        { errorCode, offset, timestamp: found },
      ]),
    ),
  );
}

export interface PartitionWithLeader extends TopicPartition {
  readonly leader: number | null;
}

/**
 * Like `offsetsAt`, but sends only one request per leader. Omits partitions without a result, and those
 * whose leader does not support `minVersion` of ListOffsets.
 */
export async function listOffsetsByLeader(
  admin: RecordSource,
  partitions: readonly PartitionWithLeader[],
  timestamp: number,
  options: { readonly minVersion?: number; readonly timeoutMs?: number; readonly isolation?: Isolation } = {},
): Promise<Map<string, ListedOffset>> {
  const byLeader = new Map<number, TopicPartition[]>();
  for (const each of partitions) {
    if (each.leader === null) continue;
    const known = byLeader.get(each.leader);
    if (known === undefined) byLeader.set(each.leader, [each]);
    else known.push(each);
  }
  const found = new Map<string, ListedOffset>();
  await Promise.all(
    [...byLeader].map(async ([leader, wanted]) => {
      try {
        const link = await admin.broker(leader);
        if (options.minVersion !== undefined && link.requireVersion(Apis.ListOffsets) < options.minVersion) return;
        const listed = await listOffsets(link, wanted, timestamp, options);
        for (const [name, each] of listed) if (each.errorCode === ErrorCode.NONE) found.set(name, each);
      } catch (error) {
        if (!(error instanceof Failure)) throw error;
      }
    }),
  );
  return found;
}

export interface LogOffsets {
  readonly start: number;
  /** High watermark, which is the end of the log for consumers. */
  readonly end: number;
}

/**
 * Returns the start and end offsets of logs, by partition name. Omits partitions without a result.
 * If `withStarts` is false, all start offsets are −1.
 */
export async function logOffsets(
  admin: RecordSource,
  partitions: readonly PartitionWithLeader[],
  withStarts = true,
): Promise<Map<string, LogOffsets>> {
  const [starts, ends] = await Promise.all([
    withStarts ? listOffsetsByLeader(admin, partitions, EARLIEST) : null,
    listOffsetsByLeader(admin, partitions, LATEST),
  ]);
  const found = new Map<string, LogOffsets>();
  for (const [name, end] of ends) {
    const start = starts === null ? -1 : starts.get(name)?.offset;
    if (start !== undefined) found.set(name, { start, end: end.offset });
  }
  return found;
}

/**
 * Groups partitions by the id of their leader. Omits partitions without a leader. Throws a
 * `Failure` if a topic does not exist.
 */
async function groupByLeader(
  admin: RecordSource,
  partitions: readonly TopicPartition[],
): Promise<Map<number, TopicPartition[]>> {
  const { topics } = await admin.metadata([...new Set(partitions.map(({ topic }) => topic))]);
  const groups = new Map<number, TopicPartition[]>();
  for (const each of partitions) {
    const topic = topics.find(({ name }) => name === each.topic);
    if (topic === undefined || topic.errorCode === ErrorCode.UNKNOWN_TOPIC_OR_PARTITION)
      throw topicNotFound(each.topic);
    if (topic.errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED)
      throw new DeniedFailure(`Topic ${each.topic}`, onTopic("describe", each.topic));
    const found = topic.partitions.find(({ partitionIndex }) => partitionIndex === each.partition);
    if (found === undefined && topic.errorCode === ErrorCode.NONE)
      throw new Failure(
        `Topic ${each.topic} has no partition ${each.partition}; its last partition is ${topic.partitions.length - 1}.`,
      );
    if (found === undefined || found.leaderId < 0) continue;
    const group = groups.get(found.leaderId);
    if (group === undefined) groups.set(found.leaderId, [each]);
    else group.push(each);
  }
  return groups;
}
