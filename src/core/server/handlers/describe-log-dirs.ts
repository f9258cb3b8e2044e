import { supportsCordonedDirectories } from "../../metadata/feature-levels.ts";
import { Apis } from "../../protocol/apis.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { DescribeLogDirsResponse } from "../../protocol/messages/35-describe-log-dirs.ts";
import type { Input } from "../../protocol/schema.ts";
import { elementSchema } from "../../protocol/schema.ts";
import type { ForgottenLog, StoredRange } from "../../replication/tiers/tier-manager.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import type { Log } from "../../storage/log.ts";
import { isAuthorized } from "../front/access.ts";
import { handler } from "../front/handler.ts";
import { respondInSlices } from "../front/sliced-response.ts";
import { brokerHealth } from "./broker-health.ts";

type Directory = NonNullable<Input<typeof DescribeLogDirsResponse>["results"]>[number];
type DirectoryTopic = NonNullable<Directory["topics"]>[number];
type DirectoryPartition = NonNullable<DirectoryTopic["partitions"]>[number];

const COPY = elementSchema(Apis.DescribeLogDirs.response, "health", "setAside");

/** DescribeLogDirs (key 35): lists the data directories and the requested replicas. */
export const describeLogDirs = handler({
  api: Apis.DescribeLogDirs,
  onBroker(request, scope) {
    const { replicas } = scope;
    const requested = request.body.topics === null ? null : new Map<string, Set<number>>();
    for (const { topic, partitions } of request.body.topics ?? []) {
      const indexes = requested?.get(topic) ?? new Set();
      for (const index of partitions) indexes.add(index);
      requested?.set(topic, indexes);
    }
    const isRequested = (topic: string, index: number): boolean =>
      requested?.get(topic)?.has(index) ?? requested === null;
    const byDirectory = new Map<string, Map<string, DirectoryPartition[]>>();
    const add = ({ topic, partition }: Log, path: string, partitionSize: number, lag: number, isFutureKey: boolean) => {
      const topics = byDirectory.get(path) ?? new Map<string, DirectoryPartition[]>();
      const partitions = topics.get(topic) ?? [];
      byDirectory.set(path, topics.set(topic, partitions));
      partitions.push({ partitionIndex: partition, partitionSize, offsetLag: Math.max(0, lag), isFutureKey });
    };
    for (const { topic, index, log } of replicas.partitions()) {
      if (log !== null && isRequested(topic, index))
        add(log, log.parentDirectory, log.sizeInBytes, log.highWatermark - log.logEndOffset, false);
    }
    for (const future of replicas.moves?.futureLogs() ?? []) {
      const { log } = future;
      if (isRequested(log.topic, log.partition))
        add(log, future.folder.directory.path, future.sizeInBytes, log.logEndOffset - future.endOffset, true);
    }
    const hasCordons = supportsCordonedDirectories(scope.image.features.metadataVersion);
    const results = replicas.options.logs.directories().map(({ path, online, cordoned }): Directory => {
      const isCordoned = cordoned && hasCordons;
      if (!online) return { errorCode: ErrorCode.KAFKA_STORAGE_ERROR, logDir: path, topics: [], isCordoned };
      const topics = [...(byDirectory.get(path) ?? [])].map(([name, partitions]) => ({ name, partitions }));
      return { errorCode: ErrorCode.NONE, logDir: path, topics, isCordoned, ...replicas.options.logs.spaceOf(path) };
    });
    const mayDescribe = (topic: string): boolean => isAuthorized(request, scope, API_RULES.Metadata.topic, topic);
    const hidesTopics = (): boolean =>
      scope.authorizer !== null && ![...scope.image.topics.byName.keys()].every(mayDescribe);
    const { includeHealth, includeRemote, includeForgotten, includeCopies, stopCheck } = request.body;
    const finish = (remote?: ReadonlyMap<Log, StoredRange>, forgotten: readonly ForgottenLog[] = []): void => {
      const health = includeHealth ? brokerHealth(scope, isRequested, hidesTopics(), remote) : null;
      const respond = (stopObstacles: readonly string[] | null): void =>
        respondInSlices(request, scope.ports.timers, function* (slices) {
          const { logs } = replicas.options;
          const copies = includeCopies && {
            setAside: yield* slices.encodeTagged(COPY, logs.context.retained.list()),
            hasAllCopies: true,
          };
          return {
            errorCode: ErrorCode.NONE,
            results,
            health: health && { ...health, ...copies, forgotten },
            stopObstacles,
          };
        });
      if (stopCheck === null) respond(null);
      else
        scope.services.stopChecks.ask(
          scope,
          { nodeId: null, ...stopCheck, mayDescribe },
          request.wrapCallback(respond),
        );
    };
    if (includeForgotten && replicas.tiers !== null)
      replicas.tiers.findForgotten(request.wrapCallback((logs: readonly ForgottenLog[]) => finish(undefined, logs)));
    else if (!includeRemote || replicas.tiers === null) finish();
    else {
      const logs = replicas
        .partitions()
        .flatMap(({ topic, index, log }) => (log && isRequested(topic, index) ? log : []));
      replicas.tiers.findStored(logs, request.wrapCallback(finish));
    }
  },
});
