import { DIRECTORY_LOST } from "../../base/uuid.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { AlterPartitionRequest, AlterPartitionResponse } from "../../protocol/messages/56-alter-partition.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import { type LeaderRecoveryState, NO_LEADER, type PartitionImage, RECOVERED, RECOVERING } from "../image.ts";
import { directoryOf, mergePartitionChange, NO_LEADER_CHANGE } from "../partition.ts";
import { hasOnlineDirectory } from "../registration.ts";
import { brokerEpochError } from "./broker-registration.ts";
import { effectiveMinIsr, isUncleanElectionEnabled, leaderPredicate } from "./elections.ts";
import type { HandlerScope } from "./handler.ts";
import type { Input } from "./input.ts";
import type { ControllerDecision } from "./options.ts";
import { changePartition } from "./partition-change.ts";
import type { TopicState } from "./state.ts";

type PartitionData = AlterPartitionRequest["topics"][number]["partitions"][number];
type TopicResult = NonNullable<Input<AlterPartitionResponse>["topics"]>[number];
type PartitionResult = NonNullable<TopicResult["partitions"]>[number];

interface IsrMember {
  readonly brokerId: number;
  /** Epoch of the broker; −1 if the sender does not support broker epochs (version 2). */
  readonly brokerEpoch: number;
}

/**
 * Handles AlterPartition. The leader of a partition proposes a new ISR, or reports that it has
 * recovered from an unclean election (KIP-497, KIP-704, KIP-903). Version 3 adds the epochs of the
 * brokers in the ISR.
 */
export function alterPartition(
  scope: HandlerScope,
  version: number,
  request: AlterPartitionRequest,
): ControllerDecision {
  const epochError = brokerEpochError(scope, request.brokerId, request.brokerEpoch);
  if (epochError !== null) return { records: [], response: { errorCode: epochError } };
  const records: MetadataRecord[] = [];
  const topics: TopicResult[] = [];
  const successors = new Map(
    request.successors.map((each) => [`${each.topicId} ${each.partitionIndex}`, each.brokerId]),
  );
  for (const { topicId, partitions } of request.topics) {
    const topic = scope.state.topics.get(topicId);
    const results: PartitionResult[] = [];
    for (const data of partitions) {
      const { partitionIndex } = data;
      const successor = successors.get(`${topicId} ${partitionIndex}`) ?? NO_LEADER;
      if (topic === undefined) results.push({ partitionIndex, errorCode: ErrorCode.UNKNOWN_TOPIC_ID });
      else results.push(alterOnePartition(scope, version, request.brokerId, topic, data, successor, records));
    }
    topics.push({ topicId, partitions: results });
  }
  return { records, response: { errorCode: ErrorCode.NONE, topics } };
}

function alterOnePartition(
  scope: HandlerScope,
  version: number,
  brokerId: number,
  topic: TopicState,
  data: PartitionData,
  successor: number,
  records: MetadataRecord[],
): PartitionResult {
  const { partitionIndex } = data;
  const partition = topic.partitions[partitionIndex];
  const members: readonly IsrMember[] =
    version >= 3 ? data.newIsrWithEpochs : data.newIsr.map((id) => ({ brokerId: id, brokerEpoch: -1 }));
  const error = validate(scope, brokerId, partition, data, members);
  if (error !== ErrorCode.NONE) return { partitionIndex, errorCode: error };
  const canLead = leaderPredicate(scope, partition);
  const canSucceed =
    partition.isr.includes(successor) &&
    members.some((member) => member.brokerId === successor) &&
    !partition.removingReplicas.includes(successor) &&
    canLead(successor);
  const record = changePartition(
    scope.state,
    topic.id,
    partition,
    effectiveMinIsr(scope, topic),
    canSucceed ? (id) => id === successor : canLead,
    {
      election: isUncleanElectionEnabled(scope, topic.name) ? "unclean" : "online",
      isr: members.map((member) => member.brokerId),
      leaderRecoveryState: data.leaderRecoveryState as LeaderRecoveryState,
    },
  );
  let after = partition;
  if (record !== null && record.kind === "PartitionChangeRecord") {
    records.push(record);
    after = mergePartitionChange(partition, record.value);
    // The proposal named a successor, or completed a reassignment that elected another leader. The
    // sender must learn of the new leader from the metadata log.
    if (record.value.leader !== brokerId && record.value.leader !== NO_LEADER_CHANGE) {
      return { partitionIndex, errorCode: ErrorCode.NEW_LEADER_ELECTED };
    }
  }
  return {
    partitionIndex,
    errorCode: ErrorCode.NONE,
    leaderId: after.leader,
    leaderEpoch: after.leaderEpoch,
    isr: after.isr,
    leaderRecoveryState: after.leaderRecoveryState,
    partitionEpoch: after.partitionEpoch,
  };
}

function validate(
  scope: HandlerScope,
  brokerId: number,
  partition: PartitionImage | undefined,
  data: PartitionData,
  members: readonly IsrMember[],
): ErrorCode {
  if (partition === undefined) return ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
  // The sender's metadata is newer than this controller's, so another controller must be active.
  if (data.leaderEpoch > partition.leaderEpoch) return ErrorCode.NOT_CONTROLLER;
  if (data.partitionEpoch > partition.partitionEpoch) return ErrorCode.NOT_CONTROLLER;
  if (data.leaderEpoch < partition.leaderEpoch) return ErrorCode.FENCED_LEADER_EPOCH;
  if (brokerId !== partition.leader) return ErrorCode.INVALID_REQUEST;
  if (data.partitionEpoch < partition.partitionEpoch) return ErrorCode.INVALID_UPDATE_VERSION;
  const isr = members.map((member) => member.brokerId);
  if (isr.length === 0 || new Set(isr).size !== isr.length) return ErrorCode.INVALID_REQUEST;
  if (isr.some((id) => !partition.replicas.includes(id))) return ErrorCode.INVALID_REQUEST;
  if (!isr.includes(partition.leader)) return ErrorCode.INVALID_REQUEST;
  const recovery = data.leaderRecoveryState;
  if (recovery !== RECOVERED && recovery !== RECOVERING) return ErrorCode.INVALID_REQUEST;
  if (recovery === RECOVERING && (isr.length > 1 || partition.leaderRecoveryState === RECOVERED)) {
    return ErrorCode.INVALID_REQUEST;
  }
  for (const member of members) {
    if (!scope.state.isActive(member.brokerId)) return ErrorCode.INELIGIBLE_REPLICA;
    const epoch = scope.state.brokers.get(member.brokerId)?.epoch;
    if (member.brokerEpoch !== -1 && member.brokerEpoch !== epoch) return ErrorCode.INELIGIBLE_REPLICA;
    // The last fetch of a replica may reach the leader after its directory has failed.
    if (!partition.isr.includes(member.brokerId) && isInFailedDirectory(scope, partition, member.brokerId))
      return ErrorCode.INELIGIBLE_REPLICA;
  }
  return ErrorCode.NONE;
}

function isInFailedDirectory({ state }: HandlerScope, partition: PartitionImage, brokerId: number): boolean {
  const broker = state.brokers.get(brokerId);
  const directory = directoryOf(partition, brokerId);
  return broker !== undefined && directory !== DIRECTORY_LOST && !hasOnlineDirectory(broker, directory);
}
