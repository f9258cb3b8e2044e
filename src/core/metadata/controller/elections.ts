import { Apis } from "../../protocol/apis.ts";
import { errorResponse } from "../../protocol/error-response.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { ElectLeadersRequest, ElectLeadersResponse } from "../../protocol/messages/43-elect-leaders.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import { ConfigResource, NO_LEADER, type PartitionImage } from "../image.ts";
import { directoryOf, hasPreferredLeader } from "../partition.ts";
import { hasOnlineDirectory } from "../registration.ts";
import { awaitsAddedReplica, mostCompleteLeader, reportedLeader } from "./evidence-election.ts";
import type { HandlerScope } from "./handler.ts";
import type { Input } from "./input.ts";
import { type ApiError, NO_ERROR } from "./options.ts";
import { changePartition, type Election, type PartitionTargets } from "./partition-change.ts";
import type { PartitionKey } from "./partition-index.ts";
import type { TopicState } from "./state.ts";

type Response = Input<ElectLeadersResponse>;

/** Maximum number of elections in one run of a periodic task. */
const MAX_ELECTIONS = 1000;
const PREFERRED = 0;
const UNCLEAN = 1;

/**
 * Returns the effective value of a topic's config. In order of precedence, the sources are the
 * topic, this node's dynamic config, the cluster-wide config and this node's config file.
 */
function effectiveTopicValue(scope: HandlerScope, topic: string, key: string): string {
  return committedTopicValue(scope, topic, key) ?? scope.options.configs.staticTopicValue(key);
}

function committedTopicValue({ state, options }: HandlerScope, topic: string, key: string): string | undefined {
  return (
    state.configsOf(ConfigResource.topic, topic).get(key) ??
    state.configsOf(ConfigResource.broker, String(options.nodeId)).get(key) ??
    state.configsOf(ConfigResource.broker, "").get(key)
  );
}

export function effectiveMinIsr(scope: HandlerScope, topic: TopicState): number {
  return Number(effectiveTopicValue(scope, topic.name, "min.insync.replicas"));
}

export function isUncleanElectionEnabled(scope: HandlerScope, topic: string): boolean {
  const key = "unclean.leader.election.enable";
  if (effectiveTopicValue(scope, topic, key) !== "true") return false;
  // One node's file must not decide that records are lost.
  return committedTopicValue(scope, topic, key) !== undefined || scope.options.confirmsUncleanElections();
}

/**
 * Returns a function that tests whether a broker may lead the partition. The broker must be active,
 * and its replica must be in an online directory.
 */
export function leaderPredicate(
  scope: HandlerScope,
  partition: PartitionImage,
  isAcceptable: (brokerId: number) => boolean = (id) => scope.state.isActive(id),
): (brokerId: number) => boolean {
  return (id) => {
    if (!isAcceptable(id)) return false;
    const broker = scope.state.brokers.get(id);
    return broker !== undefined && hasOnlineDirectory(broker, directoryOf(partition, id));
  };
}

/**
 * A change in the set of live brokers: brokers leaving, a broker returning, or a broker that may
 * have lost written data.
 */
export interface BrokerChange {
  readonly remove?: readonly number[];
  readonly add?: number;
  readonly uncleanShutdown?: number;
}

const NO_BROKERS: readonly number[] = [];

/**
 * Elects new leaders and changes ISRs after a change in the set of live brokers (Kafka:
 * generateLeaderAndIsrUpdates). Brokers that leave at the same time cause only one change per
 * partition, so that all of them stay eligible if the ISR falls below its minimum size.
 */
export function updateLeadersAndIsrs(
  scope: HandlerScope,
  change: BrokerChange,
  partitions: readonly PartitionKey[],
  records: MetadataRecord[],
): void {
  const { state } = scope;
  const uncleanShutdown = change.uncleanShutdown === undefined ? NO_BROKERS : [change.uncleanShutdown];
  const leaving = change.remove === undefined ? uncleanShutdown : [...change.remove, ...uncleanShutdown];
  const isAcceptable = (id: number) => !leaving.includes(id) && (id === change.add || state.isActive(id));
  // Partitions are grouped by topic, so read the topic's configs only when the topic changes.
  let topic: TopicState | null = null;
  let minIsr = 0;
  let election: Election = "online";
  for (const key of partitions) {
    if (topic?.id !== key.topicId) {
      topic = state.topics.get(key.topicId) as TopicState;
      minIsr = effectiveMinIsr(scope, topic);
      election = isUncleanElectionEnabled(scope, topic.name) ? "unclean" : "online";
    }
    const partition = topic.partitions[key.partition];
    const record = changePartition(
      state,
      topic.id,
      partition,
      minIsr,
      leaderPredicate(scope, partition, isAcceptable),
      {
        election,
        isr: without(partition.isr, leaving),
        uncleanShutdown,
      },
    );
    if (record !== null) records.push(record);
  }
}

function without(ids: readonly number[], leaving: readonly number[]): readonly number[] {
  return ids.some((id) => leaving.includes(id)) ? ids.filter((id) => !leaving.includes(id)) : ids;
}

export function electLeaders(
  scope: HandlerScope,
  version: number,
  request: ElectLeadersRequest,
): { records: MetadataRecord[]; response: Response } {
  const records: MetadataRecord[] = [];
  if (request.electionType !== PREFERRED && request.electionType !== UNCLEAN) {
    const message = `Unknown election type ${request.electionType}`;
    return {
      records,
      response: errorResponse(Apis.ElectLeaders, version, request, ErrorCode.INVALID_REQUEST, message) as Response,
    };
  }
  const results: NonNullable<Response["replicaElectionResults"]>[number][] = [];
  const isAll = request.topicPartitions === null;
  const requested =
    request.topicPartitions ??
    [...scope.state.topicsByName.values()].map((topic) => ({
      topic: topic.name,
      partitions: topic.partitions.map((partition) => partition.index),
    }));
  for (const { topic, partitions } of requested) {
    const partitionResult: { partitionId: number; errorCode: number; errorMessage: string | null }[] = [];
    for (const partitionId of partitions) {
      const error = electLeader(scope, topic, partitionId, request.electionType, records);
      if (isAll && error.code === ErrorCode.ELECTION_NOT_NEEDED) continue;
      partitionResult.push({ partitionId, errorCode: error.code, errorMessage: error.message });
    }
    results.push({ topic, partitionResult });
  }
  return { records, response: { errorCode: ErrorCode.NONE, replicaElectionResults: results } };
}

function electLeader(
  scope: HandlerScope,
  topicName: string,
  partitionId: number,
  electionType: number,
  records: MetadataRecord[],
): ApiError {
  const topic = scope.state.topicsByName.get(topicName);
  if (topic === undefined) {
    return { code: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, message: `No such topic as ${topicName}` };
  }
  const partition = topic.partitions[partitionId];
  if (partition === undefined) {
    return { code: ErrorCode.UNKNOWN_TOPIC_OR_PARTITION, message: `No such partition as ${topicName}-${partitionId}` };
  }
  const isNeeded = electionType === PREFERRED ? !hasPreferredLeader(partition) : partition.leader === NO_LEADER;
  if (!isNeeded) return { code: ErrorCode.ELECTION_NOT_NEEDED, message: null };
  if (electionType === UNCLEAN && awaitsAddedReplica(scope, topic.id, partition))
    return { code: ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE, message: "A new replica has not reported its log yet." };
  const record = changePartition(
    scope.state,
    topic.id,
    partition,
    effectiveMinIsr(scope, topic),
    leaderPredicate(scope, partition),
    electionType === UNCLEAN
      ? (mostCompleteLeader(scope, topic.id, partition) ?? { election: "unclean" })
      : { election: "preferred" },
  );
  if (record === null) {
    const code =
      electionType === PREFERRED ? ErrorCode.PREFERRED_LEADER_NOT_AVAILABLE : ErrorCode.ELIGIBLE_LEADERS_NOT_AVAILABLE;
    return { code, message: null };
  }
  records.push(record);
  return NO_ERROR;
}

/**
 * Moves the leadership of partitions back to their preferred leaders where possible
 * (`auto.leader.rebalance.enable`).
 */
export function rebalanceLeaders(scope: HandlerScope): { records: MetadataRecord[]; hasMore: boolean } {
  const records: MetadataRecord[] = [];
  for (const key of scope.state.imbalanced.toArray()) {
    if (records.length >= MAX_ELECTIONS) return { records, hasMore: true };
    const topic = scope.state.topics.get(key.topicId) as TopicState;
    const partition = topic.partitions[key.partition];
    const record = changePartition(
      scope.state,
      topic.id,
      partition,
      effectiveMinIsr(scope, topic),
      leaderPredicate(scope, partition),
      { election: "preferred" },
    );
    if (record !== null) records.push(record);
  }
  return { records, hasMore: false };
}

/**
 * Elects leaders for the leaderless partitions of a broker whose heartbeat has just arrived, where
 * the brokers' reports allow it.
 */
export function electReportedLeaders(scope: HandlerScope, brokerId: number, records: MetadataRecord[]): void {
  const { state } = scope;
  for (const key of state.leaderless.toArray()) {
    const topic = state.topics.get(key.topicId) as TopicState;
    const partition = topic.partitions[key.partition];
    if (!partition.replicas.includes(brokerId)) continue;
    const minIsr = effectiveMinIsr(scope, topic);
    const change = (targets: PartitionTargets | null): MetadataRecord | null =>
      targets === null
        ? null
        : changePartition(state, topic.id, partition, minIsr, leaderPredicate(scope, partition), targets);
    const record =
      change({}) ??
      change(reportedLeader(scope, topic.id, partition)) ??
      (isUncleanElectionEnabled(scope, topic.name) ? change(mostCompleteLeader(scope, topic.id, partition)) : null);
    if (record !== null) records.push(record);
  }
}

/** Elects leaders for leaderless partitions whose topics allow unclean elections. */
export function electUncleanLeaders(scope: HandlerScope): { records: MetadataRecord[]; hasMore: boolean } {
  const records: MetadataRecord[] = [];
  for (const key of scope.state.leaderless.toArray()) {
    if (records.length >= MAX_ELECTIONS) return { records, hasMore: true };
    const topic = scope.state.topics.get(key.topicId) as TopicState;
    if (!isUncleanElectionEnabled(scope, topic.name)) continue;
    electLeader(scope, topic.name, key.partition, UNCLEAN, records);
  }
  return { records, hasMore: false };
}
