import * as fs from "node:fs";
import type { DiskCompletion } from "../../core/ports/index.ts";
import { processDescriptors } from "./descriptors.ts";
import { diskError } from "./disk-error.ts";
import { retryWhileHeldAsync } from "./held-files.ts";

/** Queue of removals. The first one is in progress. */
const queue: TreeRemover[] = [];

/**
 * Removes a directory tree in the thread pool. Only one file is deleted at a time across all trees,
 * because deleting a large file can occupy a thread for a long time, and writes and syncs need the
 * other threads.
 */
export class TreeRemover {
  private readonly root: string;
  private readonly completion: DiskCompletion;
  /** Directories from the root to the current one, with the names left in each. */
  private readonly path: { readonly directory: string; readonly names: fs.Dirent[] }[] = [];
  private readonly onRemoved: (error: NodeJS.ErrnoException | null) => void;

  constructor(root: string, completion: DiskCompletion) {
    this.root = root;
    this.completion = completion;
    this.onRemoved = (error) => {
      if (error !== null && error.code !== "ENOENT") this.finish(error);
      else this.removeNext();
    };
  }

  start(): void {
    if (queue.push(this) === 1) this.enter(this.root);
  }

  private enter(directory: string): void {
    fs.readdir(directory, { withFileTypes: true }, (error, names) => {
      if (processDescriptors().retryOnShortage(error, () => this.enter(directory))) return;
      if (error === null) {
        this.path.push({ directory, names });
        this.removeNext();
      } else if (error.code !== "ENOENT") this.finish(error);
      else if (this.path.length === 0) this.finish(null);
      else this.removeNext();
    });
  }

  private removeNext(): void {
    const level = this.path.at(-1);
    if (level === undefined) {
      this.finish(null);
      return;
    }
    const entry = level.names.pop();
    if (entry === undefined) {
      this.path.pop();
      retryWhileHeldAsync((done) => fs.rmdir(level.directory, done), this.onRemoved);
    } else if (entry.isDirectory()) this.enter(`${level.directory}/${entry.name}`);
    else retryWhileHeldAsync((done) => fs.unlink(`${level.directory}/${entry.name}`, done), this.onRemoved);
  }

  private finish(error: NodeJS.ErrnoException | null): void {
    queue.shift();
    queue[0]?.enter(queue[0].root);
    this.completion.onDiskDone(error === null ? null : diskError(error, this.root));
  }
}
