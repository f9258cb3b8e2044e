import { closeSync, openSync, readSync, statfsSync, unlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { PlacedRecord } from "../../admin/records/key-placement.ts";
import { ByteSource } from "../../schemas/byte-source.ts";
import { ByteWriter } from "../../schemas/byte-writer.ts";

const MEMORY_BYTES = 4 * 1024 * 1024;
/** Share of the folder's free space that the file may take. */
const SPACE_SHARE = 0.25;
/** Type of Linux's file system in memory. */
const TMPFS = 0x0102_1994;
const ABSENT = -1;

/**
 * Keeps batches of records until they may be sent: the first in memory, and the others in a temporary
 * file. Only this user may open the file, and it loses its name before it gets any data, so nothing
 * remains however the program ends.
 */
export class RecordSpool {
  /** Whether all batches were kept. The temporary folder may be missing, read-only or too small. */
  isComplete = true;
  private readonly batchBytes: number;
  private readonly folder: string;
  private readonly out = new ByteWriter();
  /** Each batch's bytes, or their number if they are in the file. */
  private readonly kept: (Uint8Array | number)[] = [];
  private memoryLeft: number;
  private fileLeft = 0;
  private file: number | null = null;

  /** Batches are joined until they have `batchBytes`. */
  constructor(batchBytes: number, folder = tmpdir(), memoryBytes = MEMORY_BYTES) {
    this.batchBytes = batchBytes;
    this.folder = folder;
    this.memoryLeft = memoryBytes;
  }

  add(records: readonly PlacedRecord[]): void {
    if (!this.isComplete) return;
    for (const record of records) writeRecord(this.out, record);
    if (this.out.length < this.batchBytes) return;
    const bytes = this.out.peek();
    this.out.rewind(0);
    this.memoryLeft -= bytes.length;
    if (this.memoryLeft >= 0) this.kept.push(bytes.slice());
    else if (this.tryWrite(bytes)) this.kept.push(bytes.length);
    else this.close();
  }

  *batches(): Generator<PlacedRecord[]> {
    let position = 0;
    for (const each of this.kept) {
      yield readRecords(typeof each === "number" ? this.read(position, each) : each);
      if (typeof each === "number") position += each;
    }
    if (this.out.length > 0) yield readRecords(this.out.peek());
  }

  /** Discards all batches. */
  close(): void {
    if (this.file !== null) closeSync(this.file);
    this.file = null;
    this.kept.length = 0;
    this.isComplete = false;
  }

  private tryWrite(bytes: Uint8Array): boolean {
    try {
      if (this.file === null) {
        const { type, bavail, bsize } = statfsSync(this.folder);
        this.fileLeft = SPACE_SHARE * Math.min(bavail * bsize, type === TMPFS ? process.availableMemory() : Infinity);
        const path = join(this.folder, `holdfast-input-${crypto.randomUUID()}`);
        this.file = openSync(path, "wx+", 0o600);
        unlinkSync(path);
      }
      this.fileLeft -= bytes.length;
      if (this.fileLeft >= 0) writeFileSync(this.file, bytes);
      return this.fileLeft >= 0;
    } catch (error) {
      if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
      return false;
    }
  }

  private read(position: number, length: number): Uint8Array {
    const bytes = new Uint8Array(Buffer.allocUnsafeSlow(length).buffer);
    for (let at = 0; at < length;) {
      const count = readSync(this.file as number, bytes, at, length - at, position + at);
      if (count === 0) throw new Error("The temporary file of the checked records ends early.");
      at += count;
    }
    return bytes;
  }
}

function writeRecord(out: ByteWriter, { key, value, headers, timestamp, partition }: PlacedRecord): void {
  writeBytes(out, key);
  writeBytes(out, value);
  out.zigzag(timestamp ?? ABSENT);
  out.zigzag(partition ?? ABSENT);
  out.zigzag(headers?.length ?? 0);
  if (headers === undefined) return;
  for (const header of headers) {
    writeBytes(out, header.key);
    writeBytes(out, header.value);
  }
}

function writeBytes(out: ByteWriter, bytes: Uint8Array | null): void {
  out.zigzag(bytes?.length ?? ABSENT);
  if (bytes !== null) out.bytes(bytes);
}

function readRecords(bytes: Uint8Array): PlacedRecord[] {
  const records: PlacedRecord[] = [];
  for (const source = new ByteSource(bytes); source.left > 0;) records.push(readRecord(source));
  return records;
}

function readRecord(source: ByteSource): PlacedRecord {
  const key = readBytes(source);
  const value = readBytes(source);
  const timestamp = readNumber(source);
  const partition = readNumber(source);
  const headers: { key: Uint8Array; value: Uint8Array | null }[] = [];
  for (let left = Number(source.zigzag()); left > 0; left--)
    headers.push({ key: readBytes(source) as Uint8Array, value: readBytes(source) });
  return { key, value, headers, timestamp, partition };
}

function readBytes(source: ByteSource): Uint8Array | null {
  const length = readNumber(source);
  return length === undefined ? null : source.take(length);
}

function readNumber(source: ByteSource): number | undefined {
  const number = Number(source.zigzag());
  return number === ABSENT ? undefined : number;
}
