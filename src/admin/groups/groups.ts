import { groupPartitionsByTopic, nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode, isRetriable } from "../../core/protocol/errors.ts";
import { Failure, NoResponseFailure } from "../../runtime/failure.ts";
import { DeniedFailure, onGroup, onTopic, onTransactionalId, type Right } from "../access/rights.ts";
import { type Admin, throwIfError } from "../admin.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import { errorFailure, topicNotFound } from "../error-failure.ts";
import { EARLIEST, LATEST, offsetsAt } from "../records/partition-offsets.ts";
import { type CommittedOffset, type CommittedOffsets, fetchCommitted } from "./committed-offsets.ts";
import { alterStartOffsets, deleteStartOffsets, type PartitionErrors } from "./share-offsets.ts";
import { type GroupPosition, skipFinished } from "./share-progress.ts";

export interface GroupListing {
  readonly group: string;
  /**
   * Protocol type of the members: "consumer" for consumers, or another name for other kinds of
   * client.
   */
  readonly protocolType: string;
  readonly state: string;
  /**
   * Type of the group: "classic", "consumer", "share" or "streams"; "" if the broker does not
   * report it.
   */
  readonly type: string;
  readonly coordinator: number;
}

const RETRY_PAUSE_MS = 100;
const RESPONSE_TIMEOUT_MS = 4_000;
/** Last version of OffsetCommit that identifies topics by name. */
const LAST_COMMIT_WITH_NAMES = 9;

/** Returns the groups of all brokers. */
export async function listGroups(admin: Admin, onUnlisted?: (note: string) => void): Promise<GroupListing[]> {
  const { brokers } = await admin.metadata([]);
  const lists = await Promise.all(
    brokers.map(async ({ nodeId }) => {
      const found = await retry(admin, `Broker ${nodeId} cannot list its groups`, async () => {
        const { errorCode, groups } = await (await admin.broker(nodeId)).call(Apis.ListGroups, {}, RESPONSE_TIMEOUT_MS);
        return { errorCode, result: groups };
      }).catch((error: unknown) => {
        // Without a controller, the metadata still lists brokers that are down.
        if (onUnlisted === undefined || !(error instanceof Failure)) throw error;
        onUnlisted(`Broker ${nodeId} did not list its groups, so some may be missing. ${error.message}`);
        return [];
      });
      return found.map(({ groupId, protocolType, groupState, groupType }) => {
        return { group: groupId, protocolType, state: groupState, type: groupType, coordinator: nodeId };
      });
    }),
  );
  return lists.flat().sort((a, b) => (a.group < b.group ? -1 : 1));
}

/** Returns all committed offsets of a group, by partition name. */
export async function committedOffsets(admin: Admin, group: string): Promise<Map<string, number>> {
  return byPartitionName(await fetchOffsets(admin, group));
}

/**
 * Returns a group's committed offsets. A share group stores its start offset only with the next
 * acknowledgement, so its first unfinished offset replaces that.
 */
export async function groupPositions(admin: Admin, group: string): Promise<readonly GroupPosition[]> {
  const offsets = await fetchOffsets(admin, group);
  const shared = offsets.filter(({ unfinished }) => unfinished !== undefined);
  if (shared.length === 0) return offsets;
  const ends = await offsetsAt(admin, shared, LATEST);
  // Only a lag that is read after the end proves that the group has reached it.
  const atEnd = new Set((await fetchOffsets(admin, group)).filter(({ unfinished }) => unfinished === 0).map(nameOf));
  const positions = offsets.map((each) => {
    const { committed, unfinished } = each;
    const end = Math.max(committed, ends.get(nameOf(each)) ?? 0);
    if (atEnd.has(nameOf(each))) return { ...each, committed: end, unfinished: 0 };
    return unfinished === undefined ? each : { ...each, finishedAhead: Math.max(0, end - committed - unfinished) };
  });
  return skipFinished(admin, group, positions);
}

export function byPartitionName(offsets: readonly CommittedOffset[]): Map<string, number> {
  return new Map(offsets.map((each) => [nameOf(each), each.committed]));
}

function fetchOffsets(admin: Admin, group: string): Promise<readonly CommittedOffset[]> {
  return callCoordinator(admin, group, async (link) => {
    const { errorCode, offsets: result } = (await fetchCommitted(link, [group])).get(group) ?? NO_OFFSETS;
    return { errorCode, result };
  });
}

const NO_OFFSETS: CommittedOffsets = { errorCode: ErrorCode.NONE, offsets: [] };

/**
 * Target of an offset reset. `shift` adds `by` to the committed offset, clamped to the log's
 * bounds.
 */
export type ResetTarget =
  | { readonly kind: "earliest" | "latest" | "current" }
  | { readonly kind: "offset" | "shift"; readonly by: number }
  | { readonly kind: "time"; readonly ms: number };

export interface Reset extends TopicPartition {
  readonly before: number | null;
  readonly after: number;
}

/**
 * Returns the committed offset of each partition before and after a reset. If `topics` is null, the
 * reset applies to all topics with committed offsets.
 */
export async function planReset(
  admin: Admin,
  group: string,
  topics: readonly { readonly topic: string; readonly partitions: readonly number[] | null }[] | null,
  target: ResetTarget,
): Promise<Reset[]> {
  const committed = byPartitionName(await groupPositions(admin, group));
  const partitions = topics === null ? committedPartitions(committed) : await expandTopics(admin, topics);
  if (partitions.length === 0) {
    throw new Failure(
      `Group ${group} has no committed offsets.`,
      "Choose topics with --topic; --all-topics needs committed offsets.",
    );
  }
  const moves = await planResets(admin, group, committed, partitions, target);
  return moves.map(({ topic, partition, before, after }) => ({ topic, partition, before, after }));
}

/** The effect of a reset on one partition, and the log's bounds. */
export interface ResetPlan extends Reset {
  readonly start: number;
  readonly end: number;
}

/** Like `planReset`, for callers that already know the committed offsets. */
export async function planResets(
  admin: Admin,
  group: string,
  committed: ReadonlyMap<string, number>,
  partitions: readonly TopicPartition[],
  target: ResetTarget,
): Promise<ResetPlan[]> {
  const earliest = await offsetsAt(admin, partitions, EARLIEST);
  const latest = await offsetsAt(admin, partitions, LATEST);
  const atTime = target.kind === "time" ? await offsetsAt(admin, partitions, target.ms) : null;
  return partitions.map((each) => {
    const name = nameOf(each);
    const start = earliest.get(name) as number;
    const end = latest.get(name) as number;
    const before = committed.get(name) ?? null;
    let after = before ?? start;
    if (target.kind === "earliest") after = start;
    else if (target.kind === "latest") after = end;
    else if (target.kind === "offset") after = target.by;
    else if (target.kind === "shift") {
      if (before === null) throw new Failure(`Group ${group} has no committed offset for ${name} to shift.`);
      after = before + target.by;
    } else if (target.kind === "time") {
      const found = atTime?.get(name) ?? -1;
      after = found < 0 ? end : found;
    }
    after = Math.min(Math.max(after, start), end);
    return { topic: each.topic, partition: each.partition, before, after, start, end };
  });
}

/** Commits offsets as an administrator. Fails if the group has members. */
export async function commitOffsets(admin: Admin, group: string, resets: readonly Reset[]): Promise<void> {
  const topics = [...groupPartitionsByTopic(resets)].map(([name, indexes]) => ({
    name,
    partitions: indexes.map((partitionIndex) => ({
      partitionIndex,
      committedOffset: resets.find((each) => each.topic === name && each.partition === partitionIndex)?.after ?? 0,
      committedMetadata: "",
    })),
  }));
  const request = { groupId: group, generationIdOrMemberEpoch: -1, memberId: "", topics };
  const response = await sendChange(admin, group, async (link) => {
    let result: PartitionErrors = await link.call(Apis.OffsetCommit, request, 30_000, LAST_COMMIT_WITH_NAMES);
    // A commit creates a missing group, so this error means a share group.
    if (result.topics[0]?.partitions[0].errorCode === ErrorCode.GROUP_ID_NOT_FOUND)
      result = await alterStartOffsets(link, group, topics);
    const errorCode = result.topics
      .flatMap(({ partitions }) => partitions.map((each) => each.errorCode))
      .find(isCoordinatorUnavailable);
    return { errorCode: errorCode ?? ErrorCode.NONE, result };
  });
  for (const topic of response.topics) {
    for (const { partitionIndex, errorCode } of topic.partitions) {
      if (errorCode === ErrorCode.UNKNOWN_MEMBER_ID || errorCode === ErrorCode.NON_EMPTY_GROUP)
        throw groupNotEmptyFailure(group);
      if (errorCode === ErrorCode.INVALID_COMMIT_OFFSET_SIZE)
        throw new Failure(
          `The coordinator of group ${group} has no room for these offsets.`,
          "`holdfast status` shows whether groups fill its memory.",
        ).withCode("INVALID_COMMIT_OFFSET_SIZE");
      throwIfError(
        errorCode,
        null,
        `Group ${group}, ${topic.name}-${partitionIndex}`,
        onGroup("read", group),
        onTopic("read", topic.name),
      );
    }
  }
}

export function groupNotEmptyFailure(group: string): Failure {
  return new Failure(`Group ${group} has active members, so its offsets cannot be reset.`, STOP_ADVICE);
}

const STOP_ADVICE =
  "Stop its consumers first; `holdfast group describe` shows them. A consumer that exited without leaving the group counts as a member until its session times out.";

export async function deleteGroup(admin: Admin, group: string): Promise<void> {
  const errorCode = await sendChange(admin, group, async (link) => {
    const [[, result]] = await requestDeletion(link, [group]);
    return { errorCode: result, result };
  });
  if (errorCode === ErrorCode.NON_EMPTY_GROUP)
    throw new Failure(`Group ${group} has active members, so it cannot be deleted.`, STOP_ADVICE);
  if (errorCode === ErrorCode.GROUP_ID_NOT_FOUND) throw groupNotFound(group);
  throwIfError(errorCode, null, `Could not delete group ${group}`, onGroup("delete", group));
}

/** Deletes groups at their coordinator. Returns Kafka's error code for each. */
export async function requestDeletion(link: BrokerLink, groups: readonly string[]): Promise<Map<string, number>> {
  const { results } = await link.call(Apis.DeleteGroups, { groupsNames: [...groups] });
  return new Map(results.map(({ groupId, errorCode }) => [groupId, errorCode]));
}

/**
 * Deletes a group's committed offsets for the given partitions of a topic, or for all its
 * partitions if `partitions` is null.
 */
export async function deleteOffsets(
  admin: Admin,
  group: string,
  topic: string,
  partitions: readonly number[] | null,
): Promise<number[]> {
  const wanted = await expandTopics(admin, [{ topic, partitions }]);
  const request = {
    groupId: group,
    topics: [{ name: topic, partitions: wanted.map(({ partition }) => ({ partitionIndex: partition })) }],
  };
  const response = await sendChange(admin, group, async (link) => {
    const direct = await link.call(Apis.OffsetDelete, request);
    const mayBeShare = direct.errorCode === ErrorCode.GROUP_ID_NOT_FOUND;
    const result = (mayBeShare && (await deleteStartOffsets(link, group, topic, partitions))) || direct;
    return { errorCode: result.errorCode, result };
  });
  throwIfError(response.errorCode, null, `Group ${group}`, onGroup("delete", group));
  for (const { partitionIndex, errorCode } of response.topics[0]?.partitions ?? [])
    throwIfError(errorCode, null, `Group ${group}, ${topic}-${partitionIndex}`, onTopic("read", topic));
  return wanted.map(({ partition }) => partition);
}

/** Protocol codes of the coordinator types. */
const COORDINATOR_TYPES = { group: 0, transaction: 1 } as const;
type CoordinatorType = keyof typeof COORDINATOR_TYPES;

/**
 * Returns the coordinator of a group or transactional id. Waits while the internal topic is being
 * created or its leader is changing.
 */
export async function coordinatorOf(
  admin: Admin,
  name: string,
  kind: CoordinatorType = "group",
): Promise<{ id: number; link: BrokerLink }> {
  return retry(
    admin,
    `The coordinator of ${kind} ${name}`,
    async () => {
      const link = await admin.any();
      const found = await findCoordinator(link, name, kind);
      if (found.errorCode !== ErrorCode.NONE) return { errorCode: found.errorCode, result: null as never };
      await admin.metadata([]);
      return treatSilenceAsUnavailable(async () => {
        return { errorCode: ErrorCode.NONE, result: { id: found.nodeId, link: await admin.broker(found.nodeId) } };
      });
    },
    kind === "group" ? onGroup("describe", name) : onTransactionalId("describe", name),
  );
}

/** Queries one broker for the coordinator of a group or transactional id. */
export async function findCoordinator(
  link: BrokerLink,
  name: string,
  kind: CoordinatorType = "group",
): Promise<{ readonly errorCode: number; readonly nodeId: number }> {
  const isBatched = (link.versionOf(Apis.FindCoordinator) ?? 0) >= 4;
  const keyType = COORDINATOR_TYPES[kind];
  const request = isBatched ? { keyType, coordinatorKeys: [name] } : { key: name, keyType };
  const response = await link.call(Apis.FindCoordinator, request, RESPONSE_TIMEOUT_MS);
  return isBatched ? response.coordinators[0] : response;
}

/**
 * Returns whether the error means that the coordinator is loading, has moved or is not yet
 * available.
 */
function isCoordinatorUnavailable(errorCode: number): boolean {
  return (
    errorCode === ErrorCode.COORDINATOR_LOAD_IN_PROGRESS ||
    errorCode === ErrorCode.COORDINATOR_NOT_AVAILABLE ||
    errorCode === ErrorCode.NOT_COORDINATOR
  );
}

/**
 * Sends an idempotent change to a group's current coordinator. Retries if the coordinator is still
 * loading the group or has moved. Returns other errors to the caller.
 */
function sendChange<R>(
  admin: Admin,
  group: string,
  send: (link: BrokerLink) => Promise<{ errorCode: number; result: R }>,
): Promise<R> {
  return callCoordinator(admin, group, async (link) => {
    const { errorCode, result } = await send(link);
    return { errorCode: isCoordinatorUnavailable(errorCode) ? errorCode : ErrorCode.NONE, result };
  });
}

/**
 * Sends a request to a group's current coordinator. Retries after temporary errors, and throws a
 * `Failure` after other errors.
 */
export function callCoordinator<R>(
  admin: Admin,
  group: string,
  send: (link: BrokerLink, id: number) => Promise<{ errorCode: number; result: R }>,
): Promise<R> {
  return retry(
    admin,
    `Group ${group}`,
    async () => {
      const { id, link } = await coordinatorOf(admin, group);
      return treatSilenceAsUnavailable(() => send(link, id));
    },
    onGroup("describe", group),
    onTopic("describe", null),
  );
}

interface CoordinatorReply<R> {
  readonly errorCode: number;
  readonly result: R;
}

/**
 * Calls `send`, and returns COORDINATOR_NOT_AVAILABLE if the coordinator does not respond. Another
 * broker will soon replace that coordinator, so callers retry.
 */
export async function treatSilenceAsUnavailable<R>(
  send: () => Promise<CoordinatorReply<R>>,
): Promise<CoordinatorReply<R>> {
  try {
    return await send();
  } catch (error) {
    if (!(error instanceof NoResponseFailure)) throw error;
    return { errorCode: ErrorCode.COORDINATOR_NOT_AVAILABLE, result: null as never };
  }
}

/**
 * Retries `send` as long as it returns a temporary error. Throws a `Failure` for other errors.
 * `needs` lists the rights that the request requires.
 */
export async function retry<R>(
  admin: Admin,
  what: string,
  send: () => Promise<{ errorCode: number; result: R }>,
  ...needs: readonly Right[]
): Promise<R> {
  const deadline = admin.runtime.wallMs() + admin.retryLimitMs;
  for (;;) {
    const { errorCode, result } = await send();
    if (errorCode === ErrorCode.NONE) return result;
    if (errorCode === ErrorCode.GROUP_ID_NOT_FOUND)
      throw new Failure(`${what} does not exist.`, LIST_ADVICE).withCode("GROUP_ID_NOT_FOUND");
    if (!isRetriable(errorCode) || admin.runtime.wallMs() > deadline)
      throw errorFailure(errorCode, null, what, ...needs);
    await admin.runtime.pause(RETRY_PAUSE_MS);
  }
}

const LIST_ADVICE = "`holdfast group list` shows all groups.";

export function groupNotFound(group: string): Failure {
  return new Failure(`Group ${group} does not exist.`, LIST_ADVICE).withCode("GROUP_ID_NOT_FOUND");
}

/** Returns the chosen partitions. Throws a `Failure` if one does not exist. */
export async function expandTopics(
  admin: Admin,
  topics: readonly { readonly topic: string; readonly partitions: readonly number[] | null }[],
): Promise<TopicPartition[]> {
  const { topics: described } = await admin.metadata(topics.map(({ topic }) => topic));
  return topics.flatMap(({ topic, partitions }) => {
    const found = described.find(({ name }) => name === topic);
    if (found?.errorCode === ErrorCode.TOPIC_AUTHORIZATION_FAILED)
      throw new DeniedFailure(`Topic ${topic}`, onTopic("describe", topic));
    if (found === undefined || found.errorCode !== ErrorCode.NONE) throw topicNotFound(topic);
    const existing = found.partitions.map(({ partitionIndex }) => partitionIndex).sort((a, b) => a - b);
    const missing = partitions?.find((each) => !existing.includes(each));
    if (missing !== undefined)
      throw new Failure(`Topic ${topic} has no partition ${missing}; its last partition is ${existing.length - 1}.`);
    return (partitions ?? existing).map((partition) => ({ topic, partition }));
  });
}

/** Returns the partitions that have committed offsets. */
export function committedPartitions(committed: ReadonlyMap<string, number>): TopicPartition[] {
  return [...committed.keys()].map((name) => {
    const at = name.lastIndexOf("-");
    return { topic: name.slice(0, at), partition: Number(name.slice(at + 1)) };
  });
}
