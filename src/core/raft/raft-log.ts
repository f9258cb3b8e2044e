import { assert } from "../base/assert.ts";
import type { Ports } from "../ports/index.ts";
import { errorName } from "../protocol/errors.ts";
import { buildBatch, type RecordInput } from "../protocol/records/builder.ts";
import type { Log } from "../storage/log.ts";
import type { LogRead } from "../storage/log-read.ts";
import { ControlRecordReader, type ControlRecordSink } from "./control-records.ts";
import { type LogScanListener, LogScanner } from "./log-scanner.ts";
import { isBootstrapSnapshot, type SnapshotId, type SnapshotStore } from "./snapshots/snapshot-store.ts";
import type { VoterHistory } from "./voters/voter-history.ts";
import type { VoterSet } from "./voters/voter-set.ts";
import type { LogPosition } from "./voters/voter-verdict.ts";

export interface RaftLogOwner {
  /** Called after whole batches have been appended. */
  onAppended(): void;
  /**
   * Called when a new set of voters has been appended. The set applies immediately, even before it
   * is committed.
   */
  onVoters(voters: VoterSet): void;
  /**
   * Called when the log can no longer be written, or contains a control batch that cannot be read.
   */
  onRaftLogFailed(error: Error): void;
}

/**
 * Result of comparing a replica's log with the local log (Kafka: ValidOffsetAndEpoch). If the
 * replica's log is not a prefix of the local log, the result says what the replica must do.
 */
export type ValidOffsetAndEpoch =
  | { readonly kind: "valid" }
  | { readonly kind: "diverging"; readonly epoch: number; readonly offset: number }
  | { readonly kind: "snapshot"; readonly id: SnapshotId };

const VALID: ValidOffsetAndEpoch = { kind: "valid" };
export const MAX_BATCH_BYTES = 8 * 1024 * 1024;

/**
 * The metadata log and its snapshots, along with the voters and versions set by its control records
 * (Kafka: RaftLog).
 */
export class RaftLog implements ControlRecordSink {
  readonly history: VoterHistory;
  readonly snapshots: SnapshotStore;
  /** End offset of the committed records (exclusive); 0 if unknown. */
  highWatermark = 0;
  private readonly ports: Ports;
  private readonly log: Log;
  private readonly control: ControlRecordReader;
  private readonly owner: RaftLogOwner;

  constructor(ports: Ports, log: Log, history: VoterHistory, snapshots: SnapshotStore, owner: RaftLogOwner) {
    this.history = history;
    this.snapshots = snapshots;
    this.ports = ports;
    this.log = log;
    this.control = new ControlRecordReader(ports);
    this.owner = owner;
  }

  get startOffset(): number {
    return this.log.logStartOffset;
  }

  /** End offset of the log (exclusive), including batches not yet written to disk. */
  get endOffset(): number {
    return this.log.appendEndOffset;
  }

  /**
   * Epoch of the last batch, or of the latest snapshot if no batch follows it; 0 if there is
   * neither.
   */
  get lastFetchedEpoch(): number {
    const { latestEpoch } = this.log;
    if (latestEpoch >= 0) return latestEpoch;
    const { latest } = this.snapshots;
    return latest !== null && latest.offset === this.endOffset ? latest.epoch : 0;
  }

  /** Returns the position of the log if it ended at `offset`. Below its start, the epoch is the latest snapshot's. */
  positionAt(offset: number): LogPosition {
    const epoch = this.log.epochs.epochForOffset(offset - 1);
    return { epoch: epoch >= 0 ? epoch : offset === 0 ? 0 : (this.snapshots.latest?.epoch ?? 0), offset };
  }

  /**
   * Reads the control records from `offset` to the end of the log. Must be called once at startup.
   */
  scan(offset: number, listener: LogScanListener): void {
    new LogScanner(this.log, offset, this.control, this, listener).start();
  }

  /** Starts a read. Returns whether it completed immediately. */
  read(read: LogRead): boolean {
    return this.log.read(read);
  }

  /**
   * Appends metadata records as one batch. Returns the offset of the last record, or null if the
   * batch is too large or the log failed.
   */
  appendRecords(values: readonly Uint8Array[], epoch: number): number | null {
    const inputs = values.map((value) => ({ key: null, value }));
    const bytes = buildBatch({ timestamp: this.ports.clock.wallMs(), leaderEpoch: epoch }, inputs, this.ports);
    if (bytes.length > MAX_BATCH_BYTES) {
      this.ports.logger.error("Rejected a metadata change that exceeds the maximum batch size.", {
        bytes: bytes.length,
        records: values.length,
      });
      return null;
    }
    return this.append(bytes, epoch) ? this.endOffset - 1 : null;
  }

  /**
   * Appends control records as one batch. Returns the offset of the last record, or −1 if the log
   * failed.
   */
  appendControl(records: readonly RecordInput[], epoch: number): number {
    const options = { timestamp: this.ports.clock.wallMs(), leaderEpoch: epoch, isControl: true };
    return this.append(buildBatch(options, records, this.ports), epoch) ? this.endOffset - 1 : -1;
  }

  private append(bytes: Uint8Array, epoch: number): boolean {
    const { error, message } = this.log.appendAsLeader(bytes, epoch, "raft");
    if (error !== 0) {
      const why = `The metadata log rejected an append: ${message ?? errorName(error)}`;
      this.owner.onRaftLogFailed(this.log.failure ?? new Error(why));
      return false;
    }
    this.onAppended(bytes);
    return true;
  }

  /** Appends batches from the leader. Returns why they cannot be appended, or null on success. */
  appendAsFollower(records: Uint8Array, epoch: number): string | null {
    const result = this.log.appendAsFollower(records, epoch);
    if (result.error !== 0) return result.message ?? errorName(result.error);
    if (result.bytes > 0) this.onAppended(records.subarray(0, result.bytes));
    return null;
  }

  private onAppended(bytes: Uint8Array): void {
    const flaw = this.control.read(bytes, this);
    if (flaw !== null) {
      this.owner.onRaftLogFailed(new Error(`The metadata log contains an unreadable control batch: ${flaw}`));
    }
    this.owner.onAppended();
  }

  addVoters(offset: number, voters: VoterSet): void {
    this.history.addVoters(offset, voters);
    this.owner.onVoters(voters);
  }

  addKraftVersion(offset: number, level: number): void {
    this.history.addKraftVersion(offset, level);
  }

  /**
   * Advances the high watermark, but never past the end of the log. Returns whether it has
   * advanced.
   */
  advanceHighWatermark(offset: number): boolean {
    const bounded = Math.min(offset, this.endOffset);
    if (bounded <= this.highWatermark) return false;
    this.highWatermark = bounded;
    this.log.setHighWatermark(bounded);
    return true;
  }

  /** Truncates the log together with the history of voters and versions. */
  truncateTo(offset: number): void {
    assert(offset >= this.highWatermark, "committed records are never truncated");
    this.log.truncateTo(offset, "metadata-diverged");
    this.history.truncateTo(this.endOffset);
  }

  /**
   * Returns the end offset of `epoch`. If the log has no such epoch, returns the end offset of the
   * latest earlier epoch. If `epoch` is later than all epochs in the log, returns the end of the
   * log.
   */
  endOffsetForEpoch(epoch: number): { readonly epoch: number; readonly offset: number } {
    const end = this.log.epochs.endOffsetFor(epoch, this.endOffset);
    if (end.epoch < 0) return { epoch: this.lastFetchedEpoch, offset: this.endOffset };
    const { earliest } = this.snapshots;
    if (earliest !== null && end.endOffset === earliest.offset && end.epoch === epoch) {
      return { epoch: earliest.epoch, offset: earliest.offset };
    }
    return { epoch: end.epoch, offset: end.endOffset };
  }

  /**
   * Compares this log with a replica's log, given the replica's fetch `offset` and the `epoch` of
   * its last batch.
   */
  validateOffsetAndEpoch(offset: number, epoch: number): ValidOffsetAndEpoch {
    const { latest, earliest } = this.snapshots;
    // Send the latest snapshot to a replica with an empty log, because the snapshot is always
    // shorter than the log.
    if (offset === 0 && latest !== null && !isBootstrapSnapshot(latest)) return { kind: "snapshot", id: latest };
    const start = this.startOffset;
    if (start === 0 && offset === 0) return VALID;
    if (earliest !== null && latest !== null) {
      if (offset < start || (offset === start && epoch !== earliest.epoch) || epoch < earliest.epoch) {
        return { kind: "snapshot", id: latest };
      }
    }
    const end = this.endOffsetForEpoch(epoch);
    if (end.epoch === epoch && end.offset >= offset) return VALID;
    return { kind: "diverging", epoch: end.epoch, offset: end.offset };
  }
}
