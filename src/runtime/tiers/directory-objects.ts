import { randomUUID } from "node:crypto";
import { constants } from "node:fs";
import { access, copyFile, link, mkdir, readdir, readFile, rm, rmdir, unlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { replaceFileDurably, syncEntries } from "../disk/durable-files.js";
import { md5Of } from "./checksums.js";
import { modesIn, verifyFile } from "./directory-files.js";

/** Implements `RemoteObjects` with the files below a directory, which is never created. */
export class DirectoryObjects {
  private readonly directory: string;

  constructor(directory: string) {
    this.directory = directory;
  }

  async list(folder: string): Promise<string[]> {
    const entries = await this.unlessMissing(readdir(join(this.directory, folder), { withFileTypes: true }));
    const names: string[] = [];
    for (const entry of entries ?? []) {
      if (!entry.isDirectory()) names.push(entry.name);
      else for (const name of await this.list(`${folder}/${entry.name}`)) names.push(`${entry.name}/${name}`);
    }
    return names;
  }

  get(name: string): Promise<Uint8Array | null> {
    return this.unlessMissing(readFile(join(this.directory, name)));
  }

  /** Only the broker's user can read the file, because the metadata has credentials. */
  async put(name: string, bytes: Uint8Array): Promise<void> {
    const path = await this.prepare(name);
    await replaceFileDurably(path, bytes, 0o600);
    await verifyFile(path, md5Of(bytes));
  }

  async create(name: string, bytes: Uint8Array): Promise<void> {
    const path = await this.prepare(name);
    const temporary = `${path}.${randomUUID()}`;
    try {
      await replaceFileDurably(temporary, bytes, (await modesIn(this.directory)).file);
      await verifyFile(temporary, md5Of(bytes));
      // A link appears with its whole contents, but not every file system has links.
      await unless(["EEXIST"], link(temporary, path)).catch(() =>
        unless(["EEXIST"], copyFile(temporary, path, constants.COPYFILE_EXCL)),
      );
    } finally {
      await rm(temporary, { force: true });
    }
    await syncEntries(dirname(path));
  }

  async remove(name: string): Promise<void> {
    const path = join(this.directory, name);
    await this.unlessMissing(unlink(path));
    await unless(["ENOENT", "ENOTEMPTY", "EEXIST"], rmdir(dirname(path)));
  }

  /** Creates an object's folders, and returns its path. */
  private async prepare(name: string): Promise<string> {
    const { folder: mode } = await modesIn(this.directory);
    let folder = this.directory;
    for (const part of name.split("/").slice(0, -1)) {
      if ((await unless(["EEXIST"], mkdir(join(folder, part), mode))) !== null) await syncEntries(folder);
      folder = join(folder, part);
    }
    return join(this.directory, name);
  }

  private async unlessMissing<T>(operation: Promise<T>): Promise<T | null> {
    const result = await unless(["ENOENT"], operation);
    // While the directory is not mounted, every object would seem not to exist.
    if (result === null) await access(this.directory);
    return result;
  }
}

/** Returns the result of `operation`, or null if it fails with one of these error codes. */
export async function unless<T>(codes: readonly string[], operation: Promise<T>): Promise<T | null> {
  try {
    return await operation;
  } catch (error) {
    if (codes.includes((error as NodeJS.ErrnoException).code ?? "")) return null;
    throw error;
  }
}
