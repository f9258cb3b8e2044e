import { existsSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { OWN_FILES } from "../../core/storage/files/own-files.ts";
import { modesIn } from "../../runtime/disk/file-modes.ts";
import { makeDirectories } from "../../runtime/disk/make-directories.ts";

const MARKER: string = OWN_FILES.unseeded.name;

/**
 * Remembers across restarts that a node has never been ready. Its cluster id cannot show that,
 * because the node stores the id before it applies the seed.
 */
export class FirstStart {
  /** Whether the node has never been ready. */
  readonly isPending: boolean;
  private readonly directory: string;

  constructor(directory: string, isFormatted: boolean) {
    this.directory = directory;
    this.isPending = !isFormatted || existsSync(join(directory, MARKER));
  }

  begin(): void {
    if (!this.isPending) return;
    try {
      makeDirectories(this.directory);
      writeFileSync(join(this.directory, MARKER), "", { mode: modesIn(this.directory).file });
    } catch {
      // The node reports a directory that cannot be written, with advice.
    }
  }

  end(): void {
    rmSync(join(this.directory, MARKER), { force: true });
  }
}
