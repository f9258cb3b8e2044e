import { DIRECTORY_LOST, type Uuid } from "../../base/uuid.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type {
  AssignReplicasToDirsRequest,
  AssignReplicasToDirsResponse,
} from "../../protocol/messages/73-assign-replicas-to-dirs.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import { supportsDirectories } from "../feature-levels.ts";
import type { BrokerRegistration, PartitionImage } from "../image.ts";
import { hasOnlineDirectory } from "../registration.ts";
import { brokerEpochError, registrationChange } from "./broker-registration.ts";
import { effectiveMinIsr, isUncleanElectionEnabled, leaderPredicate, updateLeadersAndIsrs } from "./elections.ts";
import type { HandlerScope } from "./handler.ts";
import type { Input } from "./input.ts";
import type { ControllerDecision } from "./options.ts";
import { changePartition } from "./partition-change.ts";
import type { TopicState } from "./state.ts";

/**
 * Handles directories that a broker reports as failed. Their replicas lose leadership and leave the
 * ISR (KIP-858).
 */
export function handleOfflineDirectories(
  scope: HandlerScope,
  broker: BrokerRegistration,
  offline: readonly Uuid[],
  records: MetadataRecord[],
): void {
  const { state } = scope;
  if (offline.length === 0 || !supportsDirectories(state.metadataVersion)) return;
  const failed = broker.directories.filter((id) => offline.includes(id));
  if (failed.length === 0) return;
  for (const id of failed) updateLeadersAndIsrs(scope, { remove: [broker.id] }, state.inDirectory.of(id), records);
  const logDirs = broker.directories.filter((id) => !offline.includes(id));
  records.push(registrationChange(broker, 2, { logDirs }));
  scope.ports.logger.warn("Log directories are offline.", { broker: broker.id, directories: failed.join(" ") });
}

type ResponseDirectory = NonNullable<Input<AssignReplicasToDirsResponse>["directories"]>[number];
type ResponseTopic = NonNullable<ResponseDirectory["topics"]>[number];
type ResponsePartition = NonNullable<ResponseTopic["partitions"]>[number];

/**
 * Handles AssignReplicasToDirs, which a broker sends to report the directories of its replicas
 * (KIP-858).
 */
export function assignReplicasToDirectories(
  scope: HandlerScope,
  _version: number,
  request: AssignReplicasToDirsRequest,
): ControllerDecision {
  const { state } = scope;
  if (!supportsDirectories(state.metadataVersion)) {
    return { records: [], response: { errorCode: ErrorCode.UNSUPPORTED_VERSION } };
  }
  const { brokerId } = request;
  const epochError = brokerEpochError(scope, brokerId, request.brokerEpoch);
  if (epochError !== null) return { records: [], response: { errorCode: epochError } };
  const broker = state.brokers.get(brokerId) as BrokerRegistration;
  const records: MetadataRecord[] = [];
  const directories: ResponseDirectory[] = [];
  for (const { id, topics } of request.directories) {
    const isOffline = !hasOnlineDirectory(broker, id);
    const resultTopics: ResponseTopic[] = [];
    for (const { topicId, partitions } of topics) {
      const topic = state.topics.get(topicId);
      const results: ResponsePartition[] = [];
      for (const { partitionIndex } of partitions) {
        const partition = topic?.partitions[partitionIndex];
        let errorCode: ErrorCode = ErrorCode.NONE;
        if (topic === undefined) errorCode = ErrorCode.UNKNOWN_TOPIC_ID;
        else if (partition === undefined) errorCode = ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
        else if (!partition.replicas.includes(brokerId)) errorCode = ErrorCode.NOT_LEADER_OR_FOLLOWER;
        else assignReplica(scope, topic, partition, brokerId, id, isOffline, records);
        results.push({ partitionIndex, errorCode });
      }
      resultTopics.push({ topicId, partitions: results });
    }
    directories.push({ id, topics: resultTopics });
  }
  return { records, response: { errorCode: ErrorCode.NONE, directories } };
}

function assignReplica(
  scope: HandlerScope,
  topic: TopicState,
  partition: PartitionImage,
  brokerId: number,
  id: Uuid,
  isOffline: boolean,
  records: MetadataRecord[],
): void {
  const { state } = scope;
  const isAcceptable = (replica: number) => state.isActive(replica) && !(isOffline && replica === brokerId);
  // If the target of a move has failed, the replica can lead again as soon as its real directory is recorded.
  const directories = partition.directories.map((old, at) =>
    partition.replicas[at] === brokerId && old !== DIRECTORY_LOST ? id : old,
  );
  const record = changePartition(
    state,
    topic.id,
    partition,
    effectiveMinIsr(scope, topic),
    leaderPredicate(scope, { ...partition, directories }, isAcceptable),
    {
      election: isUncleanElectionEnabled(scope, topic.name) ? "unclean" : "online",
      isr: isOffline ? partition.isr.filter((replica) => replica !== brokerId) : partition.isr,
      // A failed directory still has its data when it comes back. A lost directory does not, so its
      // replicas must not be elected.
      uncleanShutdown: id === DIRECTORY_LOST ? [brokerId] : [],
      directory: { brokerId, id },
    },
  );
  if (record !== null) records.push(record);
}
