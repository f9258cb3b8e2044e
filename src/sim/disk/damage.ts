import { readInt32, readInt64 } from "../../core/base/bytes.ts";
import type { SeededRandom } from "../../core/base/random.ts";
import { crc, isControl } from "../../core/protocol/records/batch.ts";
import { Directory, type DiskNode } from "./directory.ts";
import { Inode } from "./inode.ts";
import type { SimDisk } from "./sim-disk.ts";

const BATCH_HEADER_BYTES = 61;
/** Size of the header fields that no CRC covers: base offset, length, leader epoch and magic. */
const UNCHECKED_HEADER_BYTES = 17;
const EPOCH_AT = 12;
const EPOCH_BYTES = 4;

/** The place of a record batch in a segment file. */
export interface BatchPlace {
  readonly position: number;
  readonly size: number;
  readonly baseOffset: number;
}

/** Returns the places of the batches in a segment file, up to the first one with a bad length. */
export function batchPlaces(bytes: Uint8Array): BatchPlace[] {
  const places: BatchPlace[] = [];
  for (let position = 0; position + BATCH_HEADER_BYTES <= bytes.length;) {
    const size = 12 + readInt32(bytes, position + 8);
    if (size < BATCH_HEADER_BYTES || position + size > bytes.length) break;
    places.push({ position, size, baseOffset: readInt64(bytes, position) });
    position += size;
  }
  return places;
}

function isInEpoch(bytes: Uint8Array, at: number): boolean {
  return batchPlaces(bytes).some(({ position }) => at >= position + EPOCH_AT && at < position + EPOCH_AT + EPOCH_BYTES);
}

/**
 * Damages the files and folders of a disk, whether or not a process is using them. All damage is
 * durable. As on POSIX systems, a process keeps an open file that is removed or replaced, but sees
 * changes within the file.
 *
 * Each method returns a description of the damage, or null if it would change nothing.
 */
export class DiskDamage {
  private readonly disk: SimDisk;
  private readonly random: SeededRandom;
  private readonly admitEpochFlip: (path: string) => boolean;

  /** `admitEpochFlip` is called before a flip in a batch's leader epoch, and can forbid it. */
  constructor(disk: SimDisk, random: SeededRandom, admitEpochFlip: (path: string) => boolean = () => true) {
    this.admitEpochFlip = admitEpochFlip;
    this.disk = disk;
    this.random = random;
  }

  remove(path: string): string | null {
    if (this.disk.find(path) === null) return null;
    this.put(path, null);
    return this.done(`removed ${path}`);
  }

  /** Truncates a file to zero bytes, or removes all entries of a folder. */
  empty(path: string): string | null {
    const node = this.disk.find(path);
    if (node === null || (node.isDirectory ? node.live.size : node.size) === 0) return null;
    if (node.isDirectory) {
      for (const name of [...node.live.keys()]) node.delete(name);
      node.sync();
    } else node.overwrite(new Uint8Array(0));
    return this.done(`emptied ${path}`);
  }

  /** Makes a folder unusable by putting an empty file in its place. */
  obstruct(path: string): string | null {
    if (this.disk.find(path)?.isDirectory !== true) return null;
    this.put(path, new Inode(this.disk.nowMs()));
    return this.done(`replaced ${path} with a file`);
  }

  /** Truncates a file at a random position. */
  cut(path: string): string | null {
    const file = this.file(path);
    return file === null || file.size < 2 ? null : this.cutAt(path, file, this.random.between(1, file.size - 1));
  }

  /** Truncates a segment file between two batches, so that the rest looks intact. */
  cutBetweenBatches(path: string): string | null {
    const file = this.file(path);
    const places = file === null ? [] : batchPlaces(file.contents()).slice(1);
    return file === null || places.length === 0 ? null : this.cutAt(path, file, this.random.pick(places).position);
  }

  /** Flips one bit of a file, in the byte at `position` or in a random byte. */
  flip(path: string, position?: number): string | null {
    const file = this.file(path);
    if (file === null || file.size === 0) return null;
    const bytes = file.contents();
    const at = position ?? this.random.below(bytes.length);
    const bit = this.random.below(8);
    if (path.endsWith(".log") && isInEpoch(bytes, at) && !this.admitEpochFlip(path)) return null;
    bytes[at] ^= 1 << bit;
    file.overwrite(bytes);
    return this.done(`flipped bit ${bit} of byte ${at} of ${bytes.length} in ${path}`);
  }

  /** Flips one bit of a segment file, in a header field that no CRC covers. */
  flipInHeader(path: string): string | null {
    const places = batchPlaces(this.file(path)?.contents() ?? new Uint8Array(0));
    if (places.length === 0) return null;
    const { position, baseOffset } = this.random.pick(places);
    // The low bytes of the offset and the epoch are preferred, because they give plausible values.
    const byte = this.random.chance(0.5) ? this.random.pick([7, 15]) : this.random.below(UNCHECKED_HEADER_BYTES);
    const flipped = this.flip(path, position + byte);
    return flipped && `${flipped} (byte ${byte} of the batch at offset ${baseOffset})`;
  }

  /** Exchanges the names of two folders, or the contents of two files. */
  swap(path: string, otherPath: string): string | null {
    const one = this.disk.find(path);
    const other = this.disk.find(otherPath);
    if (one === null || other === null || isSame(one, other) || beginAlike(one, other)) return null;
    if (one.isDirectory || other.isDirectory) {
      this.put(path, other);
      this.put(otherPath, one);
    } else {
      const bytes = one.contents();
      one.overwrite(other.contents());
      other.overwrite(bytes);
    }
    return this.done(`swapped ${path} and ${otherPath}`);
  }

  /**
   * Replaces a file or folder with a file-level copy of its version in `older`, an earlier clone of
   * the disk's root. The copied files have new identities.
   */
  restoreCopy(path: string, older: Directory): string | null {
    const earlier = this.olderVersion(path, older);
    if (earlier === null) return null;
    this.put(path, earlier.copy());
    return this.done(`replaced ${path} with an older copy`);
  }

  /** Like `restoreCopy`, but at block level: the files have the identities that they had then. */
  rollBack(path: string, older: Directory): string | null {
    const earlier = this.olderVersion(path, older);
    if (earlier === null) return null;
    this.put(path, revert(this.disk.find(path), earlier));
    return this.done(`rolled back ${path}`);
  }

  private olderVersion(path: string, older: Directory): DiskNode | null {
    let earlier: DiskNode | undefined = older;
    for (const name of path.split("/").slice(1)) earlier = earlier?.isDirectory ? earlier.live.get(name) : undefined;
    if (earlier === undefined || this.disk.find(path.slice(0, path.lastIndexOf("/"))) === null) return null;
    const current = this.disk.find(path);
    return current !== null && isSame(current, earlier) ? null : earlier;
  }

  private cutAt(path: string, file: Inode, length: number): string {
    const description = `cut ${path} from ${file.size} to ${length} bytes`;
    file.overwrite(file.contents().slice(0, length));
    return this.done(description);
  }

  private file(path: string): Inode | null {
    const node = this.disk.find(path);
    return node === null || node.isDirectory ? null : node;
  }

  private put(path: string, node: DiskNode | null): void {
    const parent = this.disk.parentOf(path);
    const name = path.slice(path.lastIndexOf("/") + 1);
    if (node === null) parent.delete(name);
    else parent.set(name, node);
    parent.sync();
  }

  private done(description: string): string {
    this.disk.recount();
    this.disk.renames++;
    return description;
  }
}

/** Returns `earlier` as a node of the disk. Files change in place, so open files change too. */
function revert(current: DiskNode | null, earlier: DiskNode): DiskNode {
  if (current === null) return earlier.clone();
  if (!earlier.isDirectory) return current.isDirectory ? earlier.clone() : Object.assign(current, earlier.clone());
  const folder = new Directory();
  for (const [name, node] of earlier.live) {
    folder.set(name, revert((current.isDirectory ? current.live.get(name) : null) ?? null, node));
  }
  folder.sync();
  return folder;
}

function isSame(one: DiskNode, other: DiskNode): boolean {
  if (one.isDirectory && other.isDirectory) {
    if (one.live.size !== other.live.size) return false;
    return [...one.live].every(
      ([name, node]) => other.live.has(name) && isSame(node, other.live.get(name) as DiskNode),
    );
  }
  if (one.isDirectory || other.isDirectory || one.size !== other.size) return false;
  const bytes = other.contents();
  return one.contents().every((byte, at) => byte === bytes[at]);
}

/**
 * Returns whether two segment files, or those of two folders, share their first batch and have no
 * second data batch that differs. A broker cannot tell such files apart, which is a stated limit.
 */
function beginAlike(one: DiskNode, other: DiskNode): boolean {
  if (one.isDirectory && other.isDirectory) {
    return [...one.live].some(([name, file]) => {
      const namesake = other.live.get(name);
      return name.endsWith(".log") && namesake !== undefined && beginAlike(file, namesake);
    });
  }
  if (one.isDirectory || other.isDirectory) return false;
  const [a, b] = [one, other].map((file) => {
    const bytes = file.contents();
    const [first, second] = batchPlaces(bytes).map(({ position }) => position);
    if (first === undefined) return [];
    return second === undefined || isControl(bytes, second)
      ? [crc(bytes, first)]
      : [crc(bytes, first), crc(bytes, second)];
  });
  return a.length > 0 && b.length > 0 && a.every((value, i) => value === (b[i] ?? value));
}
