import { type CoordinatorResult, EMPTY_RESULT } from "../../coordinator/coordinator-result.ts";
import type { ShardContext } from "../../coordinator/shard.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { copyProtocols } from "../classic/member.ts";
import { joinErrorResponse } from "../classic/rebalance.ts";
import type {
  GroupClient,
  HeartbeatBody,
  JoinRequest,
  JoinResponse,
  Reply,
  SyncRequest,
  SyncResponse,
} from "../group-request.ts";
import type { GroupSettings } from "../group-settings.ts";
import { newMemberId } from "../member-id.ts";
import { hasPartition } from "../modern/partitions.ts";
import { partitionsById, readSubscription, writeAssignment } from "./embedded-protocol.ts";
import { CONSUMER_PROTOCOL, type ConsumerGroup } from "./group.ts";
import { type ConsumerHeartbeats, isSameList, memberBeforeHeartbeat } from "./heartbeat.ts";
import type { Sender } from "./identity.ts";
import { type ClassicMemberMetadata, type ConsumerMember, MemberState } from "./member.ts";
import { GroupPlan } from "./plan.ts";
import type { ConsumerTimeouts } from "./timeouts.ts";

/**
 * First version of JoinGroup that returns an id to a new member, which must then join again with
 * that id (KIP-394).
 */
const MEMBER_ID_REQUIRED_VERSION = 4;

/** A consumer group member that uses the classic protocol. */
type ClassicProtocolMember = ConsumerMember & { readonly classic: ClassicMemberMetadata };

/**
 * Handles classic-protocol requests for consumer groups, so that a group's members can switch to
 * the consumer protocol one by one. The coordinator assigns partitions to classic members too, and
 * makes them rejoin whenever they must revoke partitions or can get new ones.
 */
export class ClassicMembers {
  private readonly context: ShardContext;
  private readonly settings: GroupSettings;
  private readonly heartbeats: ConsumerHeartbeats;
  private readonly timeouts: ConsumerTimeouts;
  /** Function that converts a plan to a `CoordinatorResult`. */
  private readonly resultOf: (plan: GroupPlan, joined: ConsumerMember) => CoordinatorResult;

  constructor(
    context: ShardContext,
    settings: GroupSettings,
    heartbeats: ConsumerHeartbeats,
    timeouts: ConsumerTimeouts,
    resultOf: (plan: GroupPlan, joined: ConsumerMember) => CoordinatorResult,
  ) {
    this.context = context;
    this.settings = settings;
    this.heartbeats = heartbeats;
    this.timeouts = timeouts;
    this.resultOf = resultOf;
  }

  /**
   * Handles JoinGroup. Responds once the member's assignment is committed, without waiting for
   * other members.
   */
  join(group: ConsumerGroup, client: GroupClient, request: JoinRequest, reply: Reply<JoinResponse>): CoordinatorResult {
    const { groupId } = group;
    const { groupInstanceId, sessionTimeoutMs } = request;
    const error = this.joinError(group, request);
    if (error !== 0) return reject(reply, error);
    const isFirst = request.memberId === "";
    const memberId = isFirst
      ? newMemberId(groupInstanceId ?? client.clientId, this.context.ports.random)
      : request.memberId;
    if (isFirst && groupInstanceId === null && client.version >= MEMBER_ID_REQUIRED_VERSION) {
      return reject(reply, ErrorCode.MEMBER_ID_REQUIRED, memberId);
    }
    const sender = findJoiningMember(group, memberId, groupInstanceId, isFirst);
    if (typeof sender === "number") return reject(reply, sender);
    const protocols = copyProtocols(request.protocols);
    const subscription = readSubscription(protocols[0].metadata);
    if (subscription === null) return reject(reply, ErrorCode.INCONSISTENT_GROUP_PROTOCOL);

    const { topics } = this.context.image;
    const before = memberBeforeHeartbeat(sender, memberId);
    const names = [...new Set(subscription.topics)].sort();
    const updated: ClassicProtocolMember = {
      ...before,
      instanceId: groupInstanceId,
      rackId: subscription.rackId,
      clientId: client.clientId,
      clientHost: client.clientHost,
      topics: isSameList(names, before.topics) ? before.topics : names,
      regex: "",
      rebalanceTimeoutMs: request.rebalanceTimeoutMs,
      assignor: null,
      classic: { sessionTimeoutMs, protocols },
    };
    const plan = new GroupPlan(group);
    const owned = partitionsById(subscription.ownedPartitions, topics);
    const member = this.heartbeats.step(plan, sender, updated, owned);
    this.timeouts.restartSessionTimeout(groupId, memberId, sessionTimeoutMs);
    this.timeouts.startSyncTimeout(groupId, member);
    const response = {
      memberId,
      generationId: member.epoch,
      protocolType: CONSUMER_PROTOCOL,
      protocolName: protocols[0].name,
      leader: "",
    };
    const result = this.resultOf(plan, member);
    const onCommitted = () => {
      result.completion?.onCommitted();
      reply(response);
    };
    return { ...result, completion: { onCommitted, onFailed: result.completion?.onFailed ?? NO_OP } };
  }

  /** Handles SyncGroup. Responds with the member's assignment. */
  sync(group: ConsumerGroup, request: SyncRequest, reply: Reply<SyncResponse>): CoordinatorResult {
    const member = this.findSender(group, request);
    const error = typeof member === "number" ? member : syncError(group, member, request);
    if (typeof member === "number" || error !== 0) {
      reply({ errorCode: error });
      return EMPTY_RESULT;
    }
    this.timeouts.cancelSyncTimeout(group.groupId, member.memberId);
    this.restartSessionTimeout(group, member);
    const [{ name: protocolName, metadata }] = member.classic.protocols;
    const assignment = writeAssignment(member.assigned, metadata, this.context.image.topics);
    const onCommitted = () => reply({ protocolType: CONSUMER_PROTOCOL, protocolName, assignment });
    return { ...EMPTY_RESULT, completion: { onCommitted, onFailed: (errorCode) => reply({ errorCode }) } };
  }

  /** Handles Heartbeat. Returns an ErrorCode. REBALANCE_IN_PROGRESS makes the member rejoin. */
  heartbeat(group: ConsumerGroup, request: HeartbeatBody): number {
    const member = this.findSender(group, request);
    if (typeof member === "number") return member;
    this.restartSessionTimeout(group, member);
    const mustRejoin =
      member.epoch < group.epoch ||
      member.state === MemberState.unrevoked ||
      (member.state === MemberState.unreleased && isTargetFree(group, member));
    if (!mustRejoin) return ErrorCode.NONE;
    this.timeouts.startJoinTimeout(group.groupId, member);
    return ErrorCode.REBALANCE_IN_PROGRESS;
  }

  private restartSessionTimeout({ groupId }: ConsumerGroup, { memberId, classic }: ClassicProtocolMember): void {
    this.timeouts.restartSessionTimeout(groupId, memberId, classic.sessionTimeoutMs);
  }

  private joinError(group: ConsumerGroup, { memberId, groupInstanceId, protocolType, protocols }: JoinRequest): number {
    const isReturning = groupInstanceId !== null && group.staticMembers.has(groupInstanceId);
    if (this.settings.migrationPolicy === "disabled") return ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
    if (group.members.size >= this.settings.consumerMaxSize && !group.members.has(memberId) && !isReturning) {
      return ErrorCode.GROUP_MAX_SIZE_REACHED;
    }
    const isSupported = protocolType === CONSUMER_PROTOCOL && hasCommonProtocol(group, memberId, protocols);
    return isSupported ? 0 : ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
  }

  /**
   * Returns the classic-protocol member that sent the request, or an ErrorCode if the member is
   * unknown, fenced or in another generation.
   */
  private findSender(group: ConsumerGroup, request: SyncRequest | HeartbeatBody): ClassicProtocolMember | number {
    const { memberId, groupInstanceId, generationId } = request;
    const owner = groupInstanceId === null ? memberId : group.staticMembers.get(groupInstanceId);
    const member = group.members.get(memberId);
    if (owner === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    if (owner !== memberId) return ErrorCode.FENCED_INSTANCE_ID;
    if (member === undefined || !isClassic(member)) return ErrorCode.UNKNOWN_MEMBER_ID;
    return member.epoch === generationId ? member : ErrorCode.ILLEGAL_GENERATION;
  }
}

/**
 * Returns the member that is joining, or an ErrorCode. A static member that joins without a member
 * id replaces the previous owner of its instance id. An unknown member id is accepted, because
 * pending ids are lost when a classic group becomes a consumer group.
 */
function findJoiningMember(
  group: ConsumerGroup,
  memberId: string,
  instanceId: string | null,
  isFirst: boolean,
): Sender | number {
  const existing = group.members.get(memberId) ?? null;
  const owner = instanceId === null ? undefined : group.members.get(group.staticMembers.get(instanceId) ?? "");
  if (owner === undefined || owner === existing) return { existing, replaced: null };
  return isFirst ? { existing: null, replaced: owner } : ErrorCode.FENCED_INSTANCE_ID;
}

function isClassic(member: ConsumerMember): member is ClassicProtocolMember {
  return member.classic !== null;
}

function syncError({ assignmentEpoch }: ConsumerGroup, member: ClassicProtocolMember, request: SyncRequest): number {
  const { protocolType, protocolName } = request;
  const isOtherType = protocolType !== null && protocolType !== CONSUMER_PROTOCOL;
  if (isOtherType || (protocolName !== null && protocolName !== member.classic.protocols[0].name)) {
    return ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
  }
  const isBehind = member.epoch < assignmentEpoch && member.state !== MemberState.unrevoked;
  return isBehind ? ErrorCode.REBALANCE_IN_PROGRESS : 0;
}

/** Returns whether at least one of the protocols is supported by all other classic members. */
function hasCommonProtocol(group: ConsumerGroup, memberId: string, protocols: readonly { name: string }[]): boolean {
  const common = new Set(protocols.map(({ name }) => name));
  for (const member of group.members.values()) {
    if (member.memberId === memberId || !isClassic(member)) continue;
    for (const name of common) if (!member.classic.protocols.some((own) => own.name === name)) common.delete(name);
  }
  return common.size > 0;
}

/** Returns whether all partitions that the member is waiting for are free. */
function isTargetFree(group: ConsumerGroup, { memberId, assigned }: ConsumerMember): boolean {
  for (const [topicId, indexes] of group.targetOf(memberId)) {
    for (const index of indexes.keys()) {
      if (!hasPartition(assigned, topicId, index) && group.ownerOf(topicId, index) !== null) return false;
    }
  }
  return true;
}

/** Unlike a classic group, a consumer group does not repeat the id of a member that it rejects. */
function reject(reply: Reply<JoinResponse>, errorCode: number, memberId = ""): CoordinatorResult {
  reply(joinErrorResponse(memberId, errorCode));
  return EMPTY_RESULT;
}

const NO_OP = () => {};
