import { closeSync, openSync } from "node:fs";
import { devNull } from "node:os";
import { setTimeout } from "../time/real-time.ts";
import { openFileLimit } from "./open-file-limit.ts";

/**
 * Maximum number of concurrent short tasks that open their own file, such as replacing a
 * checkpoint. The limit leaves descriptors for connections, and threads for the syncs of logs.
 */
const MAX_TASKS = 32;
/**
 * Number of descriptors reserved for synchronous operations, such as saving an index, in case
 * connections have used up the rest.
 */
const SPARES_COUNT = 4;
/** Delay before retrying a task that found no free descriptor, in ms. */
const RETRY_MS = 20;

/**
 * Manages the descriptors that this process uses for files, leaving the rest for connections. All
 * disks share one instance, because the limit is per process.
 */
export class Descriptors {
  /**
   * Whether file descriptors are scarce. If so, files are read and written synchronously, so that
   * no open file waits for the thread pool.
   */
  isShort = false;
  /** Maximum number of files and connections that this process can have open. */
  readonly limit: number;
  /** Number of open files. */
  openCount = 0;
  private readonly maxFiles: number;
  private readonly shortageThreshold: number;
  private tasks = 0;
  private readonly waiting: (() => void)[] = [];
  private readonly spares: number[] = [];

  constructor(limit: number) {
    this.limit = limit;
    this.maxFiles = Math.max(1, Math.floor(limit / 2));
    this.shortageThreshold = this.maxFiles + Math.floor(limit / 16);
    this.refillSpares();
  }

  /**
   * Maximum number of files to keep open: half of the process's limit, or fewer while connections
   * use more than the other half.
   */
  get maxIdleFiles(): number {
    const missing = SPARES_COUNT - this.spares.length;
    return missing === 0 ? this.maxFiles : Math.max(1, Math.min(this.maxFiles, this.openCount - missing));
  }

  /**
   * Whether to close files synchronously. In the thread pool, a close would wait behind pending
   * syncs, which takes too long when many files are open.
   */
  get closesSynchronously(): boolean {
    return this.isShort || this.openCount * 2 > this.maxFiles;
  }

  onOpened(): void {
    this.openCount++;
    this.updateShortage();
  }

  onClosed(): void {
    this.openCount--;
    if (this.spares.length < SPARES_COUNT) this.refillSpares();
    else this.updateShortage();
  }

  /**
   * Runs a function that opens a file. If no descriptor is free, releases a reserved descriptor or
   * calls `closeIdleFile` to close another file.
   */
  open<T>(run: () => T, closeIdleFile: () => boolean = () => false): T {
    for (;;) {
      try {
        const result = run();
        if (this.spares.length < SPARES_COUNT) this.refillSpares();
        return result;
      } catch (error) {
        if (!isShortage(error)) throw error;
        const spare = this.spares.pop();
        this.updateShortage();
        if (spare !== undefined) closeSync(spare);
        else if (!closeIdleFile()) throw error;
      }
    }
  }

  private refillSpares(): void {
    try {
      while (this.spares.length < SPARES_COUNT) this.spares.push(openSync(devNull, "r"));
    } catch (error) {
      // Retry when the next file is closed.
      if (!isShortage(error)) throw error;
    }
    this.updateShortage();
  }

  private updateShortage(): void {
    this.isShort = this.openCount > this.shortageThreshold || this.spares.length < SPARES_COUNT;
  }

  /**
   * Runs `task` as soon as it may open a file. The task must call `endTask` after closing the file.
   */
  beginTask(task: () => void): void {
    if (this.tasks >= MAX_TASKS) {
      this.waiting.push(task);
      return;
    }
    this.tasks++;
    task();
  }

  endTask(): void {
    this.tasks--;
    if (this.spares.length < SPARES_COUNT) this.refillSpares();
    const next = this.waiting.shift();
    if (next !== undefined) this.beginTask(next);
  }

  /**
   * Returns whether the task failed because no descriptor was free, and schedules a retry if so.
   */
  retryOnShortage(error: NodeJS.ErrnoException | null, task: () => void): boolean {
    if (!isShortage(error)) return false;
    setTimeout(task, RETRY_MS);
    return true;
  }
}

/** Returns whether the process or the machine ran out of file descriptors. */
function isShortage(error: unknown): boolean {
  const code = (error as NodeJS.ErrnoException | null)?.code;
  return code === "EMFILE" || code === "ENFILE";
}

let shared: Descriptors | null = null;

export function processDescriptors(): Descriptors {
  shared ??= new Descriptors(openFileLimit());
  return shared;
}
