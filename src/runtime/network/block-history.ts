import { closeSync, constants, openSync, readSync, writeSync } from "node:fs";
import { join } from "node:path";
import { cacheDirectory } from "../disk/cache-directory.ts";
import { makeDirectories } from "../disk/make-directories.ts";

/** Bytes for each block in the file: its turn and its offset, as two doubles. */
const ENTRY_BYTES = 16;

/** The last use of a block of ports. */
export interface BlockUse {
  /** Number that is higher for a later use; 0 if the block was never used. */
  readonly turn: number;
  /** Position in the block of the first port that was not assigned. */
  readonly offset: number;
}

/**
 * Remembers the last use of each block of ports, in a file that all programs of this user share. The file only guides
 * a choice, so it needs no lock. If it cannot be used, each program remembers its own uses.
 */
export class BlockHistory {
  private readonly entries: Buffer;

  constructor(blockCount: number) {
    this.entries = Buffer.alloc(blockCount * ENTRY_BYTES);
  }

  /** Returns the last use of each block, by index. */
  read(): BlockUse[] {
    withFile((file) => readSync(file, this.entries, 0, this.entries.length, 0));
    const numberAt = (position: number): number => {
      const value = this.entries.readDoubleLE(position);
      return Number.isSafeInteger(value + 1) && value > 0 ? value : 0;
    };
    return Array.from({ length: this.entries.length / ENTRY_BYTES }, (_, index) => ({
      turn: numberAt(index * ENTRY_BYTES),
      offset: numberAt(index * ENTRY_BYTES + 8),
    }));
  }

  /** Makes a block the most recently used one. */
  record(index: number, offset: number): void {
    const position = index * ENTRY_BYTES;
    this.entries.writeDoubleLE(Math.max(...this.read().map(({ turn }) => turn)) + 1, position);
    this.entries.writeDoubleLE(offset, position + 8);
    withFile((file) => writeSync(file, this.entries, position, ENTRY_BYTES, position));
  }
}

function withFile(use: (file: number) => void): void {
  let file: number | undefined;
  try {
    makeDirectories(cacheDirectory());
    file = openSync(join(cacheDirectory(), "used-ports"), constants.O_RDWR | constants.O_CREAT, 0o600);
    use(file);
  } catch (error) {
    // A missing, read-only or full home directory must not keep a cluster from starting.
    if ((error as NodeJS.ErrnoException).syscall === undefined) throw error;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
