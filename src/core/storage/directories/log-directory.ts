import { describeDiskError } from "../../base/system-error.ts";
import type { Uuid } from "../../base/uuid.ts";
import { type DiskCompletion, DiskError, type DiskLock, type Ports } from "../../ports/index.ts";
import { removeFile } from "../deletion/files.ts";
import { asciiBytes, type OffsetCheckpoint, readOffsetCheckpoint } from "../files/checkpoint-file.ts";
import { CheckpointWriter } from "../files/checkpoint-writer.ts";
import { type IdentifiedContent, writeIdentified, writeIdentifiedNow } from "../files/identified-write.ts";
import { AnnouncementFile, logKeyOf } from "../inventory/announcement-file.ts";
import {
  encodeInventory,
  formatListedLog,
  INVENTORY_FILE,
  type Inventory,
  type ListedLog,
} from "../inventory/inventory.ts";
import { wasAnnounced } from "../inventory/log-announcer.ts";
import { WrittenEnds } from "../inventory/written-ends.ts";
import { JOURNAL_FOLDER } from "../journal/journal-format.ts";
import type { LoadOptions } from "../loading/load-plan.ts";
import { StorageError } from "../storage-error.ts";
import { notFormattedError, readOwner, readOwnInventory } from "./directory-owner.ts";
import { type DirectoryVerdict, directoryVerdict } from "./directory-verdict.ts";
import { makeDurableDirectory } from "./durable-directory.ts";
import { formatVersionStamp, META_PROPERTIES, readText, VERSION_STAMP } from "./meta-properties.ts";
import {
  BROKER_EPOCH,
  CLEAN_SHUTDOWN,
  formatEpochFile,
  NO_RUN,
  readPreviousRun,
  SYNC_MARKER_FILE,
  WRITTEN_POINTS,
} from "./previous-run.ts";

export const RECOVERY_POINTS = "recovery-point-offset-checkpoint";
export const START_OFFSETS = "log-start-offset-checkpoint";
export const CLEANED_OFFSETS = "cleaner-offset-checkpoint";
export const HIGH_WATERMARKS = "replication-offset-checkpoint";

/** What a directory has recorded about one log. */
export interface LogRecord extends LoadOptions {
  readonly highWatermark: number;
  readonly cleanedOffset: number;
}

export type DirectoryErrorHandler = (directory: LogDirectory, error: DiskError, duringSync: boolean) => void;

const NEW_LOG: ListedLog = {
  topic: "",
  partition: 0,
  topicId: "",
  logStartOffset: 0,
  recoveryPoint: 0,
  writtenPoint: 0,
  highWatermark: 0,
  cleanedOffset: 0,
  gapsEnd: 0,
  checkedFrom: 0,
  isUnverified: false,
  epochs: [],
  segments: [],
};

/** One of the broker's log directories, with its owner, its lock and its checkpoint files. */
export class LogDirectory {
  readonly path: string;
  id: Uuid = "";
  clusterId = "";
  nodeId = -1;
  /** Error that took the directory offline; null while it is online. */
  error: DiskError | null = null;
  syncFailed = false;
  cordoned = false;
  /**
   * Logs in the inventory at startup. An entry is removed when its log is loaded, or when the
   * metadata shows that the log is not needed. Until then, each new inventory repeats it.
   */
  listedLogs = new Map<string, ListedLog>();
  readonly announcements: AnnouncementFile;
  readonly endsFile: WrittenEnds;
  /** The ends of this directory's logs. If there are several directories, the next one keeps them. */
  ends: WrittenEnds;
  /** Whether this directory has had an inventory and a voter file. */
  wasListed = false;
  /** Whether the directory is a copy of the one that the node last used. */
  isCopy = false;
  /** Broker epoch for the inventory. It must match the one in the clean shutdown marker. */
  brokerEpoch = -1;
  /** What the start has concluded about the previous run. */
  verdict: DirectoryVerdict = directoryVerdict(NO_RUN);
  /** What `holdfast.version` says. It names the inventory only once the first one is durable. */
  private stamp = { release: "", isListed: false, hasJournal: false, isAdopting: false };
  private readonly stampFile: CheckpointWriter;
  private readonly epochFile: CheckpointWriter;
  /** Offsets in the checkpoint files at startup. Empty if the inventory was usable. */
  private recoveryPoints: OffsetCheckpoint = new Map();
  private startOffsets: OffsetCheckpoint = new Map();
  private highWatermarks: OffsetCheckpoint = new Map();
  private cleanedOffsets: OffsetCheckpoint = new Map();
  /**
   * Partitions whose logs were deleted but that may still appear in the checkpoint files. A new log
   * with the same name must not inherit their offsets.
   */
  readonly staleCheckpoints = new Set<string>();
  /** Broker epoch of the previous run; −1 if the verdict does not keep it. */
  previousBrokerEpoch = -1;
  /** Whether the previous run has noted that it synced every write. */
  hasAlwaysSynced = false;
  readonly recoveryPointFile: CheckpointWriter;
  readonly startOffsetFile: CheckpointWriter;
  readonly highWatermarkFile: CheckpointWriter;
  readonly cleanedOffsetFile: CheckpointWriter;
  readonly inventoryFile: CheckpointWriter;
  private readonly ports: Ports;
  private lock: DiskLock | null = null;

  constructor(ports: Ports, path: string, onError: DirectoryErrorHandler) {
    this.ports = ports;
    this.path = path;
    this.endsFile = new WrittenEnds(ports.disk, path);
    this.ends = this.endsFile;
    const failed = (error: DiskError): void => onError(this, error, false);
    this.announcements = new AnnouncementFile(ports.disk, path, (error) => onError(this, error, true));
    this.stampFile = new CheckpointWriter(ports.disk, `${path}/${VERSION_STAMP}`, failed);
    this.epochFile = new CheckpointWriter(ports.disk, `${path}/${BROKER_EPOCH}`, failed);
    this.recoveryPointFile = new CheckpointWriter(ports.disk, `${path}/${RECOVERY_POINTS}`, failed);
    this.startOffsetFile = new CheckpointWriter(ports.disk, `${path}/${START_OFFSETS}`, failed);
    this.highWatermarkFile = new CheckpointWriter(ports.disk, `${path}/${HIGH_WATERMARKS}`, failed);
    this.cleanedOffsetFile = new CheckpointWriter(ports.disk, `${path}/${CLEANED_OFFSETS}`, failed);
    this.inventoryFile = new CheckpointWriter(ports.disk, `${path}/${INVENTORY_FILE}`, failed, (text, completion) =>
      writeIdentified(
        ports.disk,
        `${path}/${INVENTORY_FILE}`,
        this.inventoryOf(text, false),
        this.stamping(completion),
      ),
    );
  }

  get online(): boolean {
    return this.error === null;
  }

  /** Locks the directory, and reads or creates its metadata. `others` are the node's other directories. Throws StorageError. */
  open(clusterId: string | null, nodeId: number, release: string, others: readonly string[]): void {
    const { disk } = this.ports;
    try {
      // Do not create a directory that will not be formatted.
      if (clusterId === null && !disk.exists(this.path)) throw notFormattedError(this.path);
      if (!disk.exists(`${this.path}/${META_PROPERTIES}`)) makeDurableDirectory(disk, this.path);
      this.lock = disk.lock(this.path);
      const inventory = readOwnInventory(disk, this.path, others);
      const hasRun = disk.exists(`${this.path}/${RECOVERY_POINTS}`);
      const owner = readOwner(this.ports, this.path, { clusterId, nodeId, release }, inventory?.head ?? null, hasRun);
      this.clusterId = owner.clusterId;
      this.nodeId = owner.nodeId;
      this.id = owner.directoryId;
      this.wasListed = owner.wasListed;
      const hasJournal = disk.exists(`${this.path}/${JOURNAL_FOLDER}`);
      this.stamp = { release, isListed: owner.isStamped, hasJournal, isAdopting: owner.isAdopting };
      this.loadPreviousRun(inventory);
    } catch (error) {
      this.release();
      if (!(error instanceof DiskError)) throw error;
      if (error.code === "ELOCKED") {
        throw new StorageError(
          "IN_USE",
          this.path,
          `The data directory ${this.path} is in use by another process. Stop that process, or give this node another directory.`,
        );
      }
      const why = describeDiskError(error);
      throw new StorageError("UNUSABLE", this.path, `The data directory ${this.path} cannot be used. ${why}`);
    }
  }

  private loadPreviousRun(inventory: Inventory | null): void {
    const run = readPreviousRun(this.ports.disk, this.path, inventory, this.wasListed);
    this.verdict = directoryVerdict(run);
    const { listing, usesInventory, usesEnds, keepsBrokerEpoch } = this.verdict;
    this.isCopy = run.isCopy;
    this.hasAlwaysSynced = run.durableAcks === "all";
    this.brokerEpoch = run.brokerEpoch;
    this.previousBrokerEpoch = keepsBrokerEpoch ? run.brokerEpoch : -1;
    this.endsFile.load(usesEnds);
    this.announcements.load();
    if (usesInventory && inventory !== null) this.listedLogs = inventory.logs;
    else {
      this.recoveryPoints = this.readOffsets(RECOVERY_POINTS);
      this.startOffsets = this.readOffsets(START_OFFSETS);
      this.highWatermarks = this.readOffsets(HIGH_WATERMARKS);
      this.cleanedOffsets = this.readOffsets(CLEANED_OFFSETS);
    }
    const files = [this.listedLogs, this.recoveryPoints, this.startOffsets, this.highWatermarks, this.cleanedOffsets];
    for (const file of files) for (const name of file.keys()) this.staleCheckpoints.add(name);
    if (listing === "listed" || listing === "unlisted" || !run.hasRun) return;
    this.ports.logger.warn("A data directory may have lost data, so its replicas must catch up before they lead.", {
      path: this.path,
      reason: run.isCopy ? "it is a copy, such as a backup" : `${INVENTORY_FILE} is missing, damaged or outdated`,
    });
  }

  /** Returns what the previous run has recorded about the log in the directory `name`. */
  recordOf(name: string, topicId: Uuid, partition: number): LogRecord {
    const { stop, listing, usesInventory, usesWrittenPoints, rewritesRecords } = this.verdict;
    const listed = this.listedLogs.get(name);
    const knownEnd = this.ends.endOf(topicId, partition) ?? undefined;
    const announcements = this.announcements.of(logKeyOf(topicId, partition));
    const common = {
      announcements,
      clean: stop === "clean",
      syncFailed: stop === "sync-failed",
      mustRewrite: rewritesRecords,
      knownEnd,
    };
    if (listed === undefined) {
      const evidence = wasAnnounced(announcements) ? { announcedFrom: 0 } : { mayBeForeign: true };
      return {
        ...common,
        recoveryPoint: this.recoveryPoints.get(name) ?? 0,
        writtenPoint: -1,
        logStartOffset: this.startOffsets.get(name) ?? 0,
        inventoryLoss: listing === "lost" || listing === "outdated" ? listing : undefined,
        highWatermark: this.highWatermarks.get(name) ?? 0,
        cleanedOffset: this.cleanedOffsets.get(name) ?? 0,
        // A log that the inventory does not list yet is new, so it was written by this release.
        listed: usesInventory && stop !== "clean" ? { ...NEW_LOG, topicId, partition, ...evidence } : undefined,
      };
    }
    const writtenPoint = usesWrittenPoints ? listed.writtenPoint : -1;
    return { ...listed, ...common, writtenPoint, listed };
  }

  private readOffsets(name: string): OffsetCheckpoint {
    const offsets = readOffsetCheckpoint(this.ports.disk, `${this.path}/${name}`);
    // Apache Kafka creates these files without content, and first writes to them when it has an offset to save.
    if (offsets === null && this.ports.disk.readFile(`${this.path}/${name}`).length > 0) {
      this.ports.logger.warn("A checkpoint file is damaged and will be ignored.", { path: `${this.path}/${name}` });
    }
    return offsets ?? new Map();
  }

  /**
   * Saves the previous run's broker epoch again before anything else is written. If this run ends
   * before the broker registers, the next run can still report that epoch, provided that this run
   * did not lose data either.
   */
  keepBrokerEpoch(alwaysSyncs: boolean): void {
    const { disk } = this.ports;
    const path = `${this.path}/${BROKER_EPOCH}`;
    if (this.previousBrokerEpoch < 0) {
      removeFile(disk, path, "marker");
      return;
    }
    const text = formatEpochFile(this.previousBrokerEpoch, disk.bootId(), alwaysSyncs && this.verdict.isSynced);
    if (readText(disk, path) !== text) disk.writeFileAtomicallySync(path, asciiBytes(text));
  }

  /**
   * Records that a run has begun. Calls `done`, unless the directory fails, once the clean shutdown
   * marker can be removed. Throws DiskError.
   */
  beginRun(done: () => void): void {
    const { disk } = this.ports;
    this.endsFile.open(this.ports.loop);
    if (this.previousBrokerEpoch < 0 && this.brokerEpoch >= 0) {
      // The marker would let the next run claim the broker epoch that this run has given up.
      this.removeCleanMarker();
      disk.syncDirectorySync(this.path);
      this.brokerEpoch = -1;
    }
    const { stop, usesInventory, usesWrittenPoints, isUnverified } = this.verdict;
    if (stop !== "clean") this.announcements.rewrite();
    if (!usesInventory) {
      removeFile(disk, `${this.path}/${INVENTORY_FILE}`, "marker");
      done();
      return;
    }
    // The new inventory has this boot's id, so it must not repeat what was valid only during another.
    for (const [name, log] of usesWrittenPoints && this.ends.isCurrent ? [] : this.listedLogs) {
      const writtenPoint = usesWrittenPoints ? log.writtenPoint : Math.min(log.writtenPoint, log.recoveryPoint);
      this.listedLogs.set(name, { ...log, writtenPoint, isUnverified: log.isUnverified || isUnverified });
    }
    // This turn has already read the inventory, which is slow if it is large.
    const onTimer = (): void => {
      if (this.lock !== null && this.online) this.writeInventory("", done);
    };
    this.ports.timers.schedule(0, { onTimer });
  }

  /** Removes the clean shutdown marker, which is valid for only one startup. */
  removeCleanMarker(): void {
    removeFile(this.ports.disk, `${this.path}/${CLEAN_SHUTDOWN}`, "marker");
  }

  /** Writes the inventory. `logs` holds the lines of the loaded logs. */
  writeInventory(logs: string, done: (() => void) | null): void {
    this.inventoryFile.write(`${this.brokerEpoch}\n${logs}${this.unloadedLogs()}`, done);
  }

  private stamping(completion: DiskCompletion): DiskCompletion {
    if (this.stamp.isListed) return completion;
    return {
      onDiskDone: (error) => {
        if (error === null) this.writeStamp({ isListed: true }, () => completion.onDiskDone(null));
        else completion.onDiskDone(error);
      },
    };
  }

  stampJournal(hasJournal: boolean, done: () => void): void {
    this.writeStamp({ hasJournal }, done);
  }

  /** See `VersionStamp.isAdopting`. */
  get isAdopting(): boolean {
    return this.stamp.isAdopting && this.online;
  }

  endAdoption(): void {
    if (this.isAdopting) this.writeStamp({ isAdopting: false }, () => {});
  }

  private writeStamp(change: Partial<LogDirectory["stamp"]>, done: () => void): void {
    const { release, isListed, hasJournal, isAdopting } = Object.assign(this.stamp, change);
    this.stampFile.write(formatVersionStamp(release, isListed, hasJournal, isAdopting), done);
  }

  /** Writes the inventory of a clean shutdown, after the marker. Throws DiskError. */
  writeLastInventory(logs: string): void {
    const content = this.inventoryOf(`${this.brokerEpoch}\n${logs}${this.unloadedLogs()}`, true);
    writeIdentifiedNow(this.ports.disk, `${this.path}/${INVENTORY_FILE}`, content);
    this.endsFile.remove();
  }

  private unloadedLogs(): string {
    return [...this.listedLogs.values()].map(formatListedLog).join("");
  }

  /** `text` is the broker epoch on a line of its own, followed by the lines of the logs. */
  private inventoryOf(text: string, isStopped: boolean): IdentifiedContent {
    const { clusterId, nodeId, id: directoryId, ports } = this;
    const head = { clusterId, nodeId, directoryId, isStopped, brokerEpoch: Number.parseInt(text, 10) };
    const logs = text.slice(text.indexOf("\n") + 1);
    return (identity) => encodeInventory({ ...head, bootId: ports.disk.bootId(), identity }, logs);
  }

  /** Removes the file of an earlier release once the logs are loaded. Throws DiskError. */
  removeWrittenPoints(): void {
    removeFile(this.ports.disk, `${this.path}/${WRITTEN_POINTS}`, "marker");
  }

  writeCleanMarker(brokerEpoch: number): void {
    this.brokerEpoch = brokerEpoch;
    this.ports.disk.writeFileAtomicallySync(
      `${this.path}/${CLEAN_SHUTDOWN}`,
      asciiBytes(`{"version":0,"brokerEpoch":${brokerEpoch}}`),
    );
  }

  /**
   * Saves the broker epoch after a registration. After an unclean shutdown, the next run can still
   * report the epoch if the operating system has not restarted or every write was synced.
   */
  writeBrokerEpoch(brokerEpoch: number, alwaysSyncs: boolean): void {
    this.brokerEpoch = brokerEpoch;
    this.epochFile.write(formatEpochFile(brokerEpoch, this.ports.disk.bootId(), alwaysSyncs));
  }

  /**
   * Creates `SYNC_MARKER_FILE`. If a sync failed in the previous run, the caller must first rewrite
   * all data that may have been lost. The marker does not need to be durable, because a power
   * failure would also lose the affected pages.
   */
  createSyncMarker(): void {
    this.ports.disk.open(`${this.path}/${SYNC_MARKER_FILE}`, true).close();
  }

  removeSyncMarker(): void {
    removeFile(this.ports.disk, `${this.path}/${SYNC_MARKER_FILE}`, "marker");
  }

  release(): void {
    this.endsFile.close();
    this.announcements.close();
    this.lock?.release();
    this.lock = null;
  }
}
