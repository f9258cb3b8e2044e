import { readBigInt64, readInt64 } from "../../base/bytes.ts";
import { type Compression, CompressionError } from "../../ports/index.ts";
import { BATCH_HEADER_BYTES, batchBytes, codecOf, isLogAppendTime, recordCount } from "./batch.ts";
import { DECOMPRESSED_MAX_CONFIG, decompressRecords, MAX_DECOMPRESSED_BYTES } from "./compression.ts";
import { type ExactInt64, readBigVarlong, skipVarint } from "./varint.ts";

/**
 * Reads the records of a batch without creating an object for each one. Reuse the same cursor for
 * many batches. After `next()` has returned true, the fields describe the current record. Keys and
 * values are positions in `bytes`, and a length of −1 means null.
 */
export class RecordCursor {
  /** Bytes that the positions refer to: the batch itself, or its decompressed records. */
  bytes: Uint8Array = NOTHING;
  offset = 0;
  offsetDelta = 0;
  timestamp = 0;
  /** Original timestamp of the record, even if LogAppendTime replaces it in `timestamp`. */
  createTimestamp = 0;
  attributes = 0;
  /**
   * Position of the key's length. From here to `end`, the encoded record is the same at any offset
   * and in any batch.
   */
  keyLengthAt = 0;
  keyAt = 0;
  keyLength = -1;
  valueAt = 0;
  valueLength = -1;
  headerCount = 0;
  headersAt = 0;
  /** Start and end of the record, including its length prefix. */
  start = 0;
  end = 0;
  /** Index of the record in the batch. */
  index = -1;
  /**
   * Reason why the batch is invalid; null if it is valid. `next()` returns false for an invalid
   * batch.
   */
  flaw: string | null = null;
  /** Whether decompression failed. If false, any `flaw` refers to the records themselves. */
  isCompressionInvalid = false;
  /** Whether the decompressed records exceed the size limit. */
  isTooLarge = false;
  /** Whether there was not enough memory to decompress the records. */
  isOutOfMemory = false;

  private readonly compression: Compression;
  private readonly maxDecompressedBytes: number;
  private readonly isStrict: boolean;
  private position = 0;
  private limit = 0;
  private count = 0;
  private baseOffset = 0;
  private baseTimestamp = 0;
  private isBaseExact = true;
  private batch: Uint8Array = NOTHING;
  private batchAt = 0;
  private logAppendTime = -1;

  /** If `isStrict`, compressed records that Apache Kafka could not read are a flaw. */
  constructor(compression: Compression, maxDecompressedBytes: number = MAX_DECOMPRESSED_BYTES, isStrict = false) {
    this.isStrict = isStrict;
    this.compression = compression;
    this.maxDecompressedBytes = maxDecompressedBytes;
  }

  /**
   * Prepares the cursor to read the batch at `at`, decompressing its records if needed. Sets `flaw`
   * on failure.
   */
  reset(batch: Uint8Array, at: number): void {
    this.flaw = null;
    this.isCompressionInvalid = false;
    this.isTooLarge = false;
    this.isOutOfMemory = false;
    this.index = -1;
    this.count = recordCount(batch, at);
    this.baseOffset = readInt64(batch, at);
    this.baseTimestamp = readInt64(batch, at + 27);
    this.isBaseExact = Number.isSafeInteger(this.baseTimestamp);
    this.batch = batch;
    this.batchAt = at;
    this.logAppendTime = isLogAppendTime(batch, at) ? readInt64(batch, at + 35) : -1;
    const codec = codecOf(batch, at);
    const end = at + batchBytes(batch, at);
    if (codec === 0) {
      this.bytes = batch;
      this.position = at + BATCH_HEADER_BYTES;
      this.limit = end;
      return;
    }
    this.position = 0;
    this.limit = 0;
    this.bytes = NOTHING;
    if (this.count === 0) return;
    try {
      this.bytes = decompressRecords(
        this.compression,
        codec,
        batch,
        at + BATCH_HEADER_BYTES,
        end,
        this.maxDecompressedBytes,
        this.isStrict,
      );
    } catch (error) {
      if (!(error instanceof CompressionError)) throw error;
      this.isTooLarge = error.isTooLarge;
      this.isOutOfMemory = error.isOutOfMemory;
      this.flaw = error.isTooLarge
        ? `its records are larger than ${DECOMPRESSED_MAX_CONFIG} allows (${this.maxDecompressedBytes}) once they are decompressed`
        : error.message;
      this.isCompressionInvalid = true;
      return;
    }
    this.limit = this.bytes.length;
  }

  /**
   * Advances to the next record. Returns false at the end of the batch, or if the batch is
   * malformed (see `flaw`).
   */
  next(): boolean {
    if (this.flaw !== null) return false;
    if (this.index + 1 >= this.count) {
      if (this.position !== this.limit) this.flaw = "bytes remain after the last record";
      return false;
    }
    const b = this.bytes;
    this.start = this.position;
    const size = this.varint();
    const bodyAt = this.position;
    const end = bodyAt + size;
    if (size < 0 || end > this.limit || this.position > this.limit)
      return this.fail("a record is longer than its batch");
    this.end = end;
    if (this.position >= end) return this.fail("a record is too short");
    this.attributes = b[this.position++];
    this.createTimestamp = this.readTimestamp();
    this.timestamp = this.logAppendTime >= 0 ? this.logAppendTime : this.createTimestamp;
    this.offsetDelta = this.varint();
    this.offset = this.baseOffset + this.offsetDelta;
    this.keyLengthAt = this.position;
    this.keyLength = this.varint();
    this.keyAt = this.position;
    if (this.keyLength > 0) this.position += this.keyLength;
    if (this.position > end) return this.fail("a key is longer than its record");
    this.valueLength = this.varint();
    this.valueAt = this.position;
    if (this.valueLength > 0) this.position += this.valueLength;
    if (this.position > end) return this.fail("a value is longer than its record");
    this.headerCount = this.varint();
    this.headersAt = this.position;
    if (this.headerCount < 0 || this.headerCount > end - this.position) return this.fail("a header count is invalid");
    for (let i = 0; i < this.headerCount; i++) {
      const keyLength = this.varint();
      if (keyLength < 0 || keyLength > end - this.position) return this.fail("a header key is longer than its record");
      this.position += keyLength;
      const valueLength = this.varint();
      if (valueLength > end - this.position) return this.fail("a header value is longer than its record");
      if (valueLength > 0) this.position += valueLength;
    }
    if (this.position !== end) return this.fail("a record's length does not match its content");
    if (this.flaw !== null) return false;
    if (this.keyLength < 0) this.keyLength = -1;
    if (this.valueLength < 0) this.valueLength = -1;
    this.index++;
    return true;
  }

  /**
   * Exact timestamp as a string, for values outside the safe integer range, such as times in ns;
   * null if `timestamp` is already exact.
   */
  get exactTimestamp(): string | null {
    if (Number.isSafeInteger(this.timestamp)) return null;
    return String(this.logAppendTime >= 0 ? readBigInt64(this.batch, this.batchAt + 35) : this.exactCreateTimestamp);
  }

  /** `createTimestamp` without rounding. */
  get exactCreateTimestamp(): ExactInt64 {
    return Number.isSafeInteger(this.createTimestamp) ? this.createTimestamp : this.bigTimestamp();
  }

  private bigTimestamp(): bigint {
    // The delta follows the record's length and the attributes byte.
    const delta = readBigVarlong(this.bytes, skipVarint(this.bytes, this.start) + 1);
    return BigInt.asIntN(64, readBigInt64(this.batch, this.batchAt + 27) + delta);
  }

  /** View of the record's key; null if it has none. */
  get key(): Uint8Array | null {
    return this.keyLength < 0 ? null : this.bytes.subarray(this.keyAt, this.keyAt + this.keyLength);
  }

  /** View of the record's value; null if it has none. */
  get value(): Uint8Array | null {
    return this.valueLength < 0 ? null : this.bytes.subarray(this.valueAt, this.valueAt + this.valueLength);
  }

  /** Views of the record's headers. Avoid this getter on hot paths, because it is slow. */
  get headers(): { key: Uint8Array; value: Uint8Array | null }[] {
    const list: { key: Uint8Array; value: Uint8Array | null }[] = [];
    const resume = this.position;
    this.position = this.headersAt;
    for (let i = 0; i < this.headerCount; i++) {
      const keyLength = this.varint();
      const key = this.bytes.subarray(this.position, this.position + keyLength);
      this.position += keyLength;
      const valueLength = this.varint();
      const value = valueLength < 0 ? null : this.bytes.subarray(this.position, this.position + valueLength);
      if (valueLength > 0) this.position += valueLength;
      list.push({ key, value });
    }
    this.position = resume;
    return list;
  }

  private fail(flaw: string): boolean {
    this.flaw = flaw;
    return false;
  }

  /**
   * Reads a varint. May read past the end of the array, in which case the missing bytes count as 0.
   * The caller must check afterwards that the position is within the limit.
   */
  private varint(): number {
    const b = this.bytes;
    let at = this.position;
    let byte = b[at++];
    let v = byte & 0x7f;
    if (byte >= 0x80) {
      byte = b[at++];
      v |= (byte & 0x7f) << 7;
      if (byte >= 0x80) {
        byte = b[at++];
        v |= (byte & 0x7f) << 14;
        if (byte >= 0x80) {
          byte = b[at++];
          v |= (byte & 0x7f) << 21;
          if (byte >= 0x80) {
            byte = b[at++];
            v |= byte << 28;
            if (byte >= 0x80) this.flaw = "a varint is too long";
          }
        }
      }
    }
    this.position = at;
    return (v >>> 1) ^ -(v & 1);
  }

  /** Reads a timestamp delta, and returns the timestamp. */
  private readTimestamp(): number {
    const b = this.bytes;
    let at = this.position;
    let byte = b[at++];
    let v = byte & 0x7f;
    let scale = 128;
    let count = 1;
    while (byte >= 0x80) {
      if (++count > 10) {
        this.flaw = "a varlong is too long";
        break;
      }
      byte = b[at++];
      v += (byte & 0x7f) * scale;
      scale *= 128;
    }
    this.position = at;
    // Round only the sum, because a distant delete horizon makes both terms huge for an ordinary timestamp.
    if (count > 7 || !this.isBaseExact) return Number(this.bigTimestamp());
    return this.baseTimestamp + (v % 2 === 0 ? v / 2 : -(v + 1) / 2);
  }
}

const NOTHING = new Uint8Array(0);
