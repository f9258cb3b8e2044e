import { isBackupReport } from "../base/backup-time.ts";
import type { EventFeed } from "../base/events.ts";
import type { Uuid } from "../base/uuid.ts";
import { aclText } from "./acls.ts";
import type { MetadataDelta } from "./delta.ts";
import { ConfigResource, type MetadataImage, type PartitionImage, parseConfigKey } from "./image.ts";
import type { MetadataPublisher } from "./loader.ts";
import { isUncleanElection } from "./partition.ts";
import { inferCauses } from "./partition-causes.ts";
import { NOTE_RESOURCE } from "./undo-notes.ts";

/** Identifies one run of a node by the ids in its registration. */
export interface NodeIncarnation {
  readonly nodeId: number;
  readonly incarnationId: Uuid;
}

/**
 * Publishes committed metadata changes to the event feed: topics, leaders, ISRs, ELRs, moves, configs,
 * access and unfenced brokers. The controller publishes fenced brokers, because only it knows the cause.
 *
 * A node replays the whole log when it starts. It does not publish changes from before its own
 * registration, because other brokers have already published these changes, and publishing them
 * again would make them look new.
 */
export class MetadataEvents implements MetadataPublisher {
  private readonly events: EventFeed;
  private readonly run: NodeIncarnation;
  private hasRegistered = false;

  constructor(events: EventFeed, run: NodeIncarnation) {
    this.events = events;
    this.run = run;
  }

  onMetadata(delta: MetadataDelta, image: MetadataImage): void {
    const { events } = this;
    const hadRegistered = this.hasRegistered;
    this.hasRegistered ||= this.isRegistered(image);
    if (!events.active || !hadRegistered) return;
    for (const name of delta.topics.deleted.values()) events.emit({ kind: "topic", topic: name, cause: "deleted" });
    for (const { topicId, name, isNew, changedPartitions } of delta.topics.changed.values()) {
      if (isNew) {
        events.emit({ kind: "topic", topic: name, cause: "created", detail: { partitions: changedPartitions.size } });
      }
      const before = delta.image.topics.byId.get(topicId);
      for (const partition of changedPartitions.values()) {
        this.emitPartition(name, before?.partitions[partition.index], partition, delta, image);
      }
    }
    for (const id of delta.brokersChanged) {
      const wasFenced = delta.image.cluster.brokers.get(id)?.fenced ?? true;
      const broker = image.cluster.brokers.get(id);
      if (wasFenced && broker?.fenced === false) {
        const cause = "it has caught up with the metadata";
        events.emit({ kind: "unfenced", peer: id, epoch: broker.epoch, cause });
      }
    }
    for (const key of delta.configsChanged) this.emitConfig(key, delta, image);
    this.emitAccess(delta, image);
  }

  private emitAccess(
    { aclsChanged, quotasChanged, credentialsChanged, image: before }: MetadataDelta,
    image: MetadataImage,
  ): void {
    for (const id of aclsChanged) {
      const acl = image.acls.get(id) ?? before.acls.get(id);
      if (acl === undefined) continue;
      const cause = `${image.acls.has(id) ? "created" : "deleted"}: ${aclText(acl)}`;
      this.events.emit({ kind: "acl", cause, detail: { name: acl.principal } });
    }
    for (const key of quotasChanged) {
      const quota = image.clientQuotas.get(key);
      const entity = (quota ?? before.clientQuotas.get(key))?.entity;
      if (entity === undefined) continue;
      const name = entity.map(({ entityType, entityName }) => `${entityType} ${entityName ?? "(default)"}`).join(", ");
      const cause =
        quota === undefined ? "removed" : `set: ${Array.from(quota.quotas, (each) => each.join("=")).join(", ")}`;
      this.events.emit({ kind: "quota", cause, detail: { name } });
    }
    for (const key of credentialsChanged) {
      const credential = image.scram.get(key) ?? before.scram.get(key);
      if (credential === undefined) continue;
      const cause = `SCRAM-SHA-${256 * credential.mechanism} password ${image.scram.has(key) ? "set" : "deleted"}`;
      this.events.emit({ kind: "user", cause, detail: { name: `User:${credential.name}` } });
    }
  }

  private isRegistered({ cluster }: MetadataImage): boolean {
    const { nodeId, incarnationId } = this.run;
    const isOwn = (each: { readonly incarnationId: Uuid } | undefined): boolean =>
      each?.incarnationId === incarnationId;
    return isOwn(cluster.brokers.get(nodeId)) || isOwn(cluster.controllers.get(nodeId));
  }

  private emitConfig(key: string, delta: MetadataDelta, image: MetadataImage): void {
    const { type, name } = parseConfigKey(key);
    if (type === NOTE_RESOURCE) return;
    const before = delta.image.configs.of(type, name);
    const after = image.configs.of(type, name);
    const isTopic = type === ConfigResource.topic;
    const changes: string[] = [];
    for (const [each, value] of after) {
      if (isBackupReport(each)) continue;
      // Show values only for topic configs, which contain no secrets.
      if (before.get(each) !== value) changes.push(isTopic ? `${each} was set to ${value}` : `${each} was set`);
    }
    for (const each of before.keys()) if (!after.has(each)) changes.push(`${each} was reset`);
    if (changes.length === 0) return;
    const topic = isTopic ? { topic: name } : {};
    const minInsync = isTopic ? after.get("min.insync.replicas") : undefined;
    const detail = { type, name, ...(minInsync !== undefined && { minInsync: Number(minInsync) }) };
    this.events.emit({ kind: "config", ...topic, cause: changes.join(", "), detail });
  }

  private emitPartition(
    topic: string,
    before: PartitionImage | undefined,
    after: PartitionImage,
    delta: MetadataDelta,
    image: MetadataImage,
  ): void {
    const { index: partition, leader, leaderEpoch: epoch, isr, elr } = after;
    // The partition epoch identifies the newest state when events from several brokers are
    // combined.
    const detail = { partitionEpoch: after.partitionEpoch };
    const causes = inferCauses(before, after, delta, image);
    const move = before === undefined ? null : moveOf(before, after);
    if (move !== null) {
      const replicas = { from: move.from.join(), to: move.to.join() };
      this.events.emit({ kind: "move", topic, partition, cause: move.step, detail: { ...detail, ...replicas } });
    }
    if (before?.leader !== leader || before.leaderEpoch !== epoch) {
      const leaderDetail = isUncleanElection(before, after) ? { ...detail, unclean: true } : detail;
      this.events.emit({
        kind: "leader",
        topic,
        partition,
        leader,
        epoch,
        isr,
        cause: causes.leader,
        detail: leaderDetail,
      });
    }
    if (before === undefined || !sameIds(before.isr, isr)) {
      this.events.emit({ kind: "isr", topic, partition, leader, epoch, isr, cause: causes.isr, detail });
    }
    if (!sameIds(before?.elr ?? [], elr)) {
      const { elr: cause } = causes;
      this.events.emit({ kind: "elr", topic, partition, leader, epoch, cause, detail: { ...detail, elr: elr.join() } });
    }
  }
}

interface MoveStep {
  readonly step: "started" | "finished" | "cancelled";
  readonly from: readonly number[];
  readonly to: readonly number[];
}

/** Returns the step of a reassignment that a partition has taken, or null if it has taken none. */
function moveOf(before: PartitionImage, after: PartitionImage): MoveStep | null {
  const [from, to] = [originOf(before), targetOf(after)];
  const isSameMove = sameIds(from, originOf(after)) && sameIds(targetOf(before), to);
  if (isSameMove) return null;
  if (after.addingReplicas.length + after.removingReplicas.length > 0)
    return { step: "started", from: originOf(after), to };
  const wasMoving = before.addingReplicas.length + before.removingReplicas.length > 0;
  const isBack = from.length === to.length && from.every((id) => to.includes(id));
  return wasMoving && isBack ? { step: "cancelled", from, to: targetOf(before) } : { step: "finished", from, to };
}

function originOf({ replicas, addingReplicas }: PartitionImage): number[] {
  return replicas.filter((id) => !addingReplicas.includes(id));
}

function targetOf({ replicas, removingReplicas }: PartitionImage): number[] {
  return replicas.filter((id) => !removingReplicas.includes(id));
}

function sameIds(a: readonly number[], b: readonly number[]): boolean {
  return a.length === b.length && a.every((id, i) => id === b[i]);
}
