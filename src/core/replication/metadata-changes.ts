import { assert } from "../base/assert.ts";
import { DIRECTORY_LOST, type Uuid } from "../base/uuid.ts";
import type { MetadataDelta } from "../metadata/delta.ts";
import { type MetadataImage, type PartitionImage, RECOVERING } from "../metadata/image.ts";
import { directoryOf, isReservedDirectory } from "../metadata/partition.ts";
import { readNote } from "../metadata/undo-notes.ts";
import { DiskError, type TimerTask } from "../ports/index.ts";
import { type MovedLog, MovedLogs } from "../storage/directories/reassigned-logs.ts";
import type { Log } from "../storage/log.ts";
import type { RetainedCopy } from "../storage/retained/retained-copy.ts";
import type { DirectoryMoves } from "./moves/directory-moves.ts";
import { Partition, type PartitionOwner } from "./partition.ts";
import type { PartitionSet } from "./partition-set.ts";
import type { DamagedReplicas } from "./repair/damaged-replicas.ts";
import { type ReplicaFacts, replicaStanding, STANDING_RULES } from "./repair/replica-standing.ts";

interface MetadataChangesOwner extends PartitionOwner {
  readonly fetchers: { assignFetcher(partition: Partition): void };
  readonly moves: DirectoryMoves | null;
  readonly damaged: DamagedReplicas;
  /** Called after each change of a partition. */
  onChanged(partition: Partition): void;
  configure(partition: Partition): void;
  onFirstImageApplied(): void;
}

interface Change {
  readonly topicId: Uuid;
  readonly topic: string;
  readonly index: number;
  /** New state of the partition; null if the topic was deleted. */
  readonly image: PartitionImage | null;
}

/** Maximum time to spend per event loop turn, in ms. */
const SLICE_MS = 8;
/** Number of partitions to update between checks of the clock. */
const CHECK_EVERY = 16;

/**
 * Applies metadata changes in order to partitions and their logs. Large changes are spread over
 * several turns.
 */
export class MetadataChanges implements TimerTask {
  private readonly manager: MetadataChangesOwner;
  private readonly partitionSet: PartitionSet;
  private queue: Change[] = [];
  private head = 0;
  private isWaiting = false;
  private isStopped = false;
  /** Whether the partitions of the first metadata image are still being applied. */
  private isStarting = false;
  /** Functions to call when all changes are applied. */
  private afterApplyTasks: (() => void)[] = [];
  private readonly moved: MovedLogs;
  /** Logs that were found at startup and are assigned to other brokers. They stay while retention is held. */
  readonly unassigned = new Set<Log>();

  constructor(manager: MetadataChangesOwner, set: PartitionSet) {
    this.manager = manager;
    this.partitionSet = set;
    const { logs } = manager.options;
    const startMs = manager.ports.clock.wallMs();
    logs.context.retained.unassigned = () =>
      [...this.unassigned].filter(({ failure }) => !failure).map((log) => copyOf(log, startMs));
    this.moved = new MovedLogs(manager.ports, () =>
      logs.openDirectories.filter(({ online }) => online && !logs.isClosed),
    );
  }

  stop(): void {
    this.isStopped = true;
    this.afterApplyTasks = [];
    this.queue = [];
    this.head = 0;
  }

  applyAll(image: MetadataImage): void {
    this.isStarting = true;
    this.moved.load();
    for (const topic of image.topics.byId.values()) {
      for (const partition of topic.partitions) {
        this.queue.push({ topicId: topic.id, topic: topic.name, index: partition.index, image: partition });
      }
    }
    this.run();
  }

  apply(delta: MetadataDelta): void {
    const { topics } = delta;
    // Deletions come first, because a new topic may have the same name.
    for (const [topicId, topic] of topics.deleted) {
      for (const { index } of topics.image.byId.get(topicId)?.partitions ?? NONE) {
        this.queue.push({ topicId, topic, index, image: null });
      }
    }
    for (const { topicId, name: topic, changedPartitions } of topics.changed.values()) {
      for (const image of changedPartitions.values()) this.queue.push({ topicId, topic, index: image.index, image });
    }
    if (!this.isWaiting) this.run();
  }

  /** Returns the brokers that got the log of a damaged replica, in a reassignment that the metadata has lost. */
  movedTo({ topicId, index, log }: Partition): readonly number[] {
    return log?.damage == null ? NONE : (this.moved.find(topicId, index)?.brokers ?? NONE);
  }

  /** Calls `task` once all pending changes have been applied, which may be immediately. */
  whenApplied(task: () => void): void {
    if (this.isWaiting) this.afterApplyTasks.push(task);
    else task();
  }

  onTimer(): void {
    this.isWaiting = false;
    if (!this.isStopped) this.run();
  }

  private run(): void {
    const { clock, timers } = this.manager.ports;
    const until = clock.monotonicMs() + SLICE_MS;
    while (this.head < this.queue.length) {
      this.applyChange(this.queue[this.head++]);
      if (this.head % CHECK_EVERY === 0 && clock.monotonicMs() >= until && this.head < this.queue.length) {
        this.isWaiting = true;
        timers.schedule(0, this);
        return;
      }
    }
    this.queue = [];
    this.head = 0;
    if (this.isStarting) {
      this.isStarting = false;
      this.findStrayLogs();
      this.forgetOldMoves();
      this.manager.options.logs.forgetMissingLogs();
      this.manager.onFirstImageApplied();
    }
    if (this.unassigned.size > 0) this.setAsideStrayLogs();
    const tasks = this.afterApplyTasks;
    this.afterApplyTasks = [];
    for (const task of tasks) task();
  }

  private applyChange({ topicId, topic, index, image }: Change): void {
    const known = this.partitionSet.findById(topicId, index);
    if (image === null || !image.replicas.includes(this.manager.nodeId)) {
      if (known?.log != null && image !== null) this.noteMove(known.log, image);
      if (known !== null) this.remove(known, image);
      return;
    }
    const partition = known ?? this.create(topic, topicId, image);
    if (partition.log !== null && this.isElectedDamaged(partition, image))
      this.manager.damaged.onElectedDamaged(partition, partition.log);
    partition.update(image);
    this.manager.onChanged(partition);
  }

  private isElectedDamaged(partition: Partition, { leader, leaderRecoveryState }: PartitionImage): boolean {
    const { nodeId } = this.manager;
    if (leader !== nodeId || leaderRecoveryState !== RECOVERING || partition.log?.damage == null) return false;
    return partition.hasReportedDamage && directoryOf(partition.image, nodeId) === DIRECTORY_LOST;
  }

  private create(topic: string, topicId: Uuid, image: PartitionImage): Partition {
    const partition = new Partition(this.manager, topic, topicId, image);
    partition.log = this.openLog(partition, image);
    this.manager.configure(partition);
    this.manager.moves?.onOpened(partition);
    const { log } = partition;
    if (log !== null) log.setListener(partition);
    if (log?.holes.needsRepair) this.manager.repairs.add(partition);
    this.partitionSet.add(partition);
    return partition;
  }

  /**
   * Opens or creates the partition's log. Returns null if its directory is offline or the log
   * cannot be created.
   */
  private openLog(partition: Partition, image: PartitionImage): Log | null {
    const { topic, topicId, index } = partition;
    const { logs } = this.manager.options;
    const { isStarting } = this;
    const isOnlyReplica = image.replicas.length === 1;
    const found = this.claimLog(partition);
    const move = this.forgottenMove(partition, image);
    const writtenEnd = isStarting && found === null ? logs.missingEndOf(topic, topicId, index) : 0;
    const disks = found === null ? logs.openDirectories : [logs.directoryAt(found.parentDirectory)];
    const standing = replicaStanding({
      log: found === null ? "absent" : found.failure !== null ? "failed" : found.damage === null ? "intact" : "damaged",
      directory: found === null && this.manager.moves?.isOffline(partition) ? "offline" : this.assignedDirectory(image),
      isStarting,
      isOnlyReplica,
      isHeld: logs.context.retention.isHeld,
      isDiskUsed: disks.some(({ verdict }) => verdict.usesInventory),
      wasWritten: writtenEnd > 0,
      wasMoved: move !== undefined,
      isJoining: isJoining(image, this.manager.nodeId),
    });
    if (standing === "offline") return null;
    if (standing === "abandoned") {
      const message = "The only replica of a partition was on a disk that this broker no longer has; it starts empty.";
      this.manager.ports.logger.error(message, { topic, partition: index });
    }
    const { outdated: detail, minMissingEnd } = STANDING_RULES[standing];
    const missingEnd = minMissingEnd === undefined ? undefined : Math.max(minMissingEnd, writtenEnd, move?.end ?? 0);
    const log = found ?? this.createLog(partition, missingEnd, move);
    if (detail !== undefined)
      log?.markDamaged({ offset: log.appendEndOffset, reason: "outdated", expectedEnd: 0, detail });
    // There is nothing to compare it with.
    if (isOnlyReplica) log?.setUnverified(false);
    return log?.failure === null ? log : null;
  }

  /** Returns the loaded log of a partition; null if there is none. Removes that of a deleted topic with the same name. */
  private claimLog({ topic, topicId, index }: Partition): Log | null {
    const found = this.manager.options.logs.log(topic, index);
    if (found === undefined) return null;
    this.unassigned.delete(found);
    if (found.topicId === topicId) return found;
    this.removeStray(found);
    return null;
  }

  private assignedDirectory(image: PartitionImage): ReplicaFacts["directory"] {
    const directories = this.manager.options.logs.directories();
    const assigned = directoryOf(image, this.manager.nodeId);
    if (isReservedDirectory(assigned)) return assigned === DIRECTORY_LOST ? "lost" : "here";
    const directory = directories.find(({ id }) => id === assigned);
    if (directory !== undefined) return directory.online ? "here" : "offline";
    return directories.some(({ id }) => id === "") ? "unknown" : "gone";
  }

  private createLog(partition: Partition, missingEnd: number | undefined, move: MovedLog | undefined): Log | null {
    const { topic, topicId, index, image } = partition;
    const { moves, nodeId, options, ports } = this.manager;
    try {
      const log = options.logs.create(topic, topicId, index, {
        config: options.topics.valuesOf(topic, this.manager.image).log,
        directoryId: moves?.takeRemembered(partition) ?? directoryOf(image, nodeId),
        missingEnd,
        missingDetail:
          move && `the log was moved to broker ${move.brokers.join(", ")}, which the metadata has forgotten`,
      });
      log.setUnverified(this.isStarting && options.logs.mayHaveLostLogs);
      return log;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      ports.logger.error("A log could not be created.", { topic, partition: index, error: error.message });
      return null;
    }
  }

  /** `next` is the partition's state without this replica; null if its topic was deleted. */
  private remove(partition: Partition, next: PartitionImage | null): void {
    const { logs } = this.manager.options;
    const log = logs.log(partition.topic, partition.index);
    const exists = this.manager.image.topics.byId.has(partition.topicId);
    assert(next !== null || !exists, "a topic that is in the metadata must not be deleted");
    const led = partition.isLeader ? { epoch: partition.leaderEpoch, startOffset: partition.epochStartOffset } : null;
    partition.remove();
    this.manager.fetchers.assignFetcher(partition);
    this.partitionSet.remove(partition);
    partition.log = null;
    this.manager.moves?.onWithoutLog(partition);
    if (log?.topicId !== partition.topicId) return;
    const { localLogStartOffset: from, logEndOffset: to } = log;
    if (next === null && this.isNoted("deleted", log.topicId)) logs.keep(log, led);
    // A nearly full disk must get its room back.
    else if (next !== null && from < to && this.mayHaveLastCopy(log, partition.image, next) && !log.reserve.isLow)
      logs.setAside(partition.topic, partition.index, { from, to });
    else logs.delete(partition.topic, partition.index, next === null ? "topic-deleted" : "replica-moved");
  }

  /**
   * Returns whether a move ends without proof that other brokers can read the log's records. A new replica
   * has fetched and checked them all, except those that are in the remote store.
   */
  private mayHaveLastCopy(log: Log, { replicas, addingReplicas }: PartitionImage, next: PartitionImage): boolean {
    if (addingReplicas.includes(this.manager.nodeId)) return false;
    return log.remote !== null || next.replicas.length < replicas.length - addingReplicas.length;
  }

  private noteMove({ topicId, partition, appendEndOffset: end }: Log, { replicas: brokers }: PartitionImage): void {
    this.moved.add({ topicId, partition, end, brokers });
  }

  /** Returns the move by which this broker gave up a replica that it is assigned again, unless it was moved back. */
  private forgottenMove({ topicId, index }: Partition, image: PartitionImage): MovedLog | undefined {
    if (this.isStarting && !image.addingReplicas.includes(this.manager.nodeId)) return this.moved.find(topicId, index);
    this.moved.forget(topicId, index);
    return undefined;
  }

  private forgetOldMoves(): void {
    const { image, options } = this.manager;
    for (const { topicId, partition } of this.moved.all) {
      // During a hold, another rebuild may bring the topic back.
      const isDeleted = !image.topics.byId.has(topicId) && !options.logs.context.retention.isHeld;
      if (isDeleted || this.partitionSet.findById(topicId, partition)?.log?.damage === null)
        this.moved.forget(topicId, partition);
    }
  }

  private findStrayLogs(): void {
    for (const log of this.manager.options.logs.logs())
      if (this.partitionSet.findById(log.topicId, log.partition) === null) this.unassigned.add(log);
  }

  /**
   * Sets aside logs that the metadata does not assign to this broker. They are not deleted, so that an operator can
   * decide what to do with them. During a hold, those of known partitions stay open, because a rebuilt quorum may
   * have forgotten their reassignment, which `holdfast recover` then repeats.
   */
  private setAsideStrayLogs(): void {
    const { logs } = this.manager.options;
    for (const log of this.unassigned) {
      const image = this.manager.image.topics.byId.get(log.topicId)?.partitions[log.partition];
      if (image !== undefined && logs.context.retention.isHeld) continue;
      if (image !== undefined) this.noteMove(log, image);
      this.unassigned.delete(log);
      this.removeStray(log);
    }
  }

  /** The controller's notes may show that the log's topic was deleted while this broker was down. */
  private removeStray(log: Log): void {
    const { logs } = this.manager.options;
    if (this.isNoted("deleted", log.topicId)) logs.keep(log, null);
    else if (this.isNoted("purged", log.topicId)) logs.delete(log.topic, log.partition, "topic-deleted");
    else logs.setAside(log.topic, log.partition);
  }

  /** Returns whether a topic is gone, and has such a note. */
  private isNoted(kind: "deleted" | "purged", topicId: Uuid): boolean {
    const { topics, configs } = this.manager.image;
    return !topics.byId.has(topicId) && readNote(configs.byResource, kind, topicId) !== null;
  }
}

function isJoining({ addingReplicas, isr, elr, lastKnownElr }: PartitionImage, nodeId: number): boolean {
  return addingReplicas.includes(nodeId) && ![...isr, ...elr, ...lastKnownElr].includes(nodeId);
}

function copyOf(log: Log, timeMs: number): RetainedCopy {
  const { topic, topicId, partition, directory: path, localLogStartOffset: fromOffset, logEndOffset: toOffset } = log;
  const place = { topic, topicId, partition, path, fromOffset, toOffset, bytes: log.sizeInBytes };
  const reason = "the metadata assigns this log to other brokers, and retention is held";
  return { ...place, kind: "unassigned", timeMs, reason, isUnreadable: false };
}

const NONE: readonly never[] = [];
