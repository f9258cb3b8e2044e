import { EMPTY_BYTES } from "../../base/bytes.ts";
import type { EventFeed } from "../../base/events.ts";
import { type CoordinatorResult, EMPTY_RESULT } from "../../coordinator/coordinator-result.ts";
import type { ShardContext } from "../../coordinator/shard.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { Group } from "../group.ts";
import type { GroupHost } from "../group-manager.ts";
import { groupRecord } from "../group-records.ts";
import type { JoinResponse, SyncResponse } from "../group-request.ts";
import type { GroupSettings } from "../group-settings.ts";
import type { MemberTimeouts } from "../member-timeouts.ts";
import { ClassicGroup } from "./group.ts";
import type { ClassicMember } from "./member.ts";

/**
 * The two phases of a rebalance of a classic group (Kafka: GroupMetadataManager).
 *
 * 1. PreparingRebalance lasts until every member has rejoined or the rebalance timeout expires. A
 * group that was empty waits for more members: for `group.initial.rebalance.delay.ms`, and again if
 * others have joined during that time, up to the rebalance timeout. Dynamic members that did not
 * rejoin are removed.
 * 2. CompletingRebalance lasts until the leader's SyncGroup. Members that send no SyncGroup within
 * the rebalance timeout are removed, which starts another rebalance.
 *
 * This progress exists only in memory. A new coordinator continues with the last generation that
 * got its assignment.
 */
export class ClassicRebalance {
  private readonly context: ShardContext;
  private readonly settings: GroupSettings;
  private readonly groups: ReadonlyMap<string, Group>;
  private readonly events: EventFeed;
  private readonly memberTimeouts: MemberTimeouts;

  constructor({ context, settings, groups, events, memberTimeouts }: GroupHost) {
    this.memberTimeouts = memberTimeouts;
    this.context = context;
    this.settings = settings;
    this.groups = groups;
    this.events = events;
  }

  /** Publishes the group's state and the cause of the change to the event feed. */
  publishState(group: ClassicGroup, cause: string): void {
    if (!this.events.active) return;
    const { groupId, state, generationId: generation, members } = group;
    this.events.emit({ kind: "group", cause, detail: { group: groupId, state, generation, members: members.size } });
  }

  get nowMs(): number {
    return this.context.ports.clock.wallMs();
  }

  /**
   * Called when a member has joined, left or changed. Starts a rebalance, or completes the current
   * one if all members have joined.
   */
  rebalanceOrCompleteJoin(group: ClassicGroup, reason: string): CoordinatorResult {
    return group.canRebalance ? this.prepareRebalance(group, reason) : this.completeIfAllJoined(group);
  }

  prepareRebalance(group: ClassicGroup, reason: string): CoordinatorResult {
    // Members that are waiting for an assignment must rejoin instead.
    if (group.state === "CompletingRebalance") this.dropAssignments(group, ErrorCode.REBALANCE_IN_PROGRESS);
    group.pendingSyncs.clear();
    this.context.timers.cancel(syncKey(group.groupId));
    const isInitial = group.state === "Empty";
    group.transitionTo("PreparingRebalance", this.nowMs);
    this.context.ports.logger.info("A group is rebalancing.", {
      group: group.groupId,
      generation: group.generationId,
      reason,
    });
    this.publishState(group, reason);
    if (isInitial) {
      const delayMs = this.settings.initialRebalanceDelayMs;
      const remainingMs = Math.max(group.rebalanceTimeoutMs - delayMs, 0);
      this.scheduleInitialDelay(group.groupId, delayMs, remainingMs);
      return EMPTY_RESULT;
    }
    if (group.hasAllJoined) return this.completeJoin(group);
    this.scheduleJoinTimeout(group);
    return EMPTY_RESULT;
  }

  /** Ends the join phase if all members have joined, except during the initial rebalance delay. */
  completeIfAllJoined(group: ClassicGroup): CoordinatorResult {
    const isDue = group.state === "PreparingRebalance" && group.previousState !== "Empty" && group.hasAllJoined;
    return isDue ? this.completeJoin(group) : EMPTY_RESULT;
  }

  /**
   * Ends the join phase. Removes dynamic members that have not rejoined, and starts a new
   * generation with the remaining members.
   */
  completeJoin(group: ClassicGroup): CoordinatorResult {
    const { timers } = this.context;
    timers.cancel(joinKey(group.groupId));
    for (const member of [...group.members.values()]) {
      if (member.awaitingJoin !== null || member.isStatic) continue;
      this.memberTimeouts.onRemoval(group.groupId);
      group.remove(member.memberId);
      timers.cancel(heartbeatKey(group.groupId, member.memberId));
    }
    if (group.state === "Dead") return EMPTY_RESULT;
    if (!group.electJoinedLeader() && group.members.size > 0) {
      // Only static members remain, and none of them has rejoined. Wait until they return or their
      // sessions expire.
      this.scheduleJoinTimeout(group);
      return EMPTY_RESULT;
    }
    group.beginGeneration(this.nowMs);
    if (group.state === "Empty") {
      this.publishState(group, "its last member left");
      return { records: [groupRecord(group, NO_ASSIGNMENTS)], shouldReplay: false, isAtomic: true, completion: null };
    }
    for (const member of group.members.values()) {
      group.respondToJoin(member, joinResponseFor(group, member.memberId));
      this.restartSessionTimeout(group, member);
      member.isNew = false;
      group.pendingSyncs.add(member.memberId);
    }
    this.publishState(group, "its members have joined a new generation");
    timers.schedule(syncKey(group.groupId), group.rebalanceTimeoutMs, () =>
      this.onSyncTimeout(group.groupId, group.generationId),
    );
    return EMPTY_RESULT;
  }

  restartSessionTimeout(group: ClassicGroup, member: ClassicMember, withinMs = member.sessionTimeoutMs): void {
    this.scheduleSessionTimeout(group.groupId, member.memberId, withinMs);
  }

  /**
   * Schedules a member's session to expire after `withinMs`. `memberId` may also be an id that was
   * assigned but has not been used to join yet.
   */
  scheduleSessionTimeout(groupId: string, memberId: string, withinMs: number): void {
    this.context.timers.schedule(heartbeatKey(groupId, memberId), withinMs, () =>
      this.onSessionExpired(groupId, memberId),
    );
  }

  cancelSessionTimeout(groupId: string, memberId: string): void {
    this.context.timers.cancel(heartbeatKey(groupId, memberId));
  }

  /** Records that a member has sent SyncGroup. */
  recordSync(group: ClassicGroup, memberId: string): void {
    group.pendingSyncs.delete(memberId);
    if (group.pendingSyncs.size === 0) this.context.timers.cancel(syncKey(group.groupId));
  }

  /** Sends each member its assignment. Called when the leader's assignment is committed. */
  assign(group: ClassicGroup, assignments: ReadonlyMap<string, Uint8Array>): void {
    for (const member of group.members.values()) {
      member.assignment = assignments.get(member.memberId) ?? EMPTY_BYTES;
    }
    this.respondToSyncs(group, (member) => ({
      protocolType: group.protocolType,
      protocolName: group.protocolName,
      assignment: member.assignment,
    }));
    group.transitionTo("Stable", this.nowMs);
    this.publishState(group, "the leader's assignment is committed");
  }

  dropAssignments(group: ClassicGroup, errorCode: number): void {
    for (const member of group.members.values()) member.assignment = EMPTY_BYTES;
    this.respondToSyncs(group, () => ({ errorCode, assignment: EMPTY_BYTES }));
  }

  cancelTimers(groupId: string): void {
    this.context.timers.cancel(joinKey(groupId));
    this.context.timers.cancel(syncKey(groupId));
  }

  /**
   * Returns the classic group with this id, or undefined if the group was deleted or became a
   * consumer group.
   */
  private findClassicGroup(groupId: string): ClassicGroup | undefined {
    const group = this.groups.get(groupId);
    return group instanceof ClassicGroup ? group : undefined;
  }

  private respondToSyncs(group: ClassicGroup, responseOf: (member: ClassicMember) => SyncResponse): void {
    for (const member of group.members.values()) {
      // The session timeout did not apply while the member waited, so restart the timeout.
      if (member.respondToSync(responseOf(member))) this.restartSessionTimeout(group, member);
    }
  }

  private scheduleJoinTimeout(group: ClassicGroup): void {
    const { groupId } = group;
    this.context.timers.schedule(joinKey(groupId), group.rebalanceTimeoutMs, () => this.onJoinTimeout(groupId));
  }

  private onJoinTimeout(groupId: string): CoordinatorResult {
    const group = this.findClassicGroup(groupId);
    return group === undefined || group.state !== "PreparingRebalance" ? EMPTY_RESULT : this.completeJoin(group);
  }

  private scheduleInitialDelay(groupId: string, delayMs: number, remainingMs: number): void {
    this.context.timers.schedule(joinKey(groupId), delayMs, () =>
      this.onInitialDelayElapsed(groupId, delayMs, remainingMs),
    );
  }

  private onInitialDelayElapsed(groupId: string, delayMs: number, remainingMs: number): CoordinatorResult {
    const group = this.findClassicGroup(groupId);
    if (group === undefined || group.state !== "PreparingRebalance") return EMPTY_RESULT;
    if (!group.newMemberAdded || remainingMs === 0) return this.completeJoin(group);
    group.newMemberAdded = false;
    const nextMs = Math.min(this.settings.initialRebalanceDelayMs, remainingMs);
    this.scheduleInitialDelay(groupId, nextMs, Math.max(remainingMs - delayMs, 0));
    return EMPTY_RESULT;
  }

  private onSyncTimeout(groupId: string, generationId: number): CoordinatorResult {
    const group = this.findClassicGroup(groupId);
    if (group === undefined || group.generationId !== generationId) return EMPTY_RESULT;
    if (group.state !== "CompletingRebalance" && group.state !== "Stable") return EMPTY_RESULT;
    if (group.pendingSyncs.size === 0) return EMPTY_RESULT;
    for (const memberId of [...group.pendingSyncs]) {
      this.memberTimeouts.onRemoval(groupId);
      group.remove(memberId);
      this.cancelSessionTimeout(groupId, memberId);
    }
    return this.prepareRebalance(group, "members sent no SyncGroup in time");
  }

  private onSessionExpired(groupId: string, memberId: string): CoordinatorResult {
    const group = this.findClassicGroup(groupId);
    if (group === undefined || group.state === "Dead") return EMPTY_RESULT;
    if (group.pendingJoins.has(memberId)) {
      group.remove(memberId);
      return this.completeIfNoMemberMissing(group);
    }
    const member = group.members.get(memberId);
    if (member === undefined || member.hasSatisfiedHeartbeat) return EMPTY_RESULT;
    this.memberTimeouts.report(groupId, memberId);
    return this.removeExpired(group, member);
  }

  private removeExpired(group: ClassicGroup, member: ClassicMember): CoordinatorResult {
    group.remove(member.memberId);
    if (group.state === "Stable" || group.state === "CompletingRebalance") {
      return this.rebalanceOrCompleteJoin(group, `the session of ${member.memberId} expired`);
    }
    return this.completeIfNoMemberMissing(group);
  }

  /** Ends the join phase if all members have joined, even during the initial rebalance delay. */
  private completeIfNoMemberMissing(group: ClassicGroup): CoordinatorResult {
    return group.state === "PreparingRebalance" && group.hasAllJoined ? this.completeJoin(group) : EMPTY_RESULT;
  }
}

/**
 * Returns the JoinGroup response for a member. The leader's response lists all members and their
 * metadata.
 */
export function joinResponseFor(group: ClassicGroup, memberId: string, skipAssignment = false): JoinResponse {
  return {
    generationId: group.generationId,
    protocolType: group.protocolType,
    protocolName: group.protocolName,
    leader: group.leaderId ?? "",
    skipAssignment,
    memberId,
    members: group.isLeader(memberId) ? membersForLeader(group) : [],
  };
}

export function joinErrorResponse(memberId: string, errorCode: number): JoinResponse {
  return { memberId, errorCode, protocolName: null };
}

function membersForLeader(group: ClassicGroup): NonNullable<JoinResponse["members"]> {
  return Array.from(group.members.values(), (member) => ({
    memberId: member.memberId,
    groupInstanceId: member.instanceId,
    metadata: member.metadata(group.protocolName) ?? EMPTY_BYTES,
  }));
}

const NO_ASSIGNMENTS: ReadonlyMap<string, Uint8Array> = new Map();

function heartbeatKey(groupId: string, memberId: string): string {
  return `heartbeat\0${groupId}\0${memberId}`;
}

function joinKey(groupId: string): string {
  return `join\0${groupId}`;
}

function syncKey(groupId: string): string {
  return `sync\0${groupId}`;
}
