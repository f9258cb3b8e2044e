import { ErrorCode } from "../../protocol/errors.ts";
import type {
  AlterPartitionReassignmentsRequest,
  AlterPartitionReassignmentsResponse,
} from "../../protocol/messages/45-alter-partition-reassignments.ts";
import type {
  ListPartitionReassignmentsRequest,
  ListPartitionReassignmentsResponse,
} from "../../protocol/messages/46-list-partition-reassignments.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import type { PartitionImage } from "../image.ts";
import { holdersOf, isReassigning } from "../partition.ts";
import { replicasError } from "./assignments.ts";
import { effectiveMinIsr, isUncleanElectionEnabled, leaderPredicate } from "./elections.ts";
import type { HandlerScope } from "./handler.ts";
import type { Input } from "./input.ts";
import { type ApiError, type ControllerDecision, NO_ERROR } from "./options.ts";
import { changePartition, leavesTooFewCopies, type PartitionTargets, sameItems } from "./partition-change.ts";
import type { TopicState } from "./state.ts";

type AlterResult = NonNullable<Input<AlterPartitionReassignmentsResponse>["responses"]>[number];

/**
 * Handles AlterPartitionReassignments, which moves partitions to other brokers (KIP-455). The new
 * replicas are added first. Once AlterPartition reports that all of them are in the ISR, the old
 * replicas are removed. If `replicas` is null, a pending reassignment is cancelled.
 */
export function alterPartitionReassignments(
  scope: HandlerScope,
  _version: number,
  request: AlterPartitionReassignmentsRequest,
): ControllerDecision {
  const { allowReplicationFactorChange } = request;
  const records: MetadataRecord[] = [];
  const responses: AlterResult[] = [];
  for (const { name, partitions } of request.topics) {
    const topic = scope.state.topicsByName.get(name);
    const results = partitions.map(({ partitionIndex, replicas }) => {
      const partition = topic?.partitions[partitionIndex];
      let error: ApiError;
      if (topic === undefined) {
        error = { code: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, message: `Unable to find a topic named ${name}.` };
      } else if (partition === undefined) {
        const message = `Unable to find partition ${name}:${partitionIndex}.`;
        error = { code: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, message };
      } else if (replicas === null) {
        error = cancel(scope, topic, partition, records);
      } else {
        error = reassign(scope, topic, partition, replicas, allowReplicationFactorChange, records);
      }
      return { partitionIndex, errorCode: error.code, errorMessage: error.message };
    });
    responses.push({ name, partitions: results });
  }
  const response = { errorCode: ErrorCode.NONE, errorMessage: null, allowReplicationFactorChange, responses };
  return { records, response };
}

function reassign(
  scope: HandlerScope,
  topic: TopicState,
  partition: PartitionImage,
  target: readonly number[],
  allowReplicationFactorChange: boolean,
  records: MetadataRecord[],
): ApiError {
  const invalid = replicasError(scope, target, partition.replicas);
  if (invalid !== null) return { code: ErrorCode.INVALID_REPLICA_ASSIGNMENT, message: invalid };
  if (!allowReplicationFactorChange) {
    const current = [...partition.replicas, ...partition.addingReplicas].filter(
      (id, i, all) => !partition.removingReplicas.includes(id) && all.indexOf(id) === i,
    );
    if (current.length !== target.length) {
      const message = `The replication factor is changed from ${current.length} to ${target.length}`;
      return { code: ErrorCode.INVALID_REPLICATION_FACTOR, message };
    }
  }
  // The new replicas of a replaced reassignment must still catch up if they stay. Otherwise they are
  // dropped at once, unless committed records may depend on them.
  const { addingReplicas, leader } = partition;
  const isSpare = (id: number) => addingReplicas.includes(id) && leader >= 0 && !holdersOf(partition).includes(id);
  const removing = partition.replicas.filter((id) => !target.includes(id) && !isSpare(id)).sort((a, b) => a - b);
  const adding = target
    .filter((id) => !partition.replicas.includes(id) || addingReplicas.includes(id))
    .sort((a, b) => a - b);
  const replicas = [...target, ...removing];
  propose(scope, topic, partition, records, {
    replicas: sameItems(replicas, partition.replicas) ? undefined : replicas,
    removing,
    adding,
  });
  return NO_ERROR;
}

/**
 * Cancels a reassignment. Removes the replicas that were being added and keeps those that were
 * being removed.
 */
function cancel(
  scope: HandlerScope,
  topic: TopicState,
  partition: PartitionImage,
  records: MetadataRecord[],
): ApiError {
  if (!isReassigning(partition)) return { code: ErrorCode.NO_REASSIGNMENT_IN_PROGRESS, message: null };
  const stays = (id: number) => !partition.addingReplicas.includes(id);
  const replicas = partition.replicas.filter(stays);
  let isr = partition.isr.filter(stays);
  const mayBeUnclean = isUncleanElectionEnabled(scope, topic.name);
  if (isr.length === 0) {
    // Only the replicas being added are in sync. Without them, a replica that may lack records
    // would have to lead.
    if (!mayBeUnclean || replicas.length === 0) {
      const message =
        `Unable to revert partition assignment for ${topic.name}:${partition.index} because it would require an ` +
        "unclean leader election.";
      return { code: ErrorCode.INVALID_REPLICA_ASSIGNMENT, message };
    }
    isr = [replicas[0]];
  }
  if (
    !mayBeUnclean &&
    leavesTooFewCopies(partition, partition, partition.addingReplicas, effectiveMinIsr(scope, topic))
  ) {
    const message =
      `Unable to revert partition assignment for ${topic.name}:${partition.index} because fewer than ` +
      "min.insync.replicas of its previous replicas are in sync. Start their brokers first, or let the move finish.";
    return { code: ErrorCode.INVALID_REPLICA_ASSIGNMENT, message };
  }
  const election = mayBeUnclean ? "unclean" : "online";
  propose(scope, topic, partition, records, { election, isr, replicas, removing: [], adding: [] });
  return NO_ERROR;
}

function propose(
  scope: HandlerScope,
  topic: TopicState,
  partition: PartitionImage,
  records: MetadataRecord[],
  targets: PartitionTargets,
): void {
  const minIsr = effectiveMinIsr(scope, topic);
  const canLead = leaderPredicate(scope, partition);
  const record = changePartition(scope.state, topic.id, partition, minIsr, canLead, targets);
  if (record !== null) records.push(record);
}

type TopicResult = NonNullable<Input<ListPartitionReassignmentsResponse>["topics"]>[number];
type PartitionResult = NonNullable<TopicResult["partitions"]>[number];

export function listPartitionReassignments(
  scope: HandlerScope,
  _version: number,
  request: ListPartitionReassignmentsRequest,
): ControllerDecision {
  const { state } = scope;
  const byTopic = new Map<string, PartitionResult[]>();
  const add = (topic: TopicState, index: number) => {
    const partition = topic.partitions[index];
    if (partition === undefined || !isReassigning(partition)) return;
    const results = byTopic.get(topic.name) ?? [];
    byTopic.set(topic.name, results);
    results.push({
      partitionIndex: index,
      replicas: partition.replicas,
      addingReplicas: partition.addingReplicas,
      removingReplicas: partition.removingReplicas,
    });
  };
  if (request.topics === null) {
    for (const { topicId, partition } of state.reassigning.toArray()) {
      add(state.topics.get(topicId) as TopicState, partition);
    }
  } else {
    for (const { name, partitionIndexes } of request.topics) {
      const topic = state.topicsByName.get(name);
      if (topic !== undefined) for (const index of partitionIndexes) add(topic, index);
    }
  }
  const topics: TopicResult[] = [...byTopic].map(([name, partitions]) => ({ name, partitions }));
  return { records: [], response: { errorCode: ErrorCode.NONE, errorMessage: null, topics } };
}
