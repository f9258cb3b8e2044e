import type { DiskCompletion, DiskError } from "../ports/index.ts";
import { removeFile } from "./deletion/files.ts";
import { encodePartitionMetadata } from "./directories/meta-properties.ts";
import { PARTITION_METADATA, TRUNCATION_FILE } from "./files/file-names.ts";
import { claimFolder } from "./inventory/folder-owner.ts";
import type { LocalLog } from "./local-log.ts";
import type { LogWriter } from "./log-writer.ts";
import type { Segment } from "./segment.ts";

/** The part of `Log` that the syncs before its first write use. */
export interface FirstSyncOwner extends LocalLog {
  readonly writer: LogWriter;
  readonly flushAfterWrite: boolean;
}

/**
 * Makes the removals and truncations of a recovery durable before anything is written to the log.
 * Otherwise a power failure could mix old and new data. If recovery changed nothing, no sync is
 * needed: the operating system writes the data of a killed process to disk as usual, and syncing
 * all logs at startup would only delay other writes.
 */
export class RecoverySync implements DiskCompletion {
  private readonly log: FirstSyncOwner;
  private readonly segment: Segment;
  private isDirectorySynced = false;

  constructor(log: FirstSyncOwner) {
    this.log = log;
    this.segment = log.segments.active;
  }

  start(): void {
    this.log.writer.hold();
    this.log.context.ports.disk.syncDirectory(this.log.directory, this);
  }

  onDiskDone(error: DiskError | null): void {
    const { log } = this;
    if (log.failure !== null) return;
    if (error !== null && !this.segment.isRemoved) {
      log.fail(error, true);
    } else if (!this.isDirectorySynced && !this.segment.isRemoved) {
      this.isDirectorySynced = true;
      log.guard(() => {
        this.segment.file.open(true);
        this.segment.file.sync(this);
      });
    } else {
      const marker = `${log.directory}/${TRUNCATION_FILE}`;
      log.guard(() => {
        if (!log.isTruncating) removeFile(log.context.ports.disk, marker, "marker");
      });
      log.writer.release();
    }
  }
}

/** Makes a new log's directory durable before anything is written to the log. */
export class PartitionMetadataTask implements DiskCompletion {
  private readonly log: FirstSyncOwner;
  private isFileWritten = false;
  /** The segment whose file is created early, so that the same sync covers its name; null if there is none. */
  private segment: Segment | null = null;

  constructor(log: FirstSyncOwner) {
    this.log = log;
  }

  start(): void {
    const { log } = this;
    claimFolder(log);
    log.writer.announcer.announceLog();
    if (log.flushAfterWrite) {
      this.segment = log.segments.active;
      log.context.ports.disk.open(this.segment.path, true).close();
    }
    log.context.newFolders.syncing++;
    log.writer.hold();
    const path = `${log.directory}/${PARTITION_METADATA}`;
    log.context.ports.disk.writeFileAtomically(path, encodePartitionMetadata(log.topicId), this);
  }

  onDiskDone(error: DiskError | null): void {
    const { log } = this;
    if (!this.isFileWritten && error === null && log.failure === null) {
      this.isFileWritten = true;
      if (this.segment !== null) this.segment.nameDirty = false;
      log.context.ports.disk.syncDirectory(log.parentDirectory, this);
      return;
    }
    if (error !== null) log.fail(error, false);
    else if (log.failure === null) log.writer.release();
    log.context.newFolders.onSynced();
  }
}
