import { isSafeInt64, readInt32, writeInt32 } from "../../base/bytes.ts";
import type { CodecId, Compression, Digest } from "../../ports/index.ts";
import { ErrorCode } from "../errors.ts";
import {
  BATCH_HEADER_BYTES,
  baseOffset,
  baseSequence,
  batchBytes,
  CODEC_MASK,
  codecOf,
  computeCrc,
  crc,
  isControl,
  isLogAppendTime,
  LENGTH_AT,
  LOG_OVERHEAD_BYTES,
  lastOffsetDelta,
  MAGIC_AT,
  maxTimestamp,
  NO_PRODUCER_EPOCH,
  NO_TIMESTAMP,
  producerEpoch,
  producerId,
  recordCount,
  setBaseOffset,
  setMaxTimestamp,
  setPartitionLeaderEpoch,
} from "./batch.ts";
import { compressRecords } from "./compression.ts";
import { RecordCursor } from "./cursor.ts";
import { skipVarint, varintSize, writeVarint } from "./varint.ts";

/** The reason why a record is invalid. One invalid record causes the whole batch to be rejected. */
export interface RecordError {
  readonly batchIndex: number;
  readonly message: string | null;
}

/** The topic configs that determine which batches a leader accepts and how it stores them. */
export interface ValidationRules {
  readonly maxMessageBytes: number;
  /** Maximum size of a record in a compressed batch, without its length field; absent for no limit. */
  readonly maxRecordBytes?: number;
  readonly compact: boolean;
  readonly compressionType: "producer" | "uncompressed" | "gzip" | "snappy" | "lz4" | "zstd";
  readonly compressionLevel: number | null;
  readonly messageTimestampType: "CreateTime" | "LogAppendTime";
  readonly messageTimestampBeforeMaxMs: number;
  readonly messageTimestampAfterMaxMs: number;
}

/** The result of `BatchValidator.check`. */
export interface CheckedBatch {
  readonly error: number;
  readonly message: string | null;
  readonly recordErrors: readonly RecordError[];
  readonly bytes: Uint8Array;
  readonly recordCount: number;
  readonly maxTimestamp: number;
}

const TARGET_CODEC = { producer: -1, uncompressed: 0, gzip: 1, snappy: 2, lz4: 3, zstd: 4 } as const;
const NO_ERRORS: readonly RecordError[] = [];
/** Minimum value of the length field, in any message format. */
const MIN_LENGTH = 14;
/** Limit of a record's size if the topic has none. */
const MAX_BODY_BYTES = 2147483639;
const MAX_RECORD_ERRORS = 1000;

/**
 * Validates a batch from a producer or coordinator and completes it before the leader appends it
 * (Kafka: ProduceRequest.validateRecords, UnifiedLog.analyzeAndValidateRecords and LogValidator).
 * There must be exactly one valid batch with magic 2. Its timestamps must be in the allowed range,
 * and its records must have keys if the topic is compacted. The offset, leader epoch and timestamp
 * are then written in place. The batch is rebuilt only if the topic requires another codec or the
 * offset deltas of an uncompressed batch are wrong. The validator's fields hold the result until the
 * next call.
 */
export class BatchValidator {
  /** Error code from the validation. If it is 0, `bytes` is the batch to append. */
  error = 0;
  message: string | null = null;
  recordErrors: readonly RecordError[] = NO_ERRORS;
  /** The validated batch, without any trailing bytes. */
  bytes: Uint8Array = NOTHING;
  recordCount = 0;
  /** Latest timestamp of the records; −1 if they have none. */
  maxTimestamp: number = NO_TIMESTAMP;
  /** Time at which the batch was appended; −1 if the topic uses CreateTime. */
  logAppendTime = -1;

  private readonly digest: Digest;
  private readonly compression: Compression;
  private readonly cursor: RecordCursor;

  constructor(ports: { digest: Digest; compression: Compression }, maxDecompressedBytes?: number) {
    this.digest = ports.digest;
    this.compression = ports.compression;
    this.cursor = new RecordCursor(ports.compression, maxDecompressedBytes, true);
  }

  /**
   * Checks everything that does not depend on the batch's position in the log. Must be followed by
   * `complete`. Rejects control records if `fromClient` is true. `skippedMs` is how far the
   * client's clock may be behind; a negative value means that it may be ahead. Returns whether the
   * batch may be appended.
   */
  check(
    records: Uint8Array,
    rules: ValidationRules,
    now: number,
    fromClient: boolean,
    requestVersion: number,
    skippedMs = 0,
  ): boolean {
    this.error = 0;
    this.message = null;
    this.recordErrors = NO_ERRORS;
    this.maxTimestamp = NO_TIMESTAMP;
    this.logAppendTime = -1;
    this.recordCount = 0;
    if (!this.checkBatch(records, rules, fromClient, requestVersion)) return false;
    const sourceCodec = codecOf(this.bytes, 0);
    const wanted = TARGET_CODEC[rules.compressionType];
    const targetCodec = wanted < 0 || isControl(this.bytes, 0) ? sourceCodec : wanted;
    const hasSequentialOffsets = this.checkRecords(rules, now, skippedMs, sourceCodec !== targetCodec);
    if (this.error !== 0) return false;
    if (!hasSequentialOffsets && sourceCodec !== 0 && sourceCodec === targetCodec)
      return this.fail(ErrorCode.INVALID_RECORD, "The offset deltas of a compressed batch must be 0, 1, 2 and so on.");
    if (sourceCodec !== targetCodec || !hasSequentialOffsets) {
      if (!this.rebuild(targetCodec, rules, hasSequentialOffsets)) return false;
    }
    this.recordCount = recordCount(this.bytes, 0);
    return true;
  }

  /**
   * Uses the result of a `check` that ran in another thread. Returns whether the batch may be
   * appended.
   */
  adopt(checked: CheckedBatch): boolean {
    this.error = checked.error;
    this.message = checked.message;
    this.recordErrors = checked.recordErrors;
    this.bytes = checked.bytes;
    this.recordCount = checked.recordCount;
    this.maxTimestamp = checked.maxTimestamp;
    this.logAppendTime = -1;
    return this.error === 0;
  }

  /** Writes the offset, the leader epoch and the timestamp into a batch that passed `check`. */
  complete(rules: ValidationRules, firstOffset: number, leaderEpoch: number, now: number): void {
    const logAppendTime = rules.messageTimestampType === "LogAppendTime";
    setBaseOffset(this.bytes, 0, firstOffset);
    setPartitionLeaderEpoch(this.bytes, 0, leaderEpoch);
    if (logAppendTime) {
      this.maxTimestamp = now;
      this.logAppendTime = now;
    }
    setMaxTimestamp(this.digest, this.bytes, 0, logAppendTime, this.maxTimestamp);
  }

  private fail(error: number, message: string): false {
    this.error = error;
    this.message = message;
    return false;
  }

  /** Checks the header and CRC of the batch. If they are valid, sets `bytes` to the batch. */
  private checkBatch(b: Uint8Array, rules: ValidationRules, fromClient: boolean, requestVersion: number): boolean {
    if (b.length < LOG_OVERHEAD_BYTES) return this.fail(ErrorCode.INVALID_RECORD, "The record batch is missing.");
    const length = readInt32(b, LENGTH_AT);
    if (length < MIN_LENGTH) return this.fail(ErrorCode.CORRUPT_MESSAGE, `The batch length ${length} is invalid.`);
    if (b.length <= MAGIC_AT) return this.fail(ErrorCode.INVALID_RECORD, "The record batch is incomplete.");
    const magic = b[MAGIC_AT];
    if (magic > 2) return this.fail(ErrorCode.CORRUPT_MESSAGE, `Message format ${magic} is unknown.`);
    const size = LOG_OVERHEAD_BYTES + length;
    if (b.length < size) return this.fail(ErrorCode.INVALID_RECORD, "The record batch is incomplete.");
    if (magic !== 2) {
      return this.fail(
        ErrorCode.INVALID_RECORD,
        `Message format ${magic} is not accepted, only record batches (format 2).`,
      );
    }
    if (size < BATCH_HEADER_BYTES) return this.fail(ErrorCode.CORRUPT_MESSAGE, `The batch size ${size} is invalid.`);
    const codec = codecOf(b, 0);
    if (fromClient && requestVersion < 7 && codec === 4) {
      return this.fail(
        ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
        `Produce requests of version ${requestVersion} must not use zstd.`,
      );
    }
    if (!this.checkTrailingBytes(b, size)) return false;
    if (fromClient && baseOffset(b, 0) !== 0) {
      return this.fail(ErrorCode.INVALID_RECORD, "The base offset of a produced batch must be 0.");
    }
    if (size > rules.maxMessageBytes) {
      return this.fail(
        ErrorCode.MESSAGE_TOO_LARGE,
        `The batch has ${size} bytes, more than max.message.bytes allows (${rules.maxMessageBytes}).`,
      );
    }
    if (crc(b, 0) !== computeCrc(this.digest, b, 0)) {
      return this.fail(ErrorCode.CORRUPT_MESSAGE, "The batch does not match its CRC.");
    }
    if ((b[22] & CODEC_MASK) > 4) {
      return this.fail(ErrorCode.UNSUPPORTED_COMPRESSION_TYPE, `Codec ${b[22] & CODEC_MASK} is unknown.`);
    }
    const count = recordCount(b, 0);
    if (fromClient) {
      const delta = lastOffsetDelta(b, 0);
      if (delta < 0) return this.fail(ErrorCode.INVALID_RECORD, "The batch has an invalid offset range.");
      if (count <= 0)
        return this.fail(ErrorCode.INVALID_RECORD, `The batch has an invalid count of records: ${count}.`);
      if (delta + 1 !== count) {
        return this.fail(
          ErrorCode.INVALID_RECORD,
          `The batch has ${count} records, but its offsets are for ${delta + 1}.`,
        );
      }
      if (isControl(b, 0)) return this.fail(ErrorCode.INVALID_RECORD, "Clients must not write control records.");
      if (!isSafeInt64(b, 43)) return this.fail(ErrorCode.INVALID_RECORD, "The producer id is out of range.");
      if (producerId(b, 0) !== -1 && baseSequence(b, 0) < 0) {
        return this.fail(ErrorCode.INVALID_RECORD, `The sequence number ${baseSequence(b, 0)} is invalid.`);
      }
      if (producerId(b, 0) >= 0 && producerEpoch(b, 0) < NO_PRODUCER_EPOCH) {
        return this.fail(ErrorCode.INVALID_PRODUCER_EPOCH, `The producer epoch ${producerEpoch(b, 0)} is invalid.`);
      }
    } else if (count <= 0 || lastOffsetDelta(b, 0) + 1 !== count) {
      return this.fail(ErrorCode.INVALID_RECORD, "The batch's count of records does not match its offsets.");
    }
    this.bytes = b.length === size ? b : b.subarray(0, size);
    return true;
  }

  /**
   * Checks the bytes that follow the first batch. As in Apache Kafka, a second batch is rejected,
   * but an incomplete one is ignored.
   */
  private checkTrailingBytes(b: Uint8Array, at: number): boolean {
    const rest = b.length - at;
    if (rest < LOG_OVERHEAD_BYTES) return true;
    const length = readInt32(b, at + LENGTH_AT);
    if (length < MIN_LENGTH) return this.fail(ErrorCode.CORRUPT_MESSAGE, `The batch length ${length} is invalid.`);
    if (rest > MAGIC_AT && b[at + MAGIC_AT] > 2) {
      return this.fail(ErrorCode.CORRUPT_MESSAGE, `Message format ${b[at + MAGIC_AT]} is unknown.`);
    }
    if (rest < LOG_OVERHEAD_BYTES + length) return true;
    return this.fail(ErrorCode.INVALID_RECORD, "A produce request must have exactly one record batch per partition.");
  }

  /**
   * Checks each record and sets `maxTimestamp`. Returns whether the records' offset deltas are 0,
   * 1, 2, …
   */
  private checkRecords(rules: ValidationRules, now: number, skippedMs: number, changesCodec: boolean): boolean {
    const cursor = this.cursor;
    const usesCreateTime = rules.messageTimestampType === "CreateTime";
    const batchHasLogAppendTime = isLogAppendTime(this.bytes, 0);
    const lacksAppendTime = batchHasLogAppendTime && maxTimestamp(this.bytes, 0) === NO_TIMESTAMP;
    // A client may use real time or cluster time. Cluster time is behind if the cluster started
    // from an old snapshot.
    const latest = now - Math.min(skippedMs, 0) + limitOrInfinity(rules.messageTimestampAfterMaxMs);
    // Apache Kafka treats a timestamp as being in the future if its difference from the current
    // time overflows 64 bits.
    const lowest = Number.isFinite(latest) ? now - 2 ** 63 : Number.NEGATIVE_INFINITY;
    // Apache Kafka cannot write a negative timestamp when it rebuilds a batch.
    const earliest = Math.max(
      changesCodec ? 0 : lowest,
      now - Math.max(skippedMs, 0) - limitOrInfinity(rules.messageTimestampBeforeMaxMs),
    );
    let errors: RecordError[] | null = null;
    let hasInvalidTimestamp = false;
    let hasSequentialOffsets = true;
    let newest = NO_TIMESTAMP;
    const maxBodyBytes = codecOf(this.bytes, 0) === 0 ? MAX_BODY_BYTES : (rules.maxRecordBytes ?? MAX_BODY_BYTES);
    const maxRecordBytes = varintSize(maxBodyBytes) + maxBodyBytes;
    cursor.reset(this.bytes, 0);
    while (cursor.next()) {
      const timestamp = lacksAppendTime ? NO_TIMESTAMP : cursor.timestamp;
      let message: string | null = null;
      if (rules.compact && cursor.keyLength < 0) {
        message = "A compacted topic does not accept a record without a key.";
      } else if (cursor.end - cursor.start > maxRecordBytes) {
        message = `The record is larger than max.decompressed.message.bytes allows (${maxBodyBytes}).`;
      } else if (usesCreateTime && timestamp !== NO_TIMESTAMP) {
        if (timestamp < earliest || timestamp > latest) {
          message = `Timestamp ${timestamp} of the record is not within [${earliest}, ${latest}].`;
          hasInvalidTimestamp = true;
        }
      } else if (batchHasLogAppendTime) {
        message = "A producer must not set the timestamp type LogAppendTime.";
        hasInvalidTimestamp = true;
      }
      if (message !== null && (errors ??= []).length < MAX_RECORD_ERRORS) {
        errors.push({ batchIndex: cursor.index, message });
      }
      if (timestamp > newest) newest = timestamp;
      if (cursor.offsetDelta !== cursor.index) hasSequentialOffsets = false;
    }
    if (cursor.isTooLarge) {
      this.fail(ErrorCode.MESSAGE_TOO_LARGE, `The batch is too large: ${cursor.flaw}.`);
    } else if (cursor.isOutOfMemory) {
      // The batch may be valid, so return an error that makes the client retry.
      this.fail(ErrorCode.REQUEST_TIMED_OUT, `The batch could not be checked: ${cursor.flaw}.`);
    } else if (cursor.flaw !== null) {
      this.fail(ErrorCode.INVALID_RECORD, `The batch is malformed: ${cursor.flaw}.`);
    } else if (errors !== null) {
      this.recordErrors = errors;
      this.fail(
        hasInvalidTimestamp ? ErrorCode.INVALID_TIMESTAMP : ErrorCode.INVALID_RECORD,
        hasInvalidTimestamp
          ? "One or more records have been rejected due to invalid timestamp"
          : `One or more records were rejected; the first: ${errors[0].message}`,
      );
    }
    this.maxTimestamp = newest;
    return hasSequentialOffsets;
  }

  /** Rebuilds the batch with another codec or with correct offset deltas. */
  private rebuild(targetCodec: number, rules: ValidationRules, hasSequentialOffsets: boolean): boolean {
    const old = this.bytes;
    let records: Uint8Array;
    if (hasSequentialOffsets) {
      records = codecOf(old, 0) === 0 ? old.subarray(BATCH_HEADER_BYTES) : this.cursor.bytes;
    } else {
      records = this.renumber();
    }
    if (targetCodec !== 0) {
      const codec = targetCodec as CodecId;
      if (!this.compression.supports(codec)) {
        return this.fail(
          ErrorCode.UNSUPPORTED_COMPRESSION_TYPE,
          `compression.type is ${rules.compressionType}, which this build does not support.`,
        );
      }
      records = compressRecords(this.compression, codec, records, rules.compressionLevel ?? undefined);
    }
    const bytes = new Uint8Array(BATCH_HEADER_BYTES + records.length);
    bytes.set(old.subarray(0, BATCH_HEADER_BYTES));
    bytes.set(records, BATCH_HEADER_BYTES);
    writeInt32(bytes, LENGTH_AT, bytes.length - LOG_OVERHEAD_BYTES);
    bytes[22] = (bytes[22] & ~CODEC_MASK) | targetCodec;
    writeInt32(bytes, 17, computeCrc(this.digest, bytes, 0));
    if (batchBytes(bytes, 0) > rules.maxMessageBytes) {
      return this.fail(
        ErrorCode.MESSAGE_TOO_LARGE,
        `The batch has ${bytes.length} bytes when stored, more than max.message.bytes allows (${rules.maxMessageBytes}).`,
      );
    }
    this.bytes = bytes;
    return true;
  }

  private renumber(): Uint8Array {
    const cursor = this.cursor;
    cursor.reset(this.bytes, 0);
    let size = 0;
    while (cursor.next()) size += renumberedBytes(cursor);
    const records = new Uint8Array(size);
    cursor.reset(this.bytes, 0);
    let at = 0;
    while (cursor.next()) {
      const body = renumberedBodySize(cursor);
      at = writeVarint(records, at, body);
      const head = attributesAndTimestamp(cursor);
      records.set(head, at);
      at += head.length;
      at = writeVarint(records, at, cursor.index);
      records.set(cursor.bytes.subarray(cursor.keyLengthAt, cursor.end), at);
      at += cursor.end - cursor.keyLengthAt;
    }
    return records;
  }
}

/**
 * Returns `ms`, or Infinity if it reaches the largest safe integer. Such a value must mean no
 * limit, because timestamps in ns are that large.
 */
function limitOrInfinity(ms: number): number {
  return ms >= Number.MAX_SAFE_INTEGER ? Number.POSITIVE_INFINITY : ms;
}

/** Returns the bytes between a record's length and its offset delta. */
function attributesAndTimestamp({ bytes, start }: RecordCursor): Uint8Array {
  const at = skipVarint(bytes, start);
  return bytes.subarray(at, skipVarint(bytes, at + 1));
}

function renumberedBodySize(cursor: RecordCursor): number {
  return attributesAndTimestamp(cursor).length + varintSize(cursor.index) + cursor.end - cursor.keyLengthAt;
}

function renumberedBytes(cursor: RecordCursor): number {
  const body = renumberedBodySize(cursor);
  return varintSize(body) + body;
}

const NOTHING = new Uint8Array(0);
