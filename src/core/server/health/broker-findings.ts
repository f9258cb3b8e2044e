import { hostPortText } from "../../base/network-address.ts";
import { nameOf } from "../../base/topic-partition.ts";
import type { NodeConfig } from "../../config/node-config.ts";
import { EffectiveBroker, NO_BROKER_OVERRIDES } from "../../config/settings.ts";
import { REMOTE_METADATA_TOPIC } from "../../config/tiered-storage.ts";
import { COORDINATOR_TYPES, internalTopicSpec } from "../../metadata/coordinator-types.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import { ImageConfigs } from "../../metadata/image-configs.ts";
import { SCHEMAS_TOPIC } from "../../replication/conditional-append.ts";
import type { Partition } from "../../replication/partition.ts";
import type { ReplicaManager } from "../../replication/replica-manager.ts";
import type { TierManager } from "../../replication/tiers/tier-manager.ts";
import type { LogCleaner } from "../../storage/compaction/log-cleaner.ts";
import type { RetentionAgreement } from "../broker/retention-agreement.ts";
import { abbreviate, durationText, type Finding, finding } from "./findings.ts";

/** Time for which a leader may have records without committing any, in ms. */
export const STALL_MS = 10_000;

/** Yields a finding for each broker that keeps a partition led by this one from committing its records. */
export function* stallFindings(replicas: ReplicaManager): Iterable<Finding> {
  const nowMs = replicas.activeMs();
  const stalled = new Map<number, string[]>();
  for (const partition of replicas.partitions()) {
    // A leader that is cut off would blame its healthy followers.
    if (!partition.isActiveLeader || nowMs - partition.progressMs < STALL_MS) continue;
    for (const id of brokersHoldingUp(partition)) {
      const names = stalled.get(id) ?? [];
      names.push(nameOf({ topic: partition.topic, partition: partition.index }));
      stalled.set(id, names);
    }
  }
  for (const [id, names] of stalled) {
    const message = `Writes to ${abbreviate(names)} have waited for broker ${id} for over ${durationText(STALL_MS)}.`;
    yield finding("partitions-stalled", id, message);
  }
}

function brokersHoldingUp(partition: Partition): number[] {
  const { log, highWatermark, isr } = partition;
  // Below the minimum ISR, nothing is committed by design, which has a finding of its own.
  if (log === null || log.appendEndOffset <= highWatermark || isr.length < partition.effectiveMinIsr) return [];
  if (partition.localEndOffset <= highWatermark) return [partition.leaderId];
  return partition.replicas
    .filter(({ inMaximalIsr, endOffset }) => inMaximalIsr && endOffset <= highWatermark)
    .map(({ brokerId }) => brokerId);
}

/** Yields a finding for each leader to which this follower cannot connect. */
export function* leaderFindings({ fetchers, nodeId }: ReplicaManager): Iterable<Finding> {
  for (const { brokerId, link, isEmpty } of fetchers.all()) {
    if (isEmpty || link.unreachableMs < STALL_MS) continue;
    const message = `Broker ${nodeId} cannot connect to broker ${brokerId} at ${hostPortText(link.host, link.port)} to copy its partitions.`;
    yield finding("leader-unreachable", brokerId, message);
  }
}

export function* tierFindings(id: number, { exclusion, trouble }: TierManager): Iterable<Finding> {
  const { storeProblem, lateUploads, isStateLate, lateMs } = trouble;
  if (storeProblem !== null)
    yield finding("store-failing", id, `Broker ${id} cannot use the remote store: ${asSentence(storeProblem)}`);
  if (exclusion !== null) {
    yield finding("store-excluded", id, `Broker ${id} uploads nothing. ${asSentence(exclusion.problem)}`);
    return;
  }
  const late = [...(isStateLate ? ["the state for a recovery"] : []), ...lateUploads.map(nameOf)];
  if (late.length === 0) return;
  const message = `Uploads of broker ${id} are more than ${durationText(lateMs)} behind: ${abbreviate(late)}.`;
  yield finding("uploads-behind", id, message);
}

export function* cleanerFindings(id: number, cleaner: LogCleaner): Iterable<Finding> {
  const stuck = cleaner
    .stuckLogs()
    .map(({ log, offset, reason }) => `${nameOf(log)} at offset ${offset} (${reason.slice(0, 200)})`);
  if (stuck.length > 0) yield finding("compaction-stuck", id, `Broker ${id} cannot compact ${abbreviate(stuck)}.`);
}

function asSentence(text: string): string {
  return text.endsWith(".") ? text : `${text}.`;
}

/** Yields the ways in which this broker is outvoted when the brokers decide what expires. */
export function* agreementFindings(id: number, { outvotedConfigs, clockLagMs }: RetentionAgreement): Iterable<Finding> {
  if (clockLagMs > 0) {
    const message = `The clock of broker ${id} is ${durationText(clockLagMs)} behind the others. That broker stamps records and offsets with their time meanwhile.`;
    yield finding("clock-wrong", id, message);
  }
  if (outvotedConfigs.length > 0) {
    const message = `Broker ${id} differs from other brokers in ${outvotedConfigs.join(", ")}. Only what a majority of the replicas would delete expires.`;
    yield finding("retention-differs", id, message);
  }
}

/**
 * Yields a finding if the cluster-wide `min.insync.replicas` is below this broker's own. A new cluster
 * takes that value from the file of its first active controller alone.
 */
export function* minIsrFindings(config: NodeConfig, image: MetadataImage): Iterable<Finding> {
  const effective = new ImageConfigs(config).topicDefaults(image).minInsyncReplicas;
  const own = new EffectiveBroker(NO_BROKER_OVERRIDES, config).number("min.insync.replicas");
  if (effective >= Math.min(own, image.cluster.brokers.size)) return;
  const message = `The cluster-wide min.insync.replicas=${effective} overrides the ${own} of broker ${config.nodeId}, so acks=all may wait for fewer replicas.`;
  yield finding("min-isr-lowered", config.nodeId, message);
}

/**
 * Yields a finding if internal topics have fewer replicas than this broker would give them. The broker that
 * creates such a topic uses its own config alone.
 */
export function* internalTopicFindings(config: NodeConfig, { topics, cluster }: MetadataImage): Iterable<Finding> {
  const names = [...COORDINATOR_TYPES.map(({ topic }) => topic), REMOTE_METADATA_TOPIC, SCHEMAS_TOPIC];
  const lacking = names.filter((name) => {
    const partitions = topics.byName.get(name)?.partitions;
    if (partitions === undefined) return false;
    const own = internalTopicSpec(name, config)?.replicationFactor ?? config.number("offsets.topic.replication.factor");
    return partitions.some(({ replicas }) => replicas.length < Math.min(own, cluster.brokers.size));
  });
  if (lacking.length === 0) return;
  const message = `Internal topics have fewer replicas than a broker's config asks for: ${lacking.join(", ")}.`;
  yield finding("few-internal-replicas", null, message);
}
