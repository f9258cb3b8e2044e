import { assert } from "../../base/assert.ts";
import { type CoordinatorRecord, tombstone } from "../../coordinator/coordinator-result.ts";
import { decode } from "../../protocol/codec.ts";
import { ConsumerProtocolSubscription } from "../../protocol/consumer-protocol/subscription.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { GroupRecords } from "../../protocol/group-records.ts";
import { ProtocolError } from "../../protocol/protocol-error.ts";
import type { Group } from "../group.ts";
import type { CommitRequest, JoinResponse, Reply } from "../group-request.ts";
import type { CommittedOffset } from "../offsets/table.ts";
import { ClassicMember, type MemberProtocol, memberBytes } from "./member.ts";

/**
 * The states of a classic group (Kafka: ClassicGroupState).
 *
 * - Empty: has no members, but may have committed offsets
 * - PreparingRebalance: waits for members to rejoin
 * - CompletingRebalance: waits for the leader's assignment
 * - Stable: every member has its assignment
 * - Dead: no longer coordinated by this broker
 */
export type ClassicState = "Empty" | "PreparingRebalance" | "CompletingRebalance" | "Stable" | "Dead";

const VALID_PREVIOUS_STATES: Readonly<Record<ClassicState, readonly ClassicState[]>> = {
  Empty: ["PreparingRebalance"],
  PreparingRebalance: ["Stable", "CompletingRebalance", "Empty"],
  CompletingRebalance: ["PreparingRebalance"],
  Stable: ["CompletingRebalance"],
  Dead: ["Stable", "PreparingRebalance", "CompletingRebalance", "Empty", "Dead"],
};

/** Protocol type of groups whose members are consumers. */
const CONSUMER_PROTOCOL_TYPE = "consumer";

/**
 * A classic group with its members, generation and pending requests (Kafka: ClassicGroup). Its
 * durable state is a single record, which is written when a generation gets its assignment and when
 * the group becomes empty. Between these writes, members join and leave only in memory.
 *
 * Invariants: the leader is a member or null; `awaitingJoinCount` members have `awaitingJoin` set;
 * pending members are not in `members`.
 */
export class ClassicGroup implements Group {
  readonly type = "classic";
  readonly groupId: string;
  state: ClassicState;
  previousState: ClassicState = "Dead";
  /** Time at which the group entered its state, in ms since 1970; −1 if unknown. */
  stateTimestampMs: number;
  /**
   * Protocol type of the members, such as "consumer"; null until a member joins. A group that has
   * only offsets and never had members is a simple group.
   */
  protocolType: string | null = null;
  /** Assignment strategy that was chosen for the current generation; null if there is none. */
  protocolName: string | null = null;
  generationId = 0;
  leaderId: string | null = null;
  /** Members by id, in the order in which they joined. */
  readonly members = new Map<string, ClassicMember>();
  /** Ids of static members by instance id. */
  readonly staticMembers = new Map<string, string>();
  /** Member ids that were given to new members but have not been used to join yet (KIP-394). */
  readonly pendingJoins = new Set<string>();
  /** Ids of the members that have not sent SyncGroup for this generation yet. */
  readonly pendingSyncs = new Set<string>();
  awaitingJoinCount = 0;
  /**
   * Whether a member has joined during the initial rebalance delay. If so, the delay is extended.
   */
  newMemberAdded = false;
  /** Whether all members were removed, and may not know it yet. */
  hasUnawareMembers = false;
  /** Topics that the members subscribe to; null if unknown. */
  subscribedTopics: ReadonlySet<string> | null = null;

  constructor(groupId: string, state: ClassicState, stateTimestampMs: number) {
    this.groupId = groupId;
    this.state = state;
    this.stateTimestampMs = stateTimestampMs;
  }

  get isEmpty(): boolean {
    return this.state === "Empty";
  }

  get isRemovable(): boolean {
    return this.isEmpty && this.pendingJoins.size === 0;
  }

  get isReplaceable(): boolean {
    return this.isEmpty;
  }

  get isConsumerGroup(): boolean {
    return this.protocolType === CONSUMER_PROTOCOL_TYPE;
  }

  get canRebalance(): boolean {
    return VALID_PREVIOUS_STATES.PreparingRebalance.includes(this.state);
  }

  get hasAllJoined(): boolean {
    return this.members.size === this.awaitingJoinCount && this.pendingJoins.size === 0;
  }

  /**
   * Time that a rebalance waits for members, in ms. It is the longest rebalance timeout of any
   * member.
   */
  get rebalanceTimeoutMs(): number {
    let most = 0;
    for (const member of this.members.values()) most = Math.max(most, member.rebalanceTimeoutMs);
    return most;
  }

  transitionTo(state: ClassicState, nowMs: number): void {
    assert(
      VALID_PREVIOUS_STATES[state].includes(this.state),
      `group ${this.groupId} cannot change from ${this.state} to ${state}`,
    );
    this.previousState = this.state;
    this.state = state;
    this.stateTimestampMs = nowMs;
  }

  isLeader(memberId: string): boolean {
    return this.leaderId === memberId;
  }

  /** Returns whether a member that supports these protocols can join the group. */
  supports(protocolType: string, protocols: readonly MemberProtocol[]): boolean {
    // The group may have lost its last member while other members were about to join. Any protocol
    // is then accepted.
    if (this.members.size === 0) return protocolType !== "" && protocols.length > 0;
    if (this.protocolType !== protocolType) return false;
    const common = this.commonProtocols();
    return protocols.some(({ name }) => common.has(name));
  }

  add(member: ClassicMember, awaitingJoin: Reply<JoinResponse> | null): void {
    const { memberId, instanceId } = member;
    if (instanceId !== null) {
      assert(!this.staticMembers.has(instanceId), "an instance id must belong to only one member");
      this.staticMembers.set(instanceId, memberId);
    }
    if (this.members.size === 0) this.protocolType = member.protocolType;
    this.hasUnawareMembers = false;
    this.leaderId ??= memberId;
    this.members.set(memberId, member);
    this.setAwaitingJoin(member, awaitingJoin);
    this.pendingJoins.delete(memberId);
  }

  /**
   * Removes a member, or an id that has been assigned but not yet used. The member's pending
   * requests fail with UNKNOWN_MEMBER_ID. If it was the leader, another member takes over.
   */
  remove(memberId: string): void {
    const member = this.members.get(memberId);
    if (member !== undefined) {
      this.members.delete(memberId);
      this.respondToJoin(member, { memberId: "", errorCode: ErrorCode.UNKNOWN_MEMBER_ID, protocolName: null });
      member.respondToSync({ errorCode: ErrorCode.UNKNOWN_MEMBER_ID });
      if (member.instanceId !== null) this.staticMembers.delete(member.instanceId);
    }
    if (this.isLeader(memberId)) this.leaderId = this.members.keys().next().value ?? null;
    this.pendingJoins.delete(memberId);
    this.pendingSyncs.delete(memberId);
  }

  /**
   * Replaces a static member's id. Requests that are pending under the old id fail with
   * FENCED_INSTANCE_ID.
   */
  replaceStaticMember(instanceId: string, oldId: string, newId: string): ClassicMember {
    const old = this.members.get(oldId);
    assert(old !== undefined, "a replaced static member must belong to the group");
    this.members.delete(oldId);
    const fenced = ErrorCode.FENCED_INSTANCE_ID;
    this.respondToJoin(old, { memberId: oldId, errorCode: fenced, protocolName: null });
    old.respondToSync({ errorCode: fenced });
    const member = new ClassicMember(
      newId,
      instanceId,
      old.clientId,
      old.clientHost,
      old.protocolType,
      old.rebalanceTimeoutMs,
      old.sessionTimeoutMs,
      old.protocols,
      old.assignment,
    );
    this.members.set(newId, member);
    if (this.pendingSyncs.delete(oldId)) this.pendingSyncs.add(newId);
    if (this.isLeader(oldId)) this.leaderId = newId;
    this.staticMembers.set(instanceId, newId);
    return member;
  }

  /**
   * Sets the member's pending JoinGroup request. Fails any earlier request, such as one from a lost
   * connection, because it would otherwise wait forever.
   */
  setAwaitingJoin(member: ClassicMember, reply: Reply<JoinResponse> | null): void {
    if (reply !== null && member.awaitingJoin !== null) {
      const { memberId } = member;
      this.respondToJoin(member, { memberId, errorCode: ErrorCode.REBALANCE_IN_PROGRESS, protocolName: null });
    }
    if (reply !== null && member.awaitingJoin === null) this.awaitingJoinCount++;
    if (reply === null && member.awaitingJoin !== null) this.awaitingJoinCount--;
    member.awaitingJoin = reply;
  }

  /** Responds to the member's pending JoinGroup. Returns false if there is none. */
  respondToJoin(member: ClassicMember, response: JoinResponse): boolean {
    const reply = member.awaitingJoin;
    if (reply === null) return false;
    this.setAwaitingJoin(member, null);
    reply(response);
    return true;
  }

  /**
   * Ensures that the leader is one of the members that have rejoined. Returns false if none have.
   */
  electJoinedLeader(): boolean {
    if (this.leaderId === null) return false;
    if (this.members.get(this.leaderId)?.awaitingJoin) return true;
    for (const member of this.members.values()) {
      if (member.awaitingJoin === null) continue;
      this.leaderId = member.memberId;
      return true;
    }
    return false;
  }

  beginGeneration(nowMs: number): void {
    this.generationId++;
    this.protocolName = this.members.size > 0 ? this.chooseProtocol() : null;
    this.subscribedTopics = this.readSubscriptions();
    this.transitionTo(this.members.size > 0 ? "CompletingRebalance" : "Empty", nowMs);
    this.pendingSyncs.clear();
  }

  /** Returns the protocol with the most votes among those that all members support. */
  chooseProtocol(): string {
    const candidates = this.commonProtocols();
    const votes = new Map<string, number>();
    for (const member of this.members.values()) {
      const vote = member.vote(candidates);
      assert(vote !== null, "the members of a group must have a common protocol");
      votes.set(vote, (votes.get(vote) ?? 0) + 1);
    }
    let chosen = "";
    let most = 0;
    for (const [name, count] of votes) {
      if (count <= most) continue;
      chosen = name;
      most = count;
    }
    return chosen;
  }

  /**
   * Returns 0 if the member may send requests. Otherwise, returns UNKNOWN_MEMBER_ID, or
   * FENCED_INSTANCE_ID if another member has taken over the instance id.
   */
  memberError(memberId: string, instanceId: string | null): number {
    if (instanceId !== null) {
      const currentId = this.staticMembers.get(instanceId);
      if (currentId === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
      if (currentId !== memberId) return ErrorCode.FENCED_INSTANCE_ID;
    }
    return this.members.has(memberId) ? 0 : ErrorCode.UNKNOWN_MEMBER_ID;
  }

  isSubscribedTo(topic: string): boolean {
    return this.subscribedTopics?.has(topic) ?? this.isConsumerGroup;
  }

  /**
   * Returns an error unless the group is empty or the commit is from a member of the current
   * generation. Members cannot commit while they wait for their assignments. Commits without a
   * generation come from administrators and from consumers with manual assignment.
   */
  commitError(request: CommitRequest, _version: number, isTransactional: boolean): number {
    const { memberId, groupInstanceId, generationIdOrMemberEpoch: generationId } = request;
    if (this.state === "Dead") return ErrorCode.COORDINATOR_NOT_AVAILABLE;
    // When aiokafka learns of its removal, it commits its old positions without a generation.
    if (generationId < 0 && this.state === "Empty") return this.hasUnawareMembers ? ErrorCode.UNKNOWN_MEMBER_ID : 0;
    if (generationId >= 0 || memberId !== "" || groupInstanceId !== null) {
      const error = this.memberError(memberId, groupInstanceId);
      if (error !== 0) return error;
      if (generationId !== this.generationId) return ErrorCode.ILLEGAL_GENERATION;
    } else if (!isTransactional && this.state !== "Empty") {
      return ErrorCode.UNKNOWN_MEMBER_ID;
    }
    if (!isTransactional && this.state === "CompletingRebalance") return ErrorCode.REBALANCE_IN_PROGRESS;
    return 0;
  }

  /** Returns 0, because any client may fetch offsets. */
  fetchError(): number {
    return 0;
  }

  offsetDeleteError(): number {
    if (this.state === "Dead") return ErrorCode.GROUP_ID_NOT_FOUND;
    return this.isEmpty || this.isConsumerGroup ? 0 : ErrorCode.NON_EMPTY_GROUP;
  }

  /**
   * Returns when an offset's retention period starts, or null if the offset must be kept. For a
   * group that never had members, this is the commit time. For an empty group, it is the time at
   * which the group became empty. For a group with members, it is the commit time, but only if the
   * members are known not to subscribe to the topic.
   */
  retentionStartMs({ commitTimestampMs }: CommittedOffset): number | null {
    if (this.protocolType === null) return commitTimestampMs;
    if (this.state === "Empty") return this.stateTimestampMs < 0 ? commitTimestampMs : this.stateTimestampMs;
    const knowsTopics = this.isConsumerGroup && this.subscribedTopics !== null && this.state === "Stable";
    return knowsTopics ? commitTimestampMs : null;
  }

  get membersBytes(): number {
    let bytes = 0;
    for (const memberId of this.pendingJoins) bytes += memberBytes(memberId, []);
    for (const { clientId, protocols, assignment } of this.members.values())
      bytes += memberBytes(clientId, protocols) + assignment.length;
    return bytes;
  }

  tombstones(): CoordinatorRecord[] {
    return [tombstone(GroupRecords.GroupMetadata, { group: this.groupId })];
  }

  /**
   * Returns the topics that the members subscribe to, or null if they are unknown. After members or
   * their protocol have been restored from a record, set `subscribedTopics` to the result.
   */
  readSubscriptions(): ReadonlySet<string> | null {
    if (!this.isConsumerGroup) return null;
    const topics = new Set<string>();
    if (this.members.size === 0) return topics;
    if (this.protocolName === null) return null;
    for (const member of this.members.values()) {
      const metadata = member.metadata(this.protocolName);
      if (metadata === null) return null;
      try {
        // The metadata starts with its version, an int16. Newer versions start with the same fields
        // as version 0.
        for (const topic of decode(ConsumerProtocolSubscription, 0, metadata, 2).topics) topics.add(topic);
      } catch (error) {
        // Members can send any metadata. If it is not a subscription, the topics are unknown.
        if (!(error instanceof ProtocolError)) throw error;
        return null;
      }
    }
    return topics;
  }

  private commonProtocols(): Set<string> {
    const common = new Set<string>();
    let isFirst = true;
    for (const { protocols } of this.members.values()) {
      if (isFirst) for (const { name } of protocols) common.add(name);
      else for (const name of common) if (!protocols.some((own) => own.name === name)) common.delete(name);
      isFirst = false;
    }
    return common;
  }
}
