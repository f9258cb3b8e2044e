import type { NodeConfig } from "../../config/node-config.ts";
import { DiskError, type Ports } from "../../ports/index.ts";
import type { MetadataRecord } from "../../protocol/metadata-records.ts";
import type { Log } from "../../storage/log.ts";
import { MetadataRepair } from "../metadata-repair.ts";
import type { VoterHistory } from "../voters/voter-history.ts";
import { readSnapshot, type SnapshotContent } from "./snapshot-reader.ts";
import { isBootstrapSnapshot, type SnapshotId, type SnapshotStore } from "./snapshot-store.ts";
import { type SnapshotWriteListener, SnapshotWriter } from "./snapshot-writer.ts";

/** The offset of a snapshot and the timestamp in its header, which tell it from other snapshots. */
export interface SnapshotStamp {
  readonly offset: number;
  readonly timestamp: number;
}

/**
 * Chooses the snapshot to start from, writes new snapshots, and removes old snapshots together with
 * the part of the log that they cover.
 */
export class SnapshotKeeper implements SnapshotWriteListener {
  /** Stamp of the latest snapshot; null if there is none. */
  latestStamp: SnapshotStamp | null = null;
  readonly repair: MetadataRepair;
  private readonly ports: Ports;
  private readonly config: NodeConfig;
  private readonly log: Log;
  private readonly store: SnapshotStore;
  private readonly history: VoterHistory;
  private readonly onFailed: (error: Error) => void;
  private writer: SnapshotWriter | null = null;
  private writtenTimestamp = -1;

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
    this.repair = new MetadataRepair(ports, log, () => log.listener?.onLogDamaged());
  }

  /**
   * Returns the newest intact snapshot, or null if there is none. Clears the log if it ends before
   * that snapshot, because the snapshot covers all its records. `expected` is the stamp of the latest
   * snapshot that the node remembers. Throws DiskError.
   */
  loadNewest(expected: SnapshotStamp): SnapshotContent | null {
    const { log, store } = this;
    store.load();
    // A snapshot without a label may have the content of another, and then none of the names can be trusted. The
    // remembered snapshot is checked first, because it need not be the newest: the voter file is saved only when the
    // log grows.
    const remembered = store.all.findLast(({ offset }) => offset === expected.offset);
    const known = remembered === undefined ? null : readSnapshot(this.ports, this.ports.disk, remembered);
    const isMixedUp =
      known !== null && typeof known !== "string" && known.lastContainedLogTimestamp !== expected.timestamp;
    for (const snapshot of [...store.all].reverse()) {
      const content = (snapshot === remembered ? known : null) ?? readSnapshot(this.ports, this.ports.disk, snapshot);
      if (typeof content === "string" || (isMixedUp && !isBootstrapSnapshot(snapshot))) {
        const detail = typeof content === "string" ? content : "it may have the content of another snapshot";
        this.ports.logger.error("Ignoring a damaged metadata snapshot.", { path: snapshot.path, detail });
        store.remove(snapshot, "unusable");
        continue;
      }
      const { offset, epoch } = content.id;
      const isMismatched = log.latestEpoch < 0 ? offset !== log.appendEndOffset : epoch > log.latestEpoch;
      const isMissingFromLog = offset > log.appendEndOffset || isMismatched;
      if (isMissingFromLog && !isBootstrapSnapshot(snapshot) && log.damage === null)
        log.truncateFullyAndStartAt(offset, "metadata-snapshot");
      this.restoreVoters(content);
      store.completeLabels();
      return content;
    }
    return null;
  }

  /** Sets a damaged log aside, and continues it from the latest snapshot. */
  restartLog(): void {
    const { log, store } = this;
    const offset = store.latest?.offset ?? 0;
    log.presumeDamaged({ offset, reason: "missing bytes", expectedEnd: 0, detail: "the metadata log is damaged" });
    log.truncateFullyAndStartAt(offset, "damaged");
    this.history.truncateTo(offset);
    for (const older of store.all) if (older.offset < offset) store.remove(older, "replaced");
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
      this.store.remove(snapshot, "unusable");
      return null;
    }
    this.log.truncateFullyAndStartAt(id.offset, "metadata-snapshot");
    this.restoreVoters(content);
    for (const older of this.store.all) if (older.offset < id.offset) this.store.remove(older, "replaced");
    return content;
  }

  private restoreVoters(content: SnapshotContent): void {
    const { offset } = content.id;
    this.latestStamp = { offset, timestamp: content.lastContainedLogTimestamp };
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
    this.writtenTimestamp = timestampMs;
    this.writer.start();
    return true;
  }

  onSnapshotWritten(id: SnapshotId, error: DiskError | null): void {
    this.writer = null;
    if (error !== null) {
      this.onFailed(error);
      return;
    }
    this.latestStamp = { offset: id.offset, timestamp: this.writtenTimestamp };
    this.ports.logger.info("Wrote a metadata snapshot.", { offset: id.offset, epoch: id.epoch });
    try {
      this.removeOldSnapshots();
    } catch (failure) {
      if (!(failure instanceof DiskError)) throw failure;
      this.onFailed(failure);
    }
  }

  stop(): void {
    this.repair.stop();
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
    const isRepair = this.repair.isCoveredBy(this.store);
    for (;;) {
      const [oldest, next] = this.store.all;
      if (oldest === undefined || next === undefined) {
        if (isRepair) this.startLogAt(oldest.offset);
        return;
      }
      let bytes = this.log.sizeInBytes;
      for (const snapshot of this.store.all) bytes += snapshot.bytes;
      const isTooLarge = bytesMax >= 0 && bytes > bytesMax;
      if (!isRepair && !isBootstrapSnapshot(oldest) && !isTooLarge && !this.isOlderThan(oldest.path, maxAgeMs)) return;
      this.store.remove(oldest, "replaced");
      if (!isBootstrapSnapshot(oldest)) this.startLogAt(next.offset);
    }
  }

  private startLogAt(offset: number): void {
    this.log.advanceStart(Math.min(offset, this.log.appendEndOffset), "metadata-snapshot");
    this.log.removeOldSegments();
    this.history.trimTo(offset - 1);
  }

  private isOlderThan(path: string, maxAgeMs: number): boolean {
    if (maxAgeMs < 0) return false;
    const { disk, clock } = this.ports;
    if (!disk.exists(path)) return true;
    const file = disk.open(path, false);
    const age = clock.wallMs() - clock.clusterTimeOf(file.modifiedMs());
    file.close();
    return age > maxAgeMs;
  }
}
