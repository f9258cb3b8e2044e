import { DiskError, type Ports } from "../ports/index.ts";
import { ProtocolError } from "../protocol/codec.ts";
import { errorName } from "../protocol/errors.ts";
import { decodeMetadataRecord, type MetadataRecord } from "../protocol/metadata-records.ts";
import { NewerReleaseError } from "../protocol/protocol-error.ts";
import {
  baseOffset,
  batchBytes,
  isControl,
  lastOffset,
  maxTimestamp,
  partitionLeaderEpoch,
} from "../protocol/records/batch.ts";
import { RecordCursor } from "../protocol/records/cursor.ts";
import type { Log } from "../storage/log.ts";
import { LogRead } from "../storage/log-read.ts";
import { ControlRecordReader } from "./control-records.ts";
import type { RaftListener } from "./raft-listener.ts";

export interface DeliveryOwner {
  /** Called when `deliver` can continue. */
  onDeliveryReady(): void;
  onDeliveryFailed(error: Error): void;
}

const READ_BYTES = 1024 * 1024;
const SLICE_MS = 8;
/** Number of records to decode between checks of the clock. */
const CHECK_EVERY = 64;

/**
 * Delivers each committed batch to the listener exactly once, whole and in log order. The work is
 * divided into slices, and one batch may take several slices.
 */
export class CommitDelivery extends LogRead {
  private readonly ports: Ports;
  private readonly log: Log;
  private readonly listener: RaftListener;
  private readonly owner: DeliveryOwner;
  private readonly cursor: RecordCursor;
  private readonly control: ControlRecordReader;
  /** Offset of the next record to deliver. */
  nextDelivery = 0;
  /** Total size of the delivered batches, in bytes. */
  deliveredBytes = 0;
  private isReading = false;
  /** Batches that have been read but not yet delivered. */
  private pending: Uint8Array[] = [];
  private pendingAt = 0;
  private generation = 0;
  private readGeneration = 0;
  private kraftVersionLevel = 0;
  /** Records decoded so far from the batch at `pendingAt`; null if decoding has not started. */
  private records: MetadataRecord[] | null = null;
  private sliceEndMs = 0;

  constructor(ports: Ports, log: Log, listener: RaftListener, owner: DeliveryOwner) {
    super();
    this.ports = ports;
    this.log = log;
    this.listener = listener;
    this.owner = owner;
    this.cursor = new RecordCursor(ports.compression);
    this.control = new ControlRecordReader(ports);
  }

  /** Resumes delivery after a snapshot that ends at `offset`. */
  startAt(offset: number, kraftVersion: number): void {
    this.nextDelivery = offset;
    this.pending = [];
    this.pendingAt = 0;
    this.records = null;
    this.generation++;
    this.addKraftVersion(offset, kraftVersion);
  }

  addVoters(): void {}

  addKraftVersion(_offset: number, level: number): void {
    if (level === this.kraftVersionLevel) return;
    this.kraftVersionLevel = level;
    this.listener.onKraftVersion(level);
  }

  /**
   * Delivers all records below `highWatermark`. Returns false if some of them must wait for a later
   * turn of the event loop. In that case, `onDeliveryReady` signals when to call this method again.
   */
  deliver(highWatermark: number): boolean {
    this.sliceEndMs = this.ports.clock.monotonicMs() + SLICE_MS;
    while (this.nextDelivery < highWatermark) {
      if (this.isReading) return false;
      if (this.pending.length === 0 && !this.readMore(highWatermark)) return false;
      while (this.pending.length > 0) {
        if (!this.deliverBatch(highWatermark)) return true;
        if (this.isSliceOver && this.nextDelivery < highWatermark) {
          this.owner.onDeliveryReady();
          return false;
        }
      }
    }
    return true;
  }

  private get isSliceOver(): boolean {
    return this.ports.clock.monotonicMs() >= this.sliceEndMs;
  }

  private readMore(highWatermark: number): boolean {
    this.startOffset = this.nextDelivery;
    this.maxOffset = highWatermark;
    this.maxBytes = READ_BYTES;
    this.minOneBatch = true;
    this.readGeneration = this.generation;
    if (this.log.read(this)) return this.takeBatches();
    this.isReading = true;
    return false;
  }

  onLogRead(): void {
    this.isReading = false;
    if (this.readGeneration === this.generation) this.takeBatches();
    this.owner.onDeliveryReady();
  }

  private takeBatches(): boolean {
    if (this.error !== 0) {
      const why = `The metadata log cannot be read at offset ${this.startOffset}: ${errorName(this.error)}.`;
      this.owner.onDeliveryFailed(this.log.failure ?? new DiskError("EIO", this.log.directory, why));
      return false;
    }
    this.pending = this.chunks.slice();
    this.pendingAt = 0;
    return this.pending.length > 0;
  }

  /**
   * Delivers the next batch. Returns false if the batch is not fully committed or cannot be read.
   * If the slice ends before all records are decoded, the next slice continues with the same batch.
   */
  private deliverBatch(highWatermark: number): boolean {
    const bytes = this.pending[0];
    const at = this.pendingAt;
    const size = batchBytes(bytes, at);
    const first = baseOffset(bytes, at);
    const last = lastOffset(bytes, at);
    if (last >= highWatermark) return false;
    const isControlBatch = isControl(bytes, at);
    let records: readonly MetadataRecord[] = NO_RECORDS;
    if (last >= this.nextDelivery && !isControlBatch) {
      try {
        if (!this.readRecords(bytes, at)) return true;
      } catch (error) {
        if (!(error instanceof ProtocolError)) throw error;
        this.owner.onDeliveryFailed(
          error instanceof NewerReleaseError
            ? error
            : new Error(`Cannot read the metadata log batch at offset ${first}: ${error.message}`),
        );
        return false;
      }
      records = this.records ?? NO_RECORDS;
      this.records = null;
    }
    this.pendingAt = at + size;
    if (this.pendingAt >= bytes.length) {
      this.pending.shift();
      this.pendingAt = 0;
    }
    if (last < this.nextDelivery) return true;
    this.nextDelivery = last + 1;
    this.deliveredBytes += size;
    if (isControlBatch) this.control.readBatch(bytes, at, this);
    try {
      this.listener.onCommit({
        baseOffset: first,
        lastOffset: last,
        epoch: partitionLeaderEpoch(bytes, at),
        appendTimestamp: maxTimestamp(bytes, at),
        records,
      });
    } catch (error) {
      if (!(error instanceof NewerReleaseError)) throw error;
      this.owner.onDeliveryFailed(error);
      return false;
    }
    return true;
  }

  /** Decodes the remaining records of a batch. Returns false if the slice ended first. */
  private readRecords(bytes: Uint8Array, at: number): boolean {
    const { cursor } = this;
    if (this.records === null) {
      this.records = [];
      cursor.reset(bytes, at);
    }
    const { records } = this;
    while (cursor.next()) {
      if (cursor.valueLength < 0) throw new ProtocolError("a record without a value");
      records.push(decodeMetadataRecord(cursor.bytes, cursor.valueAt, cursor.valueAt + cursor.valueLength));
      if (records.length % CHECK_EVERY === 0 && this.isSliceOver) return false;
    }
    if (cursor.flaw !== null) throw new ProtocolError(cursor.flaw);
    return true;
  }
}

const NO_RECORDS: readonly MetadataRecord[] = [];
