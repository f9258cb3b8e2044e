import type { CommittedOffset } from "../offsets/table.ts";
import { modernMemberBytes } from "./content-bytes.ts";
import { NO_METADATA } from "./metadata-hash.ts";
import type { Partitions } from "./partitions.ts";

/** Epoch of a new group and of its empty target assignment. */
export const FIRST_EPOCH = 1;

/**
 * The epochs, members and target assignment of a group whose coordinator computes the assignment
 * (Kafka: ModernGroup). `Target` is one member's part of the target assignment.
 */
export abstract class ModernGroup<Member extends object, Target = Partitions> {
  readonly groupId: string;
  /**
   * Group epoch, which increases when the members, their topics or the topics' partitions change.
   */
  epoch: number = FIRST_EPOCH;
  /** Hash of the partitions of all subscribed topics at `epoch`. */
  metadataHash: string = NO_METADATA;
  /** Group epoch for which the target assignment was computed. */
  assignmentEpoch: number = FIRST_EPOCH;
  /**
   * Time at which the target assignment was computed, in ms since 1970; 0 if unknown. For an empty
   * group, this is the time at which the last member left.
   */
  assignmentTimestampMs = 0;
  /** Members by id, in the order in which they joined. */
  readonly members = new Map<string, Member>();
  /** Target assignments by member id. Members without partitions are omitted. */
  readonly targets = new Map<string, Target>();
  /**
   * Whether topics may have changed since `metadataHash` was last checked. This flag is not stored
   * in the log, so it is true after a failover.
   */
  isMetadataStale = true;

  constructor(groupId: string) {
    this.groupId = groupId;
  }

  get isEmpty(): boolean {
    return this.members.size === 0;
  }

  get membersBytes(): number {
    let bytes = 0;
    for (const member of this.members.values()) bytes += modernMemberBytes(member);
    return bytes;
  }

  get isRemovable(): boolean {
    return this.isEmpty;
  }

  get isReplaceable(): boolean {
    return this.isEmpty;
  }

  offsetDeleteError(): number {
    return 0;
  }

  retentionStartMs({ commitTimestampMs }: CommittedOffset): number {
    return this.isEmpty ? Math.max(commitTimestampMs, this.assignmentTimestampMs) : commitTimestampMs;
  }
}
