import * as fs from "node:fs";
import type { DiskCompletion, DiskError } from "../../core/ports/index.ts";
import { processDescriptors } from "./descriptors.ts";
import { parentOf, syncDirectory } from "./directory-sync.ts";
import { diskError } from "./disk-error.ts";
import { modesAt } from "./file-modes.ts";
import { retryWhileHeldAsync } from "./held-files.ts";

/**
 * Replaces a small file atomically, so that a crash leaves either the old or the new file. Writes a
 * temporary file, syncs and renames it, and then syncs the directory.
 */
export class AtomicWrite implements DiskCompletion {
  /** Next write to the same file, which waits for the current write; null if there is none. */
  next: AtomicWrite | null = null;
  private readonly path: string;
  private readonly bytes: Uint8Array;
  private readonly completion: DiskCompletion;
  private readonly current: Map<string, AtomicWrite>;
  private readonly needsSync: () => boolean;
  private fd = -1;

  /** `current` holds the latest write for each path. */
  constructor(
    path: string,
    bytes: Uint8Array,
    completion: DiskCompletion,
    current: Map<string, AtomicWrite>,
    needsSync: () => boolean,
  ) {
    this.path = path;
    this.bytes = bytes;
    this.completion = completion;
    this.current = current;
    this.needsSync = needsSync;
  }

  start(): void {
    processDescriptors().beginTask(() => this.open());
  }

  private open(): void {
    fs.open(`${this.path}.tmp`, "w", modesAt(this.path).file, (error, fd) => {
      const descriptors = processDescriptors();
      if (error !== null) {
        if (descriptors.retryOnShortage(error, () => this.open())) return;
        descriptors.endTask();
        this.finish(error);
        return;
      }
      this.fd = fd;
      this.write(0);
    });
  }

  private write(at: number): void {
    if (at === this.bytes.length) {
      if (this.needsSync()) fs.fdatasync(this.fd, (error) => this.close(error));
      else this.close(null);
      return;
    }
    fs.write(this.fd, this.bytes, at, this.bytes.length - at, at, (error, count) => {
      if (error !== null) this.close(error);
      else this.write(at + count);
    });
  }

  private close(failure: NodeJS.ErrnoException | null): void {
    fs.close(this.fd, (error) => {
      processDescriptors().endTask();
      if (failure !== null || error !== null) this.finish(failure ?? (error as NodeJS.ErrnoException));
      else this.rename();
    });
  }

  private rename(): void {
    retryWhileHeldAsync(
      (done) => fs.rename(`${this.path}.tmp`, this.path, done),
      (error) => {
        if (error !== null) this.finish(error);
        else if (!this.needsSync()) this.onDiskDone(null);
        else syncDirectory(parentOf(this.path), this);
      },
    );
  }

  /** Called after the directory has been synced, on systems that require this. */
  onDiskDone(error: DiskError | null): void {
    this.release();
    this.completion.onDiskDone(error);
  }

  private finish(error: NodeJS.ErrnoException): void {
    this.release();
    this.completion.onDiskDone(diskError(error, this.path));
  }

  private release(): void {
    if (this.current.get(this.path) === this) this.current.delete(this.path);
    this.next?.start();
  }
}
