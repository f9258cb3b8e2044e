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
  isKeptOpen = false;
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

  /**
   * Keeps the file open until its next sync, unless the process lacks descriptors. Linux may forget
   * the write error of a closed file.
   */
  keepOpenUntilSync(): void {
    if (!this.isKeptOpen && this.file !== null) this.pool.keepOpen(this);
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
    this.pool.release(this.pooled);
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
 * of `max` and the disk's own limit. Files that are kept open count only towards the disk's limit,
 * take at most half of it, and are closed last.
 *
 * Files are closed without a sync, or a broker with more partitions than descriptors would need one for nearly every
 * write. A later sync covers all earlier writes, and Linux (4.17 and later) reports their errors to it, unless it has
 * dropped the closed file from its cache meanwhile. So journaled segments, whose sync comes late, are kept open. Where
 * that is impossible, the other replicas protect the records, as after a power loss.
 */
export class FilePool {
  readonly disk: Disk;
  private readonly max: number;
  private count = 0;
  private newest: PooledFile | null = null;
  private oldest: PooledFile | null = null;
  /** The files that are kept open, oldest first. They are not in the list from `oldest` to `newest`. */
  private readonly kept = new Set<PooledFile>();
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
      if (this.newest !== pooled && !pooled.isKeptOpen) {
        this.unlink(pooled);
        this.link(pooled);
      }
      return file;
    }
    file = this.disk.open(pooled.path, create);
    pooled.file = file;
    this.count++;
    this.add(pooled);
    return file;
  }

  keepOpen(pooled: PooledFile): void {
    if (this.kept.size >= this.disk.maxIdleFiles / 2) return;
    this.unlink(pooled);
    pooled.isKeptOpen = true;
    this.kept.add(pooled);
  }

  /** Reverses `keepOpen`. */
  release(pooled: PooledFile): void {
    if (!this.kept.delete(pooled)) return;
    pooled.isKeptOpen = false;
    this.add(pooled);
  }

  /** Makes an open file the most recently used one, and closes others that exceed the limits. */
  private add(pooled: PooledFile): void {
    while ((this.count - this.kept.size > this.max || this.count > this.disk.maxIdleFiles) && this.closeOldest());
    this.link(pooled);
  }

  /** Closes the least recently used file. Returns false if none is open. */
  private closeOldest(): boolean {
    const oldest = this.oldest ?? this.kept.values().next().value ?? null;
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
    if (pooled.isKeptOpen) this.kept.delete(pooled);
    else this.unlink(pooled);
    pooled.isKeptOpen = false;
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
