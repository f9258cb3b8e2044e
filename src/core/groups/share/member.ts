import { NO_PARTITIONS, type Partitions } from "../modern/partitions.ts";

/** A member of a share group (Kafka: ShareGroupMember). */
export interface ShareMember {
  readonly memberId: string;
  readonly rackId: string | null;
  readonly clientId: string;
  readonly clientHost: string;
  /** Names of the subscribed topics, sorted. */
  readonly topics: readonly string[];
  readonly epoch: number;
  readonly previousEpoch: number;
  readonly assigned: Partitions;
}

export const NO_ASSIGNMENT = { epoch: 0, previousEpoch: -1, assigned: NO_PARTITIONS } as const;

export function newMember(memberId: string): ShareMember {
  return { memberId, rackId: null, clientId: "", clientHost: "", topics: [], ...NO_ASSIGNMENT };
}
