import { isInternalTopic } from "../../metadata/coordinator-types.ts";
import type { MetadataImage, PartitionImage, TopicImage } from "../../metadata/image.ts";
import type { Apis, ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { ReplicaManager } from "../../replication/replica-manager.ts";
import { isAvailable, offlineReplicas } from "./cluster-view.ts";

export type MetadataTopic = ResponseOf<typeof Apis.Metadata>["topics"][number];
type MetadataPartition = MetadataTopic["partitions"][number];

/**
 * Returns whether `topic` is an error entry for the response rather than a topic from the image.
 */
export function isError(topic: TopicImage | MetadataTopic): topic is MetadataTopic {
  return "errorCode" in topic;
}

const NO_LEADER_ID = -1;
/** First version with a separate error for a leader that lacks the client's listener. */
const LISTENER_NOT_FOUND_FROM = 6;

/**
 * Describes topics for Metadata responses that share a version, a listener and a set of
 * permissions.
 */
export class TopicView {
  readonly image: MetadataImage;
  readonly version: number;
  readonly listener: string;
  readonly topicOperations: number;
  /** Whether the reported leaders may differ from those in the image. See `effectiveLeader`. */
  readonly mayReportOtherLeaders: boolean;
  private readonly replicas: ReplicaManager;

  constructor(
    image: MetadataImage,
    replicas: ReplicaManager,
    version: number,
    listener: string,
    topicOperations: number,
  ) {
    this.image = image;
    this.version = version;
    this.listener = listener;
    this.topicOperations = topicOperations;
    this.mayReportOtherLeaders = replicas.mayReportOtherLeaders;
    this.replicas = replicas;
  }

  /**
   * Returns the leaders to report, by partition, or null if they match the leaders in the image.
   */
  otherLeaders(topic: TopicImage): readonly number[] | null {
    if (!this.mayReportOtherLeaders) return null;
    let leaders: number[] | null = null;
    for (let i = 0; i < topic.partitions.length; i++) {
      const partition = topic.partitions[i];
      const leader = this.replicas.effectiveLeader(topic.id, partition);
      if (leader === partition.leader) continue;
      leaders ??= topic.partitions.map((each) => each.leader);
      leaders[i] = leader;
    }
    return leaders;
  }

  describeTopic(topic: TopicImage, otherLeaders: readonly number[] | null = this.otherLeaders(topic)): MetadataTopic {
    return {
      errorCode: ErrorCode.NONE,
      name: topic.name,
      topicId: topic.id,
      isInternal: isInternalTopic(topic.name),
      partitions: topic.partitions.map((each, i) => this.describePartition(each, otherLeaders?.[i] ?? each.leader)),
      topicAuthorizedOperations: this.topicOperations,
    };
  }

  private describePartition(partition: PartitionImage, leader: number): MetadataPartition {
    const { image, listener } = this;
    const hasLeader = image.cluster.brokers.get(leader)?.listeners.has(listener) === true;
    const replicaNodes = this.reportedReplicas(partition.replicas);
    const isrNodes = this.reportedReplicas(partition.isr);
    const isComplete = replicaNodes.length === partition.replicas.length && isrNodes.length === partition.isr.length;
    return {
      errorCode: hasLeader ? (isComplete ? ErrorCode.NONE : ErrorCode.REPLICA_NOT_AVAILABLE) : this.leaderError(leader),
      partitionIndex: partition.index,
      leaderId: hasLeader ? leader : NO_LEADER_ID,
      leaderEpoch: partition.leaderEpoch,
      replicaNodes: replicaNodes as number[],
      isrNodes: isrNodes as number[],
      offlineReplicas: offlineReplicas(image, partition, listener) as number[],
    };
  }

  /**
   * Returns the replicas to report. In version 0, offline replicas are omitted, as in Apache Kafka.
   */
  private reportedReplicas(ids: readonly number[]): readonly number[] {
    if (this.version > 0) return ids;
    return ids.filter((id) => isAvailable(this.image, id, this.listener));
  }

  private leaderError(leader: number): number {
    if (this.version < LISTENER_NOT_FOUND_FROM || !this.image.cluster.brokers.has(leader)) {
      return ErrorCode.LEADER_NOT_AVAILABLE;
    }
    return ErrorCode.LISTENER_NOT_FOUND;
  }
}
