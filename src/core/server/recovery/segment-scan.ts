import { readInt32 } from "../../base/bytes.ts";
import { type Digest, DiskError, type DiskFile, type Ports } from "../../ports/index.ts";
import {
  ATTRIBUTES_AT,
  BATCH_HEADER_BYTES,
  batchBytes,
  crc,
  LENGTH_AT,
  lastOffsetDelta,
  MAGIC_AT,
  recordCount,
} from "../../protocol/records/batch.ts";

/** A batch that matches its CRC, or a range of bytes that contains no such batch. */
export interface SegmentPart {
  /** Position in the file, in bytes. */
  readonly position: number;
  readonly length: number;
  /** Bytes of the batch; null if the range is damaged. */
  readonly batch: Uint8Array | null;
  /** Description of the damage; "" for a batch. */
  readonly detail: string;
}

const WINDOW_BYTES = 1024 * 1024;

/**
 * Yields all bytes of a segment file as intact batches and damaged ranges, reading one megabyte at a
 * time. After damage, the scan resumes at the next batch that matches its CRC.
 */
export function* scanSegment({ disk, digest }: Pick<Ports, "disk" | "digest">, path: string): Generator<SegmentPart> {
  let file: DiskFile | null = null;
  let size = 0;
  let position = 0;
  try {
    file = disk.open(path, false);
    size = file.size();
    const window = new FileWindow(file, size, digest);
    while (position < size) {
      const detail = window.flawAt(position);
      const length = detail === null ? window.declaredLength(position) : window.nextBatchAfter(position) - position;
      yield { position, length, batch: detail === null ? window.view(position, length) : null, detail: detail ?? "" };
      position += length;
    }
  } catch (error) {
    if (!(error instanceof DiskError)) throw error;
    yield { position, length: size - position, batch: null, detail: `the file cannot be read (${error.code})` };
  } finally {
    file?.close();
  }
}

/** The part of a file that is in memory. Views stay valid when the window moves on. */
class FileWindow {
  private readonly file: DiskFile;
  private readonly size: number;
  private readonly digest: Digest;
  private bytes: Uint8Array = new Uint8Array(0);
  private start = 0;

  constructor(file: DiskFile, size: number, digest: Digest) {
    this.file = file;
    this.size = size;
    this.digest = digest;
  }

  view(position: number, length: number): Uint8Array {
    const at = this.load(position, length);
    return this.bytes.subarray(at, at + length);
  }

  declaredLength(position: number): number {
    const at = this.load(position, BATCH_HEADER_BYTES);
    return batchBytes(this.bytes, at);
  }

  /** Returns why there is no intact batch at `position`, or null if there is one. */
  flawAt(position: number): string | null {
    if (position + BATCH_HEADER_BYTES > this.size) return "the file ends in the middle of a batch";
    const at = this.load(position, BATCH_HEADER_BYTES);
    const { bytes } = this;
    const length = batchBytes(bytes, at);
    const count = recordCount(bytes, at);
    if (bytes[at + MAGIC_AT] !== 2 || length < BATCH_HEADER_BYTES) return "a batch has an invalid header";
    if (count < 0 || count > lastOffsetDelta(bytes, at) + 1) return "a batch has an invalid header";
    if (position + length > this.size) return "a batch is longer than the rest of the file";
    const expected = crc(bytes, at);
    return this.crcOf(position + ATTRIBUTES_AT, position + length) === expected
      ? null
      : "a batch does not match its CRC";
  }

  /** Returns the position of the next intact batch, or the file's size if there is none. */
  nextBatchAfter(position: number): number {
    const last = this.size - BATCH_HEADER_BYTES;
    if (position > last) return this.size;
    // The declared length is tried first, because a record's value may itself contain a batch.
    const end = position + this.declaredLength(position);
    if (end === this.size || (end >= position + BATCH_HEADER_BYTES && end <= last && this.flawAt(end) === null))
      return end;
    for (let next = position + 1; next <= last; next++) {
      const at = this.load(next, BATCH_HEADER_BYTES);
      if (this.bytes[at + MAGIC_AT] === 2 && readInt32(this.bytes, at + LENGTH_AT) > 0 && this.flawAt(next) === null)
        return next;
    }
    return this.size;
  }

  /** Computes the CRC in pieces, because a damaged length may span the whole file. */
  private crcOf(from: number, to: number): number {
    let value = 0;
    for (let position = from; position < to; position += WINDOW_BYTES) {
      const length = Math.min(WINDOW_BYTES, to - position);
      const at = this.load(position, length);
      value = this.digest.crc32cUpdate(value, this.bytes, at, at + length);
    }
    return value;
  }

  /** Moves the window over a range of the file, and returns the index of the range in `bytes`. */
  private load(position: number, length: number): number {
    if (position < this.start || position + length > this.start + this.bytes.length) {
      this.bytes = new Uint8Array(Math.min(Math.max(length, WINDOW_BYTES), this.size - position));
      this.start = position;
      this.file.readSync(this.bytes, 0, this.bytes.length, position);
    }
    return position - this.start;
  }
}
