import type { CoordinatorRecord } from "../../coordinator/coordinator-result.ts";
import type { GroupShard } from "../../groups/group-shard.ts";
import { expireOffsets } from "../../groups/offsets/expiry.ts";
import { ImageConfigs } from "../../metadata/image-configs.ts";
import { awaitedBrokers } from "../../replication/tombstone-agreement.ts";
import { API_RULES } from "../../security/authorizer-rules.ts";
import { firstRetainedOffset, UNKNOWN } from "../../storage/deletion/retention-forecast.ts";
import { isAuthorized } from "../front/access.ts";
import type { BrokerCall } from "../front/private-call.ts";

/** Responds to a DescribeCluster request of `holdfast retention`. It deletes nothing. */
export function respondWithRetention({ request, scope }: BrokerCall<"includeRetention">): void {
  const mayDescribe = (topic: string): boolean => isAuthorized(request, scope, API_RULES.Metadata.topic, topic);
  const configs = new ImageConfigs(scope.config);
  const replicas = scope.replicas.partitions().flatMap((each) => {
    const { topic, index: partition, log, isLeader, epochStartOffset } = each;
    if (log === null || log.failure !== null || !mayDescribe(topic)) return [];
    const { logStartOffset, localLogStartOffset, highWatermark } = log;
    let retainedOffset = UNKNOWN;
    // A new leader's high watermark, which limits retention, is about to rise.
    if (log.hasTopicConfig && !(isLeader && epochStartOffset > highWatermark)) {
      log.guard(() => {
        retainedOffset = firstRetainedOffset(log);
        // The hold keeps the remote records of a topic that is no longer tiered.
        const isTiered = configs.valuesOf(topic, scope.image).boolean("remote.storage.enable");
        if (!isTiered) retainedOffset = Math.max(retainedOffset, localLogStartOffset);
      });
    }
    const cleanedOffset = log.config.compact ? log.offsets.cleanedOffset : UNKNOWN;
    const offsets = { logStartOffset, localLogStartOffset, highWatermark, retainedOffset, cleanedOffset };
    return { topic, partition, isLeader, ...offsets, awaitedBrokers: awaitedBrokers(each, log, scope.config.nodeId) };
  });
  const shards = scope.groups.shards();
  const retention = {
    isHeld: scope.replicas.options.logs.context.retention.isHeld,
    hidesTopics: ![...scope.image.topics.byName.keys()].every(mayDescribe),
    replicas,
    isLoadingGroups: shards.includes(null),
    groups: shards.flatMap((shard) => (shard === null ? [] : expiringGroups(shard, scope.ports.clock.wallMs()))),
  };
  request.respond({ retention });
}

/** Responds with what this broker would delete as a leader if topics had other limits. It deletes nothing. */
export function respondWithRetained({ request, order, scope }: BrokerCall<"retainedWith">): void {
  const byTopic = new Map(order.topics.map((each) => [each.topic, each]));
  const retained = scope.replicas
    .partitions()
    .flatMap(({ topic, index: partition, log, isLeader, epochStartOffset }) => {
      const limits = byTopic.get(topic);
      if (limits === undefined || !isLeader || log === null || log.failure !== null) return [];
      // A new leader's high watermark, which limits retention, is about to rise.
      if (epochStartOffset > log.highWatermark) return [];
      let retainedOffset = UNKNOWN;
      log.guard(() => {
        retainedOffset = firstRetainedOffset(log, limits);
      });
      const isPaused = log.context.retention.limitsOf(log) === null;
      return retainedOffset === UNKNOWN ? [] : { topic, partition, retainedOffset, isPaused };
    });
  request.respond({ retained });
}

function expiringGroups(
  { groups, offsets, settings }: GroupShard,
  nowMs: number,
): { groupId: string; offsets: number }[] {
  return [...groups.values()].flatMap((group) => {
    const tombstones: CoordinatorRecord[] = [];
    expireOffsets(group, offsets, nowMs, settings.offsetsRetentionMs, tombstones);
    return tombstones.length === 0 ? [] : { groupId: group.groupId, offsets: tombstones.length };
  });
}
