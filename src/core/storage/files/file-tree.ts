import { type DirectoryEntry, DiskError, type DiskLock } from "../../ports/index.ts";

/** A file in a `FileTree`. The disk defines how its bytes are stored. */
export interface FileNode {
  readonly isDirectory: false;
}

/** The entries of a directory. `D` is this class, or the subclass that a particular disk uses. */
export class FileDirectory<F extends FileNode, D extends FileDirectory<F, D>> {
  readonly isDirectory = true;
  live = new Map<string, F | D>();

  set(name: string, node: F | D): void {
    this.live.set(name, node);
  }

  delete(name: string): void {
    this.live.delete(name);
  }

  /** Renames an entry within this directory. */
  rename(from: string, to: string): void {
    const node = this.live.get(from) as F | D;
    this.live.delete(from);
    this.live.set(to, node);
  }
}

/**
 * The directories, files and locks of an in-memory disk. Changes take effect immediately, and
 * failures are thrown as DiskErrors.
 */
export class FileTree<F extends FileNode, D extends FileDirectory<F, D>, O = null> {
  root: D;
  /** Owners of the locked directories. */
  readonly locks = new Map<string, O>();
  private readonly newDirectory: () => D;

  constructor(newDirectory: () => D) {
    this.root = newDirectory();
    this.newDirectory = newDirectory;
  }

  /** Removes all files and directories. */
  clear(): void {
    this.root = this.newDirectory();
  }

  find(path: string): F | D | null {
    let node: F | D = this.root;
    let at = 1;
    while (at < path.length) {
      let end = path.indexOf("/", at);
      if (end < 0) end = path.length;
      if (!node.isDirectory) return null;
      const next: F | D | undefined = node.live.get(path.slice(at, end));
      if (next === undefined) return null;
      node = next;
      at = end + 1;
    }
    return node;
  }

  /** Returns the parent directory of `path`. */
  parentOf(path: string): D {
    const parent = this.find(path.slice(0, Math.max(1, path.lastIndexOf("/"))));
    if (parent === null || !parent.isDirectory) throw new DiskError("ENOENT", path, `no such directory: ${path}`);
    return parent;
  }

  requireFile(path: string): F {
    const node = this.find(path);
    if (node === null) throw new DiskError("ENOENT", path, `no such file: ${path}`);
    if (node.isDirectory) throw new DiskError("EISDIR", path, `is a directory: ${path}`);
    return node;
  }

  /**
   * Returns the file. If it is missing, creates it with `create`, or throws if `create` is null.
   */
  open(path: string, create: (() => F) | null): F {
    if (create === null || this.find(path) !== null) return this.requireFile(path);
    return this.add(path, create());
  }

  /** Adds a file, or replaces the existing file at `path`. */
  add(path: string, file: F): F {
    this.parentOf(path).set(baseName(path), file);
    return file;
  }

  /** Yields the files below `path` with their paths, ordered by name. */
  *filesBelow(path: string): IterableIterator<[string, F]> {
    const node = this.find(path);
    if (node === null || !node.isDirectory) return;
    for (const name of [...node.live.keys()].sort()) {
      const child = node.live.get(name) as F | D;
      const childPath = path === "/" ? `/${name}` : `${path}/${name}`;
      if (child.isDirectory) yield* this.filesBelow(childPath);
      else yield [childPath, child];
    }
  }

  list(path: string): DirectoryEntry[] {
    const node = this.find(path);
    if (node === null) throw new DiskError("ENOENT", path, `no such directory: ${path}`);
    if (!node.isDirectory) throw new DiskError("ENOTDIR", path, `not a directory: ${path}`);
    const names = [...node.live.keys()].sort();
    return names.map((name) => ({ name, isDirectory: (node.live.get(name) as F | D).isDirectory }));
  }

  makeDirectory(path: string): void {
    let node: D = this.root;
    for (const name of path.split("/")) {
      if (name === "") continue;
      const next = node.live.get(name);
      if (next === undefined) {
        const created = this.newDirectory();
        node.set(name, created);
        node = created;
      } else if (next.isDirectory) node = next;
      else throw new DiskError("ENOTDIR", path, `not a directory: ${path}`);
    }
  }

  /** Renames a file or directory. Returns the file that was replaced, or null if there was none. */
  rename(from: string, to: string): F | null {
    const source = this.parentOf(from);
    const target = this.parentOf(to);
    const node = source.live.get(baseName(from));
    if (node === undefined) throw new DiskError("ENOENT", from, `no such file: ${from}`);
    const found = target.live.get(baseName(to));
    const replaced = found === undefined || found === node ? null : found;
    if (replaced?.isDirectory === true) throw new DiskError("ENOTEMPTY", to, `directory exists: ${to}`);
    if (source === target) source.rename(baseName(from), baseName(to));
    else {
      target.set(baseName(to), node);
      source.delete(baseName(from));
    }
    return replaced as F | null;
  }

  /** Removes a file. Returns the removed file, or null if it was missing. */
  remove(path: string): F | null {
    if (this.find(path) === null) return null;
    const file = this.requireFile(path);
    this.parentOf(path).delete(baseName(path));
    return file;
  }

  /** Removes a directory with everything in it. Returns whether it existed. */
  removeTree(path: string): boolean {
    if (this.find(path) === null) return false;
    this.parentOf(path).delete(baseName(path));
    return true;
  }

  lock(directory: string, owner: O): DiskLock {
    const { locks } = this;
    if (locks.has(directory)) {
      throw new DiskError("ELOCKED", directory, `another process has locked ${directory}`);
    }
    locks.set(directory, owner);
    return { release: () => locks.delete(directory) };
  }
}

function baseName(path: string): string {
  return path.slice(path.lastIndexOf("/") + 1);
}
