import { type Uuid, ZERO_UUID } from "../../base/uuid.ts";
import { type DiskCompletion, DiskError, type TimerTask } from "../../ports/index.ts";
import { removeFolderLater } from "../deletion/files.ts";
import type { LogDirectory, LogRecord } from "../directories/log-directory.ts";
import { encodePartitionMetadata, readPartitionMetadata } from "../directories/meta-properties.ts";
import {
  isDeletedDirectoryName,
  isStrayDirectoryName,
  METADATA_TOPIC,
  PARTITION_METADATA,
  parsePartitionDirectoryName,
} from "../files/file-names.ts";
import { JOURNAL_FOLDER } from "../journal/journal-format.ts";
import { StoredJournal } from "../journal/stored-journal.ts";
import type { LogConfig } from "../log-config.ts";
import type { LogContext, LogIdentity } from "../log-context.ts";
import type { LoadCompletion, LogManager } from "../log-manager.ts";
import type { ProducerState } from "../producers/producer-state.ts";
import { setAsideJournaled } from "./cut-records.ts";
import { LogLoader } from "./log-loader.ts";
import { trimLoaded } from "./log-replay.ts";

/** Interval at which a load checks whether the config that it waits for has arrived, in ms. */
const CONFIG_CHECK_MS = 20;

/** A folder in a log directory. */
export interface FoundFolder {
  readonly directory: LogDirectory;
  readonly name: string;
  /** How to load the folder, if the directory's own record does not describe it. */
  readonly record?: LogRecord;
}

/**
 * Loads all logs after making new data directories durable. The work is spread over several turns.
 */
export class LoadTask implements TimerTask, DiskCompletion {
  /** The folders that remain to be loaded, from last to first. They may be changed while the load is held. */
  readonly folders: FoundFolder[] = [];
  /** Folders that are neither logs nor deleted or stray, such as future logs. */
  readonly otherFolders: FoundFolder[] = [];
  private readonly manager: LogManager;
  private readonly context: LogContext;
  private readonly completion: LoadCompletion;
  private readonly configOf: ((topic: string, topicId: Uuid) => LogConfig) | null;
  private current: { readonly directory: LogDirectory; readonly loader: LogLoader; readonly record: LogRecord } | null =
    null;
  /** Producers of the log that is being loaded, or was loaded last; null before the first. */
  private producers: ProducerState | null = null;
  private readonly journals = new Map<LogDirectory, StoredJournal>();
  /** Names of the logs that have a `-delete` folder. */
  private readonly deletedLogs = new Set<string>();
  private pendingSyncs = 0;
  /** Directories whose first inventory is being written. */
  private readonly beginning = new Set<LogDirectory>();

  constructor(
    manager: LogManager,
    context: LogContext,
    completion: LoadCompletion,
    configOf: ((topic: string, topicId: Uuid) => LogConfig) | null,
  ) {
    this.configOf = configOf;
    this.manager = manager;
    this.context = context;
    this.completion = completion;
  }

  /** If `isHeld` is set, loading waits for one more call of `onDiskDone`. */
  start(isHeld: boolean): void {
    // The count starts at one, so that loading does not begin before every directory has been seen.
    this.pendingSyncs = isHeld ? 2 : 1;
    for (const directory of this.manager.openDirectories) {
      if (directory.online) this.guard(directory, () => this.collect(directory));
    }
    this.folders.reverse();
    this.onDiskDone(null);
  }

  /** Stops waiting for a directory that has failed before its run began. */
  onDirectoryFailed(directory: LogDirectory): void {
    if (this.beginning.delete(directory)) this.onDiskDone(null);
  }

  onDiskDone(error: DiskError | null): void {
    if (error !== null) {
      // Only log a warning, because a parent directory may belong to another user and be
      // unreadable.
      this.context.ports.logger.warn(
        "The parent of a new data directory could not be synced, so the directory may be missing after a power failure.",
        {
          path: error.path,
          error: error.message,
        },
      );
    }
    if (--this.pendingSyncs > 0) return;
    for (const directory of this.manager.openDirectories) if (directory.online) directory.ends.activate();
    this.context.ports.timers.schedule(0, this);
  }

  private collect(directory: LogDirectory): void {
    const { disk } = this.context.ports;
    for (const entry of disk.list(directory.path)) {
      if (!entry.isDirectory) continue;
      if (isDeletedDirectoryName(entry.name)) {
        const path = `${directory.path}/${entry.name}`;
        if (disk.exists(`${path}/${PARTITION_METADATA}`))
          this.deletedLogs.add(entry.name.slice(0, entry.name.lastIndexOf(".")));
        if (!this.context.retained.load(path)) removeFolderLater(this.context.ports, path, 0);
      } else if (!isStrayDirectoryName(entry.name) && entry.name !== JOURNAL_FOLDER) {
        const partition = parsePartitionDirectoryName(entry.name);
        if (partition?.topic !== METADATA_TOPIC)
          (partition === null ? this.otherFolders : this.folders).push({ directory, name: entry.name });
      }
    }
    directory.keepBrokerEpoch(this.manager.brokerEpochs.alwaysFlushed);
    this.pendingSyncs++;
    this.beginning.add(directory);
    directory.beginRun(() => this.guard(directory, () => this.syncNames(directory)));
  }

  private syncNames(directory: LogDirectory): void {
    // Sync the directory before anything is written. The clean shutdown marker is removed here, and
    // if it reappeared after a power failure, the next startup would trust the new data without
    // checking it. If an old checkpoint file reappeared, it could contain offsets that no longer
    // exist.
    directory.removeCleanMarker();
    this.pendingSyncs++;
    this.context.ports.disk.syncDirectory(directory.path, this);
    if (this.beginning.delete(directory)) this.onDiskDone(null);
  }

  onTimer(): void {
    // A shutdown does not flush logs that are loaded after it has begun.
    if (this.manager.isClosed) {
      this.closeJournals();
      return;
    }
    const { clock, timers, smallSizes } = this.context.ports;
    const stepMs = smallSizes?.loadStepMs;
    const until = clock.monotonicMs() + (stepMs === undefined ? this.context.config.loadSliceMs : 0);
    do {
      if (this.producers !== null && !trimLoaded(this.producers, this.context)) {
        this.context.ports.timers.schedule(CONFIG_CHECK_MS, this);
        return;
      }
      if (!this.step()) {
        for (const directory of this.manager.openDirectories)
          if (directory.online) this.guard(directory, () => this.setAsideWithoutLog(directory));
        this.context.scanBuffer = new Uint8Array(0);
        this.closeJournals();
        const bytes = [...this.manager.logs()].reduce((sum, log) => sum + log.recovery.journalBytes, 0);
        if (bytes > 0) this.context.ports.logger.info("Records were restored from the journal.", { bytes });
        for (const directory of this.manager.openDirectories) {
          if (directory.online) this.guard(directory, () => directory.createSyncMarker());
          if (directory.online) this.guard(directory, () => directory.removeWrittenPoints());
        }
        this.manager.onLoaded();
        this.completion.onLogsLoaded();
        return;
      }
    } while (clock.monotonicMs() < until);
    timers.schedule(stepMs ?? 0, this);
  }

  /**
   * Continues loading the current log, or starts loading the next one. Returns false once all logs
   * are loaded.
   */
  private step(): boolean {
    const current = this.current;
    if (current !== null) {
      this.guard(current.directory, () => {
        if (!current.loader.step()) return;
        this.current = null;
        this.manager.adopt(current.directory, current.loader.log, current.record);
      });
      return true;
    }
    const next = this.folders.at(-1);
    if (next === undefined) return false;
    if (!next.directory.online) this.folders.pop();
    else {
      this.guard(next.directory, () => {
        const journal = this.journalOf(next.directory);
        if (journal.step()) this.begin(this.folders.pop() as FoundFolder, journal);
      });
    }
    return true;
  }

  /** Sets aside what the journal has of listed logs whose folders are missing. */
  private setAsideWithoutLog(directory: LogDirectory): void {
    const { context, manager } = this;
    for (const [name, { topic, topicId, partition, logStartOffset }] of directory.listedLogs) {
      if (this.deletedLogs.has(name) || manager.log(topic, partition) !== undefined) continue;
      const journal = this.journalOf(directory);
      while (!journal.step()) {}
      const tail = journal.select(topicId, partition, (_, end) => end.offset > logStartOffset);
      setAsideJournaled({ topic, topicId, partition, parentDirectory: directory.path, context }, tail);
    }
  }

  private journalOf(directory: LogDirectory): StoredJournal {
    const journal = this.journals.get(directory) ?? new StoredJournal(this.context.ports, directory.path);
    this.journals.set(directory, journal);
    return journal;
  }

  private closeJournals(): void {
    for (const journal of this.journals.values()) journal.close();
    this.journals.clear();
  }

  private begin({ directory, name, record: given }: FoundFolder, journal: StoredJournal): void {
    const partition = parsePartitionDirectoryName(name) as { topic: string; partition: number };
    const path = `${directory.path}/${name}`;
    const topicId = this.readTopicId(directory, name);
    const identity: LogIdentity = {
      topic: partition.topic,
      partition: partition.partition,
      topicId: topicId ?? ZERO_UUID,
      parentDirectory: directory.path,
      directoryId: directory.id,
      directory: path,
    };
    const config = this.configOf?.(identity.topic, identity.topicId) ?? this.context.config.logConfig;
    const record = given ?? directory.recordOf(name, identity.topicId, identity.partition);
    this.current = { directory, loader: new LogLoader(this.context, identity, config, { ...record, journal }), record };
    this.producers = this.current.loader.log.producers;
  }

  /** Returns the topic id of a log; null if unknown. Restores a `partition.metadata` that is wrong. */
  private readTopicId(directory: LogDirectory, name: string): Uuid | null {
    const { disk, logger } = this.context.ports;
    const path = `${directory.path}/${name}/${PARTITION_METADATA}`;
    const stored = readPartitionMetadata(disk, path);
    const listed = directory.listedLogs.get(name);
    if (listed === undefined || listed.topicId === stored || listed.topicId === ZERO_UUID) return stored;
    logger.warn(`${PARTITION_METADATA} is damaged or missing, and is restored from the inventory.`, { path });
    disk.writeFileAtomicallySync(path, encodePartitionMetadata(listed.topicId));
    return listed.topicId;
  }

  /**
   * Runs `work`. A disk error takes only this directory offline, and the other directories are
   * still loaded.
   */
  private guard(directory: LogDirectory, work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.current = null;
      this.manager.fail(directory, error, false);
    }
  }
}
