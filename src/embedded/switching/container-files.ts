import { existsSync, mkdtempSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, posix } from "node:path";
import { Guardian } from "../../cluster/guardian.ts";
import { type ConfigFiles, MISSING_FILE } from "../../core/config/config-files.ts";
import { decodeProperties } from "../../core/config/file-text.ts";
import { PROCESS_FILES } from "../../runtime/process/config-files.ts";

/** A file or folder of a container. */
export interface Mount {
  /** A path on this machine, or the file's content. */
  readonly source: string | Uint8Array;
  readonly target: string;
}

/** Finds the files of a container that is never started. */
export class ContainerFiles {
  readonly mounts: Mount[];
  /** The paths in the container that were looked up and found. */
  readonly used: Set<string> = new Set();

  /** Later mounts hide earlier ones with the same target. */
  constructor(mounts: readonly Mount[]) {
    this.mounts = mounts
      .map(({ source, target }) => ({ source, target: posix.resolve("/", target) }))
      .reverse()
      .sort((a, b) => b.target.length - a.target.length);
  }

  /** Adds a file that the container's script would write. */
  write(target: string, text: string): void {
    this.mounts.unshift({ source: Buffer.from(text), target });
  }

  has(path: string): boolean {
    return this.find(path) !== null;
  }

  read(path: string): ReturnType<ConfigFiles["read"]> {
    const found = this.find(path);
    if (found === null) return { problem: MISSING_FILE };
    return typeof found === "string" ? PROCESS_FILES.read(found) : { text: decodeProperties(found) };
  }

  /** Returns a path at which a broker can read the file; null if the container has no such file. */
  locate(path: string): string | null {
    const found = this.find(path);
    return found === null || typeof found === "string" ? found : temporaryFile(found);
  }

  private find(path: string): Mount["source"] | null {
    for (const { source, target } of this.mounts) {
      const rest = posix.relative(target, posix.resolve("/", path));
      if (rest.startsWith("..")) continue;
      const found = typeof source === "string" ? join(source, rest) : source;
      if (typeof found === "string" ? !isFile(found) : rest !== "") continue;
      this.used.add(posix.join(target, rest));
      return found;
    }
    return null;
  }
}

export function isFile(path: string): boolean {
  return existsSync(path) && statSync(path).isFile();
}

let guardian: Guardian | undefined;

/** Writes a file that only this user can read, and that is deleted when this process ends. Returns its path. */
export function temporaryFile(content: Uint8Array | string): string {
  const folder = mkdtempSync(join(tmpdir(), "holdfast-file-"));
  guardian ??= new Guardian();
  guardian.removeDirectory(folder);
  writeFileSync(join(folder, "file"), content);
  return join(folder, "file");
}
