import { EMPTY_BYTES } from "../../base/bytes.ts";
import { type CoordinatorResult, EMPTY_RESULT } from "../../coordinator/coordinator-result.ts";
import type { ShardContext } from "../../coordinator/shard.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { groupRecord } from "../group-records.ts";
import type { Reply, SyncRequest, SyncResponse } from "../group-request.ts";
import type { ClassicGroup } from "./group.ts";
import type { ClassicMember } from "./member.ts";
import type { ClassicRebalance } from "./rebalance.ts";

/** Handles SyncGroup for classic groups (Kafka: GroupMetadataManager.classicGroupSync). */
export class ClassicSync {
  private readonly context: ShardContext;
  private readonly rebalance: ClassicRebalance;

  constructor(context: ShardContext, rebalance: ClassicRebalance) {
    this.context = context;
    this.rebalance = rebalance;
  }

  sync(group: ClassicGroup, request: SyncRequest, reply: Reply<SyncResponse>): CoordinatorResult {
    const { memberId } = request;
    const error = syncError(group, request);
    if (error !== 0) return reject(reply, error);
    const member = group.members.get(memberId) as ClassicMember;
    switch (group.state) {
      case "PreparingRebalance":
        return reject(reply, ErrorCode.REBALANCE_IN_PROGRESS);
      case "CompletingRebalance":
        // Fail any earlier SyncGroup from the same member, because that request would otherwise
        // wait forever.
        member.respondToSync({ errorCode: ErrorCode.REBALANCE_IN_PROGRESS });
        member.awaitingSync = reply;
        this.rebalance.recordSync(group, memberId);
        return group.isLeader(memberId) ? this.assign(group, request) : EMPTY_RESULT;
      default:
        this.rebalance.recordSync(group, memberId);
        return this.respondWhenCommitted(group, member, reply);
    }
  }

  /**
   * Responds with the member's assignment once it is committed. After a failover, the new
   * coordinator may have read an uncommitted assignment from the log. If that assignment were lost,
   * a different one would get the same generation number.
   */
  private respondWhenCommitted(
    group: ClassicGroup,
    member: ClassicMember,
    reply: Reply<SyncResponse>,
  ): CoordinatorResult {
    const { generationId, protocolType, protocolName } = group;
    const { memberId, instanceId } = member;
    const completion = {
      onCommitted: () => {
        const isCurrent = group.state === "Stable" && group.generationId === generationId;
        const error = isCurrent ? group.memberError(memberId, instanceId) : ErrorCode.REBALANCE_IN_PROGRESS;
        if (error !== 0) reject(reply, error);
        else reply({ protocolType, protocolName, assignment: member.assignment });
      },
      onFailed: (errorCode: number) => reply({ errorCode, assignment: EMPTY_BYTES }),
    };
    return { ...EMPTY_RESULT, completion };
  }

  /**
   * Writes the generation and the leader's assignment to the log. Every member gets its own
   * assignment once the record is committed.
   */
  private assign(group: ClassicGroup, request: SyncRequest): CoordinatorResult {
    const { generationId } = group;
    const assignmentsById = new Map(request.assignments.map(({ memberId, assignment }) => [memberId, assignment]));
    const assignments = new Map<string, Uint8Array>();
    for (const memberId of group.members.keys()) {
      assignments.set(memberId, assignmentsById.get(memberId)?.slice() ?? EMPTY_BYTES);
    }
    // Until the write is committed, a member may join or leave, which starts the next rebalance.
    const isCurrent = () => group.state === "CompletingRebalance" && group.generationId === generationId;
    return {
      records: [groupRecord(group, assignments)],
      shouldReplay: false,
      isAtomic: true,
      completion: {
        onCommitted: () => {
          if (isCurrent()) this.rebalance.assign(group, assignments);
        },
        onFailed: (errorCode) => {
          if (!isCurrent()) return;
          this.rebalance.dropAssignments(group, errorCode);
          this.context.commit(this.rebalance.rebalanceOrCompleteJoin(group, "the assignment could not be written"));
        },
      },
    };
  }
}

function syncError(group: ClassicGroup, request: SyncRequest): number {
  if (group.state === "Dead") return ErrorCode.COORDINATOR_NOT_AVAILABLE;
  if (group.state === "Empty") return ErrorCode.UNKNOWN_MEMBER_ID;
  const error = group.memberError(request.memberId, request.groupInstanceId);
  if (error !== 0) return error;
  if (request.generationId !== group.generationId) return ErrorCode.ILLEGAL_GENERATION;
  if (isDifferent(request.protocolType, group.protocolType) || isDifferent(request.protocolName, group.protocolName)) {
    return ErrorCode.INCONSISTENT_GROUP_PROTOCOL;
  }
  return 0;
}

function isDifferent(requested: string | null, own: string | null): boolean {
  return requested !== null && own !== null && requested !== own;
}

function reject(reply: Reply<SyncResponse>, errorCode: number): CoordinatorResult {
  reply({ errorCode, assignment: EMPTY_BYTES });
  return EMPTY_RESULT;
}
