import type { Uuid } from "../../base/uuid.ts";
import type { ShardContext } from "../../coordinator/shard.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { ClassicGroup } from "../classic/group.ts";
import type { Group } from "../group.ts";
import type { GroupConfigs } from "../group-configs.ts";
import type { ConsumerHeartbeatRequest, ConsumerHeartbeatResponse, GroupClient } from "../group-request.ts";
import type { GroupSettings } from "../group-settings.ts";
import { haveSamePartitions, listPartitions, type Partitions, toPartitions } from "../modern/partitions.ts";
import { Rejection } from "../modern/rejection.ts";
import { topicSet } from "../modern/topic-lists.ts";
import { type ConvertedGroup, toConsumerGroup } from "./conversion.ts";
import { ConsumerGroup } from "./group.ts";
import { identifySender, type Sender } from "./identity.ts";
import { type ConsumerMember, LEFT_STATIC_EPOCH, newMember } from "./member.ts";
import { GroupPlan } from "./plan.ts";
import { reconcile } from "./reconciliation.ts";
import { groupEpochRecord } from "./records.ts";
import { regexRejection } from "./regexes.ts";

/**
 * The result of a heartbeat: the changes to the group, and the response to send once they are
 * committed.
 */
export interface HeartbeatResult {
  readonly plan: GroupPlan;
  readonly response: ConsumerHeartbeatResponse;
}

/**
 * Handles heartbeats from members that join or stay in the group (Kafka:
 * GroupMetadataManager.consumerGroupHeartbeat). A heartbeat updates the member, increases the group
 * epoch if the assignment must change, computes a new target assignment, and moves the member one
 * step towards its target assignment. Other members advance only when they send their own
 * heartbeats.
 */
export class ConsumerHeartbeats {
  private readonly context: ShardContext;
  private readonly settings: GroupSettings;
  private readonly configs: GroupConfigs;

  constructor(context: ShardContext, settings: GroupSettings, configs: GroupConfigs) {
    this.context = context;
    this.settings = settings;
    this.configs = configs;
  }

  heartbeat(
    existing: Group | undefined,
    client: GroupClient,
    request: ConsumerHeartbeatRequest,
  ): HeartbeatResult | Rejection {
    const converted = this.groupFor(existing, request);
    if (converted instanceof Rejection) return converted;
    const { group } = converted;
    const owned = request.topicPartitions && toPartitions(request.topicPartitions);
    const sender = this.rejectionIfFull(group, request) ?? identifySender(group, request, owned);
    if (sender instanceof Rejection) return sender;
    const { subscribedTopicRegex: regex } = request;
    const isNewRegex = regex !== null && regex !== "" && !group.regexes.has(regex);
    const rejection = isNewRegex ? regexRejection(regex, this.context.ports.patterns) : null;
    if (rejection !== null) return rejection;

    const plan = new GroupPlan(group);
    plan.records.push(...converted.records);
    const before = memberBeforeHeartbeat(sender, request.memberId);
    const member = this.step(plan, sender, updatedMember(before, client, request), owned);
    if (group !== existing && plan.reason === null) {
      plan.records.push(groupEpochRecord(group.groupId, plan.epoch, group.metadataHash));
    }
    const config = this.configs.consumerConfig(group.groupId, this.context.image);
    const includesAssignment =
      request.memberEpoch === 0 || isFullHeartbeat(request) || !haveSamePartitions(before.assigned, member.assigned);
    const response = {
      memberId: member.memberId,
      memberEpoch: member.epoch,
      heartbeatIntervalMs: config.heartbeatIntervalMs,
      assignment: includesAssignment ? { topicPartitions: listPartitions(member.assigned) } : null,
    };
    return { plan, response };
  }

  /**
   * Performs all steps of a heartbeat for a member whose data may have changed. Returns the member
   * with its new assignment. `owned` contains the partitions that the member reported (see
   * `reconcile`).
   */
  step(plan: GroupPlan, sender: Sender, updated: ConsumerMember, owned: Partitions | null): ConsumerMember {
    const { existing, replaced } = sender;
    if (replaced !== null) plan.removeMembers([replaced]);
    if (updated !== existing) plan.setMember(updated);
    if (existing !== null && updated.regex !== existing.regex) plan.dropRegexes([existing.regex]);
    if (replaced !== null) plan.inheritTarget(replaced, updated.memberId);
    this.advanceEpochIfNeeded(plan, sender, updated);
    const { assignmentIntervalMs } = this.configs.consumerConfig(plan.group.groupId, this.context.image);
    this.assignIfDue(plan, assignmentIntervalMs);
    const member = this.reconcileMember(plan, sender, updated, owned);
    if (member !== updated || existing === null) plan.setAssignment(member);
    return member;
  }

  /**
   * Returns the group to which a heartbeat belongs. If a member joins a classic group, converts the
   * group to a consumer group and keeps its offsets.
   */
  private groupFor(
    existing: Group | undefined,
    { groupId, memberEpoch }: ConsumerHeartbeatRequest,
  ): ConvertedGroup | Rejection {
    if (existing instanceof ConsumerGroup) return { group: existing, records: [] };
    if (memberEpoch === 0 && existing instanceof ClassicGroup && !existing.isEmpty) {
      return toConsumerGroup(existing, this.settings, this.context.image.topics);
    }
    if (memberEpoch !== 0 || (existing !== undefined && !(existing instanceof ClassicGroup))) {
      const reason =
        existing === undefined ? `Consumer group ${groupId} not found.` : `Group ${groupId} is not a consumer group.`;
      return new Rejection(ErrorCode.GROUP_ID_NOT_FOUND, reason);
    }
    return { group: new ConsumerGroup(groupId), records: existing?.tombstones() ?? [] };
  }

  /**
   * Returns an error if the group is full. A returning static member is accepted, because its place
   * is still reserved.
   */
  private rejectionIfFull(group: ConsumerGroup, { memberId, instanceId }: ConsumerHeartbeatRequest): Rejection | null {
    const { consumerMaxSize } = this.settings;
    if (group.members.size < consumerMaxSize || group.members.has(memberId)) return null;
    if (instanceId !== null && group.staticMembers.has(instanceId)) return null;
    return new Rejection(
      ErrorCode.GROUP_MAX_SIZE_REACHED,
      `The consumer group has reached its maximum capacity of ${consumerMaxSize} members.`,
    );
  }

  /**
   * Increases the group epoch if a change to the member or to the topics requires a new target
   * assignment.
   */
  private advanceEpochIfNeeded(plan: GroupPlan, { existing, replaced }: Sender, updated: ConsumerMember): void {
    const { group } = plan;
    const { topics } = this.context.image;
    const before = existing ?? replaced;
    const hasOtherTopics = !isSameList(before === null ? [] : group.topicsOf(before), group.topicsOf(updated));
    const hasReturned = before?.epoch === LEFT_STATIC_EPOCH;
    if (hasOtherTopics || (hasReturned && before.assignor !== updated.assignor)) {
      const change =
        before === null ? "joined" : hasOtherTopics ? "changed its topics" : "prefers a different assignor";
      plan.advanceEpoch(`${updated.memberId} ${change}`, plan.hashOf(topics));
      return;
    }
    if (!group.isMetadataStale) return;
    const hash = plan.hashOf(topics);
    if (hash !== group.metadataHash) plan.advanceEpoch("the partitions of its topics changed", hash);
    else group.isMetadataStale = false;
  }

  /**
   * Computes a new target assignment if the minimum interval since the previous assignment has
   * passed.
   */
  private assignIfDue(plan: GroupPlan, intervalMs: number): void {
    if (plan.assignmentEpoch >= plan.epoch) return;
    const nowMs = this.context.ports.clock.wallMs();
    const sinceMs = nowMs - plan.group.assignmentTimestampMs;
    // `sinceMs` can be negative, because the previous coordinator's clock may have been ahead.
    if (sinceMs >= 0 && sinceMs < intervalMs && !plan.group.isEmpty) return;
    plan.assign(this.settings.consumerAssignors[0], this.context.image.topics, nowMs);
  }

  private reconcileMember(
    plan: GroupPlan,
    { replaced }: Sender,
    member: ConsumerMember,
    owned: Partitions | null,
  ): ConsumerMember {
    const { group, assignmentEpoch } = plan;
    const { byId } = this.context.image.topics;
    const topics = topicSet(group.topicsOf(member));
    const isSubscribed = (topicId: Uuid) => topics.has(byId.get(topicId)?.name ?? "");
    const isFree = (topicId: Uuid, index: number) => {
      const owner = group.ownerOf(topicId, index);
      return owner === null || owner === member.memberId || owner === replaced?.memberId;
    };
    const target = plan.targetOf(member.memberId);
    const current = reconcile(member, { assignmentEpoch, target, isSubscribed, isFree }, owned);
    return current === member ? member : { ...member, ...current };
  }
}

/**
 * Returns the member's state before the heartbeat. A new member has default values, or the values
 * of the static member that it replaces.
 */
export function memberBeforeHeartbeat({ existing, replaced }: Sender, memberId: string): ConsumerMember {
  return existing ?? { ...(replaced ?? newMember(memberId)), memberId };
}

/**
 * Returns the member's state after applying the request. Null fields in a request mean that nothing
 * has changed.
 */
function updatedMember(
  before: ConsumerMember,
  { clientId, clientHost }: GroupClient,
  request: ConsumerHeartbeatRequest,
): ConsumerMember {
  const { subscribedTopicNames } = request;
  const topics = subscribedTopicNames === null ? before.topics : [...new Set(subscribedTopicNames)].sort();
  const updated = {
    ...before,
    instanceId: request.instanceId ?? before.instanceId,
    rackId: request.rackId ?? before.rackId,
    clientId,
    clientHost,
    topics: isSameList(topics, before.topics) ? before.topics : topics,
    regex: request.subscribedTopicRegex ?? before.regex,
    rebalanceTimeoutMs: request.rebalanceTimeoutMs === -1 ? before.rebalanceTimeoutMs : request.rebalanceTimeoutMs,
    assignor: request.serverAssignor ?? before.assignor,
    classic: null,
  };
  const names = Object.keys(updated) as (keyof ConsumerMember)[];
  return names.some((name) => updated[name] !== before[name]) ? updated : before;
}

/**
 * Returns whether the heartbeat contains all fields. A client sends such a heartbeat after missing
 * a response, so the next response must include the assignment even if it has not changed.
 */
function isFullHeartbeat({
  rebalanceTimeoutMs,
  subscribedTopicNames,
  subscribedTopicRegex,
  topicPartitions,
}: ConsumerHeartbeatRequest): boolean {
  const hasSubscription = subscribedTopicNames !== null || subscribedTopicRegex !== null;
  return rebalanceTimeoutMs !== -1 && hasSubscription && topicPartitions !== null;
}

export function isSameList(a: readonly string[], b: readonly string[]): boolean {
  return a === b || (a.length === b.length && a.every((text, i) => text === b[i]));
}
