import { GROUP_COORDINATOR } from "../core/metadata/coordinator-types.ts";
import type { Observer } from "../core/ports/index.ts";
import { Apis } from "../core/protocol/apis.ts";
import type { RaftRequest } from "../core/raft/raft-request.ts";
import { METADATA_TOPIC } from "../core/storage/files/file-names.ts";
import type { Log } from "../core/storage/log.ts";
import type { ClusterChecker } from "./checkers/cluster-checker.ts";
import { readBatches } from "./checkers/disk-log.ts";
import { POISON_BYTE } from "./network/connection.ts";

/** Returns the observer that passes the events of a world's brokers to its current checker. */
export function observerFor(world: { readonly checker: ClusterChecker }): Required<Observer> {
  return {
    onAppend(log: Log, batches, asLeader) {
      const { checker } = world;
      if (log.topic === GROUP_COORDINATOR.topic) checker.groups.onBatches(log.partition, batches);
      checker.onLogAppend(log, readBatches(batches, [], asLeader && log.config.compact), asLeader);
      if (asLeader && log.topic === METADATA_TOPIC) checker.metadata.voters.onAppended(batches);
      if (asLeader) checker.markers.onAppended(log, batches);
    },
    onTruncating: (log: Log, offset, isFull) =>
      isInUse(log) ? watchTruncation(world.checker, log, offset, isFull) : null,
    onDeletion: (log, reason) => world.checker.onDeletion(log, reason),
    onHighWatermark: (log: Log) => world.checker.onHighWatermarkMoved(log),
    onHole: (log: Log, detail) => world.checker.onHole(log, detail),
    // Overwrite memory when it is released, so that code that still reads it finds garbage.
    onMemoryReleased: (memory) => memory.fill(POISON_BYTE),
    // In production, the broker closes the connection and continues. In the simulator, the run must
    // fail, because the error is either a bug in the broker or a violation that a checker found
    // during the request.
    onHandlerFailed(error) {
      throw error;
    },
    onLoadSnapshot: () => world.checker.onSnapshotLoaded(),
    onRaftRequest(request: RaftRequest) {
      if (request.api === Apis.BeginQuorumEpoch) world.checker.onCalledByLeader();
      if (request.api === Apis.Vote) watchVote(world.checker, request as RaftRequest<typeof Apis.Vote>);
    },
  };
}

/** Shows the log to the checker before a truncation. Returns a function that reports the result. */
function watchTruncation(checker: ClusterChecker, log: Log, offset: number, isFull: boolean): () => void {
  const { appendEndOffset: end, damage } = log;
  const start = log.segments.first.baseOffset;
  checker.beforeTruncation(log, offset);
  return () => {
    if (log.failure !== null) return;
    // A replica truncates damaged records only when it has received replacements from the leader.
    const why = damage !== null && offset >= damage.offset ? "refetch" : "truncate";
    if (!isFull && offset < end) checker.onLogTruncate(log, log.appendEndOffset, why);
    if (isFull || offset < start) checker.onLogTruncate(log, offset, "restart");
  };
}

/**
 * Reports each granted vote, so that the checker can verify that the vote is on disk. Pre-votes are
 * not reported, because they are not binding.
 */
function watchVote(checker: ClusterChecker, request: RaftRequest<typeof Apis.Vote>): void {
  const requested = request.body.topics[0]?.partitions[0];
  if (requested === undefined || requested.preVote) return;
  const respond = request.respond;
  request.respond = (response) => {
    const result = response.topics?.[0]?.partitions?.[0];
    if (result?.voteGranted === true) checker.onVoteGranted(requested.replicaEpoch, requested.replicaId);
    respond.call(request, response);
  };
}

/**
 * Returns whether the log is loaded and has not failed. Truncations during loading are not
 * reported, because the checker compares the whole log afterwards.
 */
function isInUse(log: Log): boolean {
  return log.listener !== null && log.failure === null;
}
