import { assert } from "../base/assert.ts";
import { METADATA_TOPIC_ID, type Uuid } from "../base/uuid.ts";
import { DiskError, type DiskSpace, type Ports } from "../ports/index.ts";
import { LogCleaner } from "./compaction/log-cleaner.ts";
import { Scrubber } from "./damage/scrubber.ts";
import { removeFolderLater } from "./deletion/files.ts";
import { announceDeletion } from "./deletion/records.ts";
import { RetentionSchedule } from "./deletion/retention-schedule.ts";
import { BrokerEpochs } from "./directories/broker-epochs.ts";
import { CloseTask } from "./directories/close-task.ts";
import { spaceOf } from "./directories/disk-reserve.ts";
import { type CheckpointerOwner, LogCheckpointer } from "./directories/log-checkpointer.ts";
import type { DirectoryErrorHandler, LogDirectory, LogRecord } from "./directories/log-directory.ts";
import { encodePartitionMetadata, readPartitionMetadata } from "./directories/meta-properties.ts";
import { openDirectories } from "./directories/open-directories.ts";
import { METADATA_TOPIC, PARTITION_METADATA, partitionDirectoryName, setAsideName } from "./files/file-names.ts";
import { tryOnCopy } from "./files/on-disk.ts";
import { RecoverySync } from "./first-syncs.ts";
import type { WrittenEnd } from "./inventory/written-ends.ts";
import { Journal } from "./journal/journal.ts";
import type { Leadership } from "./kept/kept-source.ts";
import { LoadTask } from "./loading/load-task.ts";
import { loadLogNow } from "./loading/log-loader.ts";
import { Log } from "./log.ts";
import type { DynamicStorageConfig, LogConfig, StorageConfig } from "./log-config.ts";
import { LogContext, type LogIdentity } from "./log-context.ts";
import { DESCRIPTION_FILE, MOVED } from "./retained/copy-folders.ts";
import { hasSetAsideRecords, type RetainedCopy } from "./retained/retained-copy.ts";

export interface LogManagerListener {
  /**
   * Called when a directory has gone offline. Its logs have already failed
   * (`LogListener.onLogFailed`). If `syncFailed` is set, the broker must stop.
   */
  onDirectoryFailed(directory: LogDirectoryInfo, error: DiskError): void;
}

export interface LogDirectoryInfo {
  readonly path: string;
  readonly id: Uuid;
  readonly online: boolean;
  readonly error: DiskError | null;
  readonly syncFailed: boolean;
  /**
   * Whether the directory is cordoned, so that it gets new logs only if no other directory is
   * available.
   */
  readonly cordoned: boolean;
}

export interface CreateLogOptions {
  /**
   * Id of the directory to create the log in. Defaults to the online directory with the fewest
   * logs.
   */
  readonly directoryId?: Uuid;
  readonly config: LogConfig;
  /**
   * End offset of the lost log that this one replaces, or 0 if that is unknown. If present, the new
   * log starts damaged.
   */
  readonly missingEnd?: number;
  /** Why that log is lost, if it is known. */
  readonly missingDetail?: string;
}

export interface LoadCompletion {
  onLogsLoaded(): void;
}

export interface CloseCompletion {
  onClosed(): void;
}

/**
 * Manages the logs in a broker's log directories: loading, creation, deletion, maintenance and
 * shutdown.
 */
export class LogManager implements CheckpointerOwner {
  /** Id of the cluster that all directories belong to. */
  readonly clusterId: string;
  readonly nodeId: number;
  readonly context: LogContext;
  readonly openDirectories: LogDirectory[];
  isLoaded = false;
  /** Whether the shutdown has begun. */
  isClosed = false;
  isAbandoned = false;
  private readonly ports: Ports;
  private readonly listener: LogManagerListener;
  private readonly byName = new Map<string, Log>();
  private readonly byDirectory: Map<LogDirectory, Map<string, Log>>;
  private readonly metadataLogs: Log[] = [];
  private readonly checkpointer: LogCheckpointer;
  readonly cleaner: LogCleaner;
  private readonly scrubber: Scrubber;
  private loadTask: LoadTask | null = null;
  readonly retention: RetentionSchedule;
  readonly brokerEpochs: BrokerEpochs;

  private constructor(ports: Ports, directories: LogDirectory[], context: LogContext, listener: LogManagerListener) {
    this.ports = ports;
    this.listener = listener;
    this.openDirectories = directories;
    const first = directories.find(({ online }) => online) as LogDirectory;
    // A directory that is rolled back must not take the evidence with it.
    for (const [i, directory] of directories.entries())
      directory.ends = directories[(i + 1) % directories.length].endsFile;
    this.clusterId = first.clusterId;
    this.nodeId = first.nodeId;
    this.context = context;
    this.byDirectory = new Map(directories.map((directory) => [directory, new Map()]));
    for (const directory of directories) {
      const onFailed = (error: DiskError, duringSync: boolean): void => this.fail(directory, error, duringSync);
      context.journals.set(directory.path, new Journal(context, directory, onFailed));
      context.announcements.set(directory.path, directory.announcements);
    }
    this.checkpointer = new LogCheckpointer(this, context);
    this.cleaner = new LogCleaner(this, context);
    this.scrubber = new Scrubber(context, {
      logs: () => (this.loadTask === null ? this.healthyLogs() : null),
      directory: () => this.onlineDirectories.at(0)?.path,
    });
    for (const { path } of this.onlineDirectories) context.retained.open(path);
    this.updateCordoned();
    this.retention = new RetentionSchedule(context, () => this.logs());
    this.brokerEpochs = new BrokerEpochs(context, directories);
    context.onTruncated = (truncated, done) => {
      const log = this.log(truncated.topic, truncated.partition);
      if (log === truncated) this.checkpointer.onTruncated(log, done);
      else done();
    };
    context.logsAt = (path) => this.logsIn(this.directoryAt(path));
    context.onLowSpace = () => this.retention.hasten();
    context.onLogFailed = (log, error, duringSync) => this.onLogFailed(log, error, duringSync);
  }

  /**
   * Locks the directories and reads their owners. Formats empty directories if the cluster id is
   * known. A directory that cannot be used starts offline, unless it is `requiredPath` or there is
   * no other. Throws a StorageError whose message explains the remedy.
   */
  static open(
    ports: Ports,
    config: StorageConfig,
    paths: readonly string[],
    listener: LogManagerListener,
    release = "0",
    requiredPath = paths[0],
  ): LogManager {
    let manager: LogManager | null = null;
    const user = { clusterId: config.clusterId, nodeId: config.nodeId, release };
    const onError: DirectoryErrorHandler = (failed, error, duringSync) => manager?.fail(failed, error, duringSync);
    const opened = openDirectories(ports, paths, requiredPath, user, onError);
    manager = new LogManager(ports, opened, new LogContext(ports, config), listener);
    return manager;
  }

  private get onlineDirectories(): LogDirectory[] {
    return this.openDirectories.filter(({ online }) => online);
  }

  /** The records that this broker has set aside, oldest first. */
  get setAsideData(): readonly RetainedCopy[] {
    return this.context.retained.list((copy) => hasSetAsideRecords(copy) && copy.kind !== "unassigned");
  }

  /** Sets whether every write is followed by a sync, also for the logs that are still to be loaded. */
  setFlushAfterWrite(flushAfterWrite: boolean): void {
    if (this.context.flushAfterWrite === flushAfterWrite) return;
    this.context.flushAfterWrite = flushAfterWrite;
    for (const log of this.byName.values()) if (log.claimsOnlyDurable && log.failure === null) log.flush();
    if (!flushAfterWrite) this.brokerEpochs.onSyncsEnded();
  }

  /**
   * Loads and recovers all logs, spread over several turns, then calls `completion`. `configOf`
   * returns the configs of a topic, if they are already known. If `isHeld` is set, no log is opened
   * before `resumeLoad`.
   */
  load(
    completion: LoadCompletion,
    configOf: ((topic: string, topicId: Uuid) => LogConfig) | null = null,
    isHeld = false,
  ): LoadTask {
    this.loadTask = new LoadTask(this, this.context, completion, configOf);
    this.loadTask.start(isHeld);
    return this.loadTask;
  }

  /** Continues a load that is held. Call this method once. */
  resumeLoad(): void {
    this.loadTask?.onDiskDone(null);
  }

  /** Adds a log that `LoadTask` has loaded. */
  adopt(directory: LogDirectory, log: Log, record: LogRecord): void {
    const key = partitionDirectoryName(log.topic, log.partition);
    const isUnverified = directory.verdict.isUnverified || directory.listedLogs.get(key)?.isUnverified === true;
    directory.listedLogs.delete(key);
    const duplicate = this.byName.get(key);
    if (duplicate !== undefined) {
      this.ports.logger.error("A partition is in two data directories; setting the second copy aside.", {
        path: log.directory,
        other: duplicate.directory,
      });
      log.activeSegment.syncBeforeLeaving();
      log.dispose("the partition is in another directory");
      const path = `${directory.path}/${setAsideName(log.topic, log.partition, this.ports.random, "stray")}`;
      this.ports.disk.rename(log.directory, path);
      this.context.retained.add(path);
      return;
    }
    log.setUnverified(isUnverified);
    log.offsets.restoreCleaned(Math.min(record.cleanedOffset, log.appendEndOffset));
    log.setHighWatermark(Math.min(Math.max(record.highWatermark, log.localLogStartOffset), log.appendEndOffset));
    this.byName.set(key, log);
    this.byDirectory.get(directory)?.set(key, log);
    log.setEndSlot(directory.ends.slotsOf(log.topicId, log.partition));
    log.noteEnd();
    if (log.recovery.needsSync) new RecoverySync(log).start();
    if (log.flushAfterWrite) log.flush();
  }

  /** Starts the periodic maintenance, after all logs have been loaded. */
  onLoaded(): void {
    this.isLoaded = true;
    this.loadTask = null;
    for (const each of this.onlineDirectories) this.context.journals.get(each.path)?.start(this.logsIn(each));
    this.checkpointer.start();
    this.scrubber.start();
    this.cleaner.start();
    this.retention.start();
  }

  log(topic: string, partition: number): Log | undefined {
    return this.byName.get(partitionDirectoryName(topic, partition));
  }

  logs(): IterableIterator<Log> {
    return this.byName.values();
  }

  logsIn(directory: LogDirectory): Iterable<Log> {
    return this.byDirectory.get(directory)?.values() ?? [];
  }

  /**
   * Sets whether the inventory and the checkpoint files of `directory` have `log`, which is moving to
   * or from there. Calls `done` once they are durable, unless the directory fails.
   */
  setListed(log: Log, directory: LogDirectory, isListed: boolean, done: () => void): void {
    const key = partitionDirectoryName(log.topic, log.partition);
    const logs = this.byDirectory.get(directory) as Map<string, Log>;
    if (isListed) logs.set(key, log);
    else if (logs.get(key) === log) logs.delete(key);
    directory.staleCheckpoints.add(key);
    if (directory.online && !this.isClosed) this.checkpointer.writeFiles(directory, true, done);
  }

  private get config(): StorageConfig {
    return this.context.config;
  }

  /** Applies configs that changed while the broker is running. */
  reconfigure(changes: DynamicStorageConfig): void {
    const { producerIdExpirationMs, cleaner } = this.config;
    this.context.config = { ...this.config, ...changes };
    if (this.config.producerIdExpirationMs < producerIdExpirationMs) this.retention.producerExpiry.hasten();
    this.updateCordoned();
    if (this.config.cleaner.backoffMs !== cleaner.backoffMs) this.cleaner.onBackoffChanged();
  }

  private updateCordoned(): void {
    const { cordonedDirectories } = this.config;
    for (const directory of this.openDirectories) directory.cordoned = cordonedDirectories.includes(directory.path);
  }

  directories(): readonly LogDirectoryInfo[] {
    return this.openDirectories;
  }

  /** Returns the disk space of the file system that holds `directory`, or null if it is unknown. */
  spaceOf(directory: string): DiskSpace | null {
    return spaceOf(this.ports, directory);
  }

  /** Returns the paths of the directories whose disks are nearly full. */
  fullDirectories(): string[] {
    return this.onlineDirectories.map(({ path }) => path).filter((path) => this.context.reserveOf(path).isLow);
  }

  get isLowOnSpace(): boolean {
    for (const { online, path } of this.openDirectories) if (online && this.context.reserveOf(path).isLow) return true;
    return false;
  }

  /** Whether the memory for unwritten data is full. If so, clients must wait. */
  get isBackedUp(): boolean {
    return this.context.tail.isBackedUp;
  }

  /**
   * Returns the end offset of a log that an earlier run had written but that was not found at
   * startup; 0 if nothing is known to be missing.
   */
  missingEndOf(topic: string, topicId: Uuid, partition: number): number {
    const name = partitionDirectoryName(topic, partition);
    let end = 0;
    for (const directory of this.onlineDirectories) {
      const { listed, knownEnd, recoveryPoint, writtenPoint, logStartOffset } = directory.recordOf(
        name,
        topicId,
        partition,
      );
      const listedEnd =
        listed === undefined || listed.topicId === topicId
          ? Math.max(recoveryPoint, writtenPoint, listed?.lostEnd ?? 0, listed?.durablePoint ?? 0)
          : 0;
      const known = Math.max(listedEnd, knownEnd?.offset ?? 0);
      if (known > logStartOffset) end = Math.max(end, known);
    }
    return end;
  }

  /** Whether a log that was too new for the inventory may be missing without any sign of it. */
  get mayHaveLostLogs(): boolean {
    return this.openDirectories.some(({ verdict, id }) => verdict.isUnverified || id === "");
  }

  /** Forgets the logs that were not found at startup, once the metadata shows which are needed. */
  forgetMissingLogs(): void {
    for (const directory of this.openDirectories) directory.listedLogs.clear();
  }

  /** Creates an empty log, whose directory may follow later (see `NewFolders`). Throws DiskError. */
  create(topic: string, topicId: Uuid, partition: number, options: CreateLogOptions): Log {
    assert(this.log(topic, partition) === undefined, "a log must be created only once");
    const directory = this.directoryFor(options.directoryId);
    const identity = this.createIdentity(directory, topic, partition, topicId);
    const log = new Log(this.context, identity, options.config, false);
    log.addSegment(0, this.ports.clock.wallMs());
    log.setEndSlot(directory.ends.slotsOf(topicId, partition));
    const key = partitionDirectoryName(topic, partition);
    const { missingEnd } = options;
    if (missingEnd !== undefined) {
      const detail =
        options.missingDetail ?? `the directory of ${key} is missing, or was on a disk that this broker no longer has`;
      if (missingEnd > 0) log.makeDirectory();
      log.markDamaged({ offset: 0, reason: "missing bytes", expectedEnd: missingEnd, detail });
    }
    for (const each of this.openDirectories) each.listedLogs.delete(key);
    this.byName.set(key, log);
    this.byDirectory.get(directory)?.set(key, log);
    const { newFolders } = this.context;
    if (directory.staleCheckpoints.delete(key)) this.checkpointer.onReplaced(log, newFolders.withhold(log));
    else newFolders.prepare(log);
    if (log.failure === null) return log;
    this.unregister(key, log);
    throw log.failure;
  }

  private directoryFor(id: Uuid | undefined): LogDirectory {
    let best: LogDirectory | null = null;
    let fewest = Number.POSITIVE_INFINITY;
    for (const directory of this.openDirectories) {
      if (!directory.online) continue;
      if (directory.id === id) return directory;
      const count = this.byDirectory.get(directory)?.size ?? 0;
      if (best === null || (directory.cordoned === best.cordoned ? count < fewest : best.cordoned)) {
        best = directory;
        fewest = count;
      }
    }
    if (best === null) throw new DiskError("EIO", "", "no data directory is online");
    return best;
  }

  private createIdentity(directory: LogDirectory, topic: string, partition: number, topicId: Uuid): LogIdentity {
    return {
      topic,
      partition,
      topicId,
      parentDirectory: directory.path,
      directoryId: directory.id,
      directory: `${directory.path}/${partitionDirectoryName(topic, partition)}`,
    };
  }

  /**
   * Removes a log and renames its directory to `-delete`. The files are deleted in the background
   * after `file.delete.delay.ms`.
   */
  delete(topic: string, partition: number, reason: "topic-deleted" | "replica-moved"): void {
    const log = this.log(topic, partition);
    if (log !== undefined) announceDeletion(this.ports, log, log.localLogStartOffset, log.appendEndOffset, reason);
    const moved = this.removeLog(topic, partition, "delete");
    if (moved !== null) removeFolderLater(this.ports, moved.path, moved.delayMs);
  }

  /** Removes the log of a deleted topic like `delete`, but keeps its files for `holdfast undo`. */
  keep(log: Log, led: Leadership | null): void {
    announceDeletion(this.ports, log, log.localLogStartOffset, log.appendEndOffset, "topic-deleted");
    this.context.kept.keepLog(log, led, () => this.removeLog(log.topic, log.partition, "delete")?.path ?? null);
  }

  /**
   * Removes a log whose partition is not in the metadata, or has a different topic id there. Its
   * directory is renamed to `-stray` and kept, so that an operator can decide what to do with it.
   * With `spare`, it is the log of a removed replica, which goes by itself.
   */
  setAside(topic: string, partition: number, spare?: { readonly from: number; readonly to: number }): void {
    const { ports, context } = this;
    const log = this.log(topic, partition);
    const path = this.removeLog(topic, partition, "stray")?.path;
    if (log === undefined || path === undefined) return;
    if (spare === undefined) ports.logger.warn("A stray partition was set aside.", { path });
    else {
      tryOnCopy(ports, path, () => {
        const description = context.retained.describe(path, log.topicId, spare.from, spare.to, MOVED);
        ports.disk.writeFileAtomicallySync(`${path}/${DESCRIPTION_FILE}`, description);
        ports.logger.info("The log of a removed replica is kept as a spare copy.", { path, ...spare });
      });
    }
    context.retained.add(path);
  }

  private removeLog(
    topic: string,
    partition: number,
    ending: "delete" | "stray",
  ): { path: string; delayMs: number } | null {
    const key = partitionDirectoryName(topic, partition);
    const log = this.byName.get(key);
    if (log === undefined) return null;
    this.unregister(key, log);
    const isOffline = log.failure !== null;
    log.dispose("the log was deleted");
    const directory = this.openDirectories.find((one) => one.path === log.parentDirectory) as LogDirectory;
    if (isOffline) return null;
    const path = `${log.parentDirectory}/${setAsideName(topic, partition, this.ports.random, ending)}`;
    try {
      directory.ends.forget(log.topicId, partition);
      if (!log.hasDirectory) return null;
      if (ending === "stray" && log.flushAfterWrite) log.activeSegment.syncBeforeLeaving();
      this.ports.disk.rename(log.directory, path);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.fail(directory, error, false);
      return null;
    }
    return { path, delayMs: log.config.fileDeleteDelayMs };
  }

  private unregister(key: string, log: Log): void {
    this.byName.delete(key);
    this.context.newFolders.onRemoved(log);
    for (const [directory, logs] of this.byDirectory) {
      if (logs.get(key) !== log) continue;
      logs.delete(key);
      directory.staleCheckpoints.add(key);
    }
  }

  /**
   * Opens the metadata log. It is not part of `logs()`. Every write to it is synced, and recovery
   * always checks the whole log. Anything wrong below `knownEnd` is damage, not an incomplete
   * write. Throws DiskError.
   */
  openMetadataLog(path: string, config: LogConfig, knownEnd?: WrittenEnd): Log {
    const directory = this.directoryAt(path);
    const identity = this.createIdentity(directory, METADATA_TOPIC, 0, METADATA_TOPIC_ID);
    const { disk } = this.ports;
    const metadata = `${identity.directory}/${PARTITION_METADATA}`;
    if (readPartitionMetadata(disk, metadata) !== METADATA_TOPIC_ID) {
      disk.makeDirectory(identity.directory);
      disk.writeFileAtomicallySync(metadata, encodePartitionMetadata(METADATA_TOPIC_ID));
    }
    const log = loadLogNow(this.context, identity, config, {
      clean: false,
      recoveryPoint: 0,
      writtenPoint: -1,
      logStartOffset: 0,
      syncFailed: directory.verdict.stop === "sync-failed",
      mustRewrite: directory.verdict.stop !== "clean",
      knownEnd,
      isMetadata: true,
    });
    if (log.damage === null && log.holes.all.length === 0) log.offsets.onEpochsRebuilt();
    this.metadataLogs.push(log);
    this.scrubber.start();
    log.flush();
    return log;
  }

  /** Returns the directory with this path, or the first one. */
  directoryAt(path: string): LogDirectory {
    return this.openDirectories.find((one) => one.path === path) ?? this.openDirectories[0];
  }

  private onLogFailed(log: LogIdentity, error: DiskError, duringSync: boolean): void {
    const directory = this.openDirectories.find((one) => one.path === log.parentDirectory);
    if (directory !== undefined) this.fail(directory, error, duringSync);
  }

  /** Takes a directory offline. Its logs fail, but logs in other directories are not affected. */
  fail(directory: LogDirectory, error: DiskError, duringSync: boolean): void {
    if (directory.error !== null) return;
    directory.error = error;
    directory.syncFailed = duringSync;
    this.context.retained.onDirectoryFailed(directory.path);
    this.context.journals.get(directory.path)?.abandon();
    this.ports.logger.error("A data directory failed and is now offline.", {
      path: directory.path,
      code: error.code,
      error: error.message,
      duringSync,
    });
    if (duringSync) this.recordSyncFailure(directory);
    for (const log of [...this.logsIn(directory), ...this.metadataLogs])
      if (log.parentDirectory === directory.path) log.fail(error, duringSync);
    this.loadTask?.onDirectoryFailed(directory);
    this.listener.onDirectoryFailed(directory, error);
  }

  private recordSyncFailure(directory: LogDirectory): void {
    try {
      directory.removeSyncMarker();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.ports.logger.error("A failed sync could not be recorded; mount the volume again before the next start.", {
        path: directory.path,
        error: error.message,
      });
    }
  }

  raiseRecoveryPoints(logs: readonly Log[]): void {
    this.checkpointer.raiseRecoveryPoints(logs);
  }

  /** Whether files are waiting for a checkpoint before they are removed or replaced. */
  get isCheckpointing(): boolean {
    return this.checkpointer.waitingLogs > 0;
  }

  /** Saves a checkpoint immediately. See `LogCheckpointer.checkpointNow`. */
  checkpointNow(): void {
    if (this.isLoaded && !this.isClosed) this.checkpointer.checkpointNow();
  }

  /**
   * Closes all logs. Writes and syncs everything, then saves the clean shutdown marker with the
   * broker's epoch. `completion` is called in a later turn. If `brokerEpoch` is −1 because this run
   * never registered, the marker keeps the epoch of the previous run, which the controller still
   * associates with this data.
   */
  close(brokerEpoch: number, completion: CloseCompletion): void {
    this.stopMaintenance();
    this.scrubber.save();
    new CloseTask(this, this.ports, brokerEpoch >= 0 ? brokerEpoch : this.brokerEpochs.known, completion).start();
  }

  /** Returns the logs that must be flushed before the directories are closed. */
  logsToClose(): Log[] {
    return this.healthyLogs().filter((log) => log.hasDirectory);
  }

  private healthyLogs(): Log[] {
    return [...this.byName.values(), ...this.metadataLogs].filter((log) => log.failure === null);
  }

  /** Stops immediately, like a killed process. Used when the node must not write anything more, or has written everything. */
  abandon(): void {
    this.isAbandoned = true;
    this.stopMaintenance();
    for (const journal of this.context.journals.values()) journal.abandon();
    for (const log of this.healthyLogs()) log.dispose("the broker stopped");
    for (const directory of this.openDirectories) directory.release();
  }

  private stopMaintenance(): void {
    this.isClosed = true;
    this.checkpointer.stop();
    this.cleaner.stop();
    this.scrubber.stop();
    this.retention.stop();
    this.context.kept.stop();
  }
}
