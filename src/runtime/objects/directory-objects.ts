import { randomUUID } from "node:crypto";
import { constants } from "node:fs";
import { access, copyFile, link, mkdir, readdir, readFile, rm, rmdir, stat, unlink } from "node:fs/promises";
import { dirname, join } from "node:path";
import { replaceFileDurably, syncEntries } from "../disk/durable-files.ts";
import { type Modes, modesIn, PRIVATE_MODES } from "../disk/file-modes.ts";
import { md5Of } from "./checksums.ts";
import { verifyFile } from "./directory-files.ts";
import type { ObjectStore } from "./object-store.ts";

export interface DirectoryOptions {
  readonly verifiesWrites: boolean;
  /** Whether a directory that a group can write to is shared with that group. See `modesIn`. */
  readonly mayBeShared: boolean;
}

/** The files below a directory, which is never created. If it is missing, all methods fail with ENOENT. */
export class DirectoryObjects implements ObjectStore {
  readonly location: string;
  readonly verifiesWrites: boolean;
  private readonly mayBeShared: boolean;

  constructor(directory: string, { verifiesWrites, mayBeShared }: DirectoryOptions) {
    this.location = directory;
    this.verifiesWrites = verifiesWrites;
    this.mayBeShared = mayBeShared;
  }

  async list(folder: string): Promise<Map<string, number>> {
    const path = join(this.location, folder);
    const sizes = new Map<string, number>();
    for (const name of (await this.unlessMissing(readdir(path))) ?? []) {
      const found = await unless(["ENOENT"], stat(join(path, name)));
      if (found?.isDirectory())
        for (const [inner, size] of await this.list(`${folder}/${name}`)) sizes.set(`${name}/${inner}`, size);
      else if (found !== null) sizes.set(name, found.size);
    }
    return sizes;
  }

  get(name: string, memory?: Uint8Array): Promise<Uint8Array | null> {
    const buffer = (size: number): Uint8Array =>
      memory !== undefined && size <= memory.length ? memory : Buffer.allocUnsafeSlow(size);
    return this.unlessMissing(readFile(join(this.location, name), { buffer }));
  }

  /** Only its owner can read the file, because metadata has credentials. */
  async put(name: string, bytes: Uint8Array): Promise<void> {
    const path = await this.prepare(name);
    await replaceFileDurably(path, bytes, 0o600);
    if (this.verifiesWrites) await verifyFile(path, md5Of(bytes));
  }

  async create(name: string, bytes: Uint8Array): Promise<boolean> {
    const path = await this.prepare(name);
    const temporary = `${path}.${randomUUID()}`;
    try {
      await replaceFileDurably(temporary, bytes, this.modes().file);
      if (this.verifiesWrites) await verifyFile(temporary, md5Of(bytes));
      // A link appears with its whole contents, but not every file system has links.
      const created = await unless(["EEXIST"], link(temporary, path)).catch(() =>
        unless(["EEXIST"], copyFile(temporary, path, constants.COPYFILE_EXCL)),
      );
      return created !== null;
    } finally {
      await rm(temporary, { force: true });
      await syncEntries(dirname(path));
    }
  }

  async remove(names: readonly string[]): Promise<void> {
    const paths = names.map((name) => join(this.location, name));
    for (const path of paths) await this.unlessMissing(unlink(path));
    for (const folder of new Set(paths.map(dirname))) {
      await unless(["ENOENT"], syncEntries(folder));
      if (folder !== this.location) await unless(["ENOENT", "ENOTEMPTY", "EEXIST"], rmdir(folder));
    }
  }

  private modes(): Modes {
    return this.mayBeShared ? modesIn(this.location) : PRIVATE_MODES;
  }

  /** Creates an object's folders, and returns its path. */
  private async prepare(name: string): Promise<string> {
    const { folder: mode } = this.modes();
    let folder = this.location;
    for (const part of name.split("/").slice(0, -1)) {
      if ((await unless(["EEXIST"], mkdir(join(folder, part), mode))) !== null) await syncEntries(folder);
      folder = join(folder, part);
    }
    return join(this.location, name);
  }

  private async unlessMissing<T>(operation: Promise<T>): Promise<T | null> {
    const result = await unless(["ENOENT"], operation);
    // While the directory is not mounted, every object would seem not to exist.
    if (result === null) await access(this.location);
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
