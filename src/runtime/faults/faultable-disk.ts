import type { Disk, DiskCompletion, DiskFile, DiskReadCompletion, Timers } from "../../core/ports/index.ts";
import {
  DISK_OPERATIONS,
  type DiskOperation,
  ForwardingDisk,
  ForwardingFile,
} from "../../core/storage/files/forwarding-disk.ts";

/** A fault that makes some operations of a disk slow, or makes them hang until it is healed. */
export interface DiskDelay {
  readonly operations: readonly DiskOperation[];
  /** The directory whose files are affected; null for all. */
  readonly directory: string | null;
  readonly ms: number | "hang";
}

export function isDiskDelay(value: unknown): value is DiskDelay {
  const { operations, directory, ms } = (value ?? {}) as Record<keyof DiskDelay, unknown>;
  return (
    Array.isArray(operations) &&
    operations.every((each) => DISK_OPERATIONS.includes(each)) &&
    (directory === null || typeof directory === "string") &&
    (ms === "hang" || (typeof ms === "number" && ms >= 0))
  );
}

interface HeldOperation {
  readonly operation: DiskOperation;
  readonly path: string;
  readonly complete: () => void;
}

/** A disk whose asynchronous operations can complete late. */
export class FaultableDisk extends ForwardingDisk {
  private readonly timers: Timers;
  private delays: readonly DiskDelay[] = [];
  private held: HeldOperation[] = [];

  constructor(inner: Disk, timers: Timers) {
    super(inner);
    this.timers = timers;
  }

  /** Replaces the faults, and completes the operations that no longer hang. */
  setDelays(delays: readonly DiskDelay[]): void {
    this.delays = delays;
    for (const each of this.held.splice(0)) this.completeLater(each);
  }

  override open(path: string, create: boolean): DiskFile {
    return new ForwardingFile(this.inner.open(path, create), this);
  }

  override wrapCompletion(
    completion: DiskCompletion,
    operation: DiskOperation | "remove",
    path: string,
  ): DiskCompletion {
    if (operation === "remove" || this.delayMs(operation, path) === 0) return completion;
    return {
      onDiskDone: (error) => this.completeLater({ operation, path, complete: () => completion.onDiskDone(error) }),
    };
  }

  override wrapRead(completion: DiskReadCompletion, path: string): DiskReadCompletion {
    if (this.delayMs("read", path) === 0) return completion;
    return {
      onDiskRead: (error, bytesRead) =>
        this.completeLater({ operation: "read", path, complete: () => completion.onDiskRead(error, bytesRead) }),
    };
  }

  private completeLater(held: HeldOperation): void {
    const ms = this.delayMs(held.operation, held.path);
    if (ms === Number.POSITIVE_INFINITY) this.held.push(held);
    else this.timers.schedule(ms, { onTimer: held.complete });
  }

  private delayMs(operation: DiskOperation, path: string): number {
    let totalMs = 0;
    for (const { operations, directory, ms } of this.delays) {
      if (operations.includes(operation) && (directory === null || `${path}/`.startsWith(`${directory}/`)))
        totalMs += ms === "hang" ? Number.POSITIVE_INFINITY : ms;
    }
    return totalMs;
  }
}
