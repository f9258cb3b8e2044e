import type { Uuid } from "../../base/uuid.ts";
import type { CoordinatorRecord } from "../../coordinator/coordinator-result.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { Group } from "../group.ts";
import type { CommitRequest, FetchRequest } from "../group-request.ts";
import { ModernGroup } from "../modern/group.ts";
import { NO_PARTITIONS, type Partitions, type PartitionsWithEpochs } from "../modern/partitions.ts";
import { mergeLists, topicSet, unionOf } from "../modern/topic-lists.ts";
import { type ConsumerMember, MemberState } from "./member.ts";
import { groupTombstones } from "./records.ts";

/**
 * The states of a consumer group (Kafka: ConsumerGroupState).
 *
 * - Empty: has no members, but may have committed offsets
 * - Assigning: a new target assignment must be computed
 * - Reconciling: some members do not have their target assignment yet
 * - Stable: every member has its target assignment
 */
export type ConsumerState = "Empty" | "Assigning" | "Reconciling" | "Stable";

/**
 * Protocol type of groups whose members are consumers, in both the classic and the consumer
 * protocol.
 */
export const CONSUMER_PROTOCOL = "consumer";
/** First version of OffsetCommit whose clients know the error codes of the consumer protocol. */
const MEMBER_EPOCH_VERSION = 9;

/** The topics that a regular expression matches. */
export interface ResolvedRegex {
  /** Names of the matching topics, sorted. */
  readonly topics: readonly string[];
  /** Metadata offset at which the topics were matched. */
  readonly version: number;
}

/** Progress of matching the group's regular expressions against topic names (see regexes.ts). */
interface RegexProgress {
  readonly isRunning: boolean;
  /** Monotonic time at which the last matching run started, in ms. */
  readonly startedMs: number;
  /** Whether topics were created after the last matching run started. */
  readonly hasNewTopics: boolean;
}

/**
 * A consumer group, whose members only subscribe to topics while the coordinator assigns the
 * partitions (KIP-848; Kafka: ConsumerGroup). Its state is stored in the log, so only `replay.ts`
 * changes it.
 *
 * Invariants: a partition has at most one owner, which is the member that has it in `assigned` or
 * `revoking`; a member's epoch ≤ `assignmentEpoch` ≤ `epoch`.
 */
export class ConsumerGroup extends ModernGroup<ConsumerMember> implements Group {
  readonly type = "consumer";
  readonly protocolType = CONSUMER_PROTOCOL;
  /** Ids of static members by instance id. */
  readonly staticMembers = new Map<string, string>();
  readonly regexes = new Map<string, ResolvedRegex>();
  /**
   * Progress of matching regular expressions. It is not stored in the log, so a new coordinator
   * starts over.
   */
  regexProgress: RegexProgress = { isRunning: false, startedMs: Number.NEGATIVE_INFINITY, hasNewTopics: false };
  /** State that was last published to the event feed. */
  publishedState: ConsumerState | null = null;
  /** Member id of each partition's owner, by topic id and partition. */
  private readonly owners = new Map<Uuid, Map<number, string>>();
  private topics: ReadonlySet<string> | null = null;

  get state(): ConsumerState {
    if (this.members.size === 0) return "Empty";
    if (this.assignmentEpoch < this.epoch) return "Assigning";
    for (const member of this.members.values()) {
      if (member.epoch !== this.assignmentEpoch || member.state !== MemberState.stable) return "Reconciling";
    }
    return "Stable";
  }

  /** Names of all topics that members subscribe to, whether or not they exist. */
  get subscribedTopics(): ReadonlySet<string> {
    this.topics ??= topicSet(unionOf(Array.from(this.members.values(), (member) => this.topicsOf(member))));
    return this.topics;
  }

  isSubscribedTo(topic: string): boolean {
    return this.subscribedTopics.has(topic);
  }

  /** Returns the topics that a member subscribes to, by name or by regular expression, sorted. */
  topicsOf(
    { topics, regex }: Pick<ConsumerMember, "topics" | "regex">,
    regexes: ReadonlyMap<string, ResolvedRegex> = this.regexes,
  ): readonly string[] {
    const matching = regex === "" ? undefined : regexes.get(regex)?.topics;
    if (matching === undefined || matching.length === 0) return topics;
    return topics.length === 0 ? matching : mergeLists(matching)(topics);
  }

  targetOf(memberId: string): Partitions {
    return this.targets.get(memberId) ?? NO_PARTITIONS;
  }

  ownerOf(topicId: Uuid, index: number): string | null {
    return this.owners.get(topicId)?.get(index) ?? null;
  }

  /** Adds or replaces a member. */
  setMember(member: ConsumerMember): void {
    const { memberId, instanceId, assigned, revoking } = member;
    const before = this.members.get(memberId);
    if (before !== undefined) this.release(before);
    this.members.set(memberId, member);
    if (instanceId !== null) this.staticMembers.set(instanceId, memberId);
    this.setOwner(memberId, assigned);
    this.setOwner(memberId, revoking);
    if (before?.topics !== member.topics || before.regex !== member.regex) this.topics = null;
  }

  /**
   * Indexes all members again after a load. If compaction has removed the record in which a member gave up a partition
   * or an instance id, the replay has two owners for a while, and may drop the entry of the right one.
   */
  rebuildIndexes(): void {
    for (const member of this.members.values()) this.setMember(member);
  }

  removeMember(memberId: string): void {
    const member = this.members.get(memberId);
    if (member === undefined) return;
    this.release(member);
    this.members.delete(memberId);
    this.topics = null;
  }

  setRegex(regex: string, resolved: ResolvedRegex | null): void {
    if (resolved === null) this.regexes.delete(regex);
    else this.regexes.set(regex, resolved);
    this.topics = null;
  }

  commitError(request: CommitRequest, version: number, isTransactional: boolean): number {
    const { memberId, generationIdOrMemberEpoch: epoch } = request;
    // The client is an administrator, or a transactional producer that does not identify its
    // consumer.
    if (epoch < 0 && (this.isEmpty || isTransactional)) return 0;
    const member = this.members.get(memberId);
    if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    const isClassic = member.classic !== null;
    if (!isClassic && !isTransactional && version < MEMBER_EPOCH_VERSION) return ErrorCode.UNSUPPORTED_VERSION;
    if (epoch === member.epoch || (epoch < member.epoch && hasOwnedSince(member, epoch, request))) return 0;
    return isClassic ? ErrorCode.ILLEGAL_GENERATION : ErrorCode.STALE_MEMBER_EPOCH;
  }

  fetchError({ memberId, memberEpoch }: FetchRequest): number {
    if (memberId === null && memberEpoch < 0) return 0;
    const member = this.members.get(memberId ?? "");
    if (member === undefined) return ErrorCode.UNKNOWN_MEMBER_ID;
    if (member.epoch === memberEpoch) return 0;
    return member.classic === null ? ErrorCode.STALE_MEMBER_EPOCH : ErrorCode.ILLEGAL_GENERATION;
  }

  tombstones(): CoordinatorRecord[] {
    const memberIds = [...new Set([...this.members.keys(), ...this.targets.keys()])];
    return groupTombstones(this.groupId, memberIds, [...this.regexes.keys()]);
  }

  private setOwner(memberId: string, held: PartitionsWithEpochs): void {
    for (const [topicId, epochs] of held) {
      let owners = this.owners.get(topicId);
      if (owners === undefined) this.owners.set(topicId, (owners = new Map()));
      for (const index of epochs.keys()) owners.set(index, memberId);
    }
  }

  /**
   * Removes a member from the indexes that `setMember` updates. Entries that now belong to another
   * member are kept.
   */
  private release({ memberId, instanceId, assigned, revoking }: ConsumerMember): void {
    if (instanceId !== null && this.staticMembers.get(instanceId) === memberId) this.staticMembers.delete(instanceId);
    for (const held of [assigned, revoking]) {
      for (const [topicId, epochs] of held) {
        const owners = this.owners.get(topicId);
        if (owners === undefined) continue;
        for (const index of epochs.keys()) if (owners.get(index) === memberId) owners.delete(index);
        if (owners.size === 0) this.owners.delete(topicId);
      }
    }
  }
}

/**
 * Returns whether the member has owned all partitions in the commit since `epoch` or earlier. If
 * so, the commit is valid even though the member now has a higher epoch (KIP-1251).
 */
function hasOwnedSince({ assigned, revoking }: ConsumerMember, epoch: number, { topics }: CommitRequest): boolean {
  return topics.every(({ topicId, partitions }) =>
    partitions.every(({ partitionIndex }) => {
      const since = assigned.get(topicId)?.get(partitionIndex) ?? revoking.get(topicId)?.get(partitionIndex);
      return since !== undefined && since <= epoch;
    }),
  );
}
