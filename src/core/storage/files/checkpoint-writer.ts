import type { Disk, DiskCompletion, DiskError } from "../../ports/index.ts";
import { asciiBytes, formatCheckpoint } from "./checkpoint-file.ts";

/** Replaces a file with one that holds `text`. */
type Store = (text: string, completion: DiskCompletion) => void;

/**
 * Replaces the contents of a checkpoint file. If the contents change during a write, the latest
 * version is written next.
 */
export class CheckpointWriter implements DiskCompletion {
  private readonly disk: Disk;
  private readonly path: string;
  private readonly onError: (error: DiskError) => void;
  private readonly store: Store;
  private last: string | null = null;
  private next: string | null = null;
  private isWriting = false;
  /** Callbacks to run once the latest content is durable. */
  private waiting: (() => void)[] = [];
  private inProgress: (() => void)[] = [];

  constructor(disk: Disk, path: string, onError: (error: DiskError) => void, store?: Store) {
    this.disk = disk;
    this.path = path;
    this.onError = onError;
    this.store = store ?? ((text, completion) => disk.writeFileAtomically(path, asciiBytes(text), completion));
  }

  writeLines(lines: readonly string[], done: (() => void) | null = null): void {
    this.write(formatCheckpoint(lines), done);
  }

  /**
   * Writes new content. Calls `done` once this or newer content is durable, which may be
   * immediately. Never calls `done` after a failure.
   */
  write(text: string, done: (() => void) | null = null): void {
    if (this.isWriting) {
      this.next = text;
      if (done !== null) this.waiting.push(done);
      return;
    }
    if (text === this.last) {
      done?.();
      return;
    }
    if (done !== null) this.waiting.push(done);
    this.begin(text);
  }

  private begin(text: string): void {
    this.last = text;
    this.isWriting = true;
    this.inProgress = this.waiting;
    this.waiting = [];
    this.store(text, this);
  }

  /** Writes the file synchronously, on shutdown. Throws DiskError. */
  writeLinesNow(lines: readonly string[]): void {
    this.next = null;
    this.disk.writeFileAtomicallySync(this.path, asciiBytes(formatCheckpoint(lines)));
  }

  get isIdle(): boolean {
    return !this.isWriting;
  }

  onDiskDone(error: DiskError | null): void {
    this.isWriting = false;
    if (error !== null) {
      this.onError(error);
      return;
    }
    const done = this.inProgress;
    this.inProgress = [];
    const next = this.next;
    this.next = null;
    if (next !== null) this.begin(next);
    for (const one of done) one();
  }
}
