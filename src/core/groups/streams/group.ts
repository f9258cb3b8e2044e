import type { CoordinatorRecord } from "../../coordinator/coordinator-result.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { Group } from "../group.ts";
import type { CommitRequest, FetchRequest } from "../group-request.ts";
import { ModernGroup } from "../modern/group.ts";
import { MemberState, type StreamsMember } from "./member.ts";
import { groupTombstones } from "./records.ts";
import { NO_TASKS, type ReportedOffsets, ROLES, type TaskId, type Tasks, taskId } from "./tasks.ts";
import { NO_TOPOLOGY, readersOf, type Topology, topologyBytes } from "./topology.ts";

/** First version of OffsetCommit whose clients know the error codes for member epochs. */
const MEMBER_EPOCH_VERSION = 9;

/**
 * A Kafka Streams application, whose tasks the coordinator assigns (KIP-1071; Kafka: StreamsGroup).
 *
 * Invariants: at most one member has a task as active, in `assigned` or `revoking`; at most one
 * member of a process has a task in any role.
 */
export class StreamsGroup extends ModernGroup<StreamsMember, Tasks> implements Group {
  readonly type = "streams";
  readonly protocolType = "streams";
  topology: Topology = NO_TOPOLOGY;
  /** Epoch of the topology if its topics were all in order at the group epoch, otherwise −1. */
  validatedTopologyEpoch = -1;
  /** Number of standby replicas at the group epoch; null if the log does not say. */
  standbyReplicas: number | null = null;
  /** Required client tags at the group epoch, separated by commas. */
  tags = "";

  // The following fields are not stored in the log.
  /** The latest report of each member that has sent one. */
  readonly offsets = new Map<string, ReportedOffsets>();
  /** Changes when the tasks of a member with an endpoint change. */
  endpointEpoch = 0;
  /** Member that has asked the whole application to shut down; null if there is none. */
  shutdownMemberId: string | null = null;
  /** State that was last published to the event feed. */
  publishedState: string | null = null;

  /** The members that have each task in any role. */
  private readonly holders = new Map<TaskId, Set<StreamsMember>>();

  get state(): string {
    if (this.isEmpty) return "Empty";
    if (this.topology === NO_TOPOLOGY || this.validatedTopologyEpoch !== this.topology.epoch) return "NotReady";
    if (this.assignmentEpoch < this.epoch) return "Assigning";
    for (const { epoch, state } of this.members.values())
      if (epoch !== this.assignmentEpoch || state !== MemberState.stable) return "Reconciling";
    return "Stable";
  }

  get storedBytes(): number {
    return topologyBytes(this.topology);
  }

  targetOf(memberId: string): Tasks {
    return this.targets.get(memberId) ?? NO_TASKS;
  }

  /** Returns the member with this instance id. `memberId` is the likely one, which saves a search. */
  staticMember(instanceId: string | null, memberId: string): StreamsMember | undefined {
    if (instanceId === null) return undefined;
    const hasId = (member?: StreamsMember): boolean => member?.metadata.instanceId === instanceId;
    const likely = this.members.get(memberId);
    return hasId(likely) ? likely : [...this.members.values()].find(hasId);
  }

  /** Returns whether a member of the process may take a task, because no member has it in a conflicting role. */
  isFree(task: TaskId, role: keyof Tasks, processId: string): boolean {
    for (const { metadata, assigned, revoking } of this.holders.get(task) ?? []) {
      if (metadata.processId === processId) return false;
      if (role === "active" && (assigned.active.has(task) || revoking.active.has(task))) return false;
    }
    return true;
  }

  /** Adds or replaces a member. */
  setMember(member: StreamsMember): void {
    this.release(member.memberId);
    this.members.set(member.memberId, member);
    for (const task of heldBy(member)) this.holders.set(task, (this.holders.get(task) ?? new Set()).add(member));
  }

  removeMember(memberId: string): void {
    this.release(memberId);
    this.members.delete(memberId);
    this.offsets.delete(memberId);
    if (this.isEmpty) this.shutdownMemberId = null;
  }

  isSubscribedTo(topic: string): boolean {
    return !this.isEmpty && readersOf(this.topology).has(topic);
  }

  commitError(request: CommitRequest, version: number, isTransactional: boolean): number {
    const { memberId, groupInstanceId, generationIdOrMemberEpoch: epoch } = request;
    // The client is an administrator, or a transactional producer that does not identify its consumer.
    if (epoch < 0 && this.isEmpty) return 0;
    if (isTransactional && epoch === -1 && memberId === "" && groupInstanceId === null) return 0;
    const member = this.members.get(memberId);
    if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    if (!isTransactional && version < MEMBER_EPOCH_VERSION) return ErrorCode.UNSUPPORTED_VERSION;
    if (epoch === member.epoch || (epoch < member.epoch && this.hasOwnedSince(member, epoch, request))) return 0;
    return ErrorCode.STALE_MEMBER_EPOCH;
  }

  fetchError({ memberId, memberEpoch }: FetchRequest): number {
    if (memberId === null && memberEpoch < 0) return 0;
    const member = this.members.get(memberId ?? "");
    if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    return member.epoch === memberEpoch ? 0 : ErrorCode.STALE_MEMBER_EPOCH;
  }

  tombstones(): CoordinatorRecord[] {
    return groupTombstones(this.groupId, [...new Set([...this.members.keys(), ...this.targets.keys()])]);
  }

  /** Returns whether the member has had the tasks of all partitions in the commit since `epoch` or earlier. */
  private hasOwnedSince({ assigned, revoking }: StreamsMember, epoch: number, { topics }: CommitRequest): boolean {
    return topics.every(({ name, partitions }) => {
      const subtopologyId = readersOf(this.topology).get(name);
      return partitions.every(({ partitionIndex }) => {
        if (subtopologyId === undefined) return false;
        const task = taskId(subtopologyId, partitionIndex);
        const since = assigned.active.get(task) ?? revoking.active.get(task);
        return since !== undefined && since <= epoch;
      });
    });
  }

  private release(memberId: string): void {
    const member = this.members.get(memberId);
    if (member === undefined) return;
    for (const task of heldBy(member)) {
      const holders = this.holders.get(task);
      if (holders?.delete(member) && holders.size === 0) this.holders.delete(task);
    }
  }
}

function heldBy({ assigned, revoking }: StreamsMember): TaskId[] {
  return ROLES.flatMap((role) => [...assigned[role].keys(), ...revoking[role].keys()]);
}
