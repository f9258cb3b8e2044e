import { type Disk, type DiskCompletion, DiskError, type DiskFile } from "../../ports/index.ts";

/**
 * Maximum number of files that are synced at the same time. A file must stay open while it is
 * synced, and more parallel syncs would not finish sooner.
 */
const MAX_CONCURRENT_SYNCS = 64;

/** A file that is opened on demand and may be closed while idle. */
export class PooledFile {
  path: string;
  file: DiskFile | null = null;
  newer: PooledFile | null = null;
  older: PooledFile | null = null;
  private readonly pool: FilePool;

  constructor(pool: FilePool, path: string) {
    this.path = path;
    this.pool = pool;
  }

  /**
   * Returns the open file. It may be closed in a later turn, but operations in progress complete.
   * Throws DiskError.
   */
  open(create: boolean): DiskFile {
    return this.pool.use(this, create);
  }

  /**
   * Syncs everything written to the file so far, even through a descriptor that has since been
   * closed. If too many files are being synced, the sync starts later. If the file cannot be
   * opened, the error is thrown now or passed to `completion` later.
   */
  sync(completion: DiskCompletion): void {
    this.pool.sync(new FileSync(this.pool, this, completion));
  }

  close(): void {
    this.pool.close(this);
  }
}

class FileSync implements DiskCompletion {
  private readonly pool: FilePool;
  private readonly pooled: PooledFile;
  private readonly completion: DiskCompletion;

  constructor(pool: FilePool, pooled: PooledFile, completion: DiskCompletion) {
    this.pool = pool;
    this.pooled = pooled;
    this.completion = completion;
  }

  /** Starts the sync. Throws DiskError. */
  start(): void {
    this.pooled.open(false).sync(this);
  }

  /**
   * Starts a sync that was queued behind other syncs. Returns false if the file cannot be opened.
   */
  startLater(): boolean {
    try {
      this.start();
      return true;
    } catch (error) {
      if (!(error instanceof DiskError)) throw error;
      this.completion.onDiskDone(error);
      return false;
    }
  }

  onDiskDone(error: DiskError | null): void {
    this.pool.onSynced();
    this.completion.onDiskDone(error);
  }
}

/**
 * Limits the number of open files by closing the least recently used ones. The limit is the lower
 * of `max` and the disk's own limit.
 */
export class FilePool {
  readonly disk: Disk;
  private readonly max: number;
  private count = 0;
  private newest: PooledFile | null = null;
  private oldest: PooledFile | null = null;
  private pendingSyncs = 0;
  private readonly waiting: FileSync[] = [];

  constructor(disk: Disk, max: number) {
    this.disk = disk;
    this.max = max;
    disk.onShortage(() => this.closeOldest());
  }

  private get limit(): number {
    return Math.min(this.max, this.disk.maxIdleFiles);
  }

  get openCount(): number {
    return this.count;
  }

  use(pooled: PooledFile, create: boolean): DiskFile {
    let file = pooled.file;
    if (file !== null) {
      if (this.newest !== pooled) {
        this.unlink(pooled);
        this.link(pooled);
      }
      return file;
    }
    file = this.disk.open(pooled.path, create);
    pooled.file = file;
    this.link(pooled);
    this.count++;
    while (this.count > this.limit && this.oldest !== null && this.oldest !== pooled) this.close(this.oldest);
    return file;
  }

  /** Closes the least recently used file. Returns false if none is open. */
  private closeOldest(): boolean {
    const { oldest } = this;
    if (oldest !== null) this.close(oldest);
    return oldest !== null;
  }

  /**
   * Whether another sync may start. Files cannot be closed during a sync, so enough other files
   * must remain available for closing.
   */
  private get canSync(): boolean {
    return this.pendingSyncs === 0 || this.pendingSyncs < Math.min(MAX_CONCURRENT_SYNCS, this.limit / 2);
  }

  sync(sync: FileSync): void {
    if (!this.canSync) {
      this.waiting.push(sync);
      return;
    }
    sync.start();
    this.pendingSyncs++;
  }

  /** Starts the next waiting sync. Called after each sync. */
  onSynced(): void {
    this.pendingSyncs--;
    while (this.canSync) {
      const next = this.waiting.shift();
      if (next === undefined) return;
      if (next.startLater()) this.pendingSyncs++;
    }
  }

  close(pooled: PooledFile): void {
    if (pooled.file === null) return;
    this.unlink(pooled);
    this.count--;
    pooled.file.close();
    pooled.file = null;
  }

  private link(pooled: PooledFile): void {
    pooled.older = this.newest;
    pooled.newer = null;
    if (this.newest !== null) this.newest.newer = pooled;
    this.newest = pooled;
    if (this.oldest === null) this.oldest = pooled;
  }

  private unlink(pooled: PooledFile): void {
    if (pooled.newer !== null) pooled.newer.older = pooled.older;
    else this.newest = pooled.older;
    if (pooled.older !== null) pooled.older.newer = pooled.newer;
    else this.oldest = pooled.newer;
    pooled.newer = null;
    pooled.older = null;
  }
}
