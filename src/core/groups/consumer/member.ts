import type { MemberProtocol } from "../classic/member.ts";
import { NO_PARTITIONS, type PartitionsWithEpochs } from "../modern/partitions.ts";

/** States of a member (Kafka: MemberState). */
export const MemberState = {
  /** The member has its target assignment at its `epoch`. */
  stable: 0,
  /** The member must confirm that it has revoked the partitions in `revoking`. */
  unrevoked: 1,
  /** The member is waiting for partitions that other members still own. */
  unreleased: 2,
} as const;
export type MemberState = (typeof MemberState)[keyof typeof MemberState];

/** Member epoch of a static member that has left temporarily. */
export const LEFT_STATIC_EPOCH = -2;

/**
 * Additional data about a member that uses the classic protocol (JoinGroup, SyncGroup and
 * Heartbeat).
 */
export interface ClassicMemberMetadata {
  readonly sessionTimeoutMs: number;
  readonly protocols: readonly MemberProtocol[];
}

/**
 * A member of a consumer group (Kafka: ConsumerGroupMember). Members are immutable, so replaying a
 * record replaces the whole object.
 */
export interface ConsumerMember {
  readonly memberId: string;
  /** Instance id of a static member (`group.instance.id`); null for a dynamic member. */
  readonly instanceId: string | null;
  readonly rackId: string | null;
  readonly clientId: string;
  /** Address of the client in Kafka's format, which begins with "/". */
  readonly clientHost: string;
  /** Topics that the member subscribes to by name, sorted. */
  readonly topics: readonly string[];
  /**
   * Regular expression that the member subscribes with, in addition to `topics`; "" if there is
   * none.
   */
  readonly regex: string;
  /** Time allowed for the member to revoke partitions, in ms. */
  readonly rebalanceTimeoutMs: number;
  /** Assignor that the member prefers; null for the group's default. */
  readonly assignor: string | null;
  /** Data for the classic protocol; null if the member uses the consumer protocol. */
  readonly classic: ClassicMemberMetadata | null;

  /** Epoch of the target assignment that the member has reached; 0 if it has not reached any. */
  readonly epoch: number;
  /** Previous epoch of the member, which it still uses if it missed the last response. */
  readonly previousEpoch: number;
  readonly state: MemberState;
  readonly assigned: PartitionsWithEpochs;
  /**
   * Partitions that the member must revoke. No other member can get them until this member has
   * confirmed the revocation.
   */
  readonly revoking: PartitionsWithEpochs;
}

/** The fields of a member that are stored in a separate record (type 8). */
export type CurrentAssignment = Pick<ConsumerMember, "epoch" | "previousEpoch" | "state" | "assigned" | "revoking">;

export const NO_ASSIGNMENT: CurrentAssignment = {
  epoch: 0,
  previousEpoch: 0,
  state: MemberState.stable,
  assigned: NO_PARTITIONS,
  revoking: NO_PARTITIONS,
};

export function newMember(memberId: string): ConsumerMember {
  return {
    memberId,
    instanceId: null,
    rackId: null,
    clientId: "",
    clientHost: "",
    topics: [],
    regex: "",
    rebalanceTimeoutMs: -1,
    assignor: null,
    classic: null,
    ...NO_ASSIGNMENT,
  };
}
