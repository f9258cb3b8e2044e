import { describeDiskError } from "../base/system-error.js";
import { isUuid, randomUuid, type Uuid } from "../base/uuid.js";
import { type Disk, type DiskCompletion, DiskError, type DiskLock, type Ports } from "../ports/index.js";
import {
  asciiBytes,
  encodeCheckpoint,
  type OffsetCheckpoint,
  parseOffsets,
  readOffsetCheckpoint,
} from "./checkpoint-file.js";
import { isUsableDirectoryId } from "./file-names.js";
import {
  encodeMetaProperties,
  encodeVersionStamp,
  META_PROPERTIES,
  type MetaProperties,
  readMetaProperties,
  readText,
  readVersionStamp,
  STORAGE_FORMAT,
  VERSION_STAMP,
} from "./meta-properties.js";
import { StorageError } from "./storage-error.js";

const RECOVERY_POINTS = "recovery-point-offset-checkpoint";
const START_OFFSETS = "log-start-offset-checkpoint";
const CLEANED_OFFSETS = "cleaner-offset-checkpoint";
const HIGH_WATERMARKS = "replication-offset-checkpoint";
/**
 * Holdfast-specific checkpoint file for data that was written but not necessarily synced. It
 * contains each log's written point and the boot id of the operating system at the time of writing.
 */
const WRITTEN_POINTS = "holdfast.written-offset-checkpoint";
const CLEAN_SHUTDOWN = ".kafka_cleanshutdown";
const BROKER_EPOCH = "holdfast.broker-epoch";
/**
 * Holdfast-specific marker file that exists as long as every sync has succeeded. If it is missing
 * after an unclean shutdown, a sync failed, and the operating system may have dropped data that it
 * had reported as written.
 */
const SYNC_MARKER_FILE = "holdfast.syncs-hold";

/** Formats a directory for a cluster and node. Throws DiskError. */
export function formatDirectory(disk: Disk, path: string, meta: MetaProperties, release: string): void {
  disk.makeDirectory(path);
  disk.writeFileAtomicallySync(`${path}/${VERSION_STAMP}`, encodeVersionStamp(release));
  disk.writeFileAtomicallySync(`${path}/${META_PROPERTIES}`, encodeMetaProperties(meta));
}

/**
 * Prepares a copied directory for its first startup. The broker epoch and written offsets are
 * stored with the operating system's boot id, and are valid only during that boot. The copy
 * contains everything that was written, so these values remain valid, and this function stamps them
 * with the current boot id. Throws DiskError.
 */
export function adoptCopy(disk: Disk, path: string): void {
  const bootId = disk.bootId();
  for (const [name, line] of [
    [BROKER_EPOCH, 1],
    [WRITTEN_POINTS, 0],
  ] as const) {
    const lines = readText(disk, `${path}/${name}`)?.split("\n");
    if (lines === undefined || lines[line] === bootId) continue;
    lines[line] = bootId;
    disk.writeFileAtomicallySync(`${path}/${name}`, asciiBytes(lines.join("\n")));
  }
}

/** One of the broker's log directories, with its owner, its lock and its checkpoint files. */
export class LogDirectory {
  readonly path: string;
  id: Uuid;
  clusterId: string;
  nodeId: number;
  /** Error that took the directory offline; null while it is online. */
  error: DiskError | null;
  syncFailed: boolean;
  cordoned: boolean;
  /** Offsets in the checkpoint files at startup. */
  recoveryPoints: OffsetCheckpoint;
  startOffsets: OffsetCheckpoint;
  highWatermarks: OffsetCheckpoint;
  cleanedOffsets: OffsetCheckpoint;
  /**
   * Offset up to which each log was written, as read from the checkpoint file at startup. Empty if
   * the operating system has restarted since then.
   */
  writtenPoints: OffsetCheckpoint;
  /**
   * Partitions whose logs were deleted but that may still appear in the checkpoint files. A new log
   * with the same name must not inherit their offsets.
   */
  readonly staleCheckpoints: Set<string>;
  isClean: boolean;
  /**
   * Whether a sync may have failed in the previous run. If so, the operating system may treat pages
   * as written although they are not on disk, so data above the recovery points must be checked and
   * written again.
   */
  mustRewrite: boolean;
  /** Directories whose new entries are not durable yet. */
  unsyncedDirectories: string[];
  /** Broker epoch of the previous run if none of its writes could have been lost; −1 otherwise. */
  previousBrokerEpoch: number;
  /** Whether everything from the previous run was synced. */
  private isSynced: boolean;
  readonly recoveryPointFile: CheckpointWriter;
  readonly startOffsetFile: CheckpointWriter;
  readonly highWatermarkFile: CheckpointWriter;
  readonly cleanedOffsetFile: CheckpointWriter;
  readonly writtenPointFile: CheckpointWriter;
  private readonly ports: Ports;
  private lock: DiskLock | null;

  constructor(ports: Ports, path: string, onError: (directory: LogDirectory, error: DiskError) => void) {
    this.ports = ports;
    this.path = path;
    this.id = "";
    this.clusterId = "";
    this.nodeId = -1;
    this.error = null;
    this.syncFailed = false;
    this.cordoned = false;
    this.recoveryPoints = new Map();
    this.startOffsets = new Map();
    this.highWatermarks = new Map();
    this.cleanedOffsets = new Map();
    this.writtenPoints = new Map();
    this.staleCheckpoints = new Set();
    this.isClean = false;
    this.mustRewrite = false;
    this.unsyncedDirectories = [];
    this.previousBrokerEpoch = -1;
    this.isSynced = false;
    const failed = (error: DiskError): void => onError(this, error);
    this.recoveryPointFile = new CheckpointWriter(ports.disk, `${path}/${RECOVERY_POINTS}`, failed);
    this.startOffsetFile = new CheckpointWriter(ports.disk, `${path}/${START_OFFSETS}`, failed);
    this.highWatermarkFile = new CheckpointWriter(ports.disk, `${path}/${HIGH_WATERMARKS}`, failed);
    this.cleanedOffsetFile = new CheckpointWriter(ports.disk, `${path}/${CLEANED_OFFSETS}`, failed);
    this.writtenPointFile = new CheckpointWriter(ports.disk, `${path}/${WRITTEN_POINTS}`, failed);
    this.lock = null;
  }

  get online(): boolean {
    return this.error === null;
  }

  /** Locks the directory, and reads or creates its metadata. Throws StorageError. */
  open(clusterId: string | null, nodeId: number, release: string): void {
    const { disk } = this.ports;
    try {
      // Do not create a directory that will not be formatted.
      if (clusterId === null && !disk.exists(this.path)) throw notFormattedError(this.path);
      this.unsyncedDirectories = missingDirectories(disk, this.path);
      disk.makeDirectory(this.path);
      this.lock = disk.lock(this.path);
      this.readOrCreateMetadata(clusterId, nodeId, release);
      this.readCheckpoints();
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

  private readOrCreateMetadata(clusterId: string | null, nodeId: number, release: string): void {
    const { disk, random } = this.ports;
    const stamp = readVersionStamp(disk, this.path);
    if (stamp !== null && !(stamp.format <= STORAGE_FORMAT)) {
      throw new StorageError(
        "LATER_RELEASE",
        this.path,
        `The data directory ${this.path} was written by release ${stamp.release} (storage format ${stamp.format}); this release reads up to format ${STORAGE_FORMAT}. Start the node with that release or a later one, or give this node another directory.`,
      );
    }
    const meta = readMetaProperties(disk, this.path);
    if (meta === null) {
      if (clusterId === null) throw notFormattedError(this.path);
      this.clusterId = clusterId;
      this.nodeId = nodeId;
      this.id = randomUuid(random);
      formatDirectory(disk, this.path, { clusterId, nodeId, directoryId: this.id }, release);
      return;
    }
    if (meta.version !== "1" || meta.clusterId === null || meta.nodeId === null) {
      throw new StorageError(
        "DAMAGED",
        this.path,
        `${this.path}/${META_PROPERTIES} is not readable: it must have version=1, cluster.id and node.id. Restore the file, or give this node an empty directory; it will be filled from the other replicas.`,
      );
    }
    if (clusterId !== null && meta.clusterId !== clusterId) {
      throw new StorageError(
        "FOREIGN_CLUSTER",
        this.path,
        `The data directory ${this.path} belongs to cluster ${meta.clusterId}, not to ${clusterId}. Give this node a directory of its own, or start it in the cluster that the directory belongs to.`,
      );
    }
    if (meta.nodeId !== nodeId) {
      throw new StorageError(
        "FOREIGN_NODE",
        this.path,
        `The data directory ${this.path} belongs to node ${meta.nodeId}, not to node ${nodeId}. Set node.id=${meta.nodeId}, or give this node a directory of its own.`,
      );
    }
    this.clusterId = meta.clusterId;
    this.nodeId = meta.nodeId;
    if (meta.directoryId !== null && !(isUuid(meta.directoryId) && isUsableDirectoryId(meta.directoryId))) {
      throw new StorageError(
        "DAMAGED",
        this.path,
        `${this.path}/${META_PROPERTIES} has an invalid directory.id (${meta.directoryId}). Restore the file, or give this node an empty directory.`,
      );
    }
    this.id = meta.directoryId ?? randomUuid(random);
    if (meta.directoryId === null || stamp === null) {
      formatDirectory(
        disk,
        this.path,
        { clusterId: this.clusterId, nodeId: this.nodeId, directoryId: this.id },
        release,
      );
    }
  }

  private readCheckpoints(): void {
    const { disk } = this.ports;
    this.recoveryPoints = this.readOffsets(RECOVERY_POINTS);
    this.startOffsets = this.readOffsets(START_OFFSETS);
    this.highWatermarks = this.readOffsets(HIGH_WATERMARKS);
    this.cleanedOffsets = this.readOffsets(CLEANED_OFFSETS);
    const written = readText(disk, `${this.path}/${WRITTEN_POINTS}`)?.split("\n") ?? [];
    if (written[0] === disk.bootId()) {
      this.writtenPoints = parseOffsets(written.slice(1).filter((line) => line !== "")) ?? new Map();
    }
    const files = [
      this.recoveryPoints,
      this.startOffsets,
      this.highWatermarks,
      this.cleanedOffsets,
      this.writtenPoints,
    ];
    for (const offsets of files) for (const name of offsets.keys()) this.staleCheckpoints.add(name);
    const marker = readText(disk, `${this.path}/${CLEAN_SHUTDOWN}`);
    this.isClean = marker !== null;
    this.mustRewrite = !this.isClean && !disk.exists(`${this.path}/${SYNC_MARKER_FILE}`);
    const lines = readText(disk, `${this.path}/${BROKER_EPOCH}`)?.split("\n") ?? [];
    this.isSynced = this.isClean || lines[2] === "fsync";
    if (marker !== null) {
      const epoch = /"brokerEpoch"\s*:\s*(-?\d+)/.exec(marker);
      this.previousBrokerEpoch = epoch === null ? -1 : Number(epoch[1]);
    } else {
      const isSafe = (lines[1] === disk.bootId() && !this.mustRewrite) || this.isSynced;
      this.previousBrokerEpoch = isSafe && /^\d+$/.test(lines[0]) ? Number(lines[0]) : -1;
    }
  }

  private readOffsets(name: string): OffsetCheckpoint {
    const offsets = readOffsetCheckpoint(this.ports.disk, `${this.path}/${name}`);
    if (offsets === null) {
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
    if (this.previousBrokerEpoch < 0) return;
    const { disk } = this.ports;
    const path = `${this.path}/${BROKER_EPOCH}`;
    const text = formatEpochFile(this.previousBrokerEpoch, disk.bootId(), alwaysSyncs && this.isSynced);
    if (readText(disk, path) !== text) disk.writeFileAtomicallySync(path, asciiBytes(text));
  }

  /** Removes the clean shutdown marker, which is valid for only one startup. */
  removeCleanMarker(): void {
    this.ports.disk.remove(`${this.path}/${CLEAN_SHUTDOWN}`);
  }

  writeCleanMarker(brokerEpoch: number): void {
    this.ports.disk.writeFileAtomicallySync(
      `${this.path}/${CLEAN_SHUTDOWN}`,
      asciiBytes(`{"version":0,"brokerEpoch":${brokerEpoch}}`),
    );
  }

  /**
   * Saves the broker epoch after a registration. After an unclean shutdown, the next run can still
   * report the epoch if no write could have been lost, that is, if the operating system has not
   * restarted or every write was synced.
   */
  writeBrokerEpoch(brokerEpoch: number, alwaysSyncs: boolean, completion: DiskCompletion): void {
    const text = formatEpochFile(brokerEpoch, this.ports.disk.bootId(), alwaysSyncs);
    this.ports.disk.writeFileAtomically(`${this.path}/${BROKER_EPOCH}`, asciiBytes(text), completion);
  }

  /**
   * Creates `SYNC_MARKER_FILE`. If a sync failed in the previous run, the caller must first rewrite
   * all data that may have been lost. The marker does not need to be durable, because a power
   * failure would also lose the affected pages.
   */
  createSyncMarker(): void {
    this.ports.disk.open(`${this.path}/${SYNC_MARKER_FILE}`, true).close();
    this.mustRewrite = false;
  }

  removeSyncMarker(): void {
    this.ports.disk.remove(`${this.path}/${SYNC_MARKER_FILE}`);
  }

  writeWrittenPoints(lines: readonly string[], done: (() => void) | null): void {
    this.writtenPointFile.write(asciiBytes(`${[this.ports.disk.bootId(), ...lines].join("\n")}\n`), done);
  }

  release(): void {
    this.lock?.release();
    this.lock = null;
  }
}

function formatEpochFile(brokerEpoch: number, bootId: string, alwaysSyncs: boolean): string {
  return `${brokerEpoch}\n${bootId}\n${alwaysSyncs ? "fsync" : "write"}\n`;
}

/** Returns the parent directories, existing or new, that gain an entry when `path` is created. */
function missingDirectories(disk: Disk, path: string): string[] {
  const parents: string[] = [];
  let at = path;
  while (at.length > 1 && !disk.exists(at)) {
    at = at.slice(0, Math.max(1, at.lastIndexOf("/")));
    parents.push(at);
  }
  return parents;
}

/**
 * Replaces the contents of a checkpoint file. If the contents change during a write, the latest
 * version is written next.
 */
class CheckpointWriter implements DiskCompletion {
  private readonly disk: Disk;
  private readonly path: string;
  private readonly onError: (error: DiskError) => void;
  private last: Uint8Array;
  private next: Uint8Array | null;
  private isWriting: boolean;
  /** Callbacks to run once the latest content is durable. */
  private waiting: (() => void)[];
  private inProgress: (() => void)[];

  constructor(disk: Disk, path: string, onError: (error: DiskError) => void) {
    this.disk = disk;
    this.path = path;
    this.onError = onError;
    this.last = NOTHING;
    this.next = null;
    this.isWriting = false;
    this.waiting = [];
    this.inProgress = [];
  }

  writeLines(lines: readonly string[], done: (() => void) | null = null): void {
    this.write(encodeCheckpoint(lines), done);
  }

  /**
   * Writes new content. Calls `done` once this or newer content is durable, which may be
   * immediately. Never calls `done` after a failure.
   */
  write(bytes: Uint8Array, done: (() => void) | null = null): void {
    if (this.isWriting) {
      this.next = bytes;
      if (done !== null) this.waiting.push(done);
      return;
    }
    if (bytesEqual(bytes, this.last)) {
      done?.();
      return;
    }
    if (done !== null) this.waiting.push(done);
    this.begin(bytes);
  }

  private begin(bytes: Uint8Array): void {
    this.last = bytes;
    this.isWriting = true;
    this.inProgress = this.waiting;
    this.waiting = [];
    this.disk.writeFileAtomically(this.path, bytes, this);
  }

  /** Writes the file synchronously, on shutdown. Throws DiskError. */
  writeLinesNow(lines: readonly string[]): void {
    this.next = null;
    this.disk.writeFileAtomicallySync(this.path, encodeCheckpoint(lines));
  }

  get isIdle(): boolean {
    return !this.isWriting;
  }

  onDiskDone(error: DiskError | null): void {
    this.isWriting = false;
    if (error !== null) {
      this.onError(error);
      return;
    }
    const done = this.inProgress;
    this.inProgress = [];
    const next = this.next;
    this.next = null;
    if (next !== null) this.begin(next);
    for (const one of done) one();
  }
}

function bytesEqual(a: Uint8Array, b: Uint8Array): boolean {
  if (a.length !== b.length) return false;
  for (let i = 0; i < a.length; i++) if (a[i] !== b[i]) return false;
  return true;
}

const NOTHING = new Uint8Array(0);

function notFormattedError(path: string): StorageError {
  const text = `The data directory ${path} is not formatted. Run "holdfast format" with this node's configuration first.`;
  return new StorageError("NOT_FORMATTED", path, text);
}
