import type { EventFeed } from "../../base/events.ts";
import { type CoordinatorResult, EMPTY_RESULT } from "../../coordinator/coordinator-result.ts";
import type { ShardContext } from "../../coordinator/shard.ts";
import type { MetadataDelta } from "../../metadata/delta.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { ClassicGroups } from "../classic/classic-groups.ts";
import { ClassicGroup } from "../classic/group.ts";
import { type LeaveResult, leaveReason } from "../classic/leave.ts";
import type { ClassicProtocol } from "../classic/protocol.ts";
import { type ClassicRebalance, joinErrorResponse } from "../classic/rebalance.ts";
import type { Group } from "../group.ts";
import type { GroupConfigs } from "../group-configs.ts";
import type { GroupHost, GroupManager } from "../group-manager.ts";
import { groupRecord } from "../group-records.ts";
import type {
  ConsumerHeartbeatRequest,
  ConsumerHeartbeatResponse,
  GroupClient,
  LeaveRequest,
} from "../group-request.ts";
import type { GroupSettings } from "../group-settings.ts";
import type { MemberTimeouts } from "../member-timeouts.ts";
import { topicChanges } from "../modern/metadata-hash.ts";
import { Rejection } from "../modern/rejection.ts";
import { ClassicMembers } from "./classic-members.ts";
import { toClassicGroup } from "./conversion.ts";
import { leaveGroup, planRemoval } from "./departures.ts";
import { ConsumerGroup } from "./group.ts";
import { ConsumerHeartbeats } from "./heartbeat.ts";
import { type ConsumerMember, MemberState } from "./member.ts";
import type { GroupPlan } from "./plan.ts";
import { type RegexHost, RegexResolver } from "./regexes.ts";
import { CONSUMER_RECORDS, type ConsumerGroupStore, replayConsumerRecord } from "./replay.ts";
import { ConsumerTimeouts } from "./timeouts.ts";

/**
 * Manages the consumer groups of a shard: their heartbeats, timeouts and records. `groups` also
 * contains groups of other types.
 */
export class ConsumerGroups implements GroupManager<ConsumerGroup>, ConsumerGroupStore, RegexHost {
  readonly type = "consumer";
  readonly recordTypes = CONSUMER_RECORDS;
  readonly classicProtocol: ClassicProtocol<ConsumerGroup> = {
    join: (group, client, request, reply) => this.classic.join(group, client, request, reply),
    sync: (group, request, reply) => this.classic.sync(group, request, reply),
    heartbeat: (group, request) => this.classic.heartbeat(group, request),
    leave: (group, request, results) => this.leave(group, request, results),
  };
  private readonly context: ShardContext;
  private readonly configs: GroupConfigs;
  private readonly groups: Map<string, Group>;
  private readonly events: EventFeed;
  private readonly heartbeats: ConsumerHeartbeats;
  private readonly timeouts: ConsumerTimeouts;
  private readonly regexes: RegexResolver;
  /** Handler for requests from members that use the classic protocol. */
  private readonly classic: ClassicMembers;
  private readonly settings: GroupSettings;
  private readonly rebalance: ClassicRebalance;
  private readonly memberTimeouts: MemberTimeouts;
  private isLoaded = false;

  constructor(host: GroupHost) {
    const { context, settings, configs, groups, events } = host;
    this.settings = settings;
    this.rebalance = host.manager(ClassicGroups).rebalance;
    this.context = context;
    this.configs = configs;
    this.groups = groups;
    this.events = events;
    this.memberTimeouts = host.memberTimeouts;
    this.heartbeats = new ConsumerHeartbeats(context, settings, configs);
    this.timeouts = new ConsumerTimeouts(context, (...expired) => this.removeExpired(...expired));
    this.regexes = new RegexResolver(context, settings.regexRefreshMs, this);
    this.classic = new ClassicMembers(context, settings, this.heartbeats, this.timeouts, (plan, joined) =>
      this.finish(plan, joined),
    );
  }

  /**
   * Handles ConsumerGroupHeartbeat and passes the response to `setResponse`. The response must not
   * be sent until the returned result is committed.
   */
  heartbeat(
    client: GroupClient,
    request: ConsumerHeartbeatRequest,
    setResponse: (response: ConsumerHeartbeatResponse) => void,
  ): CoordinatorResult {
    const { groupId, memberId, memberEpoch } = request;
    const existing = this.groups.get(groupId);
    const result =
      memberEpoch < 0
        ? leaveGroup(existing, request, this.context.image.topics, this.nowMs)
        : this.heartbeats.heartbeat(existing, client, request);
    if (result instanceof Rejection) {
      const { errorCode, errorMessage } = result;
      setResponse({ errorCode, errorMessage });
      return EMPTY_RESULT;
    }
    const { response, plan } = result;
    setResponse(response);
    if (memberEpoch < 0) return this.finish(plan, null);
    if (existing instanceof ClassicGroup) this.forceRejoin(existing);
    if (plan.group.members.get(memberId)?.classic) this.timeouts.cancelClassicTimeouts(groupId, memberId);
    this.restartSessionTimeout(groupId, memberId);
    this.regexes.resolveIfDue(groupId, plan.members.get(memberId)?.regex ?? "", client.mayDescribe);
    return this.resultOf(plan);
  }

  /**
   * Handles LeaveGroup. Administrators can use it to remove members that use the consumer protocol.
   */
  private leave(group: ConsumerGroup, request: LeaveRequest, results: LeaveResult[]): CoordinatorResult {
    const removed = new Set<ConsumerMember>();
    for (const { memberId, groupInstanceId } of request.members) {
      const owner = groupInstanceId === null ? memberId : group.staticMembers.get(groupInstanceId);
      const member = group.members.get(owner ?? "");
      const isFenced = member !== undefined && memberId !== "" && owner !== memberId;
      const error = member === undefined ? ErrorCode.UNKNOWN_MEMBER_ID : isFenced ? ErrorCode.FENCED_INSTANCE_ID : 0;
      if (member !== undefined && error === 0) removed.add(member);
      results.push({ memberId, groupInstanceId, errorCode: error });
    }
    if (removed.size === 0) return EMPTY_RESULT;
    const reason = leaveReason(removed.size);
    return this.finish(planRemoval(group, [...removed], reason, this.context.image.topics, this.nowMs), null);
  }

  removeMembers(group: ConsumerGroup, reason: string): CoordinatorResult {
    const members = [...group.members.values()];
    return this.finish(planRemoval(group, members, reason, this.context.image.topics, this.nowMs), null);
  }

  replay(type: number, key: Uint8Array, value: Uint8Array | null): void {
    replayConsumerRecord(this, type, key, value);
  }

  /**
   * Restarts the session and revocation timeouts of all members, because the members' requests may
   * have failed while the shard was loading.
   */
  onLoaded(): void {
    this.isLoaded = true;
    for (const group of this.groups.values()) {
      if (!(group instanceof ConsumerGroup)) continue;
      group.rebuildIndexes();
      for (const [memberId, { classic }] of group.members) {
        this.restartSessionTimeout(group.groupId, memberId, classic?.sessionTimeoutMs);
        this.onAssignment(group, memberId);
      }
      this.publishState(group, null);
    }
  }

  /**
   * Marks the groups whose topics have changed, so that each group's next heartbeat checks whether
   * a new assignment is needed.
   */
  onMetadata(delta: MetadataDelta): void {
    const { changed, hasNewTopics } = topicChanges(delta);
    if (changed.size === 0) return;
    for (const group of this.groups.values()) {
      if (!(group instanceof ConsumerGroup)) continue;
      if (hasNewTopics) group.regexProgress = { ...group.regexProgress, hasNewTopics };
      if (group.isMetadataStale) continue;
      for (const topic of changed) if (group.isSubscribedTo(topic)) group.isMetadataStale = true;
    }
  }

  getOrCreateGroup(groupId: string, isTombstone: boolean): ConsumerGroup | null {
    const existing = this.groups.get(groupId);
    if (existing instanceof ConsumerGroup) return existing;
    if (isTombstone) return null;
    // If the group's offsets were replayed first, the replay created a simple classic group, which
    // is replaced here.
    const group = new ConsumerGroup(groupId);
    this.groups.set(groupId, group);
    return group;
  }

  deleteConsumerGroup(groupId: string): void {
    if (this.groups.get(groupId) instanceof ConsumerGroup) this.groups.delete(groupId);
  }

  onAssignment(group: ConsumerGroup, memberId: string): void {
    const member = group.members.get(memberId);
    if (!this.isLoaded || member === undefined) return;
    if (member.state === MemberState.unrevoked) this.timeouts.startRevocationTimeout(group.groupId, member);
    else this.timeouts.cancelRevocationTimeout(group.groupId, memberId);
  }

  onMemberRemoved(groupId: string, memberId: string): void {
    this.timeouts.cancelAll(groupId, memberId);
  }

  groupNamed(groupId: string): ConsumerGroup | undefined {
    const group = this.groups.get(groupId);
    return group instanceof ConsumerGroup ? group : undefined;
  }

  private get nowMs(): number {
    return this.context.ports.clock.wallMs();
  }

  private restartSessionTimeout(groupId: string, memberId: string, classicTimeoutMs?: number): void {
    const timeoutMs = classicTimeoutMs ?? this.configs.consumerConfig(groupId, this.context.image).sessionTimeoutMs;
    this.timeouts.restartSessionTimeout(groupId, memberId, timeoutMs);
  }

  /**
   * Makes the waiting members of a classic group rejoin, because the group has become a consumer
   * group.
   */
  private forceRejoin(group: ClassicGroup): void {
    for (const member of group.members.values()) {
      const { memberId, sessionTimeoutMs } = member;
      group.respondToJoin(member, joinErrorResponse(memberId, ErrorCode.REBALANCE_IN_PROGRESS));
      member.respondToSync({ errorCode: ErrorCode.REBALANCE_IN_PROGRESS });
      this.restartSessionTimeout(group.groupId, memberId, sessionTimeoutMs);
    }
  }

  /**
   * Converts a plan to a `CoordinatorResult`. If the plan leaves only classic-protocol members,
   * downgrades the group to a classic group, unless the group's size or the migration policy
   * prevents that. `joined` is the member that is joining with the classic protocol, or null if
   * members are leaving.
   */
  private finish(plan: GroupPlan, joined: ConsumerMember | null): CoordinatorResult {
    const { migrationPolicy, maxSize } = this.settings;
    const members = [...plan.members.values()];
    const isAllowed = migrationPolicy === "downgrade" || migrationPolicy === "bidirectional";
    const isClassic = members.length > 0 && members.every(({ classic }) => classic !== null);
    return isAllowed && isClassic && members.length <= maxSize ? this.toClassic(plan, joined) : this.resultOf(plan);
  }

  private toClassic(plan: GroupPlan, joined: ConsumerMember | null): CoordinatorResult {
    const { group, reason, epoch, assignmentEpoch } = plan;
    const { groupId } = group;
    const generation = joined === null ? group.epoch : epoch;
    const classic = toClassicGroup(plan, generation, this.context.image.topics, this.nowMs);
    const assignments = new Map(Array.from(classic.members, ([memberId, { assignment }]) => [memberId, assignment]));
    const records = [...group.tombstones(), groupRecord(classic, assignments)];
    // The new group must exist immediately, because its members may rejoin before the records are
    // committed.
    this.groups.set(groupId, classic);
    for (const memberId of group.members.keys()) this.timeouts.cancelAll(groupId, memberId);
    for (const member of classic.members.values()) this.rebalance.restartSessionTimeout(classic, member);
    if (joined === null || assignmentEpoch < epoch)
      this.rebalance.prepareRebalance(classic, reason ?? "its members changed");
    const onFailed = (_error: number, isLogged: boolean) => {
      if (isLogged || this.groups.get(groupId) !== classic) return;
      this.rebalance.cancelTimers(groupId);
      this.groups.set(groupId, group);
      for (const member of group.members.values()) {
        this.restartSessionTimeout(groupId, member.memberId, member.classic?.sessionTimeoutMs);
      }
    };
    return { records, shouldReplay: false, isAtomic: true, completion: { onCommitted: () => {}, onFailed } };
  }

  private removeExpired(groupId: string, memberId: string, reason: string): CoordinatorResult {
    const group = this.groupNamed(groupId);
    const member = group?.members.get(memberId);
    if (group === undefined || member === undefined) {
      this.timeouts.cancelAll(groupId, memberId);
      return EMPTY_RESULT;
    }
    this.memberTimeouts.report(groupId, memberId, reason);
    return this.finish(planRemoval(group, [member], reason, this.context.image.topics, this.nowMs), null);
  }

  resultOf({ group: { groupId }, records, reason, epoch }: GroupPlan): CoordinatorResult {
    if (records.length === 0) return EMPTY_RESULT;
    const onCommitted = () => {
      const group = this.groupNamed(groupId);
      if (group !== undefined) this.publishState(group, reason);
    };
    if (reason !== null) this.context.ports.logger.info("A group is rebalancing.", { group: groupId, epoch, reason });
    return { records, shouldReplay: true, isAtomic: true, completion: { onCommitted, onFailed: () => {} } };
  }

  /**
   * Publishes the group's state to the event feed if the state has changed or a rebalance begins.
   * The state alone does not show that a rebalance is starting, so such an event includes a
   * `rebalance` detail.
   */
  private publishState(group: ConsumerGroup, reason: string | null): void {
    if (!this.events.active) return;
    const { groupId, state, epoch: generation, members } = group;
    if (reason === null && state === group.publishedState) return;
    group.publishedState = state;
    const cause = reason ?? "its members' partitions have changed";
    const detail = { group: groupId, state, generation, members: members.size };
    this.events.emit({ kind: "group", cause, detail: reason === null ? detail : { ...detail, rebalance: true } });
  }
}
