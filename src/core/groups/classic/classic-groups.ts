import { type CoordinatorResult, EMPTY_RESULT } from "../../coordinator/coordinator-result.ts";
import { decodeRecordKey, decodeRecordValue } from "../../protocol/coordinator-record.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { GroupRecords } from "../../protocol/group-records.ts";
import type { Group } from "../group.ts";
import type { GroupHost, GroupManager } from "../group-manager.ts";
import { newGroupRecord, restoreGroup } from "../group-records.ts";
import type { GroupClient, JoinRequest, JoinResponse, Reply } from "../group-request.ts";
import { ClassicGroup } from "./group.ts";
import { ClassicJoin } from "./join.ts";
import { classicHeartbeat, classicLeave, removeClassicMembers } from "./leave.ts";
import type { ClassicProtocol } from "./protocol.ts";
import { ClassicRebalance, joinErrorResponse } from "./rebalance.ts";
import { ClassicSync } from "./sync.ts";

/** Manages the classic groups of a shard. */
export class ClassicGroups implements GroupManager<ClassicGroup> {
  readonly type = "classic";
  readonly recordTypes: GroupManager["recordTypes"] = [GroupRecords.GroupMetadata];
  readonly classicProtocol: ClassicProtocol<ClassicGroup> = {
    join: (group, client, request, reply) => this.joins.join(group, client, request, reply),
    sync: (group, request, reply) => this.syncs.sync(group, request, reply),
    heartbeat: (group, request) => classicHeartbeat(group, request, this.rebalance),
    leave: (group, request, results) => classicLeave(group, request, this.rebalance, results),
  };
  readonly rebalance: ClassicRebalance;
  private readonly host: GroupHost;
  private readonly groups: Map<string, Group>;
  private readonly joins: ClassicJoin;
  private readonly syncs: ClassicSync;

  constructor(host: GroupHost) {
    const { context, settings, groups } = host;
    this.host = host;
    this.groups = groups;
    this.rebalance = new ClassicRebalance(host);
    this.joins = new ClassicJoin(context, settings, this.rebalance);
    this.syncs = new ClassicSync(context, this.rebalance);
  }

  replay(_type: number, key: Uint8Array, value: Uint8Array | null): void {
    const { group } = decodeRecordKey(GroupRecords.GroupMetadata, key);
    // The tombstone may have been written when the group changed from classic to another type,
    // so remove only a classic group.
    if (value !== null || this.groups.get(group) instanceof ClassicGroup) this.groups.delete(group);
    if (value !== null)
      this.groups.set(group, restoreGroup(group, decodeRecordValue(GroupRecords.GroupMetadata, value).value));
  }

  onLoaded(): void {
    const { context, settings } = this.host;
    for (const group of this.classicGroups()) {
      this.rebalance.publishState(group, "this broker is the new coordinator");
      for (const member of group.members.values()) this.rebalance.restartSessionTimeout(group, member);
      if (group.members.size > settings.maxSize) {
        context.commit(this.rebalance.prepareRebalance(group, "the group has more members than group.max.size"));
      }
    }
  }

  onUnloaded(): void {
    for (const group of this.classicGroups()) {
      group.transitionTo("Dead", group.stateTimestampMs);
      for (const member of group.members.values()) {
        group.respondToJoin(member, joinErrorResponse(member.memberId, ErrorCode.NOT_COORDINATOR));
        member.respondToSync({ errorCode: ErrorCode.NOT_COORDINATOR });
      }
    }
  }

  onCommit(group: ClassicGroup, memberId: string): void {
    const member = group.members.get(memberId);
    // A commit proves that the member is alive.
    if (member !== undefined && (group.state === "Stable" || group.state === "PreparingRebalance")) {
      this.rebalance.restartSessionTimeout(group, member);
    }
  }

  removeMembers(group: ClassicGroup, reason: string): CoordinatorResult {
    const sessionMs = [...group.members.values()].reduce((ms, member) => Math.max(ms, member.sessionTimeoutMs), 0);
    group.hasUnawareMembers = true;
    this.host.context.timers.schedule(`unaware ${group.groupId}`, sessionMs, () => {
      group.hasUnawareMembers = false;
      return EMPTY_RESULT;
    });
    return removeClassicMembers(group, reason, this.rebalance);
  }

  onDelete(groupId: string): void {
    this.rebalance.cancelTimers(groupId);
  }

  /** Handles JoinGroup for a group that is missing or replaceable. */
  join(
    existing: Group | undefined,
    client: GroupClient,
    request: JoinRequest,
    reply: Reply<JoinResponse>,
  ): CoordinatorResult {
    if (existing instanceof ClassicGroup) return this.joins.join(existing, client, request, reply);
    if (request.memberId !== "") {
      reply(joinErrorResponse(request.memberId, ErrorCode.UNKNOWN_MEMBER_ID));
      return EMPTY_RESULT;
    }
    // An empty group of another type becomes a classic group. Its offsets are kept.
    const tombstones = existing?.tombstones() ?? [];
    const group = this.createGroup(request.groupId);
    const result = this.joins.join(group, client, request, reply);
    if (result !== EMPTY_RESULT) return result;
    // Write the new group to the log even if the member has not completed its join.
    const completion = {
      onCommitted: () => {},
      onFailed: (errorCode: number, isLogged: boolean) => {
        reply(joinErrorResponse("", errorCode));
        if (group.generationId > 0 || this.groups.get(request.groupId) !== group) return;
        this.discardGroup(group);
        if (isLogged) this.createGroup(request.groupId);
        else if (existing !== undefined) this.groups.set(request.groupId, existing);
      },
    };
    return { records: [...tombstones, newGroupRecord(group)], shouldReplay: false, isAtomic: true, completion };
  }

  createGroup(groupId: string): ClassicGroup {
    const group = new ClassicGroup(groupId, "Empty", this.rebalance.nowMs);
    this.groups.set(groupId, group);
    return group;
  }

  private *classicGroups(): Generator<ClassicGroup, void> {
    for (const group of this.groups.values()) if (group instanceof ClassicGroup) yield group;
  }

  /**
   * Removes a group whose creation could not be written to the log. Its waiting members must
   * rejoin.
   */
  private discardGroup(group: ClassicGroup): void {
    for (const memberId of [...group.members.keys()]) {
      this.rebalance.cancelSessionTimeout(group.groupId, memberId);
      group.remove(memberId);
    }
    this.rebalance.cancelTimers(group.groupId);
    this.groups.delete(group.groupId);
  }
}
