import type { NodeConfig } from "../config/node-config.js";
import { DiskError, type Ports } from "../ports/index.js";
import type { MetadataRecord } from "../protocol/metadata-records.js";
import type { Log } from "../storage/log.js";
import { StorageError } from "../storage/storage-error.js";
import { readSnapshot, type SnapshotContent } from "./snapshot-reader.js";
import { isBootstrapSnapshot, type SnapshotId, type SnapshotStore } from "./snapshot-store.js";
import { type SnapshotWriteListener, SnapshotWriter } from "./snapshot-writer.js";
import type { VoterHistory } from "./voter-history.js";

/**
 * Chooses the snapshot to start from, writes new snapshots, and removes old snapshots together with
 * the part of the log that they cover.
 */
export class SnapshotKeeper implements SnapshotWriteListener {
  private readonly ports: Ports;
  private readonly config: NodeConfig;
  private readonly log: Log;
  private readonly store: SnapshotStore;
  private readonly history: VoterHistory;
  private readonly onFailed: (error: Error) => void;
  private writer: SnapshotWriter | null;

  constructor(
    ports: Ports,
    config: NodeConfig,
    log: Log,
    store: SnapshotStore,
    history: VoterHistory,
    onFailed: (error: Error) => void,
  ) {
    this.ports = ports;
    this.config = config;
    this.log = log;
    this.store = store;
    this.history = history;
    this.onFailed = onFailed;
    this.writer = null;
  }

  /**
   * Returns the newest intact snapshot that leaves no gap before the start of the log. Clears the
   * log if it ends before that snapshot, because the snapshot covers all its records. Returns null
   * if there is no snapshot and the log is complete. Throws StorageError and DiskError.
   */
  loadNewest(): SnapshotContent | null {
    const { log, store } = this;
    store.load();
    for (const snapshot of [...store.all].reverse()) {
      const content = readSnapshot(this.ports, this.ports.disk, snapshot);
      if (typeof content === "string") {
        this.ports.logger.error("Ignoring a damaged metadata snapshot.", {
          path: snapshot.path,
          detail: content,
        });
        store.remove(snapshot);
        continue;
      }
      const { offset, epoch } = content.id;
      const isMismatched = log.latestEpoch < 0 ? offset !== log.appendEndOffset : epoch > log.latestEpoch;
      const isMissingFromLog = offset > log.appendEndOffset || isMismatched;
      if (isMissingFromLog && !isBootstrapSnapshot(snapshot)) log.truncateFullyAndStartAt(offset);
      if (log.logStartOffset > offset) break;
      this.restoreVoters(content);
      return content;
    }
    if (log.logStartOffset > 0) {
      throw new StorageError(
        "DAMAGED",
        log.directory,
        `The metadata log in ${log.directory} starts at offset ${log.logStartOffset}, but no intact snapshot contains the records before it. If other controllers are running, remove that directory and start this node again. It then copies the log from them.`,
      );
    }
    return null;
  }

  /**
   * Replaces the log and the older snapshots with a downloaded snapshot. Returns null if the
   * snapshot is unusable.
   */
  adopt(id: SnapshotId, highWatermark: number): SnapshotContent | null {
    const snapshot = this.store.find(id);
    if (snapshot === null) return null;
    const content = readSnapshot(this.ports, this.ports.disk, snapshot);
    if (typeof content === "string" || id.offset < highWatermark) {
      this.ports.logger.error("The metadata snapshot from the leader is unusable.", {
        offset: id.offset,
        epoch: id.epoch,
        detail: typeof content === "string" ? content : "it ends below the high watermark",
      });
      this.store.remove(snapshot);
      return null;
    }
    this.log.truncateFullyAndStartAt(id.offset);
    this.restoreVoters(content);
    for (const older of this.store.all) if (older.offset < id.offset) this.store.remove(older);
    return content;
  }

  private restoreVoters(content: SnapshotContent): void {
    const { offset } = content.id;
    this.history.clear();
    this.history.addKraftVersion(offset - 1, content.kraftVersion);
    if (content.voters !== null) this.history.addVoters(offset - 1, content.voters);
  }

  /**
   * Starts writing a snapshot. Returns false if the snapshot already exists or another snapshot is
   * being written.
   */
  write(records: Iterable<MetadataRecord>, id: SnapshotId, timestampMs: number): boolean {
    const { latest } = this.store;
    if (this.writer !== null || id.offset <= 0 || (latest !== null && latest.offset >= id.offset)) return false;
    const level = this.history.kraftVersionAt(id.offset - 1);
    const voters = level > 0 ? this.history.votersAt(id.offset - 1) : null;
    try {
      this.writer = new SnapshotWriter(this.ports, this.store, id, timestampMs, level, voters, records, this);
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.onFailed(error);
      return false;
    }
    this.writer.start();
    return true;
  }

  onSnapshotWritten(id: SnapshotId, error: DiskError | null): void {
    this.writer = null;
    if (error !== null) {
      this.onFailed(error);
      return;
    }
    this.ports.logger.info("Wrote a metadata snapshot.", { offset: id.offset, epoch: id.epoch });
    this.removeOldSnapshots();
  }

  stop(): void {
    this.writer?.stop();
    this.writer = null;
  }

  /**
   * Removes the oldest snapshots to enforce `metadata.max.retention.bytes` and
   * `metadata.max.retention.ms`, but always keeps the latest snapshot. Then deletes the part of the
   * log below the oldest remaining snapshot.
   */
  private removeOldSnapshots(): void {
    const bytesMax = this.config.number("metadata.max.retention.bytes");
    const maxAgeMs = this.config.number("metadata.max.retention.ms");
    for (;;) {
      const [oldest, next] = this.store.all;
      if (oldest === undefined || next === undefined) return;
      let bytes = this.log.sizeInBytes;
      for (const snapshot of this.store.all) bytes += snapshot.bytes;
      const isTooLarge = bytesMax >= 0 && bytes > bytesMax;
      if (!isBootstrapSnapshot(oldest) && !isTooLarge && !this.isOlderThan(oldest.path, maxAgeMs)) return;
      this.store.remove(oldest);
      if (isBootstrapSnapshot(oldest)) continue;
      this.log.advanceStart(Math.min(next.offset, this.log.appendEndOffset));
      this.log.removeOldSegments();
      this.history.trimTo(next.offset - 1);
    }
  }

  private isOlderThan(path: string, maxAgeMs: number): boolean {
    if (maxAgeMs < 0) return false;
    const { disk, clock } = this.ports;
    const file = disk.open(path, false);
    const age = clock.wallMs() - clock.clusterTimeOf(file.modifiedMs());
    file.close();
    return age > maxAgeMs;
  }
}
