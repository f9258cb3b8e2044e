import { type Uuid, ZERO_UUID } from "../../base/uuid.ts";
import type { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { METADATA_TOPIC } from "../../storage/files/file-names.ts";
import type { AwakeClock } from "../awake-clock.ts";
import { MAX_EPOCH, type Quorum } from "../quorum.ts";
import type { QuorumPeers } from "../quorum-peers.ts";
import type { RaftLog } from "../raft-log.ts";
import type { RaftOptions } from "../raft-options.ts";
import type { RaftRequest } from "../raft-request.ts";
import type { Standing } from "../standing.ts";
import type { RaftEndpoint, Voter } from "../voters/voter-set.ts";
import { isAhead } from "../voters/voter-verdict.ts";
import type { VoterViewField } from "../voters/voter-view.ts";
import type { DurableElection } from "./durable-election.ts";

/** The part of `RaftNode` that the election request handlers use. */
export interface ElectionRequestsOwner {
  readonly clock: AwakeClock;
  readonly options: RaftOptions;
  readonly localVoter: Voter;
  readonly quorum: Quorum;
  readonly raftLog: RaftLog;
  readonly peers: QuorumPeers;
  readonly election: DurableElection;
  readonly standing: Standing;
  readonly voterView: VoterViewField | null;
}

interface PartitionLike {
  readonly partitionIndex: number;
}

/** Returns the metadata partition of a request, or null if the request contains anything else. */
export function onlyPartition<P extends PartitionLike>(
  topics: readonly { readonly topicName: string; readonly partitions: readonly P[] }[],
): P | null {
  if (topics.length !== 1 || topics[0].topicName !== METADATA_TOPIC) return null;
  const { partitions } = topics[0];
  return partitions.length === 1 && partitions[0].partitionIndex === 0 ? partitions[0] : null;
}

/**
 * Returns the metadata partition of a request. If the request contains anything else or is meant
 * for another cluster, responds with an error and returns null.
 */
function validatePartition<P extends PartitionLike>(
  node: ElectionRequestsOwner,
  request: RaftRequest<typeof Apis.Vote | typeof Apis.BeginQuorumEpoch | typeof Apis.EndQuorumEpoch>,
  topics: readonly { readonly topicName: string; readonly partitions: readonly P[] }[],
): P | null {
  if (hasClusterIdMismatch(node, request.body.clusterId)) {
    node.election.reply(request, { errorCode: ErrorCode.INCONSISTENT_CLUSTER_ID });
    return null;
  }
  const partition = onlyPartition(topics);
  if (partition === null) node.election.reply(request, { errorCode: ErrorCode.INVALID_REQUEST });
  return partition;
}

export function hasClusterIdMismatch(node: { readonly options: RaftOptions }, clusterId: string | null): boolean {
  return clusterId !== null && clusterId !== node.options.clusterId;
}

/** Returns whether a request is meant for another node, or for another directory of this node. */
function isMisdirected(node: ElectionRequestsOwner, voterId: number, directoryId: Uuid): boolean {
  if (!node.quorum.isAddressee(voterId)) return true;
  return voterId >= 0 && directoryId !== ZERO_UUID && directoryId !== node.localVoter.directoryId;
}

/** Handles requests for votes and pre-votes (Kafka: handleVoteRequest). */
export function serveVote(node: ElectionRequestsOwner, request: RaftRequest<typeof Apis.Vote>): void {
  const { body } = request;
  const partition = validatePartition(node, request, body.topics);
  if (partition === null) return;
  if (node.quorum.isAddressee(body.voterId)) node.standing.onKnownAs(body.knownDirectoryId);
  else if (partition.lastOffset < 0) {
    // The `VoterPoll` of an earlier release would count any other response for the voter that it meant.
    node.election.reply(request, { errorCode: ErrorCode.INVALID_VOTER_KEY });
    return;
  }
  const [errorCode, voteGranted] = decideVote(node, body.voterId, partition);
  node.election.storeChanges();
  const { leaderId, epoch } = node.quorum.state;
  const partitionResponse = { partitionIndex: 0, errorCode, leaderId: leaderId ?? -1, leaderEpoch: epoch, voteGranted };
  const { position, state } = node.standing;
  const isReliable = state === "whole" || state === "short";
  const response = {
    topics: [{ topicName: METADATA_TOPIC, partitions: [partitionResponse] }],
    nodeEndpoints: request.version >= 1 ? node.peers.nodeEndpoints(request) : [],
  };
  const { replicaId, replicaDirectoryId, lastOffset } = partition;
  if (lastOffset >= 0) {
    node.election.reply(request, { ...response, knownDirectoryId: node.standing.knownDirectoryOf(replicaId) });
    return;
  }
  const directoryId = node.standing.diskId;
  const voterLog = { lastEpoch: position.epoch, endOffset: position.offset, isReliable, directoryId };
  const { voterView } = node;
  node.standing.noteDirectory(replicaId, replicaDirectoryId, () =>
    node.election.reply(request, { ...response, voterLog, voterView }),
  );
}

type VotePartition = RaftRequest<typeof Apis.Vote>["body"]["topics"][number]["partitions"][number];

function decideVote(node: ElectionRequestsOwner, voterId: number, partition: VotePartition): [ErrorCode, boolean] {
  const { quorum } = node;
  const { replicaId, replicaEpoch, lastOffset, lastOffsetEpoch, preVote } = partition;
  // A candidate increments the epoch just before requesting votes, so its log cannot contain that
  // epoch yet. A pre-vote request is sent before the epoch is incremented.
  const isIllegal = preVote ? lastOffsetEpoch > replicaEpoch : lastOffsetEpoch >= replicaEpoch;
  if (lastOffset < 0 || lastOffsetEpoch < 0 || isIllegal || replicaEpoch > MAX_EPOCH)
    return [ErrorCode.INVALID_REQUEST, false];
  if (replicaEpoch < quorum.epoch) return [ErrorCode.FENCED_LEADER_EPOCH, false];
  if (replicaId < 0 || replicaId === node.localVoter.id) return [ErrorCode.INVALID_REQUEST, false];
  const now = node.clock.nowMs();
  if (replicaEpoch > quorum.epoch) quorum.becomeUnattached(replicaEpoch, null, now);
  if (isMisdirected(node, voterId, partition.voterDirectoryId)) return [ErrorCode.INVALID_VOTER_KEY, false];
  const theirs = { epoch: lastOffsetEpoch, offset: lastOffset };
  const candidate = { id: replicaId, directoryId: partition.replicaDirectoryId };
  const verdict = node.standing.judge({ candidateEnd: theirs, epoch: replicaEpoch, isPreVote: preVote });
  if (verdict === "abstain") return [ErrorCode.NONE, false];
  const hasLongerLog = isAhead(theirs, node.standing.position);
  return [ErrorCode.NONE, quorum.vote(candidate, verdict === "up to date", hasLongerLog, preVote, now)];
}

/** Handles the announcement of a new leader (Kafka: handleBeginQuorumEpochRequest). */
export function serveBeginQuorumEpoch(
  node: ElectionRequestsOwner,
  request: RaftRequest<typeof Apis.BeginQuorumEpoch>,
): void {
  const { body } = request;
  const partition = validatePartition(node, request, body.topics);
  if (partition === null) return;
  const { leaderId, leaderEpoch } = partition;
  let errorCode = epochError(node, leaderId, leaderEpoch);
  if (errorCode === ErrorCode.NONE) {
    node.election.observe(leaderId, leaderEpoch, toRaftEndpoints(node, leaderId, body.leaderEndpoints));
    if (isMisdirected(node, body.voterId, partition.voterDirectoryId)) errorCode = ErrorCode.INVALID_VOTER_KEY;
  }
  replyToEpochRequest(node, request, errorCode);
}

/**
 * Handles the resignation of a leader. The request lists its preferred successors (Kafka:
 * handleEndQuorumEpochRequest).
 */
export function serveEndQuorumEpoch(
  node: ElectionRequestsOwner,
  request: RaftRequest<typeof Apis.EndQuorumEpoch>,
): void {
  const { body } = request;
  const partition = validatePartition(node, request, body.topics);
  if (partition === null) return;
  const { leaderId, leaderEpoch } = partition;
  const errorCode = epochError(node, leaderId, leaderEpoch);
  if (errorCode === ErrorCode.NONE) {
    node.election.observe(leaderId, leaderEpoch, toRaftEndpoints(node, leaderId, body.leaderEndpoints));
    const { state } = node.quorum;
    if (state.name === "follower" && state.leaderId === leaderId) {
      const preferred =
        request.version >= 1
          ? partition.preferredCandidates.map((each) => ({
              id: each.candidateId,
              directoryId: each.candidateDirectoryId,
            }))
          : partition.preferredSuccessors.map((id) => ({ id, directoryId: ZERO_UUID }));
      node.quorum.onLeaderEnds(preferred, node.clock.nowMs());
    }
  }
  replyToEpochRequest(node, request, errorCode);
}

function epochError(node: ElectionRequestsOwner, leaderId: number, epoch: number): ErrorCode {
  if (epoch < node.quorum.epoch) return ErrorCode.FENCED_LEADER_EPOCH;
  return leaderId < 0 || leaderId === node.localVoter.id || epoch > MAX_EPOCH
    ? ErrorCode.INVALID_REQUEST
    : ErrorCode.NONE;
}

function replyToEpochRequest(
  node: ElectionRequestsOwner,
  request: RaftRequest<typeof Apis.BeginQuorumEpoch | typeof Apis.EndQuorumEpoch>,
  errorCode: ErrorCode,
): void {
  const { leaderId, epoch } = node.quorum.state;
  const partitionResponse = { partitionIndex: 0, errorCode, leaderId: leaderId ?? -1, leaderEpoch: epoch };
  node.election.reply(request, {
    topics: [{ topicName: METADATA_TOPIC, partitions: [partitionResponse] }],
    nodeEndpoints: request.version >= 1 ? node.peers.nodeEndpoints(request) : [],
  });
}

function toRaftEndpoints(
  node: ElectionRequestsOwner,
  leaderId: number,
  endpoints: readonly { readonly name: string; readonly host: string; readonly port: number }[],
): readonly RaftEndpoint[] {
  if (endpoints.length === 0) return node.raftLog.history.voters.endpointsOf(leaderId);
  return endpoints.map(({ name, host, port }) => ({ name, host, port }));
}
