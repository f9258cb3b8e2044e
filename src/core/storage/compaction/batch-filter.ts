import { writeBigInt64, writeInt16, writeInt32, writeInt64 } from "../../base/bytes.ts";
import type { CodecId, Compression, Digest } from "../../ports/index.ts";
import {
  ATTRIBUTES_AT,
  attributes,
  BATCH_HEADER_BYTES,
  baseOffset,
  baseTimestamp,
  batchBytes,
  CRC_AT,
  codecOf,
  computeCrc,
  DELETE_HORIZON_FLAG,
  isControl,
  isLogAppendTime,
  LENGTH_AT,
  LOG_OVERHEAD_BYTES,
  maxTimestamp,
  recordCount,
} from "../../protocol/records/batch.ts";
import { compressRecords } from "../../protocol/records/compression.ts";
import type { RecordCursor } from "../../protocol/records/cursor.ts";
import {
  type ExactInt64,
  timestampDelta,
  varintSize,
  varlongSize,
  writeVarint,
  writeVarlong,
} from "../../protocol/records/varint.ts";
import type { OffsetMap } from "./offset-map.ts";

/** How much of a batch remains after filtering. */
export type FilterOutcome = "all" | "some" | "nothing";

/** The criteria by which records are removed. */
export interface FilterSettings {
  /** The latest offset of each key. Records at or above `mapEndOffset` are not in the map. */
  readonly map: OffsetMap;
  readonly mapEndOffset: number;
  readonly nowMs: number;
  readonly deleteRetentionMs: number;
  /** Offset from which tombstones and markers stay beyond their delete horizon. */
  readonly removableBelow: number;
}

/** The offsets after the last expired tombstones and markers that were removed, and that had to stay; 0 for none. */
export interface ExpiredRecords {
  forgottenBelow: number;
  markersForgottenBelow: number;
  keptBelow: number;
}

interface KeptRecord {
  /** Start and end of the record in the cursor's bytes. */
  readonly start: number;
  readonly end: number;
  /**
   * Position of the key's length. From this position onwards, the record's encoding does not depend
   * on its batch.
   */
  readonly keyLengthAt: number;
  readonly offsetDelta: number;
  readonly timestamp: ExactInt64;
}

/**
 * Removes each record of a batch that is superseded by a later record with the same key. The batch
 * keeps its offsets and sequence numbers, even if its first or last record is removed. Tombstones,
 * and markers of transactions without remaining data, are kept until the delete horizon. The first
 * cleaning that finds them writes the horizon into the batch (KIP-534; Kafka: Cleaner.cleanInto,
 * MemoryRecords.filterTo).
 */
export class BatchFilter {
  /** The remaining part of the batch, if `apply` returned "some". */
  result: Uint8Array = NOTHING;
  /** Why the batch is unreadable; null if it is readable. */
  flaw: string | null = null;
  readonly expired: ExpiredRecords = { forgottenBelow: 0, markersForgottenBelow: 0, keptBelow: 0 };
  private readonly ports: { digest: Digest; compression: Compression };
  private readonly settings: FilterSettings;
  private readonly cursor: RecordCursor;
  private readonly kept: KeptRecord[] = [];

  constructor(ports: { digest: Digest; compression: Compression }, settings: FilterSettings, cursor: RecordCursor) {
    this.ports = ports;
    this.settings = settings;
    this.cursor = cursor;
  }

  /**
   * Filters the batch at `at`, and returns how much of it remains. `isDiscardable` means that the
   * batch contains either aborted data or the marker of a transaction without remaining data.
   * `mustKeepEmpty` means that the batch is kept even if it becomes empty, because its offset or
   * its producer's sequence number is needed.
   */
  apply(bytes: Uint8Array, at: number, isDiscardable: boolean, mustKeepEmpty: boolean): FilterOutcome {
    this.flaw = null;
    const { nowMs } = this.settings;
    const horizon = deleteHorizon(bytes, at);
    const isMarker = isControl(bytes, at);
    const isExpired = horizon >= 0 && horizon <= nowMs;
    const mustDiscard = isDiscardable && (!isMarker || (isExpired && this.forget(baseOffset(bytes, at), true)));
    const total = recordCount(bytes, at);
    let hasTombstones = isMarker && isDiscardable && total > 0;
    if (mustDiscard) {
      this.kept.length = 0;
    } else {
      hasTombstones = this.collectKept(bytes, at, isMarker, isExpired) || hasTombstones;
      if (this.flaw !== null) return "all";
    }
    if (this.kept.length === 0) {
      if (!mustKeepEmpty) return "nothing";
      if (total === 0) return "all";
      this.result = this.emptyBatch(bytes, at);
      return "some";
    }
    const newHorizon = hasTombstones && horizon < 0 ? this.nextHorizon() : -1;
    if (this.kept.length === total && newHorizon < 0) return "all";
    this.result = this.rebuildBatch(bytes, at, newHorizon);
    return "some";
  }

  /** Returns whether the expired tombstone or marker at `offset` goes, and records that. */
  private forget(offset: number, isMarker: boolean): boolean {
    if (offset >= this.settings.removableBelow) {
      this.expired.keptBelow = offset + 1;
      return false;
    }
    this.expired.forgottenBelow = offset + 1;
    if (isMarker) this.expired.markersForgottenBelow = offset + 1;
    return true;
  }

  /**
   * Returns the delete horizon that this cleaning sets, or −1 if tombstones are kept for ever. As on
   * Apache Kafka, a shorter retention then still applies to them later.
   */
  private nextHorizon(): number {
    const horizon = this.settings.nowMs + this.settings.deleteRetentionMs;
    return Number.isSafeInteger(horizon) ? horizon : -1;
  }

  /** Fills `kept` with the remaining records. Returns whether any of them is a tombstone. */
  private collectKept(bytes: Uint8Array, at: number, isMarker: boolean, isExpired: boolean): boolean {
    const { cursor, kept } = this;
    const { map, mapEndOffset } = this.settings;
    kept.length = 0;
    let hasTombstones = false;
    cursor.reset(bytes, at);
    while (cursor.next()) {
      if (!isMarker && cursor.offset < mapEndOffset) {
        // Records without keys are removed. Compacted topics reject such records, so these were
        // written before compaction was enabled.
        if (cursor.keyLength < 0) continue;
        if (cursor.offset < map.get(cursor.bytes, cursor.keyAt, cursor.keyLength)) continue;
        if (cursor.valueLength < 0 && isExpired && this.forget(cursor.offset, false)) continue;
      }
      if (!isMarker && cursor.valueLength < 0) hasTombstones = true;
      const { start, end, keyLengthAt, offsetDelta, exactCreateTimestamp: timestamp } = cursor;
      kept.push({ start, end, keyLengthAt, offsetDelta, timestamp });
    }
    this.flaw = cursor.flaw;
    return hasTombstones;
  }

  private emptyBatch(bytes: Uint8Array, at: number): Uint8Array {
    const batch = bytes.slice(at, at + BATCH_HEADER_BYTES);
    const newest = maxTimestamp(bytes, at);
    writeInt16(batch, ATTRIBUTES_AT, attributes(bytes, at) & ~DELETE_HORIZON_FLAG & ~7);
    writeInt64(batch, 27, newest);
    return this.sealBatch(batch, 0);
  }

  private rebuildBatch(bytes: Uint8Array, at: number, newHorizon: number): Uint8Array {
    const { kept, cursor } = this;
    let newest: ExactInt64 = -1;
    for (const record of kept) if (record.timestamp > newest) newest = record.timestamp;
    const records =
      newHorizon < 0 ? this.copyRecords(cursor.bytes) : this.copyWithNewTimestamps(cursor.bytes, newHorizon);
    const codec = codecOf(bytes, at);
    const body = codec === 0 ? records : compressRecords(this.ports.compression, codec as CodecId, records);
    const batch = new Uint8Array(BATCH_HEADER_BYTES + body.length);
    batch.set(bytes.subarray(at, at + BATCH_HEADER_BYTES), 0);
    batch.set(body, BATCH_HEADER_BYTES);
    if (newHorizon >= 0) {
      writeInt16(batch, ATTRIBUTES_AT, attributes(bytes, at) | DELETE_HORIZON_FLAG);
      writeInt64(batch, 27, newHorizon);
    }
    if (!isLogAppendTime(bytes, at)) writeBigInt64(batch, 35, BigInt(newest));
    return this.sealBatch(batch, kept.length);
  }

  /**
   * Copies the remaining records unchanged. Their offsets and timestamps are relative to those of
   * the batch, which do not change.
   */
  private copyRecords(from: Uint8Array): Uint8Array {
    let size = 0;
    for (const { start, end } of this.kept) size += end - start;
    const bytes = new Uint8Array(size);
    let at = 0;
    for (const { start, end } of this.kept) {
      bytes.set(from.subarray(start, end), at);
      at += end - start;
    }
    return bytes;
  }

  /**
   * Copies the remaining records with new relative timestamps, because the delete horizon replaces
   * the batch's base timestamp.
   */
  private copyWithNewTimestamps(from: Uint8Array, base: number): Uint8Array {
    const sizes: number[] = [];
    let total = 0;
    for (const { end, keyLengthAt, offsetDelta, timestamp } of this.kept) {
      const size = 1 + varlongSize(timestampDelta(timestamp, base)) + varintSize(offsetDelta) + end - keyLengthAt;
      sizes.push(size);
      total += varintSize(size) + size;
    }
    const bytes = new Uint8Array(total);
    let at = 0;
    for (let i = 0; i < this.kept.length; i++) {
      const { end, keyLengthAt, offsetDelta, timestamp } = this.kept[i];
      at = writeVarint(bytes, at, sizes[i]);
      bytes[at++] = 0;
      at = writeVarlong(bytes, at, timestampDelta(timestamp, base));
      at = writeVarint(bytes, at, offsetDelta);
      bytes.set(from.subarray(keyLengthAt, end), at);
      at += end - keyLengthAt;
    }
    return bytes;
  }

  private sealBatch(batch: Uint8Array, count: number): Uint8Array {
    writeInt32(batch, LENGTH_AT, batch.length - LOG_OVERHEAD_BYTES);
    writeInt32(batch, 57, count);
    writeInt32(batch, CRC_AT, computeCrc(this.ports.digest, batch, 0));
    return batch;
  }
}

/**
 * Returns the time in ms until which the batch's tombstones must be kept, or −1 if no cleaning has
 * set it yet.
 */
export function deleteHorizon(bytes: Uint8Array, at: number): number {
  return (attributes(bytes, at) & DELETE_HORIZON_FLAG) === 0 ? -1 : baseTimestamp(bytes, at);
}

/** Returns the bytes of the batch that starts at `at`. */
export function wholeBatch(bytes: Uint8Array, at: number): Uint8Array {
  return bytes.subarray(at, at + batchBytes(bytes, at));
}

const NOTHING = new Uint8Array(0);
