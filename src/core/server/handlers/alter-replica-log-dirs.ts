import { CLUSTER_NAME } from "../../metadata/acls.js";
import { Apis, type ResponseOf } from "../../protocol/apis.js";
import { ErrorCode } from "../../protocol/errors.js";
import { API_RULES } from "../../security/authorizer-rules.js";
import { authorize } from "../front/access.js";
import { handler } from "../front/handler.js";
import type { BrokerScope } from "../front/scope.js";

type Result = ResponseOf<typeof Apis.AlterReplicaLogDirs>["results"][number];

/**
 * AlterReplicaLogDirs (key 34). Replicas cannot move between directories, so only a request for the
 * current directory succeeds. Other requests are rejected as unsupported. The replicas in `acceptLoss`
 * give up the holes that no other replica can fill.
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
        for (const index of partitions)
          addResult(name, index, isAllowed ? moveError(path, name, index, scope) : denied);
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

function moveError(path: string, topic: string, index: number, scope: BrokerScope): number {
  if (!scope.config.logDirs.includes(path)) return ErrorCode.LOG_DIR_NOT_FOUND;
  const partition = scope.replicas.partition(topic, index);
  if (partition === null) return missingReplicaError(topic, index, scope);
  if (partition.log === null) return ErrorCode.KAFKA_STORAGE_ERROR;
  return partition.log.parentDirectory === path ? ErrorCode.NONE : ErrorCode.UNSUPPORTED_VERSION;
}
