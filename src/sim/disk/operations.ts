import type { SeededRandom } from "../../core/base/random.ts";
import { type DiskCompletion, DiskError, type DiskReadCompletion } from "../../core/ports/index.ts";
import { EVENT_DISK, SimEvent } from "../kernel/event-queue.ts";
import type { SimProcess } from "../kernel/process.ts";
import type { SyncRange } from "./inode.ts";
import type { SimDisk, SimFile } from "./sim-disk.ts";

/** A file operation that completes in a later turn. */
export abstract class FileOperation extends SimEvent {
  readonly kind = EVENT_DISK;
  protected readonly disk: SimDisk;

  constructor(disk: SimDisk, process: SimProcess) {
    super(process);
    this.disk = disk;
  }

  run(): void {
    this.disk.inFlight.delete(this);
    this.complete();
  }

  protected abstract complete(): void;
  /**
   * Abandons the operation, because the process died before it completed. The operation may have
   * partly taken effect.
   */
  abstract abandon(random: SeededRandom): void;
}

export class WriteOperation extends FileOperation {
  private readonly file: SimFile;
  private readonly position: number;
  private readonly chunks: readonly Uint8Array[];
  private readonly completion: DiskCompletion;

  constructor(file: SimFile, position: number, chunks: readonly Uint8Array[], completion: DiskCompletion) {
    super(file.disk, file.process);
    this.file = file;
    this.position = position;
    this.chunks = chunks;
    this.completion = completion;
  }

  override detail(): number {
    return this.position;
  }

  protected complete(): void {
    let error: DiskError | null = null;
    if (this.disk.shouldFail()) {
      this.apply(this.disk.random.below(this.length() + 1));
      error = new DiskError("EIO", this.file.path, `write failed: ${this.file.path}`);
    } else {
      try {
        this.disk.reserveSpace(this.file.inode, this.position + this.length(), this.file.path);
        this.apply(this.length());
      } catch (thrown) {
        if (!(thrown instanceof DiskError)) throw thrown;
        const room = Math.max(0, this.disk.behaviour.capacityBytes - this.disk.usedBytes);
        this.apply(Math.min(room, this.length()));
        error = thrown;
      }
    }
    this.completion.onDiskDone(error);
  }

  abandon(random: SeededRandom): void {
    const fate = random.below(4);
    if (fate === 0) return;
    this.apply(fate === 1 ? this.length() : random.below(this.length() + 1));
  }

  private length(): number {
    let length = 0;
    for (const chunk of this.chunks) length += chunk.length;
    return length;
  }

  private apply(bytes: number): void {
    const nowMs = this.disk.nowMs();
    let position = this.position;
    for (const chunk of this.chunks) {
      if (bytes <= 0) return;
      const piece = chunk.length <= bytes ? chunk : chunk.subarray(0, bytes);
      this.file.inode.write(piece, position, nowMs);
      position += piece.length;
      bytes -= piece.length;
    }
  }
}

export class SyncOperation extends FileOperation {
  private readonly file: SimFile;
  private readonly range: SyncRange;
  private readonly completion: DiskCompletion;

  constructor(file: SimFile, completion: DiskCompletion) {
    super(file.disk, file.process);
    this.file = file;
    this.range = file.inode.beginSync();
    this.completion = completion;
  }

  protected complete(): void {
    if (this.disk.shouldFail(true)) {
      this.file.inode.failSync(this.range, this.disk.random);
      this.completion.onDiskDone(new DiskError("EIO", this.file.path, `fdatasync failed: ${this.file.path}`));
      return;
    }
    this.file.inode.endSync(this.range);
    this.completion.onDiskDone(null);
  }

  /** Marks the range as unsynced again. The next sync of the file by any process covers it. */
  abandon(): void {
    this.file.inode.abandonSync(this.range);
  }
}

export class ReadOperation extends FileOperation {
  private readonly file: SimFile;
  private readonly position: number;
  private readonly into: Uint8Array;
  private readonly completion: DiskReadCompletion;

  constructor(file: SimFile, position: number, into: Uint8Array, completion: DiskReadCompletion) {
    super(file.disk, file.process);
    this.file = file;
    this.position = position;
    this.into = into;
    this.completion = completion;
  }

  override detail(): number {
    return this.position;
  }

  protected complete(): void {
    if (this.disk.shouldFail()) {
      this.completion.onDiskRead(new DiskError("EIO", this.file.path, `read failed: ${this.file.path}`), 0);
      return;
    }
    this.completion.onDiskRead(null, this.file.inode.read(this.position, this.into, 0, this.into.length));
  }

  abandon(): void {}
}

/**
 * An operation that consists of several steps. If the process dies, only a random number of the
 * steps take effect.
 */
export class StepsOperation extends FileOperation {
  private readonly steps: readonly (() => void)[];
  private readonly completion: DiskCompletion;

  constructor(disk: SimDisk, process: SimProcess, steps: readonly (() => void)[], completion: DiskCompletion) {
    super(disk, process);
    this.steps = steps;
    this.completion = completion;
  }

  protected complete(): void {
    let error: DiskError | null = null;
    try {
      for (const step of this.steps) step();
    } catch (thrown) {
      if (!(thrown instanceof DiskError)) throw thrown;
      error = thrown;
    }
    this.completion.onDiskDone(error);
  }

  abandon(random: SeededRandom): void {
    const count = random.below(this.steps.length + 1);
    try {
      for (let i = 0; i < count; i++) this.steps[i]();
    } catch (thrown) {
      if (!(thrown instanceof DiskError)) throw thrown;
    }
  }
}

export function startOperation(disk: SimDisk, operation: FileOperation, delayUs: number): void {
  disk.inFlight.add(operation);
  disk.simulation.schedule(operation, delayUs);
}
