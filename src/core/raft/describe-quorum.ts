import { ZERO_UUID } from "../base/uuid.ts";
import type { Ports } from "../ports/index.ts";
import type { Apis } from "../protocol/apis.ts";
import { ErrorCode, errorMessage } from "../protocol/errors.ts";
import { METADATA_TOPIC } from "../storage/files/file-names.ts";
import type { AwakeClock } from "./awake-clock.ts";
import type { DurableElection } from "./election/durable-election.ts";
import { onlyPartition } from "./election/election-requests.ts";
import type { Quorum } from "./quorum.ts";
import type { RaftLog } from "./raft-log.ts";
import type { RaftRequest } from "./raft-request.ts";
import type { Leader, ReplicaProgress } from "./states/leader.ts";
import type { Voter } from "./voters/voter-set.ts";

type DescribeRequest = RaftRequest<typeof Apis.DescribeQuorum>;

/** The part of `RaftNode` that `describeQuorum` uses. */
export interface DescribeQuorumOwner {
  readonly ports: Ports;
  readonly clock: AwakeClock;
  readonly localVoter: Voter;
  readonly quorum: Quorum;
  readonly raftLog: RaftLog;
  readonly election: DurableElection;
}

/**
 * Handles DescribeQuorum, which returns the progress of voters and observers (Kafka:
 * handleDescribeQuorumRequest).
 */
export function describeQuorum(node: DescribeQuorumOwner, request: DescribeRequest): void {
  const { body, version } = request;
  if (onlyPartition(body.topics) === null) {
    const errorCode = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
    const topics = body.topics.map(({ topicName, partitions }) => ({
      topicName,
      partitions: partitions.map(({ partitionIndex }) => ({ partitionIndex, errorCode })),
    }));
    node.election.reply(request, { topics });
    return;
  }
  const { state } = node.quorum;
  if (state.name !== "leader") {
    const errorCode = ErrorCode.NOT_LEADER_OR_FOLLOWER;
    const partition = { partitionIndex: 0, errorCode, errorMessage: errorMessage(errorCode) };
    node.election.reply(request, { topics: [{ topicName: METADATA_TOPIC, partitions: [partition] }] });
    return;
  }
  const wallMs = node.ports.clock.wallMs();
  const partition = {
    partitionIndex: 0,
    leaderId: state.leaderId,
    leaderEpoch: state.epoch,
    highWatermark: state.highWatermark,
    currentVoters: state.voters.voters.map((voter) =>
      voter.id === node.localVoter.id
        ? localState(node, voter, version, wallMs)
        : replicaState(voterProgress(state, voter.id), version),
    ),
    observers: state.liveObservers(node.clock.nowMs()).map((observer) => replicaState(observer, version)),
  };
  const nodes = node.raftLog.history.voters.voters.map((voter) => ({
    nodeId: voter.id,
    listeners: voter.endpoints.map(({ name, host, port }) => ({ name, host, port })),
  }));
  const topics = [{ topicName: METADATA_TOPIC, partitions: [partition] }];
  node.election.reply(request, version >= 2 ? { topics, nodes } : { topics });
}

function voterProgress(leader: Leader, id: number): ReplicaProgress | { readonly id: number } {
  return leader.followers.get(id) ?? { id };
}

/** `voter` is from the set of voters, which has no directory ids in a static quorum. */
function localState(node: DescribeQuorumOwner, voter: Voter, version: number, wallMs: number) {
  const state = {
    replicaId: node.localVoter.id,
    logEndOffset: node.raftLog.endOffset,
    lastFetchTimestamp: wallMs,
    lastCaughtUpTimestamp: wallMs,
  };
  return version >= 2 ? { ...state, replicaDirectoryId: voter.directoryId } : state;
}

function replicaState(progress: ReplicaProgress | { readonly id: number }, version: number) {
  if (!("endOffset" in progress)) return { replicaId: progress.id, logEndOffset: -1 };
  const { id, directoryId, endOffset, lastFetchTimestamp, lastCaughtUpTimestamp } = progress;
  const state = { replicaId: id, logEndOffset: endOffset, lastFetchTimestamp, lastCaughtUpTimestamp };
  return version >= 2 ? { ...state, replicaDirectoryId: directoryId ?? ZERO_UUID } : state;
}
