import type { SeededRandom } from "../../core/base/random.ts";
import type { DiskSpace } from "../../core/ports/index.ts";
import {
  type DirectoryEntry,
  type Disk,
  type DiskCompletion,
  DiskError,
  type DiskFile,
  type DiskLock,
  type DiskReadCompletion,
} from "../../core/ports/index.ts";
import { FileTree } from "../../core/storage/files/file-tree.ts";
import type { DiskOperation } from "../../core/storage/files/forwarding-disk.ts";
import type { Machine } from "../kernel/machine.ts";
import type { ProcessResource, SimProcess } from "../kernel/process.ts";
import { type Simulation, START_WALL_MS } from "../kernel/simulation.ts";
import { Directory } from "./directory.ts";
import { Inode } from "./inode.ts";
import {
  type FileOperation,
  ReadOperation,
  StepsOperation,
  SyncOperation,
  startOperation,
  WriteOperation,
} from "./operations.ts";

/** The behaviour of a disk. Faults can change it at any time. */
export interface DiskBehaviour {
  /** Typical durations of reads, writes and syncs, in µs. */
  readUs: number;
  writeUs: number;
  syncUs: number;
  /** Capacity in bytes. Writes that extend a file beyond it fail with ENOSPC. */
  capacityBytes: number;
  /** Failure rate: one in this many operations fails with EIO; 0 for no failures. */
  failOneOf: number;
  /** Whether only syncs fail, as when the kernel cannot write back the page cache. */
  failOnlySyncs?: boolean;
  /** Virtual time before which no operation completes, in µs. */
  frozenUntilUs: number;
  /** Virtual time by which the operations that begin before it complete, however slow the disk is, in µs. */
  slowUntilUs?: number;
  gray?: GrayFault;
}

/** Makes some operations in one directory slow, or makes them hang. */
export interface GrayFault {
  readonly operations: readonly DiskOperation[];
  readonly directory: string;
  /** Time added to each operation, in µs; Infinity if they hang. */
  readonly extraUs: number;
  /** Virtual time at which the disk recovers, in µs. */
  readonly untilUs: number;
}

/** The disk of a machine. It outlives processes, and a power loss discards unsynced data. */
export class SimDisk extends FileTree<Inode, Directory, SimProcess> {
  readonly machine: Machine;
  readonly simulation: Simulation;
  readonly random: SeededRandom;
  readonly behaviour: DiskBehaviour;
  usedBytes = 0;
  readonly inFlight = new Set<FileOperation>();
  /** Number of renames so far. The checkers reread small files only if this number has changed. */
  renames = 0;
  /** Number of failures injected so far. */
  injectedFailures = 0;

  constructor(simulation: Simulation, machine: Machine, behaviour: DiskBehaviour) {
    super(() => new Directory());
    this.machine = machine;
    this.simulation = simulation;
    this.random = simulation.random.fork();
    this.behaviour = behaviour;
  }

  /** Returns the Disk port for one process. */
  portFor(process: SimProcess): Disk {
    return new SimDiskPort(this, process);
  }

  nowMs(): number {
    return Math.floor(START_WALL_MS + this.machine.wallOffsetMs + this.simulation.nowUs / 1000);
  }

  reserveSpace(inode: Inode, end: number, path: string): void {
    const more = end - inode.size;
    if (more > 0 && this.usedBytes + more > this.behaviour.capacityBytes) {
      this.injectedFailures++;
      throw new DiskError("ENOSPC", path, `no space left on device: ${path}`);
    }
    if (more > 0) this.usedBytes += more;
  }

  /** Returns whether to fail the next operation. */
  shouldFail(isSync = false): boolean {
    const oneOf = this.behaviour.failOneOf;
    if (oneOf === 0 || (this.behaviour.failOnlySyncs === true && !isSync) || this.random.below(oneOf) !== 0)
      return false;
    this.injectedFailures++;
    return true;
  }

  delayUs(typicalUs: number, operation: DiskOperation, path: string): number {
    let delay = Math.floor(typicalUs * (0.5 + this.random.fraction()));
    if (this.random.below(64) === 0) delay *= 8;
    const { gray, slowUntilUs = 0 } = this.behaviour;
    if (slowUntilUs > this.simulation.nowUs) delay = Math.min(delay, slowUntilUs - this.simulation.nowUs);
    if (gray?.operations.includes(operation) && `${path}/`.startsWith(`${gray.directory}/`))
      delay += Math.max(0, Math.min(gray.extraUs, gray.untilUs - this.simulation.nowUs));
    const frozen = this.behaviour.frozenUntilUs - this.simulation.nowUs;
    return Math.max(1, frozen > 0 ? delay + frozen : delay);
  }

  /**
   * Interrupts the pending operations of a dead process at a random point, and releases its locks.
   * Data that was already written remains.
   */
  onProcessDied(process: SimProcess): void {
    for (const operation of [...this.inFlight]) {
      if (operation.process !== process) continue;
      operation.abandon(this.random);
      this.inFlight.delete(operation);
    }
    for (const [path, owner] of this.locks) if (owner === process) this.locks.delete(path);
  }

  /** Makes the contents of some files durable, as the operating system does by itself. */
  writeBack(isChosen: (path: string) => boolean = () => true): void {
    for (const [path, inode] of this.filesBelow("/")) if (isChosen(path)) inode.endSync(inode.beginSync());
  }

  /**
   * Simulates a power loss. Call this after the process has died. Without `reboots`, only the volume has failed, and
   * is mounted again under the same boot id.
   */
  losePower(reboots = true): void {
    if (reboots) this.machine.boot++;
    this.root.losePower(this.random);
    this.recount();
  }

  /** Replaces the disk with a new, empty one. */
  wipe(): void {
    this.clear();
    this.usedBytes = 0;
  }

  copyFiles(): Directory {
    return this.root.copy();
  }

  /** Replaces all files with copies of those in `root`. */
  replaceFiles(root: Directory): void {
    this.root = root.copy();
    this.recount();
  }

  recount(): void {
    this.usedBytes = bytesIn(this.root);
  }
}

function bytesIn(directory: Directory): number {
  let bytes = 0;
  for (const node of directory.live.values()) bytes += node.isDirectory ? bytesIn(node) : node.size;
  return bytes;
}

class SimDiskPort implements Disk, ProcessResource {
  readonly maxIdleFiles = Number.MAX_SAFE_INTEGER;
  private readonly disk: SimDisk;
  private readonly process: SimProcess;
  /** Virtual time at which the last atomic write to each path ends, in µs. */
  private readonly atomicEndsUs = new Map<string, number>();

  constructor(disk: SimDisk, process: SimProcess) {
    this.disk = disk;
    this.process = process;
    process.resources.add(this);
  }

  onProcessDied(): void {
    this.disk.onProcessDied(this.process);
  }

  onShortage(_giveUp: () => boolean): void {
    // The simulated disk does not limit the number of open files.
  }

  list(directory: string): DirectoryEntry[] {
    return this.disk.list(directory);
  }

  exists(path: string): boolean {
    return this.disk.find(path) !== null;
  }

  makeDirectory(path: string): void {
    this.disk.makeDirectory(path);
  }

  rename(from: string, to: string): void {
    const replaced = this.disk.rename(from, to);
    if (replaced !== null) this.disk.usedBytes -= replaced.size;
    this.disk.renames++;
  }

  remove(path: string): void {
    this.disk.usedBytes -= this.disk.remove(path)?.size ?? 0;
  }

  removeTree(path: string, completion: DiskCompletion): void {
    const step = () => {
      if (this.disk.removeTree(path)) this.disk.recount();
    };
    this.start(
      new StepsOperation(this.disk, this.process, [step], completion),
      this.disk.behaviour.writeUs * 4,
      "write",
      path,
    );
  }

  readFile(path: string): Uint8Array {
    const inode = this.disk.requireFile(path);
    const bytes = new Uint8Array(inode.size);
    inode.read(0, bytes, 0, bytes.length);
    return bytes;
  }

  writeFileAtomically(path: string, bytes: Uint8Array, completion: DiskCompletion): void {
    const { disk } = this;
    const { nowUs } = disk.simulation;
    const steps = this.atomicSteps(path, bytes.slice());
    const ownUs = disk.delayUs(disk.behaviour.writeUs + 2 * disk.behaviour.syncUs, "sync", path);
    const endUs = Math.max(nowUs + ownUs, (this.atomicEndsUs.get(path) ?? 0) + 1);
    this.atomicEndsUs.set(path, endUs);
    startOperation(disk, new StepsOperation(disk, this.process, steps, completion), endUs - nowUs);
  }

  writeFileAtomicallySync(path: string, bytes: Uint8Array): void {
    for (const step of this.atomicSteps(path, bytes)) step();
  }

  private atomicSteps(path: string, bytes: Uint8Array): (() => void)[] {
    const disk = this.disk;
    const temporary = `${path}.tmp`;
    return [
      () => {
        if (disk.shouldFail()) throw new DiskError("EIO", path, `write failed: ${path}`);
        this.remove(temporary);
        const inode = disk.add(temporary, new Inode(disk.nowMs()));
        disk.reserveSpace(inode, bytes.length, path);
        inode.write(bytes, 0, disk.nowMs());
      },
      () => {
        const inode = disk.requireFile(temporary);
        inode.endSync(inode.beginSync());
      },
      () => this.rename(temporary, path),
      () => disk.parentOf(path).sync(),
    ];
  }

  open(path: string, create: boolean): DiskFile {
    const inode = this.disk.open(path, create ? () => new Inode(this.disk.nowMs()) : null);
    return new SimFile(this.disk, this.process, path, inode);
  }

  syncDirectory(path: string, completion: DiskCompletion): void {
    const step = () => this.syncDirectorySync(path);
    this.start(
      new StepsOperation(this.disk, this.process, [step], completion),
      this.disk.behaviour.syncUs,
      "sync",
      path,
    );
  }

  syncDirectorySync(path: string): void {
    const node = this.disk.find(path);
    if (node === null || !node.isDirectory) throw new DiskError("ENOENT", path, `no such directory: ${path}`);
    node.sync();
  }

  lock(directory: string): DiskLock {
    return this.disk.lock(directory, this.process);
  }

  space(): DiskSpace | null {
    const totalBytes = this.disk.behaviour.capacityBytes;
    if (totalBytes >= Number.MAX_SAFE_INTEGER) return null;
    return { totalBytes, usableBytes: Math.max(0, totalBytes - this.disk.usedBytes) };
  }

  bootId(): string {
    return `${this.disk.machine.name}-boot-${this.disk.machine.boot}`;
  }

  private start(operation: FileOperation, typicalUs: number, kind: DiskOperation, path: string): void {
    startOperation(this.disk, operation, this.disk.delayUs(typicalUs, kind, path));
  }
}

export class SimFile implements DiskFile {
  readonly path: string;
  readonly disk: SimDisk;
  readonly process: SimProcess;
  readonly inode: Inode;
  private closed = false;

  constructor(disk: SimDisk, process: SimProcess, path: string, inode: Inode) {
    this.path = path;
    this.disk = disk;
    this.process = process;
    this.inode = inode;
  }

  size(): number {
    return this.inode.size;
  }

  modifiedMs(): number {
    return this.inode.modifiedMs;
  }

  identity(): string {
    return this.inode.identity;
  }

  readSync(into: Uint8Array, at: number, length: number, position: number): number {
    this.checkOpen();
    return this.inode.read(position, into, at, length);
  }

  writeSync(bytes: Uint8Array, position: number): void {
    this.checkOpen();
    if (this.disk.shouldFail()) throw new DiskError("EIO", this.path, `write failed: ${this.path}`);
    this.disk.reserveSpace(this.inode, position + bytes.length, this.path);
    this.inode.write(bytes, position, this.disk.nowMs());
  }

  truncate(length: number): void {
    this.checkOpen();
    if (length > this.inode.size) this.disk.reserveSpace(this.inode, length, this.path);
    else this.disk.usedBytes -= this.inode.size - length;
    this.inode.truncate(length, this.disk.nowMs());
  }

  syncSync(): void {
    this.checkOpen();
    const range = this.inode.beginSync();
    if (this.disk.shouldFail(true)) {
      this.inode.failSync(range, this.disk.random);
      throw new DiskError("EIO", this.path, `fdatasync failed: ${this.path}`);
    }
    this.inode.endSync(range);
  }

  read(position: number, into: Uint8Array, completion: DiskReadCompletion): void {
    this.checkOpen();
    const operation = new ReadOperation(this, position, into, completion);
    startOperation(this.disk, operation, this.disk.delayUs(this.disk.behaviour.readUs, "read", this.path));
  }

  write(position: number, chunks: readonly Uint8Array[], completion: DiskCompletion): void {
    this.checkOpen();
    const operation = new WriteOperation(this, position, chunks, completion);
    startOperation(this.disk, operation, this.disk.delayUs(this.disk.behaviour.writeUs, "write", this.path));
  }

  sync(completion: DiskCompletion): void {
    this.checkOpen();
    const operation = new SyncOperation(this, completion);
    startOperation(this.disk, operation, this.disk.delayUs(this.disk.behaviour.syncUs, "sync", this.path));
  }

  close(): void {
    this.closed = true;
  }

  private checkOpen(): void {
    if (this.closed) throw new Error(`simulated disk: ${this.path} was used after close()`);
  }
}
