import type { CoordinatorRecord } from "../../coordinator/coordinator-result.ts";
import type { TopicsImage } from "../../metadata/image.ts";
import { metadataHash } from "../modern/metadata-hash.ts";
import { haveSamePartitions, type Partitions } from "../modern/partitions.ts";
import { computeTargets } from "../modern/target-assignment.ts";
import { unionOf } from "../modern/topic-lists.ts";
import { assignorNamed, preferredAssignor } from "./assignors.ts";
import type { ConsumerGroup, ResolvedRegex } from "./group.ts";
import type { ConsumerMember } from "./member.ts";
import {
  currentAssignmentRecord,
  groupEpochRecord,
  memberRecord,
  memberTombstones,
  regexRecord,
  regexTombstone,
  targetEpochRecord,
  targetRecord,
} from "./records.ts";

/**
 * The changes that one request makes to a consumer group, both as records and as the resulting
 * state. The group itself changes only when the records are replayed.
 */
export class GroupPlan {
  readonly group: ConsumerGroup;
  readonly records: CoordinatorRecord[] = [];
  epoch: number;
  assignmentEpoch: number;
  /** Reason for increasing the group epoch; null if the epoch stays the same. */
  reason: string | null = null;
  private regexes: ReadonlyMap<string, ResolvedRegex>;
  /** Members after the change; null if they are unchanged. */
  private changed: Map<string, ConsumerMember> | null = null;
  private readonly targets = new Map<string, Partitions>();

  constructor(group: ConsumerGroup) {
    this.group = group;
    this.epoch = group.epoch;
    this.assignmentEpoch = group.assignmentEpoch;
    this.regexes = group.regexes;
  }

  get members(): ReadonlyMap<string, ConsumerMember> {
    return this.changed ?? this.group.members;
  }

  targetOf(memberId: string): Partitions {
    return this.targets.get(memberId) ?? this.group.targetOf(memberId);
  }

  /** Adds or updates a member's own data, such as its topics. */
  setMember(member: ConsumerMember): void {
    this.editMembers().set(member.memberId, member);
    this.records.push(memberRecord(this.group.groupId, member));
  }

  setAssignment(member: ConsumerMember): void {
    if (this.changed !== null) this.changed.set(member.memberId, member);
    this.records.push(currentAssignmentRecord(this.group.groupId, member));
  }

  /** Removes members. Also removes regular expressions that no other member uses. */
  removeMembers(removed: readonly ConsumerMember[]): void {
    const members = this.editMembers();
    for (const { memberId } of removed) {
      members.delete(memberId);
      this.records.push(...memberTombstones(this.group.groupId, memberId));
    }
    this.dropRegexes(removed.map(({ regex }) => regex));
  }

  /** Removes the regular expressions in `candidates` that are no longer used by any member. */
  dropRegexes(candidates: readonly string[]): void {
    const dropped = new Set(candidates.filter((regex) => this.group.regexes.has(regex)));
    if (dropped.size > 0) for (const { regex } of this.members.values()) dropped.delete(regex);
    for (const regex of dropped) this.records.push(regexTombstone(this.group.groupId, regex));
  }

  /**
   * Stores the topics that match regular expressions. Returns whether the matches of any expression
   * have changed.
   */
  setRegexes(found: ReadonlyMap<string, ResolvedRegex>, nowMs: number): boolean {
    const { groupId, regexes } = this.group;
    let hasChanged = false;
    for (const [regex, { topics, version }] of found) {
      const previous = regexes.get(regex);
      const isSame = previous?.topics.join() === topics.join();
      if (previous !== undefined && isSame) continue;
      hasChanged ||= !isSame && (previous !== undefined || topics.length > 0);
      this.records.push(regexRecord(groupId, regex, topics, version, nowMs));
    }
    this.regexes = new Map([...regexes, ...found]);
    return hasChanged;
  }

  /** Copies the target assignment of a member to the member that replaces it. */
  inheritTarget(from: ConsumerMember, memberId: string): void {
    const target = this.group.targetOf(from.memberId);
    this.targets.set(memberId, target);
    if (target.size > 0) this.records.push(targetRecord(this.group.groupId, memberId, target));
  }

  /** Returns the current hash of the subscribed topics' partitions. */
  hashOf(image: TopicsImage): string {
    const { group, members, regexes } = this;
    if (members === group.members && regexes === group.regexes) return metadataHash(group.subscribedTopics, image);
    return metadataHash(unionOf(Array.from(members.values(), (member) => group.topicsOf(member, regexes))), image);
  }

  /** Increases the group epoch, which leads to a new target assignment. */
  advanceEpoch(reason: string, hash: string): void {
    this.reason = reason;
    this.epoch++;
    this.records.push(groupEpochRecord(this.group.groupId, this.epoch, hash));
  }

  /** Computes a target assignment for the new group epoch. */
  assign(defaultAssignor: string, image: TopicsImage, nowMs: number): void {
    const { group, members } = this;
    const targets = computeTargets(
      assignorNamed(preferredAssignor(members.values(), defaultAssignor)),
      members.values(),
      (member) => group.topicsOf(member),
      (memberId) => this.targetOf(memberId),
      image,
    );
    for (const [memberId, target] of targets) {
      if (haveSamePartitions(target, this.targetOf(memberId))) continue;
      this.targets.set(memberId, target);
      this.records.push(targetRecord(group.groupId, memberId, target));
    }
    this.finishAssignment(nowMs);
  }

  /** Sets the epoch of the target assignment to the new group epoch. */
  finishAssignment(nowMs: number): void {
    this.assignmentEpoch = this.epoch;
    this.records.push(targetEpochRecord(this.group.groupId, this.epoch, nowMs));
  }

  private editMembers(): Map<string, ConsumerMember> {
    this.changed ??= new Map(this.group.members);
    return this.changed;
  }
}
