import { assert } from "../../base/assert.ts";
import { type Disk, type DiskCompletion, DiskError, type Ports } from "../../ports/index.ts";
import { removeFile } from "../../storage/deletion/files.ts";
import { DAMAGED_FILE_SUFFIX } from "../../storage/files/file-names.ts";
import { addLabel, completeLabels, removeLabels } from "./snapshot-labels.ts";

/** Identifies a snapshot by its end offset (exclusive) and epoch. */
export interface SnapshotId {
  readonly offset: number;
  readonly epoch: number;
}

export interface StoredSnapshot extends SnapshotId {
  readonly path: string;
  readonly bytes: number;
}

const SUFFIX = ".checkpoint";
const PARTIAL_SUFFIX = ".checkpoint.part";
const DELETED_SUFFIX = ".checkpoint.deleted";
const NAME = /^(\d{20})-(\d{10})\.checkpoint$/;
const LEFTOVER = /^\d{20}-\d{10}(-.*)?\.checkpoint\.(part|deleted)$/;

function sameSnapshot(a: SnapshotId, b: SnapshotId): boolean {
  return a.offset === b.offset && a.epoch === b.epoch;
}

/**
 * Returns whether this is the snapshot that was written when a dynamic quorum was formatted. It
 * contains the initial voters and is never replicated.
 */
export function isBootstrapSnapshot(id: SnapshotId): boolean {
  return id.offset === 0 && id.epoch === 0;
}

function snapshotName(id: SnapshotId): string {
  return `${String(id.offset).padStart(20, "0")}-${String(id.epoch).padStart(10, "0")}`;
}

/**
 * The snapshots in the metadata log's directory. Their files are named `<offset, 20 digits>-<epoch,
 * 10 digits>.checkpoint` (Kafka: Snapshots).
 */
export class SnapshotStore {
  private readonly ports: Ports;
  private readonly disk: Disk;
  readonly directory: string;
  /** Snapshots in order of offset and epoch. */
  private snapshots: StoredSnapshot[] = [];

  constructor(ports: Ports, directory: string) {
    this.ports = ports;
    this.disk = ports.disk;
    this.directory = directory;
  }

  /** Reads the directory and removes incomplete files from an earlier run. Throws DiskError. */
  load(): void {
    this.snapshots = [];
    for (const { name, isDirectory } of this.disk.list(this.directory)) {
      if (isDirectory) continue;
      const path = `${this.directory}/${name}`;
      if (LEFTOVER.test(name)) {
        removeFile(this.disk, path, name.endsWith(PARTIAL_SUFFIX) ? "unfinished" : "discarded");
        continue;
      }
      const match = NAME.exec(name);
      if (match === null) continue;
      const offset = Number(match[1]);
      const epoch = Number(match[2]);
      if (!Number.isSafeInteger(offset) || epoch > 2147483647) continue;
      const file = this.disk.open(path, false);
      const bytes = file.size();
      file.close();
      this.snapshots.push({ offset, epoch, path, bytes });
    }
    this.sort();
  }

  get all(): readonly StoredSnapshot[] {
    return this.snapshots;
  }

  get latest(): StoredSnapshot | null {
    return this.snapshots.at(-1) ?? null;
  }

  get earliest(): StoredSnapshot | null {
    return this.snapshots[0] ?? null;
  }

  find(id: SnapshotId): StoredSnapshot | null {
    return this.snapshots.find((one) => sameSnapshot(one, id)) ?? null;
  }

  partialPath(id: SnapshotId): string {
    return `${this.directory}/${snapshotName(id)}${PARTIAL_SUFFIX}`;
  }

  /** Labels the snapshots of Apache Kafka and earlier releases, and removes the labels that they have left. Throws DiskError. */
  completeLabels(): void {
    const paths = this.snapshots.filter((one) => !isBootstrapSnapshot(one)).map(({ path }) => path);
    completeLabels(this.disk, this.directory, paths);
  }

  /** Labels a complete partial file. Calls `completion` once the label is durable. Throws DiskError. */
  label(id: SnapshotId, completion: DiskCompletion): void {
    addLabel(this.disk, this.partialPath(id));
    this.disk.syncDirectory(this.directory, completion);
  }

  /**
   * Renames a synced and labelled partial file to its final name. Calls `completion` once the name is durable.
   * Throws DiskError.
   */
  publish(id: SnapshotId, bytes: number, completion: DiskCompletion): void {
    const path = `${this.directory}/${snapshotName(id)}${SUFFIX}`;
    this.disk.rename(this.partialPath(id), path);
    this.disk.syncDirectory(this.directory, {
      onDiskDone: (error) => {
        if (error === null && this.find(id) === null) {
          this.snapshots.push({ ...id, path, bytes });
          this.sort();
        }
        completion.onDiskDone(error);
      },
    });
  }

  /**
   * Removes a snapshot from the list and deletes its file. An unusable one is renamed instead,
   * because the rest of it may be the last copy of that metadata.
   */
  remove(snapshot: StoredSnapshot, reason: "replaced" | "unusable"): void {
    assert(reason === "unusable" || snapshot !== this.latest, "the latest metadata snapshot must not be deleted");
    this.snapshots = this.snapshots.filter((one) => one !== snapshot);
    const base = snapshot.path.slice(0, -SUFFIX.length);
    try {
      if (reason === "unusable") {
        this.disk.rename(snapshot.path, snapshot.path + DAMAGED_FILE_SUFFIX);
        return;
      }
      this.disk.rename(snapshot.path, base + DELETED_SUFFIX);
      removeLabels(this.disk, snapshot.path);
      removeFile(this.disk, base + DELETED_SUFFIX, "discarded");
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      // Only log a warning, because the leftover file does no harm. It is found again at the next
      // startup.
      this.ports.logger.warn("Failed to delete an old metadata snapshot.", {
        path: snapshot.path,
        error: error.message,
      });
    }
  }

  private sort(): void {
    this.snapshots.sort((a, b) => a.offset - b.offset || a.epoch - b.epoch);
  }
}
