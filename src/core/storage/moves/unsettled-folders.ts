import type { Uuid } from "../../base/uuid.ts";
import { DiskError } from "../../ports/index.ts";
import { removeFile } from "../deletion/files.ts";
import type { LogDirectory } from "../directories/log-directory.ts";
import { readPartitionMetadata } from "../directories/meta-properties.ts";
import {
  DAMAGE_FILE,
  LOG_SUFFIX,
  PARTITION_METADATA,
  parsePartitionDirectoryName,
  partitionDirectoryName,
} from "../files/file-names.ts";
import type { FoundFolder, LoadTask } from "../loading/load-task.ts";
import type { LogManager } from "../log-manager.ts";
import { type FutureEvidence, type FutureFate, fateOf } from "./future-cases.ts";
import { deleteFutureFolder, type FutureFolder, parseFutureFolder, setAsideFutureFolder } from "./future-folder.ts";

/** What the metadata says about this broker's replica of a partition. */
export interface ReplicaPlace {
  readonly topicId: Uuid;
  /** Null if the metadata names no particular directory. */
  readonly directoryId: Uuid | null;
  readonly isOnlyReplica: boolean;
}

/** A future folder that still exists when the logs are loaded. */
export interface LeftFuture {
  readonly folder: FutureFolder;
  readonly fate: Extract<FutureFate, "resume" | "wait" | "orphan">;
}

/** How to load a copy that its directory's inventory knows nothing about. */
const UNKNOWN_LOG = {
  clean: false,
  syncFailed: true,
  mustRewrite: true,
  recoveryPoint: 0,
  writtenPoint: -1,
  logStartOffset: 0,
  highWatermark: 0,
  cleanedOffset: 0,
};

/**
 * The partitions with a future folder, or with a folder in several log directories. Only the
 * metadata shows which folder is the log, so the logs are loaded after `settle`.
 */
export class UnsettledFolders {
  /** The remaining future folders, by the plain name of their partition. */
  readonly left = new Map<string, LeftFuture>();
  private readonly logs: LogManager;
  private readonly task: LoadTask;
  private readonly partitions = new Map<string, { plain: FoundFolder[]; futures: FutureFolder[] }>();
  /** Directories whose inventories must be rewritten before a log is written. */
  private readonly outdated = new Set<LogDirectory>();

  constructor(logs: LogManager, task: LoadTask) {
    this.logs = logs;
    this.task = task;
    const foldersOf = (name: string) => {
      const folders = this.partitions.get(name) ?? { plain: [], futures: [] };
      this.partitions.set(name, folders);
      return folders;
    };
    for (const folder of task.folders) foldersOf(folder.name).plain.unshift(folder);
    for (const { directory, name } of task.otherFolders) {
      const future = parseFutureFolder(directory, name);
      if (future !== null) foldersOf(partitionDirectoryName(future.topic, future.partition)).futures.push(future);
    }
    for (const [name, { plain, futures }] of this.partitions)
      if (plain.length === 1 && futures.length === 0) this.partitions.delete(name);
    if (this.isEmpty) return;
    // A switch may have renamed the old folder without a sync. It must not come back half deleted.
    for (const each of logs.openDirectories)
      this.guard(each, () => logs.context.ports.disk.syncDirectorySync(each.path));
  }

  get isEmpty(): boolean {
    return this.partitions.size === 0;
  }

  /** Decides which folders are loaded, and resumes the load. `placeOf` returns null if the broker has no such replica. */
  settle(placeOf: (topic: string, partition: number) => ReplicaPlace | null): void {
    for (const [name, { plain, futures }] of this.partitions) {
      const { topic, partition } = parsePartitionDirectoryName(name) as { topic: string; partition: number };
      const place = placeOf(topic, partition);
      const isNamed = ({ directory }: { directory: LogDirectory }): number =>
        Number(directory.id === place?.directoryId);
      const owned = plain.filter(({ directory }) => this.belongsTo(place, directory, `${directory.path}/${name}`));
      const filled = owned.filter((folder) => !this.isPlaceholder(folder));
      let log: FoundFolder | undefined = (filled.length > 0 ? filled : owned).sort(
        (a, b) => isNamed(b) - isNamed(a),
      )[0];
      const isListed = ({ directory }: FutureFolder): number => Number(directory.listedLogs.has(name));
      for (const future of futures.sort((a, b) => isListed(b) - isListed(a) || isNamed(b) - isNamed(a))) {
        const isTaken = plain.some(({ directory }) => directory === future.directory);
        this.guard(future.directory, () => {
          log = this.settleFuture(name, future, place, log, isTaken) ?? log;
        });
      }
      if (log === undefined) continue;
      // Of two logs with one name, the second to be loaded is set aside. The list is loaded from its end.
      const { folders } = this.task;
      if (folders.includes(log)) folders.splice(folders.indexOf(log), 1);
      folders.push(log);
    }
    this.partitions.clear();
    this.resumeLoad();
  }

  /** Returns the folder if it has become the partition's log. Throws DiskError. */
  private settleFuture(
    name: string,
    future: FutureFolder,
    place: ReplicaPlace | null,
    log: FoundFolder | undefined,
    isNameTaken: boolean,
  ): FoundFolder | null {
    const { directory } = future;
    const { ports } = this.logs.context;
    const isAssigned = this.belongsTo(place, directory, future.path) && place !== null;
    const isListed = !isNameTaken && directory.listedLogs.has(name);
    const fate = fateOf({
      log: log === undefined ? "missing" : log.directory === directory ? "same directory" : "other directory",
      isListed,
      isAssigned,
      isSecond: this.left.has(name),
      namedDirectory: this.namedDirectory(place, directory),
      hasOfflineDirectory: this.logs.openDirectories.some(({ online }) => !online),
      isOnlyReplica: place?.isOnlyReplica === true,
      isNameTaken,
    });
    if (fate === "promote") return this.promote(name, future);
    if (isListed) {
      directory.listedLogs.delete(name);
      this.outdated.add(directory);
    }
    if (fate === "salvage") {
      const text = "A log was lost at the end of its move; its copy, which may lack the last records, replaces it.";
      ports.logger.error(text, { path: future.path });
      return { ...this.promote(name, future), record: UNKNOWN_LOG };
    }
    // After a failed sync, a comparison would see pages that are not on the disk.
    if (fate === "resume" && directory.verdict.stop === "sync-failed") this.removeSegments(future);
    if (fate === "delete") deleteFutureFolder(ports, future);
    else this.left.set(name, { folder: future, fate });
    return null;
  }

  private namedDirectory(place: ReplicaPlace | null, directory: LogDirectory): FutureEvidence["namedDirectory"] {
    const named = place?.directoryId ?? directory.id;
    if (!this.logs.openDirectories.some(({ id, online }) => online && id === named)) return "missing";
    return place?.directoryId === directory.id ? "this" : "online";
  }

  /** Returns whether the folder at `path` may be of the topic that the metadata has under its name. */
  private belongsTo(place: ReplicaPlace | null, directory: LogDirectory, path: string): boolean {
    let topicId: Uuid | null = null;
    this.guard(directory, () => {
      topicId = readPartitionMetadata(this.logs.context.ports.disk, `${path}/${PARTITION_METADATA}`);
    });
    return directory.online && (place === null || topicId === null || topicId === place.topicId);
  }

  /** Returns whether a folder has only the empty log that was created while the real one's disk was absent. */
  private isPlaceholder({ directory, name }: FoundFolder): boolean {
    const { disk } = this.logs.context.ports;
    const path = `${directory.path}/${name}`;
    const isEmpty = (segment: string): boolean => {
      const file = disk.open(`${path}/${segment}`, false);
      const size = file.size();
      file.close();
      return size === 0;
    };
    let isPlaceholder = false;
    this.guard(directory, () => {
      const files = disk.list(path).map((each) => each.name);
      isPlaceholder = files.includes(DAMAGE_FILE) && files.filter((each) => each.endsWith(LOG_SUFFIX)).every(isEmpty);
    });
    return isPlaceholder;
  }

  private promote(name: string, { directory, path }: FutureFolder): FoundFolder {
    const { disk, logger } = this.logs.context.ports;
    disk.rename(path, `${directory.path}/${name}`);
    disk.syncDirectorySync(directory.path);
    logger.info("An interrupted move between log directories was completed.", { path: `${directory.path}/${name}` });
    return { directory, name };
  }

  private removeSegments({ path }: FutureFolder): void {
    const { disk } = this.logs.context.ports;
    for (const { name } of disk.list(path).reverse())
      if (name.endsWith(LOG_SUFFIX)) removeFile(disk, `${path}/${name}`, "future-copy");
  }

  private resumeLoad(): void {
    const { outdated } = this;
    for (const directory of outdated) directory.writeInventory("", () => outdated.delete(directory));
    const onTimer = (): void => {
      if (this.logs.isClosed) return;
      if ([...outdated].some(({ online }) => online)) this.logs.context.ports.timers.schedule(1, { onTimer });
      else this.logs.resumeLoad();
    };
    onTimer();
  }

  /**
   * Sets the orphans aside, and deletes the future folders that no replica has taken. Call this method
   * once the controller knows which logs are lost.
   */
  clearLeft(): void {
    const { context } = this.logs;
    for (const { folder, fate } of this.left.values()) {
      if (fate === "orphan") this.guard(folder.directory, () => setAsideFutureFolder(context, folder));
      else deleteFutureFolder(context.ports, folder);
    }
    this.left.clear();
  }

  private guard(directory: LogDirectory, work: () => void): void {
    try {
      if (directory.online) work();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.logs.fail(directory, error, false);
    }
  }
}
