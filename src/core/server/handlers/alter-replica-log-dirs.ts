import { CLUSTER_NAME } from "../../metadata/acls.ts";
import { Apis, type ResponseOf } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { hasFutureName } from "../../storage/moves/future-folder.ts";
import { authorize } from "../front/access.ts";
import { handler } from "../front/handler.ts";
import type { BrokerScope } from "../front/scope.ts";

type Result = ResponseOf<typeof Apis.AlterReplicaLogDirs>["results"][number];

/**
 * AlterReplicaLogDirs (key 34): starts, redirects or cancels moves between log directories, and
 * responds without waiting for them. The replicas in `acceptLoss` give up the holes that no other
 * replica can fill.
 */
export const alterReplicaLogDirs = handler({
  api: Apis.AlterReplicaLogDirs,
  onBroker(request, scope) {
    const isAllowed = authorize(request, scope, API_RULES.AlterReplicaLogDirs.cluster, CLUSTER_NAME);
    const results = new Map<string, Result>();
    const addResult = (name: string, partitionIndex: number, errorCode: number): void => {
      const result = results.get(name) ?? { topicName: name, partitions: [] };
      results.set(name, result);
      result.partitions.push({ partitionIndex, errorCode });
    };
    const denied = ErrorCode.CLUSTER_AUTHORIZATION_FAILED;
    for (const { path, topics } of request.body.dirs) {
      for (const { name, partitions } of topics) {
        if (!results.has(name)) results.set(name, { topicName: name, partitions: [] });
        for (const index of partitions) addResult(name, index, isAllowed ? move(path, name, index, scope) : denied);
      }
    }
    let pending = 1;
    const onDone = (): void => {
      if (--pending === 0) request.respond({ results: [...results.values()] });
    };
    for (const { name, partitions } of request.body.acceptLoss) {
      for (const index of partitions) {
        pending++;
        const done = (errorCode: number): void => {
          addResult(name, index, errorCode);
          onDone();
        };
        if (isAllowed) acceptLoss(name, index, scope, done);
        else done(denied);
      }
    }
    onDone();
  },
});

function acceptLoss(topic: string, index: number, scope: BrokerScope, done: (errorCode: number) => void): void {
  const partition = scope.replicas.partition(topic, index);
  if (partition === null) done(missingReplicaError(topic, index, scope));
  else if (partition.log === null) done(ErrorCode.KAFKA_STORAGE_ERROR);
  else scope.replicas.repairs.acceptLoss(partition, done);
}

function missingReplicaError(topic: string, index: number, scope: BrokerScope): number {
  const isKnown = scope.image.topics.byName.get(topic)?.partitions[index] !== undefined;
  return isKnown ? ErrorCode.REPLICA_NOT_AVAILABLE : ErrorCode.UNKNOWN_TOPIC_OR_PARTITION;
}

function move(path: string, topic: string, index: number, scope: BrokerScope): number {
  const { moves, options } = scope.replicas;
  const directory = options.logs.openDirectories.find((each) => each.path === path);
  if (!hasFutureName(topic, index)) return ErrorCode.INVALID_TOPIC_EXCEPTION;
  if (directory === undefined) return ErrorCode.LOG_DIR_NOT_FOUND;
  if (!directory.online) return ErrorCode.KAFKA_STORAGE_ERROR;
  if (directory.cordoned) return ErrorCode.INVALID_REPLICA_ASSIGNMENT;
  const partition = scope.replicas.partition(topic, index);
  if (partition === null) {
    moves?.remember(topic, index, directory);
    return missingReplicaError(topic, index, scope);
  }
  if (partition.log === null) return ErrorCode.KAFKA_STORAGE_ERROR;
  return moves?.move(partition, directory) ?? ErrorCode.NONE;
}
