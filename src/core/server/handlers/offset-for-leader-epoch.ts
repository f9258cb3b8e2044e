import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { checkEpoch } from "../../replication/operations/partition-read.ts";
import type { ReplicaManager } from "../../replication/replica-manager.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { authorize } from "../front/access.ts";
import { handler } from "../front/handler.ts";

interface EpochEnd {
  readonly errorCode: number;
  readonly partition: number;
  readonly leaderEpoch: number;
  readonly endOffset: number;
}

/**
 * OffsetForLeaderEpoch (key 23): returns the end offset of an epoch in the leader's log, so that
 * replicas and consumers with a diverging log know where to truncate.
 */
export const offsetForLeaderEpoch = handler({
  api: Apis.OffsetForLeaderEpoch,
  onBroker(request, scope) {
    const { replicas } = scope;
    request.respond({
      topics: request.body.topics.map(({ topic, partitions }) => {
        const isAllowed = authorize(request, scope, API_RULES.OffsetForLeaderEpoch.topic, topic);
        const ends = partitions.map(({ partition: index, currentLeaderEpoch, leaderEpoch }) =>
          isAllowed
            ? epochEnd(replicas, topic, index, currentLeaderEpoch, leaderEpoch)
            : failed(index, ErrorCode.TOPIC_AUTHORIZATION_FAILED),
        );
        return { topic, partitions: ends };
      }),
    });
  },
});

function epochEnd(
  replicas: ReplicaManager,
  topic: string,
  index: number,
  currentLeaderEpoch: number,
  leaderEpoch: number,
): EpochEnd {
  const partition = replicas.partition(topic, index);
  if (partition === null) return failed(index, replicas.missingReplicaError(topic, "", index));
  const { log } = partition;
  if (log === null || log.failure !== null) return failed(index, ErrorCode.KAFKA_STORAGE_ERROR);
  const error = checkEpoch(partition, currentLeaderEpoch);
  if (error !== ErrorCode.NONE) return failed(index, error);
  if (!partition.isLeader && !replicas.servesInsteadOfLeader(partition)) {
    return failed(index, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  }
  if (partition.isRestoring) return failed(index, ErrorCode.NOT_LEADER_OR_FOLLOWER);
  const end = log.epochs.endOffsetFor(leaderEpoch, log.appendEndOffset);
  return { errorCode: ErrorCode.NONE, partition: index, leaderEpoch: end.epoch, endOffset: end.endOffset };
}

function failed(partition: number, errorCode: number): EpochEnd {
  return { errorCode, partition, leaderEpoch: -1, endOffset: -1 };
}
