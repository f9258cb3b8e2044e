// Converts between a node's metadata log, the field `voterView` and what the rules in voter-verdict.ts read.
import { ZERO_UUID } from "../../base/uuid.ts";
import type { HostPort } from "../../config/node-config.ts";
import type { VoteRequest } from "../../protocol/messages/52-vote.ts";
import type { QuorumPeers } from "../quorum-peers.ts";
import type { RaftListener } from "../raft-listener.ts";
import type { RaftLog } from "../raft-log.ts";
import type { Standing } from "../standing.ts";
import { KRAFT_VERSIONS, type ReplicaKey, VoterSet } from "./voter-set.ts";
import type { VoterView } from "./voter-verdict.ts";

export type VoterViewField = NonNullable<VoteRequest["voterView"]>;

/** The part of `RaftNode` that `ownVoterView` uses. */
export interface VoterViewOwner {
  readonly nodeId: number;
  readonly raftLog: RaftLog;
  readonly standing: Standing;
  readonly peers: QuorumPeers;
  readonly listener: Pick<RaftListener, "controllerIds">;
}

/** Returns the field for this node's requests; null if its log has no voters or cannot be read. */
export function ownVoterView({ nodeId, raftLog, standing, peers, listener }: VoterViewOwner): VoterViewField | null {
  const { history } = raftLog;
  if (history.votersOffset === null || standing.isLogDamaged) return null;
  const { epoch: lastEpoch, offset: endOffset } = standing.ownPosition;
  const voters = history.voters.voters.map(({ id, directoryId, endpoints }) => {
    const { host = "", port = 0 } = peers.endpointOf(endpoints) ?? {};
    return { id, directoryId, host, port };
  });
  const isCommitted = history.votersOffset < standing.committedOffset;
  return { nodeId, lastEpoch, endOffset, voters, isCommitted, controllerIds: [...(listener.controllerIds ?? [])] };
}

export function readVoterView(field: VoterViewField, listenerName: string): VoterView {
  const { lastEpoch, endOffset, voters, isCommitted, controllerIds } = field;
  return {
    end: { epoch: lastEpoch, offset: endOffset },
    voters: voterSetOf(voters, listenerName),
    isCommitted,
    controllerIds,
  };
}

/**
 * Returns the least that is true of a controller that acts as a voter in `epoch`, and sends no view. That is so in a
 * static quorum, and for Apache Kafka and earlier releases.
 */
export function presumedVoterView(
  id: number,
  epoch: number,
  address: HostPort | null,
  listenerName: string,
): VoterView {
  const { host = "", port = 0 } = address ?? {};
  const voters = voterSetOf([{ id, directoryId: ZERO_UUID, host, port }], listenerName);
  return { end: { epoch, offset: 1 }, voters, isCommitted: false, controllerIds: [] };
}

function voterSetOf(voters: readonly (ReplicaKey & HostPort)[], name: string): VoterSet {
  return new VoterSet(
    voters.map(({ id, directoryId, host, port }) => {
      const endpoints = host === "" ? [] : [{ name, host, port }];
      return { id, directoryId, endpoints, kraftVersions: KRAFT_VERSIONS };
    }),
  );
}
