import * as fs from "node:fs";
import { assert } from "../../core/base/assert.ts";
import { type DiskCompletion, DiskError, type DiskFile, type DiskReadCompletion } from "../../core/ports/index.ts";
import { setImmediate } from "../time/real-time.ts";
import type { Descriptors } from "./descriptors.ts";
import { captureDiskError, diskError, withDiskErrors } from "./disk-error.ts";
import { fileIdentity } from "./file-identity.ts";
import type { InlineWrites } from "./inline-writes.ts";

/**
 * Number of unsynced bytes that triggers a flush even if no sync is required, because a full page
 * cache would block every write.
 */
const FLUSH_BYTES = 256 * 1024;

/** An open file. It is closed only after its pending operations have completed. */
export class NodeFile implements DiskFile {
  readonly path: string;
  readonly fd: number;
  private readonly inlineWrites: InlineWrites | null;
  private readonly descriptors: Descriptors;
  private readonly needsSync: () => boolean;
  private pending = 0;
  /** Bytes written since the last sync started. */
  private unsyncedBytes = 0;
  private isClosed = false;

  constructor(
    path: string,
    fd: number,
    inlineWrites: InlineWrites | null,
    descriptors: Descriptors,
    needsSync: () => boolean,
  ) {
    this.path = path;
    this.fd = fd;
    this.inlineWrites = inlineWrites;
    this.descriptors = descriptors;
    this.needsSync = needsSync;
    descriptors.onOpened();
  }

  size(): number {
    return this.stat().size;
  }

  modifiedMs(): number {
    return Math.floor(this.stat().mtimeMs);
  }

  identity(): string {
    this.requireOpen();
    return withDiskErrors(this.path, () => fileIdentity(this.fd));
  }

  private stat(): fs.Stats {
    this.requireOpen();
    return withDiskErrors(this.path, () => fs.fstatSync(this.fd));
  }

  readSync(into: Uint8Array, at: number, length: number, position: number): number {
    this.requireOpen();
    return withDiskErrors(this.path, () => {
      let count = 0;
      while (count < length) {
        const read = fs.readSync(this.fd, into, at + count, length - count, position + count);
        if (read === 0) break;
        count += read;
      }
      return count;
    });
  }

  writeSync(bytes: Uint8Array, position: number): void {
    this.requireOpen();
    withDiskErrors(this.path, () => {
      for (let at = 0; at < bytes.length;) {
        at += fs.writeSync(this.fd, bytes, at, bytes.length - at, position + at);
      }
    });
  }

  truncate(length: number): void {
    this.requireOpen();
    withDiskErrors(this.path, () => fs.ftruncateSync(this.fd, length));
  }

  syncSync(): void {
    this.requireOpen();
    if (this.needsSync()) withDiskErrors(this.path, () => fs.fdatasyncSync(this.fd));
  }

  read(position: number, into: Uint8Array, completion: DiskReadCompletion): void {
    if (this.descriptors.isShort) {
      this.readSynchronously(position, into, completion);
      return;
    }
    this.startOperation();
    if (readOperations.length === 0) readOperations.push(new ReadOperation());
    (readOperations.pop() as ReadOperation).start(this, position, into, completion);
  }

  /**
   * Reads synchronously while descriptors are scarce, so that the file can be closed as soon as
   * this method returns.
   */
  private readSynchronously(position: number, into: Uint8Array, completion: DiskReadCompletion): void {
    let count = 0;
    const failure = captureDiskError(() => {
      count = this.readSync(into, 0, into.length, position);
    });
    setImmediate(() => completion.onDiskRead(failure, count));
  }

  private writeSynchronously(position: number, chunks: readonly Uint8Array[], completion: DiskCompletion): void {
    let at = position;
    const failure = captureDiskError(() => {
      for (const chunk of chunks) {
        this.writeSync(chunk, at);
        at += chunk.length;
      }
    });
    setImmediate(() => completion.onDiskDone(failure));
  }

  write(position: number, chunks: readonly Uint8Array[], completion: DiskCompletion): void {
    this.requireOpen();
    for (let i = 0; i < chunks.length; i++) this.unsyncedBytes += chunks[i].length;
    if (this.descriptors.isShort) {
      this.writeSynchronously(position, chunks, completion);
      return;
    }
    if (this.inlineWrites?.write(this.fd, position, chunks, completion)) return;
    this.startOperation();
    if (writeOperations.length === 0) writeOperations.push(new WriteOperation());
    (writeOperations.pop() as WriteOperation).start(this, position, chunks, completion);
  }

  sync(completion: DiskCompletion): void {
    const isSmall = this.unsyncedBytes < FLUSH_BYTES;
    if (!isSmall) this.unsyncedBytes = 0;
    if (isSmall && !this.needsSync()) {
      this.requireOpen();
      setImmediate(() => completion.onDiskDone(null));
      return;
    }
    this.startOperation();
    fs.fdatasync(this.fd, (error) => {
      this.onOperationDone();
      completion.onDiskDone(error === null ? null : diskError(error, this.path));
    });
  }

  close(): void {
    if (this.isClosed) return;
    this.isClosed = true;
    if (this.pending === 0) this.closeDescriptor();
  }

  private startOperation(): void {
    this.requireOpen();
    this.pending++;
  }

  /** Called by each operation on completion, before the operation's callback runs. */
  onOperationDone(): void {
    this.pending--;
    if (this.isClosed && this.pending === 0) this.closeDescriptor();
  }

  private requireOpen(): void {
    assert(!this.isClosed, "a file must not be used after it was closed");
  }

  /**
   * Closes the descriptor. Errors from close(2) can be ignored, because unsynced data is not
   * guaranteed to be durable. Durability comes from syncing the file through another descriptor,
   * which covers all earlier writes and reports their errors.
   */
  private closeDescriptor(): void {
    const { descriptors } = this;
    if (!descriptors.closesSynchronously) {
      fs.close(this.fd, () => descriptors.onClosed());
      return;
    }
    try {
      fs.closeSync(this.fd);
    } catch {
      // The error can be ignored, as explained above. The descriptor is released either way.
    }
    descriptors.onClosed();
  }
}

/** Pools of reusable operations, which avoid allocating a closure and an object per operation. */
const readOperations: ReadOperation[] = [];
const writeOperations: WriteOperation[] = [];
const NO_FILE = null as unknown as NodeFile;
const NO_BYTES = new Uint8Array(0);
const NO_CHUNKS: readonly Uint8Array[] = [];
const NO_READER: DiskReadCompletion = { onDiskRead() {} };
const NO_WRITER: DiskCompletion = { onDiskDone() {} };

class ReadOperation {
  private file: NodeFile = NO_FILE;
  private position = 0;
  private into: Uint8Array = NO_BYTES;
  private count = 0;
  private completion: DiskReadCompletion = NO_READER;
  private readonly onRead: (error: NodeJS.ErrnoException | null, count: number) => void;

  constructor() {
    this.onRead = (error, count) => this.read(error, count);
  }

  start(file: NodeFile, position: number, into: Uint8Array, completion: DiskReadCompletion): void {
    this.file = file;
    this.position = position;
    this.into = into;
    this.count = 0;
    this.completion = completion;
    this.next();
  }

  private next(): void {
    const { file, into, count } = this;
    fs.read(file.fd, into, count, into.length - count, this.position + count, this.onRead);
  }

  private read(error: NodeJS.ErrnoException | null, count: number): void {
    if (error === null) this.count += count;
    if (error === null && count > 0 && this.count < this.into.length) {
      this.next();
      return;
    }
    const { file, completion } = this;
    const total = this.count;
    this.file = NO_FILE;
    this.into = NO_BYTES;
    this.completion = NO_READER;
    readOperations.push(this);
    file.onOperationDone();
    completion.onDiskRead(error === null ? null : diskError(error, file.path), total);
  }
}

class WriteOperation {
  private file: NodeFile = NO_FILE;
  private position = 0;
  private chunks: readonly Uint8Array[] = NO_CHUNKS;
  private completion: DiskCompletion = NO_WRITER;
  private readonly onWritten: (error: NodeJS.ErrnoException | null, count: number) => void;

  constructor() {
    this.onWritten = (error, count) => this.onWriteDone(error, count);
  }

  start(file: NodeFile, position: number, chunks: readonly Uint8Array[], completion: DiskCompletion): void {
    this.file = file;
    this.position = position;
    this.chunks = chunks;
    this.completion = completion;
    this.next();
  }

  private next(): void {
    const { file, chunks, position } = this;
    if (chunks.length === 1) fs.write(file.fd, chunks[0], 0, chunks[0].length, position, this.onWritten);
    else fs.writev(file.fd, chunks, position, this.onWritten);
  }

  private onWriteDone(error: NodeJS.ErrnoException | null, count: number): void {
    if (error === null) {
      const rest = remainingChunks(this.chunks, count);
      if (rest.length > 0 && count > 0) {
        // The write was partial. If the cause is an error, such as a full disk, writing the rest
        // will report it.
        this.chunks = rest;
        this.position += count;
        this.next();
        return;
      }
      if (rest.length === 0) {
        this.finish(null);
        return;
      }
      this.finish(new DiskError("EIO", this.file.path, `nothing was written: ${this.file.path}`));
      return;
    }
    this.finish(diskError(error, this.file.path));
  }

  private finish(error: DiskError | null): void {
    const { file, completion } = this;
    this.file = NO_FILE;
    this.chunks = NO_CHUNKS;
    this.completion = NO_WRITER;
    writeOperations.push(this);
    file.onOperationDone();
    completion.onDiskDone(error);
  }
}

/** Returns the chunks without their first `count` bytes. */
export function remainingChunks(chunks: readonly Uint8Array[], count: number): readonly Uint8Array[] {
  let left = count;
  for (let i = 0; i < chunks.length; i++) {
    const { length } = chunks[i];
    if (left < length) return [chunks[i].subarray(left), ...chunks.slice(i + 1)];
    left -= length;
  }
  return NO_CHUNKS;
}
