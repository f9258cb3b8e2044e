import type { SeededRandom } from "../../core/base/random.ts";
import { FileDirectory } from "../../core/storage/files/file-tree.ts";
import type { Inode } from "./inode.ts";

export type DiskNode = Inode | Directory;

/**
 * A change to a directory that has not reached the medium yet. `node` is null if the name was
 * removed.
 */
interface NameChange {
  readonly name: string;
  readonly node: DiskNode | null;
  /**
   * Old name if this change is a rename within the directory; null otherwise. The old name is
   * removed in the same atomic step.
   */
  readonly oldName: string | null;
}

/** The entries of a directory, both as the running system sees them and as stored on the medium. */
export class Directory extends FileDirectory<Inode, Directory> {
  private medium = new Map<string, DiskNode>();
  private pending: NameChange[] = [];

  override set(name: string, node: DiskNode): void {
    super.set(name, node);
    this.pending.push({ name, node, oldName: null });
  }

  override delete(name: string): void {
    super.delete(name);
    this.pending.push({ name, node: null, oldName: null });
  }

  override rename(from: string, to: string): void {
    const node = this.live.get(from) as DiskNode;
    super.rename(from, to);
    this.pending.push({ name: to, node, oldName: from });
  }

  /** Returns a deep copy in which all files and directories are durable. */
  copy(): Directory {
    const copy = new Directory();
    for (const [name, node] of this.live) copy.set(name, node.copy());
    copy.sync();
    return copy;
  }

  /** Returns a deep, durable copy in which all files keep their identity. */
  clone(): Directory {
    const clone = new Directory();
    for (const [name, node] of this.live) clone.set(name, node.clone());
    clone.sync();
    return clone;
  }

  sync(): void {
    for (const change of this.pending) this.apply(change);
    this.pending = [];
  }

  /** Simulates a power loss. Only a random prefix of the pending changes survives. */
  losePower(random: SeededRandom): void {
    const kept = random.below(3) === 0 ? this.pending.length : random.below(this.pending.length + 1);
    for (let i = 0; i < kept; i++) this.apply(this.pending[i]);
    this.pending = [];
    this.live = new Map(this.medium);
    for (const node of this.live.values()) {
      if (node.isDirectory) node.losePower(random);
      else node.losePower(random);
    }
  }

  private apply(change: NameChange): void {
    if (change.oldName !== null) this.medium.delete(change.oldName);
    if (change.node === null) this.medium.delete(change.name);
    else this.medium.set(change.name, change.node);
  }
}
