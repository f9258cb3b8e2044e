import type { Uuid } from "../base/uuid.ts";
import { ENTRY_BYTES, type Tally } from "../config/memory/state-kinds.ts";
import type { NodeConfig } from "../config/node-config.ts";
import { GroupConfigs } from "../groups/group-configs.ts";
import { Rejection } from "../groups/modern/rejection.ts";
import { type ShareGroupConfig, shareGroupConfig } from "../groups/share/config.ts";
import type { MetadataImage } from "../metadata/image.ts";
import type { Ports } from "../ports/index.ts";
import { ErrorCode, errorMessage } from "../protocol/errors.ts";
import type { Partition } from "../replication/partition.ts";
import type { ReplicaManager } from "../replication/replica-manager.ts";
import { type AcknowledgementBatch, AcknowledgeType } from "./acknowledgements.ts";
import type { DeadLetters } from "./dead-letters/dead-letters.ts";
import type { RecordRange } from "./record-ranges.ts";
import {
  NOT_ACQUIRED,
  type OnAcknowledged,
  SharePartition,
  type SharePartitionContext,
  type ShareStats,
} from "./share-partition.ts";
import { CLOSE_EPOCH, ShareSession } from "./share-session.ts";
import type { StateStore } from "./state-operations.ts";

interface LeaderParts {
  readonly ports: Ports;
  readonly replicas: ReplicaManager;
  readonly store: StateStore;
  readonly deadLetters: DeadLetters;
  readonly stats: ShareStats;
  readonly configs: GroupConfigs;
}

/** A share group on a partition leader. It exists as long as it has sessions there. */
class LedGroup implements SharePartitionContext {
  readonly ports: Ports;
  readonly replicas: ReplicaManager;
  readonly store: StateStore;
  readonly deadLetters: DeadLetters;
  readonly stats: ShareStats;
  readonly groupId: string;
  /** Sessions by member id. */
  readonly sessions = new Map<string, ShareSession>();
  readonly partitions = new Map<Partition, SharePartition>();
  private readonly configs: GroupConfigs;
  private cached: { readonly image: MetadataImage; readonly config: ShareGroupConfig } | null = null;

  constructor({ ports, replicas, store, deadLetters, stats, configs }: LeaderParts, groupId: string) {
    this.ports = ports;
    this.replicas = replicas;
    this.store = store;
    this.deadLetters = deadLetters;
    this.stats = stats;
    this.configs = configs;
    this.groupId = groupId;
  }

  get config(): ShareGroupConfig {
    const { image } = this.replicas;
    if (this.cached?.image !== image)
      this.cached = { image, config: shareGroupConfig(this.configs, this.groupId, image) };
    return this.cached.config;
  }
}

/** The share sessions of a broker, and the share partitions that it leads (Kafka: SharePartitionManager). */
export class ShareLeader {
  readonly ports: Ports;
  readonly replicas: ReplicaManager;
  readonly stats: ShareStats = { acknowledged: Object.values(AcknowledgeType).map(() => 0), expiredLocks: 0 };
  sessionCount = 0;
  private readonly parts: LeaderParts;
  private readonly maxSessions: number;
  private readonly groups = new Map<string, LedGroup>();

  constructor(ports: Ports, config: NodeConfig, replicas: ReplicaManager, store: StateStore, deadLetters: DeadLetters) {
    this.ports = ports;
    this.replicas = replicas;
    this.parts = { ports, replicas, store, deadLetters, stats: this.stats, configs: new GroupConfigs(config) };
    this.maxSessions = config.number("group.share.max.share.sessions");
  }

  configOf(groupId: string): ShareGroupConfig {
    return this.groups.get(groupId)?.config ?? shareGroupConfig(this.parts.configs, groupId, this.replicas.image);
  }

  /** Opens a session. It replaces the member's previous one, and keeps its locks. Returns null at the limit. */
  openSession(groupId: string, memberId: string): ShareSession | null {
    const group = this.groups.get(groupId) ?? new LedGroup(this.parts, groupId);
    const previous = group.sessions.get(memberId);
    if (previous === undefined && this.sessionCount >= this.maxSessions) return null;
    if (previous === undefined) this.sessionCount++;
    const session = new ShareSession(groupId, memberId);
    group.sessions.set(memberId, session);
    this.groups.set(groupId, group);
    previous?.end();
    return session;
  }

  /** Returns the session that a request continues or closes, or an ErrorCode. */
  continueSession(groupId: string, memberId: string, epoch: number): ShareSession | number {
    const session = this.groups.get(groupId)?.sessions.get(memberId);
    if (session === undefined) return ErrorCode.SHARE_SESSION_NOT_FOUND;
    if (epoch === CLOSE_EPOCH) return session;
    if (epoch !== session.epoch) return ErrorCode.INVALID_SHARE_SESSION_EPOCH;
    session.advanceEpoch();
    return session;
  }

  /** Ends a session and releases its member's records. */
  closeSession(session: ShareSession): void {
    const group = this.groups.get(session.groupId);
    if (group === undefined || session.isEnded) return;
    group.sessions.delete(session.memberId);
    this.sessionCount--;
    session.end();
    for (const share of group.partitions.values()) share.release(session.memberId);
    if (group.sessions.size > 0) return;
    // An empty group's offsets can be altered, so the next session must read the state again.
    for (const share of group.partitions.values()) share.close(ErrorCode.NOT_LEADER_OR_FOLLOWER);
    this.groups.delete(session.groupId);
  }

  *weigh(tally: Tally): Iterable<void> {
    for (const { groupId, sessions, partitions } of this.groups.values()) {
      let bytes = partitions.size * ENTRY_BYTES.ledSharePartition;
      for (const session of sessions.values()) bytes += session.bytes;
      for (const { records } of partitions.values()) bytes += (records?.all.length ?? 0) * ENTRY_BYTES.recordRange;
      yield tally(groupId, bytes);
    }
  }

  closeAllSessions(): void {
    for (const { sessions } of this.groups.values())
      for (const session of sessions.values()) this.closeSession(session);
  }

  /** Returns the partition if this broker leads it, otherwise an ErrorCode. */
  ledPartition(topicId: Uuid, index: number): Partition | number {
    const partition = this.replicas.partitionById(topicId, index);
    if (partition === null) return this.replicas.missingReplicaError("", topicId, index);
    if (!partition.isUsable) return ErrorCode.KAFKA_STORAGE_ERROR;
    return partition.isServingLeader ? partition : ErrorCode.NOT_LEADER_OR_FOLLOWER;
  }

  /** Returns the share partition for a session that has not ended. Starts loading it if necessary. */
  sharePartition({ groupId }: ShareSession, partition: Partition): SharePartition {
    const group = this.groups.get(groupId) as LedGroup;
    const existing = group.partitions.get(partition);
    if (existing?.checkLeadership()) return existing;
    const share = new SharePartition(group, partition);
    group.partitions.set(partition, share);
    return share;
  }

  acknowledge(
    { groupId, memberId }: ShareSession,
    topicId: Uuid,
    index: number,
    batches: readonly AcknowledgementBatch[],
    done: OnAcknowledged,
  ): void {
    const partition = this.ledPartition(topicId, index);
    if (typeof partition === "number") {
      done(new Rejection(partition, errorMessage(partition)));
      return;
    }
    const share = this.groups.get(groupId)?.partitions.get(partition);
    if (!share?.checkLeadership() || !share.run(() => share.acknowledge(memberId, batches, done))) done(NOT_ACQUIRED);
  }

  /** Returns a group's records in flight that have been delivered; none unless this broker leads the partition. */
  deliveredRecords(groupId: string, topic: string, index: number): RecordRange[] {
    const shares = [...(this.groups.get(groupId)?.partitions.values() ?? [])];
    const share = shares.find(({ partition }) => partition.topic === topic && partition.index === index);
    return share?.records?.all.filter(({ deliveryCount }) => deliveryCount > 0) ?? [];
  }

  /** Returns the share partitions of all groups. */
  sharePartitions(): SharePartition[] {
    return [...this.groups.values()].flatMap(({ partitions }) => [...partitions.values()]);
  }

  /** Drops the share partitions that this broker no longer leads, once the replicas have applied the metadata. */
  onMetadata(): void {
    if (this.groups.size === 0) return;
    this.replicas.whenMetadataApplied(() => {
      for (const { partitions } of this.groups.values())
        for (const [partition, share] of partitions) if (!share.checkLeadership()) partitions.delete(partition);
    });
  }
}
