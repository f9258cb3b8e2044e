import type { Uuid } from "../../base/uuid.ts";
import { ENTRY_BYTES, textSize } from "../../config/memory/state-kinds.ts";
import type { CoordinatorRecord } from "../../coordinator/coordinator-result.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { Group } from "../group.ts";
import { ModernGroup } from "../modern/group.ts";
import { NO_PARTITIONS, type Partitions } from "../modern/partitions.ts";
import type { ShareMember } from "./member.ts";
import { groupTombstones } from "./records.ts";
import { NO_STATE, type StateTopic, type StateTopics } from "./state-topics.ts";

/**
 * A share group (Kafka: ShareGroup). Several members can have the same partition, so none has to
 * revoke one. The group's progress is stored by the share coordinator, not as committed offsets.
 */
export class ShareGroup extends ModernGroup<ShareMember> implements Group {
  readonly type = "share";
  readonly protocolType = "share";
  /** The partitions for which the share coordinator has, or may have, state. */
  stateTopics: StateTopics = NO_STATE;

  get state(): string {
    return this.isEmpty ? "Empty" : "Stable";
  }

  override get isRemovable(): boolean {
    return false;
  }

  override get isReplaceable(): boolean {
    return false;
  }

  /** The share coordinators hold this state. It counts here, where it is accepted. */
  get storedBytes(): number {
    const { initializing, initialized } = this.stateTopics;
    const topics = [...initializing.values(), ...initialized.values()];
    return topics.reduce((sum, { partitions }) => sum + partitions.length, 0) * this.partitionBytes;
  }

  /** Returns the memory that state for these partitions would add, in bytes. */
  addedBytes(topics: readonly StateTopic[]): number {
    const { initializing, initialized } = this.stateTopics;
    const added = topics.flatMap(({ topicId, partitions }) => {
      const listed = new Set([initializing, initialized].flatMap((each) => each.get(topicId)?.partitions ?? []));
      return partitions.filter((index) => !listed.has(index));
    });
    return added.length * this.partitionBytes;
  }

  private get partitionBytes(): number {
    return ENTRY_BYTES.sharePartition + textSize(this.groupId);
  }

  targetOf(memberId: string): Partitions {
    return this.targets.get(memberId) ?? NO_PARTITIONS;
  }

  initializedPartitions(topicId: Uuid): readonly number[] {
    return this.stateTopics.initialized.get(topicId)?.partitions ?? [];
  }

  isSubscribedTo(topic: string): boolean {
    for (const { topics } of this.members.values()) if (topics.includes(topic)) return true;
    return false;
  }

  commitError(): number {
    return ErrorCode.GROUP_ID_NOT_FOUND;
  }

  fetchError(): number {
    return 0;
  }

  override offsetDeleteError(): number {
    return ErrorCode.GROUP_ID_NOT_FOUND;
  }

  tombstones(): CoordinatorRecord[] {
    return groupTombstones(this.groupId, [...this.members.keys()]);
  }
}
