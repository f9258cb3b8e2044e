import type { StreamsGroupMemberMetadataValue } from "../../protocol/group-records/19-streams-group-member-metadata.ts";
import { type HeldTasks, NO_TASKS } from "./tasks.ts";

/** States of a member, numbered as in its records. */
export const MemberState = {
  /** The member has its target assignment at its `epoch`. */
  stable: 1,
  /** The member must confirm that it has revoked the tasks in `revoking`. */
  unrevoked: 2,
  /** The member is waiting for tasks that others still have. */
  unreleased: 3,
} as const;

export interface CurrentAssignment {
  readonly epoch: number;
  /** Previous epoch of the member, which it still uses if it missed the last response. */
  readonly previousEpoch: number;
  readonly state: number;
  readonly assigned: HeldTasks;
  readonly revoking: HeldTasks;
}

/** A stream thread (Kafka: StreamsGroupMember). The threads of one process share their state stores. */
export interface StreamsMember extends CurrentAssignment {
  readonly memberId: string;
  readonly metadata: StreamsGroupMemberMetadataValue;
}

export const NO_ASSIGNMENT: CurrentAssignment = {
  epoch: 0,
  previousEpoch: 0,
  state: MemberState.stable,
  assigned: NO_TASKS,
  revoking: NO_TASKS,
};

const NO_METADATA: StreamsGroupMemberMetadataValue = {
  instanceId: null,
  rackId: null,
  clientId: "",
  clientHost: "",
  rebalanceTimeoutMs: -1,
  topologyEpoch: -1,
  processId: "",
  userEndpoint: null,
  clientTags: [],
};

export function newMember(memberId: string): StreamsMember {
  return { memberId, metadata: NO_METADATA, ...NO_ASSIGNMENT };
}
