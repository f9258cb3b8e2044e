import type { Uuid } from "../../base/uuid.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { DEBUGGING_REPLICA } from "../../protocol/messages/02-list-offsets.ts";
import { NOTHING_RELEASED } from "../../storage/compaction/tombstone-waits.ts";
import type { Log } from "../../storage/log.ts";
import type { Partition } from "../partition.ts";
import type { WaitingFetch } from "../partition-waits.ts";
import type { ReplicaContext } from "../replica-context.ts";
import { countedEnd } from "../replica-rules.ts";
import { preferredReplica, type RackSelection } from "../replica-selector.ts";
import { exchangeReports, noticeOf } from "../tombstone-agreement.ts";
import type { FetchOperation } from "./fetch-operation.ts";
import type { FetchPart } from "./fetch-part.ts";

/** The part of `ReplicaManager` that fetches use. */
export interface FetchReplicaContext extends ReplicaContext, RackSelection {
  readonly followers: {
    onFetch(brokerId: number, connection: object): void;
    onResponse(brokerId: number, connection: object): void;
  };
  readonly operations: { wake(fetch: WaitingFetch): void };
  partitionOf(part: Pick<FetchPart, "topic" | "topicId" | "index">): Partition | null;
  /** Returns the error for a partition without a replica on this broker. */
  missingReplicaError(topic: string, topicId: Uuid, index: number): number;
  /** Adds the partition's current leader to an error. */
  addCurrentLeader(part: FetchPart): void;
  /** Returns whether this replica serves reads in place of the leader. */
  servesInsteadOfLeader(partition: Partition): boolean;
}

/** First Fetch version that lets consumers read from followers (KIP-392). */
const FOLLOWER_READS_FROM = 11;

/**
 * Finds the partition, checks that this broker may serve this reader at this offset, and prepares
 * the read. Returns the log to read, or null if the result is already complete.
 */
export function preparePart(manager: FetchReplicaContext, operation: FetchOperation, part: FetchPart): Log | null {
  part.resetResult();
  part.isStale = false;
  const partition = findPartition(manager, part);
  part.subscribe(partition);
  part.partition = partition;
  if (partition === null) return null;
  const { log } = partition;
  if (log === null || log.failure !== null) {
    part.fail(ErrorCode.KAFKA_STORAGE_ERROR);
    return null;
  }
  const error = checkEpoch(partition, part.currentLeaderEpoch);
  if (error !== ErrorCode.NONE) {
    part.fail(error);
    if (error === ErrorCode.FENCED_LEADER_EPOCH) setLeader(partition, part);
    return null;
  }
  part.readEpoch = partition.leaderEpoch;
  if (operation.isRepair) return prepareRepair(part, log);
  const readable = operation.isFromFollower
    ? prepareFollower(operation, part, partition, log)
    : prepareConsumer(manager, operation, part, partition, log);
  if (readable === null || part.partitionMaxBytes >= 0 || part.startOffset >= part.maxOffset) return readable;
  // A negative `partitionMaxBytes` is an error in Apache Kafka too. With an empty response, the
  // client would wait forever.
  part.fail(ErrorCode.UNKNOWN_SERVER_ERROR);
  return null;
}

function findPartition(manager: FetchReplicaContext, part: FetchPart): Partition | null {
  const known = part.partition;
  if (known !== null && !known.isRemoved) return known;
  const found = manager.partitionOf(part);
  if (found !== null) {
    if (part.watched !== null) part.knownTopic = found.topic;
    return found;
  }
  part.fail(missingPartError(manager, part));
  if (part.errorCode === ErrorCode.NOT_LEADER_OR_FOLLOWER) manager.addCurrentLeader(part);
  else part.isUnknown = known === null;
  return null;
}

/** A session remembers its topics' names, as in Apache Kafka, so it can tell a deleted topic from a recreated one. */
function missingPartError(manager: FetchReplicaContext, { topic, topicId, index, knownTopic }: FetchPart): number {
  const error = manager.missingReplicaError(topic, topicId, index);
  if (error !== ErrorCode.UNKNOWN_TOPIC_ID || knownTopic === "") return error;
  if (manager.partitionOf({ topic: knownTopic, topicId: "", index }) !== null) return ErrorCode.INCONSISTENT_TOPIC_ID;
  return manager.missingReplicaError(knownTopic, "", index);
}

/**
 * Compares the leader epoch sent by the reader with the current leader epoch, and returns an
 * ErrorCode. `epoch` is −1 if the reader sent none.
 */
export function checkEpoch(partition: Partition, epoch: number): number {
  if (epoch < 0 || epoch === partition.leaderEpoch) return ErrorCode.NONE;
  return epoch < partition.leaderEpoch ? ErrorCode.FENCED_LEADER_EPOCH : ErrorCode.UNKNOWN_LEADER_EPOCH;
}

function setLeader(partition: Partition, part: { leaderId: number; leaderEpoch: number }): void {
  part.leaderId = partition.leaderId;
  part.leaderEpoch = partition.leaderEpoch;
}

function failAsNotLeader(partition: Partition, part: FetchPart): null {
  part.fail(ErrorCode.NOT_LEADER_OR_FOLLOWER);
  setLeader(partition, part);
  return null;
}

/** The other replica checks the epochs of the batches, so they need not be committed. */
function prepareRepair(part: FetchPart, log: Log): Log | null {
  setLogOffsets(part, log);
  part.compaction = noticeOf(log, NOTHING_RELEASED);
  part.startOffset = part.fetchOffset;
  part.maxOffset = log.appendEndOffset;
  return part.fetchOffset < log.localLogStartOffset || part.fetchOffset >= log.appendEndOffset ? null : log;
}

function prepareFollower(operation: FetchOperation, part: FetchPart, partition: Partition, log: Log): Log | null {
  if (!partition.isLeader) return failAsNotLeader(partition, part);
  const replica = partition.replica(operation.replicaId);
  part.replica = replica;
  if (replica === null) {
    // The follower may have a new replica that is not in this broker's metadata yet.
    part.fail(part.currentLeaderEpoch >= 0 ? ErrorCode.UNKNOWN_LEADER_EPOCH : ErrorCode.NOT_LEADER_OR_FOLLOWER);
    return null;
  }
  const offset = part.fetchOffset;
  if (offset < log.logStartOffset) {
    part.fail(ErrorCode.OFFSET_OUT_OF_RANGE);
    return null;
  }
  // This check must come before the log end offset check. A follower whose log is longer than the
  // leader's needs the diverging epoch, not an error, to know where to truncate.
  if (part.lastFetchedEpoch >= 0) {
    const end = log.epochs.endOffsetFor(part.lastFetchedEpoch, log.appendEndOffset);
    if (end.epoch < 0 || end.endOffset < 0) {
      part.fail(ErrorCode.OFFSET_OUT_OF_RANGE);
      return null;
    }
    if (end.epoch < part.lastFetchedEpoch || end.endOffset < offset) {
      if (part.isWitness && partition.resignsFor(operation.replicaId, offset, end.endOffset)) {
        return failAsNotLeader(partition, part);
      }
      part.divergingEpoch = end.epoch;
      part.divergingEndOffset = end.endOffset;
      setLogOffsets(part, log);
      return null;
    }
  }
  if (offset > log.appendEndOffset) {
    part.fail(ErrorCode.OFFSET_OUT_OF_RANGE);
    return null;
  }
  if (offset < log.localLogStartOffset) {
    part.fail(ErrorCode.OFFSET_MOVED_TO_TIERED_STORAGE);
    part.logStart = log.logStartOffset;
    return null;
  }
  if (replica.lastFetchPart !== part) partition.onFetchPartChanged(part, replica);
  part.matchedEpoch = partition.leaderEpoch;
  partition.onFollowerFetch(
    replica,
    countedEnd(offset, part.durableOffset),
    part.followerLogStart,
    operation.replicaEpoch,
  );
  setLogOffsets(part, log);
  part.startOffset = offset;
  part.maxOffset = log.appendEndOffset;
  part.compaction = exchangeReports(partition, log, replica, part.cleaning);
  if (!log.context.kept.isEmpty) part.kept = log.context.kept.removalOf(log);
  return log;
}

function prepareConsumer(
  manager: FetchReplicaContext,
  operation: FetchOperation,
  part: FetchPart,
  partition: Partition,
  log: Log,
): Log | null {
  const offset = part.fetchOffset;
  if (partition.isRestoring) {
    part.fail(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    return null;
  }
  const isChosen = operation.replicaId === DEBUGGING_REPLICA && log.damage === null;
  const servesForLeader = !partition.isLeader && (isChosen || manager.servesInsteadOfLeader(partition));
  if (!partition.isLeader && !servesForLeader) {
    const isFollowing = partition.fetchState !== null && log.damage === null;
    if (operation.version < FOLLOWER_READS_FROM || !isFollowing) return failAsNotLeader(partition, part);
  }
  if (offset < log.logStartOffset) {
    part.fail(ErrorCode.OFFSET_OUT_OF_RANGE);
    return null;
  }
  // This check comes before that of the log end offset, so that a consumer learns of a truncation.
  if (partition.isLeader && part.lastFetchedEpoch >= 0) {
    const end = log.epochs.endOffsetFor(part.lastFetchedEpoch, log.appendEndOffset);
    if (end.epoch < 0 || end.endOffset < 0) {
      part.fail(ErrorCode.OFFSET_OUT_OF_RANGE);
      return null;
    }
    if (end.epoch < part.lastFetchedEpoch || end.endOffset < offset) {
      part.divergingEpoch = end.epoch;
      part.divergingEndOffset = end.endOffset;
      setLogOffsets(part, log);
      return null;
    }
  }
  if (offset > log.appendEndOffset && !servesForLeader) {
    part.fail(ErrorCode.OFFSET_OUT_OF_RANGE);
    return null;
  }
  setLogOffsets(part, log);
  if (partition.isLeader && operation.rackId !== "" && operation.version >= FOLLOWER_READS_FROM) {
    part.preferredReadReplica = preferredReplica(manager, partition, operation.rackId, offset);
    if (part.preferredReadReplica >= 0) return null;
  }
  part.startOffset = offset;
  part.maxOffset = operation.readCommitted ? log.lastStableOffset : log.highWatermark;
  return offset >= part.maxOffset ? null : log;
}

function setLogOffsets(part: FetchPart, log: Log): void {
  part.highWatermark = log.highWatermark;
  part.lastStableOffset = log.lastStableOffset;
  part.logStart = log.logStartOffset;
}
