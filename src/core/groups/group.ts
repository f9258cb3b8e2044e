import type { CoordinatorRecord } from "../coordinator/coordinator-result.ts";
import type { CommitRequest, FetchRequest } from "./group-request.ts";
import type { CommittedOffset } from "./offsets/table.ts";

/**
 * A group of any type (Kafka: Group). The coordinator's shard stores groups of all types in one
 * map. The code for offsets, deletion and listing uses only this interface, while members' requests
 * are handled separately for each type.
 */
export interface Group {
  /** Name of the type in ListGroups (Kafka: Group.GroupType). */
  readonly type: string;
  readonly groupId: string;
  readonly state: string;
  /** Protocol type of the members; null if the group has never had members. */
  readonly protocolType: string | null;
  /** Members by id. */
  readonly members: ReadonlyMap<string, object>;
  /** Memory of the members, in bytes. */
  readonly membersBytes: number;
  /** Memory of what this type of group stores besides members and offsets, in bytes. */
  readonly storedBytes?: number;
  /** Whether the group has no members. It may still have offsets. */
  readonly isEmpty: boolean;
  /** Whether the group can be deleted once it has no offsets. */
  readonly isRemovable: boolean;
  /** Whether a classic group may take over the id and the offsets. */
  readonly isReplaceable: boolean;
  /** Returns whether members consume the topic. If so, the topic's offsets must be kept. */
  isSubscribedTo(topic: string): boolean;
  /**
   * Returns an ErrorCode for a whole OffsetCommit or TxnOffsetCommit request, or 0 if there is no
   * error.
   */
  commitError(request: CommitRequest, version: number, isTransactional: boolean): number;
  /** Returns an ErrorCode for a whole OffsetFetch request, or 0 if there is no error. */
  fetchError(request: FetchRequest): number;
  /** Returns an ErrorCode for a whole OffsetDelete request, or 0 if there is no error. */
  offsetDeleteError(): number;
  /**
   * Returns the start of an offset's retention period, in ms since 1970, or null if that period has
   * not started yet (KIP-211).
   */
  retentionStartMs(committed: CommittedOffset): number | null;
  /** Returns the records that delete the group, but not its offsets. */
  tombstones(): CoordinatorRecord[];
}
