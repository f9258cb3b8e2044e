import { type DiskCompletion, DiskError, type DiskFile, type Ports } from "../../ports/index.ts";
import type { Apis, ResponseOf } from "../../protocol/apis.ts";
import { removeFile } from "../../storage/deletion/files.ts";
import type { QuorumRole } from "../quorum.ts";
import type { RaftLog } from "../raft-log.ts";
import type { SnapshotId } from "./snapshot-store.ts";

type SnapshotPart = ResponseOf<typeof Apis.FetchSnapshot>["topics"][number]["partitions"][number];

/**
 * Maximum size of a snapshot, in bytes. A larger snapshot could not be read into memory in one
 * piece.
 */
const MAX_SNAPSHOT_BYTES = 1024 * 1024 * 1024;

/** The part of `RaftNode` that `SnapshotDownload` uses. */
export interface SnapshotDownloadOwner {
  readonly ports: Ports;
  readonly raftLog: RaftLog;
  /** Replaces the log with a downloaded snapshot. */
  adoptSnapshot(id: SnapshotId): void;
  pollSoon(): void;
  fail(error: DiskError): void;
}

/** Downloads a snapshot from the leader into a partial file, piece by piece. */
export class SnapshotDownload implements DiskCompletion {
  readonly id: SnapshotId;
  /**
   * Quorum state in which the download started. The download is abandoned when the state changes.
   */
  readonly round: QuorumRole;
  /** Number of bytes received. */
  position = 0;
  private readonly node: SnapshotDownloadOwner;
  private readonly file: DiskFile;
  private readonly onEnd: (download: SnapshotDownload) => void;
  private step: "idle" | "write" | "sync" | "label" | "publish" | "stopped" | "closed" = "idle";
  private size = -1;

  private constructor(
    node: SnapshotDownloadOwner,
    round: QuorumRole,
    id: SnapshotId,
    file: DiskFile,
    onEnd: (download: SnapshotDownload) => void,
  ) {
    this.node = node;
    this.round = round;
    this.id = id;
    this.file = file;
    this.onEnd = onEnd;
  }

  /** Starts a download. If the disk fails, reports the error to the node and returns null. */
  static start(
    node: SnapshotDownloadOwner,
    round: QuorumRole,
    id: SnapshotId,
    onEnd: (download: SnapshotDownload) => void,
  ): SnapshotDownload | null {
    const { disk } = node.ports;
    const path = node.raftLog.snapshots.partialPath(id);
    try {
      removeFile(disk, path, "unfinished");
      return new SnapshotDownload(node, round, id, disk.open(path, true), onEnd);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      node.fail(error);
      return null;
    }
  }

  /** Whether a piece is being written to disk. The next piece is fetched afterwards. */
  get isBusy(): boolean {
    return this.step !== "idle";
  }

  /** Appends a piece to the file. Returns false if it is not the next piece of this snapshot. */
  append(part: SnapshotPart): boolean {
    const { snapshotId, position, size, unalignedRecords: bytes } = part;
    if (this.step !== "idle") return false;
    if (snapshotId.endOffset !== this.id.offset || snapshotId.epoch !== this.id.epoch) return false;
    if (position !== this.position || bytes.length === 0) return false;
    if (size > MAX_SNAPSHOT_BYTES || position + bytes.length > size) return false;
    if (this.size >= 0 && this.size !== size) return false;
    this.size = size;
    this.position += bytes.length;
    this.step = "write";
    this.file.write(position, [bytes], this);
    return true;
  }

  stop(): void {
    if (this.step === "idle") this.file.close();
    this.step = this.step === "publish" ? "closed" : "stopped";
  }

  private guard(work: () => void): void {
    try {
      work();
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.node.fail(error);
    }
  }

  onDiskDone(error: DiskError | null): void {
    if (this.step === "closed") return;
    if (this.step === "stopped") {
      this.file.close();
      return;
    }
    if (error !== null) {
      this.onEnd(this);
      this.node.fail(error);
      return;
    }
    switch (this.step) {
      case "write":
        if (this.position < this.size) {
          this.step = "idle";
          this.node.pollSoon();
          return;
        }
        this.step = "sync";
        this.file.sync(this);
        break;
      case "sync":
        this.step = "label";
        this.guard(() => this.node.raftLog.snapshots.label(this.id, this));
        break;
      case "label":
        this.file.close();
        this.step = "publish";
        this.guard(() => this.node.raftLog.snapshots.publish(this.id, this.size, this));
        break;
      default:
        this.onEnd(this);
        this.node.adoptSnapshot(this.id);
    }
  }
}
