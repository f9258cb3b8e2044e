import { DIRECTORY_LOST, randomUuid, type Uuid } from "../../base/uuid.ts";
import { heapPartScale } from "../../config/memory/budget.ts";
import type { MetadataImage } from "../../metadata/image.ts";
import { directoryOf, isReservedDirectory } from "../../metadata/partition.ts";
import { DiskError, type Timer, type TimerTask } from "../../ports/index.ts";
import { ErrorCode } from "../../protocol/errors.ts";
import type { LogDirectory } from "../../storage/directories/log-directory.ts";
import { partitionDirectoryName } from "../../storage/files/file-names.ts";
import type { LoadTask } from "../../storage/loading/load-task.ts";
import type { Log } from "../../storage/log.ts";
import { deleteFutureFolder, type FutureFolder, newFutureFolder } from "../../storage/moves/future-folder.ts";
import { FutureLog, hasRoomForMove } from "../../storage/moves/future-log.ts";
import { UnsettledFolders } from "../../storage/moves/unsettled-folders.ts";
import type { Partition } from "../partition.ts";
import { DirectoryMove, type MoveOwner } from "./directory-move.ts";
import { MoveThrottle } from "./move-throttle.ts";

/** The other moves wait, so that the first ones finish and free their old space early. */
const MAX_RUNNING_MOVES = 4;
/** Interval at which waiting moves and the target directories are checked, in ms. */
const CHECK_MS = 250;
const MAX_REMEMBERED_DIRECTORIES = 100_000;

/** Returns the moves of a broker whose logs `task` is about to load; null if it can have none. */
export function openMoves(owner: MoveOwner, task: LoadTask): DirectoryMoves | null {
  const { logs } = owner.options;
  if (logs.openDirectories.length === 1 && !task.otherFolders.some(({ name }) => name.endsWith("-future"))) return null;
  return new DirectoryMoves(owner, new UnsettledFolders(logs, task));
}

/** Moves replicas between the log directories of this broker (Kafka: ReplicaAlterLogDirsManager). */
export class DirectoryMoves implements TimerTask {
  private readonly owner: MoveOwner;
  private readonly found: UnsettledFolders;
  private readonly throttle: MoveThrottle;
  /** The moves, in the order in which they were requested. */
  private readonly moves = new Map<Partition, DirectoryMove>();
  /** Directories that were requested for replicas which this broker did not have, by folder name. */
  private readonly remembered = new Map<string, LogDirectory>();
  /** The directory of each log that has moved or tried to. The metadata must name it even after it has failed. */
  private readonly homes = new WeakMap<Partition, Pick<Log, "directoryId">>();
  private timer: Timer | null = null;
  private isStopped = false;

  constructor(owner: MoveOwner, found: UnsettledFolders) {
    this.owner = owner;
    this.found = found;
    this.throttle = new MoveThrottle(owner);
  }

  /** Whether the logs must not be loaded before `settle`. */
  get needsMetadata(): boolean {
    return !this.found.isEmpty;
  }

  /** Decides which folder is the log of each partition that an earlier run was moving, then resumes the load. */
  settle({ topics }: MetadataImage): void {
    const { nodeId } = this.owner;
    this.found.settle((name, index) => {
      const topic = topics.byName.get(name);
      const partition = topic?.partitions[index];
      if (topic === undefined || partition?.replicas.includes(nodeId) !== true) return null;
      const id = directoryOf(partition, nodeId);
      const directoryId = isReservedDirectory(id) ? null : id;
      return { topicId: topic.id, directoryId, isOnlyReplica: partition.replicas.length === 1 };
    });
  }

  /** Returns the future logs of the moves that are still copying. */
  futureLogs(): FutureLog[] {
    return [...this.moves.values()].flatMap((move) => (move.isCancelled || move.isCommitted ? [] : [move.future]));
  }

  /** Makes the broker create a replica in `directory`, if it gets one before it restarts. */
  remember(topic: string, index: number, directory: LogDirectory): void {
    const { remembered } = this;
    const name = partitionDirectoryName(topic, index);
    remembered.delete(name);
    remembered.set(name, directory);
    const capacity = MAX_REMEMBERED_DIRECTORIES * heapPartScale("directoryHints", this.owner.options.config.memory);
    if (remembered.size > capacity) remembered.delete(remembered.keys().next().value as string);
  }

  /** Returns and forgets the directory that was requested for a new replica. */
  takeRemembered({ topic, index }: Partition): Uuid | undefined {
    const name = partitionDirectoryName(topic, index);
    const directory = this.remembered.get(name);
    this.remembered.delete(name);
    return directory?.id;
  }

  /** Starts or redirects a move, or cancels it if the log is in `target`. Returns an ErrorCode. */
  move(partition: Partition, target: LogDirectory): number {
    const { log } = partition;
    const known = this.moves.get(partition);
    if (log === null || !target.online) return ErrorCode.KAFKA_STORAGE_ERROR;
    if (known?.target === target && !known.isCancelled) {
      known.nextTarget = null;
      return ErrorCode.NONE;
    }
    const isThere = log.parentDirectory === target.path;
    if (!isThere && !hasRoomForMove(log, target.path, log.sizeInBytes)) {
      const fields = { topic: log.topic, partition: log.partition, bytes: log.sizeInBytes, path: target.path };
      this.owner.ports.logger.error("A log cannot move to another directory, because that disk is too full.", fields);
      return ErrorCode.KAFKA_STORAGE_ERROR;
    }
    if (known !== undefined) {
      known.nextTarget = target;
      this.cancel(known, "another directory was requested");
      return ErrorCode.NONE;
    }
    const isStarted =
      isThere || this.start(partition, log, newFutureFolder(this.owner.ports, target, log.topic, log.partition));
    return isStarted ? ErrorCode.NONE : ErrorCode.KAFKA_STORAGE_ERROR;
  }

  private start(partition: Partition, log: Log, folder: FutureFolder): boolean {
    const move = new DirectoryMove(this.owner, this.throttle, partition, new FutureLog(log, folder));
    this.moves.set(partition, move);
    this.homes.set(partition, log);
    log.setMoving(true);
    this.owner.ports.logger.info("Moving a log to another directory.", { from: log.directory, to: folder.path });
    try {
      move.future.open();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.onFailed(move, error);
      return false;
    }
    log.makeDirectory();
    this.schedule(0);
    return !move.isCancelled;
  }

  private schedule(delayMs: number): void {
    this.timer?.cancel();
    this.timer = this.isStopped || this.moves.size === 0 ? null : this.owner.ports.timers.schedule(delayMs, this);
  }

  onTimer(): void {
    const moves = [...this.moves.values()];
    for (const move of moves) if (!move.target.online) this.cancel(move, "the target directory has failed");
    let running = moves.filter(({ isRunning, isCancelled }) => isRunning && !isCancelled).length;
    for (const move of moves) {
      if (running >= MAX_RUNNING_MOVES || this.isStopped) break;
      if (move.isRunning || move.isCancelled || !move.mayRun) continue;
      running++;
      move.run((error) => this.onRan(move, error));
    }
    this.schedule(CHECK_MS);
  }

  private onRan(move: DirectoryMove, error: DiskError | null): void {
    const { logger } = this.owner.ports;
    const { directory: path } = move.future.log;
    if (error !== null) this.onFailed(move, error);
    else if (!move.isCommitted) logger.warn("A move waits until its damaged log is repaired.", { path });
    else {
      logger.info("A log was moved to another directory.", { path });
      this.end(move);
    }
  }

  private onFailed(move: DirectoryMove, error: DiskError): void {
    const { ports, options } = this.owner;
    const { future } = move;
    ports.logger.error("A move to another directory failed; the log stays where it is.", {
      path: future.folder.path,
      error: error.message,
    });
    // Deleting the copy makes room again, and a file that another program removed says nothing about the disk.
    const isTargetIntact = !future.hasFailedSync && ["ENOSPC", "EDQUOT", "ENOENT"].includes(error.code);
    if (!isTargetIntact && error !== future.log.failure) options.logs.fail(move.target, error, future.hasFailedSync);
    this.cancel(move, error.message);
  }

  private cancel(move: DirectoryMove, reason: string): void {
    if (move.isCancelled || move.isCommitted || this.isStopped) return;
    this.owner.ports.logger.info("A move to another directory was cancelled.", {
      path: move.future.folder.path,
      reason,
    });
    move.cancel(() => this.end(move));
  }

  private end({ partition, future, nextTarget }: DirectoryMove): void {
    this.moves.delete(partition);
    future.log.setMoving(false);
    if (nextTarget !== null && !partition.isRemoved) this.move(partition, nextTarget);
    this.schedule(0);
  }

  /** Returns the directory that the metadata should name for a log that is about to switch. */
  wantedDirectory(partition: Partition): Uuid | undefined {
    const move = this.moves.get(partition);
    return move?.wantsTarget === true ? move.target.id : undefined;
  }

  /** Returns whether a replica's log was not found and may be in an offline directory. */
  isOffline({ topic, index }: Partition): boolean {
    return this.found.left.get(partitionDirectoryName(topic, index))?.fate === "wait";
  }

  /** Continues with the future log that an earlier run has left for a replica, if there is one. */
  onOpened(partition: Partition): void {
    const { owner, found } = this;
    const { log } = partition;
    const name = partitionDirectoryName(partition.topic, partition.index);
    const left = found.left.get(name);
    if (left === undefined) return;
    const { folder, fate } = left;
    const isNamed = directoryOf(partition.image, owner.nodeId) === folder.directory.id;
    if (fate === "orphan") {
      const detail = "the log was lost while it was moving to another directory";
      if (isNamed && log?.damage === null && partition.image.replicas.length > 1)
        log.markDamaged({ offset: log.appendEndOffset, reason: "missing bytes", expectedEnd: 0, detail });
      return;
    }
    found.left.delete(name);
    if (log === null) {
      // The controller takes any id that the broker has not registered for an offline directory.
      const offline = owner.options.logs.directories().find(({ online }) => !online);
      if (isNamed) this.homes.set(partition, { directoryId: offline?.id || randomUuid(owner.ports.random) });
    } else if (log.parentDirectory === folder.directory.path) deleteFutureFolder(owner.ports, folder);
    else if (folder.directory.online) this.start(partition, log, folder);
  }

  /** Called once the controller knows which logs were lost before this start. */
  onStarted(): void {
    this.found.clearLeft();
  }

  /** Called when a replica has no log, because it is offline or was removed, and after each later change. */
  onWithoutLog(partition: Partition): void {
    const move = this.moves.get(partition);
    if (move !== undefined) this.cancel(move, partition.isRemoved ? "the replica was removed" : "the log has failed");
    const id = this.homes.get(partition)?.directoryId;
    const named = directoryOf(partition.image, this.owner.nodeId);
    if (id !== undefined && named !== id && named !== DIRECTORY_LOST) this.owner.assignments.assign(partition, id);
  }

  stop(): void {
    this.isStopped = true;
    this.timer?.cancel();
    for (const move of this.moves.values()) move.stop();
  }
}
