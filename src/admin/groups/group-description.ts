import { groupPartitionsByTopic, nameOf, type TopicPartition } from "../../core/base/topic-partition.ts";
import { decodeAssignment, subscribedTopics } from "../../core/client/consumer-protocol.ts";
import { Apis } from "../../core/protocol/apis.ts";
import { ErrorCode } from "../../core/protocol/errors.ts";
import { ProtocolError } from "../../core/protocol/protocol-error.ts";
import type { Admin } from "../admin.ts";
import type { BrokerLink } from "../client/broker-link.ts";
import { EARLIEST, LATEST, offsetsAt } from "../records/partition-offsets.ts";
import { type CommittedOffset, fetchCommitted } from "./committed-offsets.ts";
import { callCoordinator, groupNotFound } from "./groups.ts";
import { partitionLag } from "./partition-lag.ts";
import { type StreamsReport, streamsReport } from "./streams-report.ts";

export interface GroupMember {
  readonly memberId: string;
  readonly instanceId: string | null;
  readonly clientId: string;
  readonly host: string;
  /** Epoch of the member's current assignment; null in a classic group. */
  readonly epoch: number | null;
  readonly partitions: readonly TopicPartition[];
}

/** Members and committed offsets of a group, whatever its protocol. */
export interface GroupDescription {
  readonly state: string;
  /**
   * Name of the assignment strategy that the members agreed on, or of the coordinator's assignor.
   */
  readonly protocol: string;
  /** Group epoch; null for a classic group, which has generations instead. */
  readonly epoch: number | null;
  /**
   * Epoch of the target assignment, on which the members converge one by one; null for a classic
   * group.
   */
  readonly assignmentEpoch: number | null;
  readonly isShareGroup?: boolean;
  /** Topics that a streams group reads and does not create itself; undefined for other types. */
  readonly sourceTopics?: readonly string[];
  /** Topology and tasks of a streams group; undefined for other types. */
  readonly streams?: StreamsReport;
  /**
   * Subscribed topics by member id, for the members of a classic consumer group whose subscriptions
   * are known; undefined for other types.
   */
  readonly subscriptions?: ReadonlyMap<string, readonly string[]>;
  readonly members: readonly (GroupMember & {
    /**
     * Size of an assignment that is not in the consumer protocol's format, in bytes; 0 if there is
     * none.
     */
    readonly otherBytes: number;
  })[];
}

export interface GroupReport {
  readonly group: string;
  readonly state: string;
  readonly protocol: string;
  /** Group epoch; null for a classic group. */
  readonly epoch: number | null;
  readonly assignmentEpoch: number | null;
  readonly coordinator: number;
  readonly members: readonly GroupMember[];
  readonly offsets: readonly GroupPartition[];
}

export interface GroupPartition extends TopicPartition {
  /** Committed offset; null if there is none. */
  readonly committed: number | null;
  /** High watermark, which is the end of the log for consumers. */
  readonly end: number;
  /**
   * Number of offsets between the committed offset and `end`, less those that a share group has
   * finished; null without a committed offset.
   */
  readonly lag: number | null;
  /** Like `lag`, but the whole log if there is no committed offset. */
  readonly unread: number;
  /**
   * Id of the member that owns the partition; null if there is none. In a share group, a partition
   * may have several owners, whose ids are separated by commas.
   */
  readonly memberId: string | null;
  /**
   * Ids of the members that own the partition. Only in a share group can there be more than one.
   */
  readonly memberIds: readonly string[];
}

const RESPONSE_TIMEOUT_MS = 4_000;

/**
 * Returns a group's state, members, committed offsets and lag in all partitions of its topics. Throws a `Failure` if the
 * group does not exist.
 */
export async function describeGroup(admin: Admin, group: string): Promise<GroupReport> {
  const { coordinator, state, protocol, epoch, assignmentEpoch, members, committed } = await describeGroupWithoutLags(
    admin,
    group,
  );
  return {
    group,
    state,
    protocol,
    epoch,
    assignmentEpoch,
    coordinator,
    members: members.map(({ otherBytes: _, ...member }) => member),
    offsets: await withLags(admin, committed, members),
  };
}

/**
 * Like `describeGroup`, but without the lag, which would require requests to the partitions'
 * leaders.
 */
export async function describeGroupWithoutLags(
  admin: Admin,
  group: string,
): Promise<GroupDescription & { readonly coordinator: number; readonly committed: readonly CommittedOffset[] }> {
  return callCoordinator(admin, group, async (link, coordinator) => {
    const { errorCode, found } = await fetchMembers(link, group);
    if (errorCode === ErrorCode.GROUP_ID_NOT_FOUND) throw groupNotFound(group);
    if (found === null) return { errorCode, result: null as never };
    const fetched = (await fetchCommitted(link, [group])).get(group) ?? { errorCode: ErrorCode.NONE, offsets: [] };
    return { errorCode: fetched.errorCode, result: { ...found, coordinator, committed: fetched.offsets } };
  });
}

/**
 * Returns a group's state from its coordinator. The error code is `GROUP_ID_NOT_FOUND` if the
 * broker does not know the group.
 */
export async function fetchMembers(
  link: BrokerLink,
  group: string,
): Promise<{ readonly errorCode: number; readonly found: GroupDescription | null }> {
  for (const { api, describe } of GROUP_KINDS) {
    if (link.versionOf(api) === null) continue;
    const { errorCode, found } = await describe(link, group);
    if (errorCode === ErrorCode.NONE) return { errorCode, found };
    // Apache Kafka offers the requests of group types that are disabled, but rejects them.
    const isOtherType = errorCode === ErrorCode.GROUP_ID_NOT_FOUND || errorCode === ErrorCode.UNSUPPORTED_VERSION;
    if (!isOtherType) return { errorCode, found: null };
  }
  return { errorCode: ErrorCode.GROUP_ID_NOT_FOUND, found: null };
}

interface GroupTypeHandler {
  readonly api: (typeof Apis)[keyof typeof Apis];
  /**
   * Describes a group of this type. The error code is `GROUP_ID_NOT_FOUND` if there is no group of
   * this type with that name.
   */
  describe(link: BrokerLink, group: string): Promise<{ errorCode: number; found: GroupDescription | null }>;
}

/** Group types. Each type has its own describe request, which fails for groups of other types. */
const GROUP_KINDS: readonly GroupTypeHandler[] = [
  { api: Apis.DescribeGroups, describe: describeClassic },
  { api: Apis.ConsumerGroupDescribe, describe: describeConsumer },
  { api: Apis.ShareGroupDescribe, describe: describeShare },
  { api: Apis.StreamsGroupDescribe, describe: describeStreams },
];

async function describeClassic(link: BrokerLink, group: string) {
  const { groups } = await link.call(Apis.DescribeGroups, { groups: [group] }, RESPONSE_TIMEOUT_MS);
  const [{ errorCode, groupState: state, protocolType, protocolData: protocol, members }] = groups;
  if (errorCode !== ErrorCode.NONE) return { errorCode, found: null };
  // Before version 6, brokers return this state if the group does not exist or has another type.
  if (state === "Dead" && members.length === 0) return { errorCode: ErrorCode.GROUP_ID_NOT_FOUND, found: null };
  const found = members.map((member) => {
    const partitions =
      protocolType === CONSUMER_PROTOCOL_TYPE ? nullIfMalformed(decodeAssignment, member.memberAssignment) : null;
    return {
      memberId: member.memberId,
      instanceId: member.groupInstanceId,
      clientId: member.clientId,
      host: member.clientHost,
      epoch: null,
      partitions: partitions ?? [],
      otherBytes: partitions === null ? member.memberAssignment.length : 0,
    };
  });
  const subscriptions = new Map<string, readonly string[]>();
  for (const { memberId, memberMetadata } of protocolType === CONSUMER_PROTOCOL_TYPE ? members : []) {
    // Brokers report the metadata only while the group is stable.
    const topics = memberMetadata.length < 2 ? null : nullIfMalformed(subscribedTopics, memberMetadata);
    if (topics !== null) subscriptions.set(memberId, topics);
  }
  return { errorCode, found: { state, protocol, epoch: null, assignmentEpoch: null, members: found, subscriptions } };
}

async function describeConsumer(link: BrokerLink, group: string) {
  const { groups } = await link.call(Apis.ConsumerGroupDescribe, { groupIds: [group] }, RESPONSE_TIMEOUT_MS);
  const [{ errorCode, groupState: state, assignorName: protocol, groupEpoch: epoch, assignmentEpoch, members }] =
    groups;
  const found = members.map((member) => toMember(member, member.instanceId, partitionsOf(member.assignment)));
  return { errorCode, found: { state, protocol, epoch, assignmentEpoch, members: found } };
}

async function describeShare(link: BrokerLink, group: string) {
  const { groups } = await link.call(Apis.ShareGroupDescribe, { groupIds: [group] }, RESPONSE_TIMEOUT_MS);
  const [{ errorCode, groupState: state, assignorName: protocol, groupEpoch: epoch, assignmentEpoch, members }] =
    groups;
  const found = members.map((member) => toMember(member, null, partitionsOf(member.assignment)));
  return { errorCode, found: { state, protocol, epoch, assignmentEpoch, members: found, isShareGroup: true } };
}

async function describeStreams(link: BrokerLink, group: string) {
  const { groups } = await link.call(Apis.StreamsGroupDescribe, { groupIds: [group] }, RESPONSE_TIMEOUT_MS);
  const [{ errorCode, groupState: state, groupEpoch: epoch, assignmentEpoch, topology, members }] = groups;
  const topicsOf = new Map(
    (topology?.subtopologies ?? []).map((each) => [
      each.subtopologyId,
      [...each.sourceTopics, ...each.repartitionSourceTopics.map(({ name }) => name)],
    ]),
  );
  const found = members.map((member) => {
    const partitions = member.assignment.activeTasks.flatMap(({ subtopologyId, partitions: tasks }) =>
      (topicsOf.get(subtopologyId) ?? []).flatMap((topic) => tasks.map((partition) => ({ topic, partition }))),
    );
    return toMember(member, member.instanceId, partitions);
  });
  const sourceTopics = (topology?.subtopologies ?? []).flatMap((each) => each.sourceTopics);
  const streams = streamsReport(groups[0]);
  return { errorCode, found: { state, protocol: "", epoch, assignmentEpoch, members: found, sourceTopics, streams } };
}

function toMember(
  {
    memberId,
    clientId,
    clientHost: host,
    memberEpoch: epoch,
  }: { memberId: string; clientId: string; clientHost: string; memberEpoch: number },
  instanceId: string | null,
  partitions: readonly TopicPartition[],
) {
  return { memberId, instanceId, clientId, host, epoch, partitions, otherBytes: 0 };
}

function partitionsOf(assignment: {
  readonly topicPartitions: readonly { readonly topicName: string; readonly partitions: readonly number[] }[];
}): TopicPartition[] {
  return assignment.topicPartitions.flatMap(({ topicName: topic, partitions }) =>
    partitions.map((partition) => ({ topic, partition })),
  );
}

const CONSUMER_PROTOCOL_TYPE = "consumer";

/** Decodes a part of the consumer protocol. Returns null if the bytes have a different format. */
function nullIfMalformed<T>(decode: (bytes: Uint8Array) => T, bytes: Uint8Array): T | null {
  try {
    return decode(bytes);
  } catch (error) {
    if (!(error instanceof ProtocolError)) throw error;
    return null;
  }
}

async function withLags(
  admin: Admin,
  committedOffsets: readonly CommittedOffset[],
  members: readonly GroupMember[],
): Promise<GroupPartition[]> {
  const committed = new Map(committedOffsets.map((each) => [nameOf(each), each]));
  const owners = new Map<string, string[]>();
  for (const { memberId, partitions } of members)
    for (const name of partitions.map(nameOf)) owners.set(name, [...(owners.get(name) ?? []), memberId]);
  const existing = await existingPartitions(admin, [
    ...committedOffsets,
    ...members.flatMap((each) => each.partitions),
  ]);
  const uncommitted = existing.filter((each) => !committed.has(nameOf(each)));
  const [ends, starts] = await Promise.all([
    offsetsAt(admin, existing, LATEST),
    offsetsAt(admin, uncommitted, EARLIEST),
  ]);
  return existing
    .map(({ topic, partition }) => {
      const name = nameOf({ topic, partition });
      const known = committed.get(name);
      const end = ends.get(name) as number;
      const unread = partitionLag({ committed: -1, ...known, start: starts.get(name) ?? -1, end });
      const lag = known === undefined ? null : unread;
      const memberIds = owners.get(name) ?? [];
      const memberId = memberIds.length === 0 ? null : memberIds.join(",");
      return { topic, partition, committed: known?.committed ?? null, end, lag, unread, memberId, memberIds };
    })
    .sort((a, b) => (a.topic === b.topic ? a.partition - b.partition : a.topic < b.topic ? -1 : 1));
}

/** Returns all partitions of the topics of `partitions`. A deleted topic has none. */
async function existingPartitions(admin: Admin, partitions: readonly TopicPartition[]): Promise<TopicPartition[]> {
  if (partitions.length === 0) return [];
  const { topics } = await admin.metadata([...groupPartitionsByTopic(partitions).keys()]);
  return topics.flatMap(({ name, partitions: all }) =>
    all.map(({ partitionIndex }) => ({ topic: name ?? "", partition: partitionIndex })),
  );
}
