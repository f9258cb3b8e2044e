import { FileDirectory, type FileNode, FileTree } from "./file-tree.ts";

const BLOCK_BYTES = 65536;
const SMALL_BYTES = 1024;

/**
 * Contents of an in-memory file, stored in blocks so that a growing log is never copied. Small
 * files, such as indexes and checkpoints, have a single block that doubles in size as needed.
 */
export class FileBytes implements FileNode {
  readonly isDirectory = false;
  private readonly blocks: Uint8Array[] = [];
  /**
   * Indexes of the blocks that a fork may share. Each of these blocks is copied before its first
   * write.
   */
  private readonly shared = new Set<number>();
  length = 0;
  modifiedMs: number;

  constructor(modifiedMs: number) {
    this.modifiedMs = modifiedMs;
  }

  /** Returns a copy of all bytes. */
  copy(): Uint8Array {
    const bytes = new Uint8Array(this.length);
    this.read(bytes, 0, bytes.length, 0);
    return bytes;
  }

  /**
   * Yields all bytes in pieces. The pieces are not copied, so they are valid only until the next
   * change.
   */
  *pieces(): Generator<Uint8Array> {
    for (let i = 0; i * BLOCK_BYTES < this.length; i++) {
      yield this.blocks[i].subarray(0, this.length - i * BLOCK_BYTES);
    }
  }

  /** Returns a copy-on-write clone that shares this file's blocks. */
  fork(): FileBytes {
    const fork = new FileBytes(this.modifiedMs);
    fork.length = this.length;
    for (let i = 0; i < this.blocks.length; i++) {
      fork.blocks.push(this.blocks[i]);
      fork.shared.add(i);
      this.shared.add(i);
    }
    return fork;
  }

  write(bytes: Uint8Array, position: number): void {
    const end = position + bytes.length;
    this.reserve(end);
    for (let from = 0; from < bytes.length;) {
      const at = position + from;
      const inBlock = at % BLOCK_BYTES;
      const count = Math.min(bytes.length - from, BLOCK_BYTES - inBlock);
      this.writableBlock(Math.floor(at / BLOCK_BYTES)).set(bytes.subarray(from, from + count), inBlock);
      from += count;
    }
    if (end > this.length) this.length = end;
  }

  read(into: Uint8Array, at: number, length: number, position: number): number {
    const total = Math.max(0, Math.min(length, this.length - position));
    for (let done = 0; done < total;) {
      const from = position + done;
      const inBlock = from % BLOCK_BYTES;
      const count = Math.min(total - done, BLOCK_BYTES - inBlock);
      into.set(this.blocks[Math.floor(from / BLOCK_BYTES)].subarray(inBlock, inBlock + count), at + done);
      done += count;
    }
    return total;
  }

  /** Truncates the file, or extends it with zeros. */
  resize(length: number): void {
    if (length < this.length) {
      this.blocks.length = Math.ceil(length / BLOCK_BYTES);
      for (const i of this.shared) if (i >= this.blocks.length) this.shared.delete(i);
      const last = length % BLOCK_BYTES;
      if (last > 0) this.writableBlock(this.blocks.length - 1).fill(0, last);
    } else {
      this.reserve(length);
    }
    this.length = length;
  }

  private reserve(end: number): void {
    const count = Math.ceil(end / BLOCK_BYTES);
    // Only the last block can be too small.
    for (let i = Math.max(0, this.blocks.length - 1); i < count; i++) {
      const neededLength = i === count - 1 && count === 1 ? blockSizeFor(end) : BLOCK_BYTES;
      const block = this.blocks[i];
      if (block !== undefined && block.length >= neededLength) continue;
      const grown = new Uint8Array(neededLength);
      if (block !== undefined) grown.set(block);
      this.blocks[i] = grown;
      this.shared.delete(i);
    }
  }

  /** Returns a writable block, copying it first if a fork shares it. */
  private writableBlock(index: number): Uint8Array {
    if (this.shared.delete(index)) this.blocks[index] = this.blocks[index].slice();
    return this.blocks[index];
  }
}

function blockSizeFor(bytes: number): number {
  let size = SMALL_BYTES;
  while (size < bytes) size *= 2;
  return Math.min(size, BLOCK_BYTES);
}

class MemoryDirectory extends FileDirectory<FileBytes, MemoryDirectory> {
  fork(): MemoryDirectory {
    const fork = new MemoryDirectory();
    for (const [name, node] of this.live) fork.set(name, node.fork());
    return fork;
  }
}

/** The files of an in-memory disk. */
export class MemoryTree extends FileTree<FileBytes, MemoryDirectory> {
  constructor() {
    super(() => new MemoryDirectory());
  }

  /** Returns an independent copy of all files. */
  fork(): MemoryTree {
    const fork = new MemoryTree();
    fork.root = this.root.fork();
    return fork;
  }

  /** Writes a file, replacing an existing one with the same name. */
  replace(path: string, bytes: Uint8Array, nowMs: number): void {
    const file = new FileBytes(nowMs);
    file.write(bytes, 0);
    this.add(path, file);
  }
}
