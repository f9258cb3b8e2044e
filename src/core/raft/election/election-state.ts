import { isUuid, type Uuid, ZERO_UUID } from "../../base/uuid.ts";
import { textBytes } from "../../protocol/text.ts";
import { asciiText } from "../../storage/files/checkpoint-file.ts";
import type { ReplicaKey } from "../voters/voter-set.ts";

/**
 * Replica state that must be on disk before the replica sends anything that depends on it (Kafka:
 * ElectionState).
 */
export interface ElectionState {
  readonly epoch: number;
  readonly leaderId: number | null;
  readonly voted: ReplicaKey | null;
}

export const INITIAL_ELECTION_STATE: ElectionState = { epoch: 0, leaderId: null, voted: null };

export function sameElection(a: ElectionState, b: ElectionState): boolean {
  return a.leaderId === b.leaderId && sameVote(a, b);
}

/**
 * Returns whether two election states have the same epoch and vote. A replica must never forget its
 * epoch and vote, but it may forget the leader.
 */
export function sameVote(a: ElectionState, b: ElectionState): boolean {
  return a.epoch === b.epoch && a.voted?.id === b.voted?.id && a.voted?.directoryId === b.voted?.directoryId;
}

/**
 * Encodes the file `quorum-state`, which is one line of JSON. The file has version 0 under
 * kraft.version 0, and version 1 otherwise (KIP-853).
 */
export function encodeQuorumState(
  election: ElectionState,
  kraftVersion: number,
  clusterId: string,
  voterIds: readonly number[],
): Uint8Array {
  const { epoch, leaderId, voted } = election;
  const fields =
    kraftVersion === 0
      ? {
          clusterId,
          leaderId: leaderId ?? -1,
          leaderEpoch: epoch,
          votedId: voted?.id ?? -1,
          appliedOffset: 0,
          currentVoters: voterIds.map((voterId) => ({ voterId })),
          data_version: 0,
        }
      : {
          leaderId: leaderId ?? -1,
          leaderEpoch: epoch,
          votedId: voted?.id ?? -1,
          votedDirectoryId: voted?.directoryId ?? ZERO_UUID,
          data_version: 1,
        };
  return textBytes(JSON.stringify(fields));
}

/** Decodes the file `quorum-state`. Returns null if it is invalid. */
export function decodeQuorumState(bytes: Uint8Array): ElectionState | null {
  let fields: Record<string, unknown>;
  try {
    fields = JSON.parse(asciiText(bytes)) as Record<string, unknown>;
  } catch (error) {
    if (error instanceof SyntaxError) return null;
    throw error;
  }
  if (typeof fields !== "object" || fields === null) return null;
  const { leaderId, leaderEpoch, votedId, votedDirectoryId, data_version: version } = fields;
  if (version !== 0 && version !== 1) return null;
  if (!isInt(leaderId) || !isInt(leaderEpoch) || !isInt(votedId) || leaderEpoch < 0) return null;
  const directoryId: Uuid =
    typeof votedDirectoryId === "string" && isUuid(votedDirectoryId) ? votedDirectoryId : ZERO_UUID;
  return {
    epoch: leaderEpoch,
    leaderId: leaderId < 0 ? null : leaderId,
    voted: votedId < 0 ? null : { id: votedId, directoryId },
  };
}

function isInt(value: unknown): value is number {
  return typeof value === "number" && Number.isInteger(value);
}
