import type { Disk, DiskCompletion, DiskError, DiskFile, Timers } from "../../core/ports/index.js";
import { ForwardingDisk, ForwardingFile } from "./forwarding-disk.js";

/** A disk whose writes and syncs can be delayed. */
export class FaultableDisk extends ForwardingDisk {
  /** Delay added to each write and sync, in ms. */
  msPerWrite = 0;
  private readonly timers: Timers;

  constructor(inner: Disk, timers: Timers) {
    super(inner);
    this.timers = timers;
  }

  override open(path: string, create: boolean): DiskFile {
    return new ForwardingFile(this.inner.open(path, create), this);
  }

  override removeTree(path: string, completion: DiskCompletion): void {
    this.inner.removeTree(path, completion);
  }

  /** Returns a delayed completion, or `completion` itself if no delay is set. */
  override wrapCompletion(completion: DiskCompletion): DiskCompletion {
    const { msPerWrite, timers } = this;
    if (msPerWrite === 0) return completion;
    return {
      onDiskDone: (error: DiskError | null) => {
        timers.schedule(msPerWrite, { onTimer: () => completion.onDiskDone(error) });
      },
    };
  }
}
