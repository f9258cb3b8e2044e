import { type Task, TaskRunner, wait } from "../../base/tasks.ts";
import { DiskError } from "../../ports/index.ts";
import { IndexFile, NO_ENTRIES } from "./index-file.ts";
import { type Column, IndexOutline, lastAtMost, readColumn } from "./index-outline.ts";
import type { IndexPages } from "./index-pages.ts";

/** Number of pages that one read takes while a whole file is checked. */
const PAGES_PER_READ = 32;

type Entry = readonly [number, number];

/**
 * An index of which only the outline, the last entry and the unsaved entries stay in memory. The first use checks the
 * whole file against its seal, and each page is checked again whenever it is read.
 *
 * Lookups are synchronous, read what is not cached, and throw DiskError. Whatever serves clients calls `prefetch`
 * first. That only caches verified bytes, and leaves every verdict to the lookup. So a truncation, swap or deletion
 * that overtakes it can waste a read, but cannot change a result.
 */
export class PagedIndex extends IndexFile {
  readonly baseOffset: number;
  private readonly pages: IndexPages;
  /** Cache key of the first page. It changes when reads in progress become useless. */
  private firstKey: number;
  /** Outline of the saved entries; null until the file is checked. */
  private outline: IndexOutline | null = null;
  /** The last saved entry; null if it is unknown. */
  private lastSaved: Entry | null = null;
  /** Prefetches that wait for the check that another one has begun; null if none is running. */
  private waiting: (() => void)[] | null = null;

  constructor(pages: IndexPages, path: string, entryBytes: number, baseOffset: number) {
    super(pages.ports.disk, path, entryBytes);
    this.pages = pages;
    this.baseOffset = baseOffset;
    this.firstKey = pages.newKeys();
  }

  private get entriesPerPage(): number {
    return this.pages.pageBytes / this.entryBytes;
  }

  override verify(): boolean {
    if (this.outline === null) this.checkSync();
    return !this.isDamaged;
  }

  /** Checks the whole file, and discards the entries if it is damaged. Throws DiskError. */
  checkSync(): void {
    const steps = this.checkSteps();
    let step = steps.next(null);
    while (step.done !== true) step = steps.next(this.pages.readSync(this.path, ...step.value));
    if (!step.value) this.discard();
  }

  /** Returns whether the whole file is intact. If not, only `checkSync` can tell damage from a change. */
  *check(): Task<boolean> {
    const steps = this.checkSteps();
    let step = steps.next(null);
    while (step.done !== true) step = steps.next(yield* this.pages.read(this.path, ...step.value));
    return step.value;
  }

  /** Yields the position and length of each read, and returns whether the file is intact. */
  private *checkSteps(): Generator<[number, number], boolean, Uint8Array | null> {
    const { firstKey, savedCount, savedChecksum, entryBytes, entriesPerPage } = this;
    const outline = new IndexOutline(entryBytes, entriesPerPage);
    outline.reserve(savedCount);
    let last: Entry | null = null;
    while (outline.count < savedCount) {
      const count = Math.min(savedCount - outline.count, PAGES_PER_READ * entriesPerPage);
      const bytes = yield [outline.count * entryBytes, count * entryBytes];
      if (bytes === null || firstKey !== this.firstKey) return false;
      outline.add(bytes);
      last = this.lastOf(bytes);
    }
    if (savedChecksum >= 0 && outline.checksum !== savedChecksum) return false;
    // Entries are neither added nor removed without an outline, so this one is up to date.
    if (this.outline === null) [this.outline, this.lastSaved, this.savedChecksum] = [outline, last, outline.checksum];
    return true;
  }

  /**
   * Caches the pages that lookups of `[from, to]` in `column` need. Returns true if there is nothing to wait for, and
   * otherwise calls `done` later.
   */
  protected prefetch(column: Column, from: number, to: number, done: () => void): boolean {
    if (this.savedCount === 0 || this.isUnsaved(column, from)) return true;
    let isDone = false;
    let isWaiting = false;
    // After a DiskError, the lookup repeats the read and reports the error.
    new TaskRunner(DiskError).run(this.fetchPages(column, from, to), () => {
      isDone = true;
      if (isWaiting) done();
    });
    isWaiting = true;
    return isDone;
  }

  private *fetchPages(column: Column, from: number, to: number): Task {
    const { firstKey, pages } = this;
    if (this.outline === null) yield* this.checkOnce();
    const { outline } = this;
    if (outline === null || firstKey !== this.firstKey) return;
    for (let page = Math.max(0, outline.pageFor(column, from)); page <= outline.pageFor(column, to); page++) {
      if (pages.get(firstKey + page) !== undefined) continue;
      const bytes = yield* pages.read(this.path, ...this.placeOf(page));
      if (firstKey !== this.firstKey || this.cache(page, bytes) === null) return;
    }
  }

  private *checkOnce(): Task {
    if (this.waiting !== null) return yield* wait((resume) => this.waiting?.push(resume));
    const waiting: (() => void)[] = [];
    this.waiting = waiting;
    try {
      yield* this.check();
    } finally {
      this.waiting = null;
      for (const resume of waiting) resume();
    }
  }

  /** Returns the position and length of a page. */
  private placeOf(page: number): [number, number] {
    const { entriesPerPage } = this;
    const first = page * entriesPerPage;
    return [first * this.entryBytes, Math.min(entriesPerPage, this.savedCount - first) * this.entryBytes];
  }

  /** Caches and returns a copy of `bytes` if they are the page's; otherwise returns null. */
  private cache(page: number, bytes: Uint8Array | null): Uint8Array | null {
    if (bytes?.length !== this.placeOf(page)[1] || !this.outline?.matches(page, bytes)) return null;
    return this.pages.add(this.firstKey + page, bytes);
  }

  /** Returns a page of a checked file. If the page is damaged, discards all entries and returns null. */
  private page(page: number): Uint8Array | null {
    const { pages } = this;
    const bytes = pages.get(this.firstKey + page) ?? this.cache(page, pages.readSync(this.path, ...this.placeOf(page)));
    if (bytes === null) this.discard();
    return bytes;
  }

  /** Yields the pages of a file that has just been attached, without caching them. Each is valid until the next. */
  protected *savedPages(): Generator<Uint8Array> {
    this.verify();
    for (let page = 0; page < (this.outline?.pageCount ?? 0); page++)
      yield this.pages.readSync(this.path, ...this.placeOf(page)) ?? NO_ENTRIES;
  }

  private isUnsaved(column: Column, target: number): boolean {
    return this.count > this.savedCount && readColumn(this.bytes, 0, this.entryBytes, column) <= target;
  }

  /** Returns the number of the last entry whose `column` is at most `target`; −1 if there is none. */
  protected search(column: Column, target: number): number {
    const { entryBytes, savedCount } = this;
    const searchIn = (bytes: Uint8Array, count: number): number =>
      lastAtMost(count, target, (entry) => readColumn(bytes, entry, entryBytes, column));
    if (this.isUnsaved(column, target)) return savedCount + searchIn(this.bytes, this.count - savedCount);
    this.verify();
    const page = this.outline?.pageFor(column, target) ?? -1;
    const bytes = page < 0 ? null : this.page(page);
    return bytes === null ? -1 : page * this.entriesPerPage + searchIn(bytes, bytes.length / entryBytes);
  }

  /** Returns a number of an entry; 0, which points to the segment's start, if there is no such entry any more. */
  protected valueAt(entry: number, column: Column): number {
    this.verify();
    const { entryBytes, savedCount, lastSaved } = this;
    if (entry < 0 || entry >= this.count) return 0;
    if (entry >= savedCount) return readColumn(this.bytes, entry - savedCount, entryBytes, column);
    if (entry === savedCount - 1 && lastSaved !== null) return lastSaved[column];
    const { entriesPerPage } = this;
    const bytes = this.page(Math.floor(entry / entriesPerPage));
    return bytes === null ? 0 : readColumn(bytes, entry % entriesPerPage, entryBytes, column);
  }

  /** Returns a number of the last entry without checking the file; null if there is none. */
  protected peekLast(column: Column): number | null {
    const { count, savedCount, entryBytes } = this;
    if (count > savedCount) return this.valueAt(count - 1, column);
    if (count > 0) this.lastSaved ??= this.lastOf(this.pages.readSync(this.path, (count - 1) * entryBytes, entryBytes));
    return this.lastSaved?.[column] ?? null;
  }

  /** Like `peekLast`, but checks the file if it has a checksum. */
  protected last(column: Column): number | null {
    if (this.savedChecksum >= 0 || this.peekLast(column) === null) this.verify();
    return this.peekLast(column);
  }

  private lastOf(bytes: Uint8Array | null): Entry | null {
    if (bytes === null) return null;
    const { entryBytes } = this;
    const entry = bytes.length / entryBytes - 1;
    return [readColumn(bytes, entry, entryBytes, 0), readColumn(bytes, entry, entryBytes, 1)];
  }

  /** Drops the cached pages, and ends the prefetches. */
  release(): void {
    for (let page = 0; page < (this.outline?.pageCount ?? 0); page++) this.pages.drop(this.firstKey + page);
    this.firstKey = this.pages.newKeys();
  }

  protected override get firstInMemory(): number {
    return this.savedCount;
  }

  protected override onSaved(added: Uint8Array): number {
    const outline = this.outline as IndexOutline;
    this.pages.drop(this.firstKey + Math.floor(outline.count / this.entriesPerPage));
    outline.add(added);
    this.lastSaved = this.lastOf(added);
    this.bytes = NO_ENTRIES;
    return outline.checksum;
  }

  protected override cutSaved(count: number): number {
    const { entriesPerPage } = this;
    const page = Math.floor((count - 1) / entriesPerPage);
    const kept = page < 0 ? undefined : this.page(page)?.subarray(0, (count - page * entriesPerPage) * this.entryBytes);
    this.release();
    this.outline ??= new IndexOutline(this.entryBytes, entriesPerPage);
    this.outline.removeFrom(kept === undefined ? 0 : page);
    this.lastSaved = null;
    return kept === undefined ? this.outline.checksum : this.onSaved(kept);
  }
}
