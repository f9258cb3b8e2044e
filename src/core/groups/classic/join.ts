import { type CoordinatorResult, EMPTY_RESULT } from "../../coordinator/coordinator-result.ts";
import type { ShardContext } from "../../coordinator/shard.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { groupRecord } from "../group-records.ts";
import type { GroupClient, JoinRequest, JoinResponse, Reply } from "../group-request.ts";
import { type GroupSettings, NEW_MEMBER_JOIN_TIMEOUT_MS } from "../group-settings.ts";
import { newMemberId } from "../member-id.ts";
import type { ClassicGroup } from "./group.ts";
import { owesRebalance } from "./handover.ts";
import { ClassicMember, copyProtocols } from "./member.ts";
import { type ClassicRebalance, joinErrorResponse, joinResponseFor } from "./rebalance.ts";

/**
 * First version of JoinGroup that returns an id to a new member, which must then join again with
 * that id (KIP-394).
 */
const MEMBER_ID_REQUIRED_VERSION = 4;
/**
 * First version of JoinGroup in which the response can tell a leader to skip the assignment
 * (KIP-814).
 */
const SKIP_ASSIGNMENT_VERSION = 9;

/** Handles JoinGroup for classic groups (Kafka: GroupMetadataManager.classicGroupJoin). */
export class ClassicJoin {
  private readonly context: ShardContext;
  private readonly settings: GroupSettings;
  private readonly rebalance: ClassicRebalance;

  constructor(context: ShardContext, settings: GroupSettings, rebalance: ClassicRebalance) {
    this.context = context;
    this.settings = settings;
    this.rebalance = rebalance;
  }

  join(group: ClassicGroup, client: GroupClient, request: JoinRequest, reply: Reply<JoinResponse>): CoordinatorResult {
    const { memberId } = request;
    if (!this.hasRoom(group, memberId)) {
      group.remove(memberId);
      return reject(reply, "", ErrorCode.GROUP_MAX_SIZE_REACHED);
    }
    if (group.state === "Dead") return reject(reply, memberId, ErrorCode.COORDINATOR_NOT_AVAILABLE);
    if (!group.supports(request.protocolType, request.protocols)) {
      return reject(reply, memberId, ErrorCode.INCONSISTENT_GROUP_PROTOCOL);
    }
    return memberId === ""
      ? this.joinNewMember(group, client, request, reply)
      : this.joinExistingMember(group, client, request, reply);
  }

  private hasRoom(group: ClassicGroup, memberId: string): boolean {
    switch (group.state) {
      case "Empty":
      case "Dead":
        return true;
      case "PreparingRebalance":
        // Members that have rejoined keep their place. If the maximum size was lowered, the last
        // members to rejoin are therefore rejected.
        return (
          (group.members.get(memberId)?.awaitingJoin ?? null) !== null ||
          group.awaitingJoinCount < this.settings.maxSize
        );
      default:
        return group.members.has(memberId) || group.members.size < this.settings.maxSize;
    }
  }

  /** Handles a member that has no id yet. */
  private joinNewMember(
    group: ClassicGroup,
    client: GroupClient,
    request: JoinRequest,
    reply: Reply<JoinResponse>,
  ): CoordinatorResult {
    const { groupInstanceId } = request;
    const newId = newMemberId(groupInstanceId ?? client.clientId, this.context.ports.random);
    if (groupInstanceId !== null) {
      const currentId = group.staticMembers.get(groupInstanceId);
      return currentId === undefined
        ? this.addMember(group, client, request, newId, reply)
        : this.replaceStaticMember(group, client, request, groupInstanceId, currentId, newId, reply);
    }
    if (client.version < MEMBER_ID_REQUIRED_VERSION) return this.addMember(group, client, request, newId, reply);
    group.pendingJoins.add(newId);
    this.rebalance.scheduleSessionTimeout(group.groupId, newId, request.sessionTimeoutMs);
    return reject(reply, newId, ErrorCode.MEMBER_ID_REQUIRED);
  }

  private joinExistingMember(
    group: ClassicGroup,
    client: GroupClient,
    request: JoinRequest,
    reply: Reply<JoinResponse>,
  ): CoordinatorResult {
    const { memberId, groupInstanceId } = request;
    if (group.pendingJoins.has(memberId)) {
      // Static members are not assigned an id before they join, so this id belongs to another
      // member.
      if (groupInstanceId !== null) return reject(reply, memberId, ErrorCode.UNKNOWN_MEMBER_ID);
      return this.addMember(group, client, request, memberId, reply);
    }
    const error = group.memberError(memberId, groupInstanceId);
    if (error !== 0) return reject(reply, memberId, error);
    const member = group.members.get(memberId) as ClassicMember;
    switch (group.state) {
      case "PreparingRebalance":
        return this.updateMember(group, request, member, reply);
      case "CompletingRebalance":
        // If the member's protocols have not changed, it may simply have missed the response, so
        // resend the response.
        if (!member.matches(request.protocols)) return this.updateMember(group, request, member, reply);
        break;
      case "Stable":
        // A leader rejoins to start a new assignment, for example after a topic has changed. A
        // follower needs a new assignment only if its metadata has changed.
        if (group.isLeader(memberId) || !member.matches(request.protocols)) {
          return this.updateMember(group, request, member, reply);
        }
        break;
      default:
        return reject(reply, memberId, ErrorCode.UNKNOWN_MEMBER_ID);
    }
    reply(joinResponseFor(group, memberId));
    return EMPTY_RESULT;
  }

  private addMember(
    group: ClassicGroup,
    client: GroupClient,
    request: JoinRequest,
    memberId: string,
    reply: Reply<JoinResponse>,
  ): CoordinatorResult {
    const member = new ClassicMember(
      memberId,
      request.groupInstanceId,
      client.clientId,
      client.clientHost,
      request.protocolType,
      request.rebalanceTimeoutMs,
      request.sessionTimeoutMs,
      copyProtocols(request.protocols),
    );
    member.isNew = true;
    if (group.state === "PreparingRebalance" && group.previousState === "Empty") group.newMemberAdded = true;
    group.add(member, reply);
    // A new member sends no heartbeats while it waits, so a lost client would go unnoticed. Remove
    // the member if it waits too long.
    this.rebalance.restartSessionTimeout(group, member, NEW_MEMBER_JOIN_TIMEOUT_MS);
    return this.rebalance.rebalanceOrCompleteJoin(group, `${memberId} joins; ${joinReason(request)}`);
  }

  private updateMember(
    group: ClassicGroup,
    request: JoinRequest,
    member: ClassicMember,
    reply: Reply<JoinResponse>,
  ): CoordinatorResult {
    this.applyRequest(group, member, request, reply);
    return this.rebalance.rebalanceOrCompleteJoin(group, `${member.memberId} rejoins; ${joinReason(request)}`);
  }

  private applyRequest(
    group: ClassicGroup,
    member: ClassicMember,
    request: JoinRequest,
    reply: Reply<JoinResponse> | null,
  ): void {
    member.protocols = copyProtocols(request.protocols);
    member.rebalanceTimeoutMs = request.rebalanceTimeoutMs;
    member.sessionTimeoutMs = request.sessionTimeoutMs;
    group.setAwaitingJoin(member, reply);
  }

  /**
   * Handles a static member that has restarted. The member gets a new id, and its old id is fenced.
   */
  private replaceStaticMember(
    group: ClassicGroup,
    client: GroupClient,
    request: JoinRequest,
    instanceId: string,
    oldId: string,
    newId: string,
    reply: Reply<JoinResponse>,
  ): CoordinatorResult {
    const { rebalance } = this;
    const leaderBefore = group.leaderId;
    const member = group.replaceStaticMember(instanceId, oldId, newId);
    const isMidHandover = group.state === "Stable" && owesRebalance(group, member);
    const before = {
      protocols: member.protocols,
      rebalanceTimeoutMs: member.rebalanceTimeoutMs,
      sessionTimeoutMs: member.sessionTimeoutMs,
    };
    rebalance.restartSessionTimeout(group, member);
    this.applyRequest(group, member, request, reply);
    if (group.state === "PreparingRebalance") return rebalance.completeIfAllJoined(group);
    const reason = `static member ${instanceId} joins as ${newId}; ${joinReason(request)}`;
    // The leader may already be assigning partitions to the old id, so start another rebalance.
    if (group.state === "CompletingRebalance") return rebalance.prepareRebalance(group, reason);
    if (isMidHandover || group.protocolName !== group.chooseProtocol())
      return rebalance.rebalanceOrCompleteJoin(group, reason);
    // Nothing changes for the other members. The static member keeps its assignment, and only its
    // new id is written to the log.
    const assignments = new Map(Array.from(group.members.values(), (one) => [one.memberId, one.assignment]));
    return {
      records: [groupRecord(group, assignments)],
      shouldReplay: false,
      isAtomic: true,
      completion: {
        onCommitted: () => {
          const response =
            client.version >= SKIP_ASSIGNMENT_VERSION
              ? joinResponseFor(group, newId, group.isLeader(newId))
              : { ...joinResponseFor(group, newId), leader: leaderBefore ?? "", members: [] };
          group.respondToJoin(member, response);
        },
        onFailed: (errorCode, isLogged) => {
          const errorResponse = {
            ...joinErrorResponse("", errorCode),
            leader: leaderBefore ?? "",
            generationId: group.generationId,
          };
          // The group may have changed or been deleted since the write.
          if (group.state === "Stable" && group.members.get(newId) === member) {
            group.setAwaitingJoin(member, null);
            reply(errorResponse);
            // The log contains the new id, so the next coordinator will use it. Keep the new id in
            // memory too.
            if (isLogged) return;
            const old = group.replaceStaticMember(instanceId, newId, oldId);
            old.protocols = before.protocols;
            old.rebalanceTimeoutMs = before.rebalanceTimeoutMs;
            old.sessionTimeoutMs = before.sessionTimeoutMs;
            rebalance.restartSessionTimeout(group, old);
            return;
          }
          reply(errorResponse);
        },
      },
    };
  }
}

/** Returns the client's reason for joining (KIP-800), for logging. */
function joinReason(request: JoinRequest): string {
  return `client reason: ${request.reason === null || request.reason === "" ? "not provided" : request.reason}`;
}

function reject(reply: Reply<JoinResponse>, memberId: string, errorCode: number): CoordinatorResult {
  reply(joinErrorResponse(memberId, errorCode));
  return EMPTY_RESULT;
}
