import { removeFile } from "../deletion/files.ts";
import { readBytes } from "../directories/meta-properties.ts";
import { encodeEpochs } from "../files/checkpoint-file.ts";
import {
  LEADER_EPOCH_CHECKPOINT,
  offsetName,
  parseOffsetName,
  SNAPSHOT_SUFFIX,
  WINDOWS_SUFFIX,
} from "../files/file-names.ts";
import type { Log } from "../log.ts";
import type { Segment } from "../segment.ts";

/**
 * The indexes, producer snapshots and leader epochs of a future log. The methods that copy return
 * the paths that they have written but not synced. All throw DiskError.
 */
export class SideFiles {
  private readonly log: Log;
  private readonly folder: string;
  /** For each copied index and snapshot by name, a text that changes whenever the original does. */
  private readonly stamps = new Map<string, string>();
  private epochsVersion = -1;

  constructor(log: Log, folder: string) {
    this.log = log;
    this.folder = folder;
  }

  get names(): Iterable<string> {
    return this.stamps.keys();
  }

  /** Whether the log's leader epochs have changed since they were copied. */
  get hasOldEpochs(): boolean {
    return this.epochsVersion !== this.log.epochs.version;
  }

  copyEpochs(): string[] {
    if (!this.hasOldEpochs) return [];
    this.epochsVersion = this.log.epochs.version;
    return [this.write(LEADER_EPOCH_CHECKPOINT, encodeEpochs(this.log.epochs.entries))];
  }

  /** Copies the indexes of `segment`, and the snapshot at its start. */
  copyOf(segment: Segment): string[] {
    const indexes = [segment.offsetIndex, segment.timeIndex, segment.transactionIndex].flatMap(
      ({ path, seal, isSaved }) =>
        this.copy(path.slice(path.lastIndexOf("/") + 1), `${seal.count} ${seal.checksum} ${isSaved}`),
    );
    return [...indexes, ...this.copySnapshot(segment.baseOffset)];
  }

  /** Makes the copied snapshots the same as the log's. */
  copySnapshots(): string[] {
    const { log } = this;
    const names = new Set(log.context.ports.disk.list(log.directory).map(({ name }) => name));
    this.removeWhere((name) => !names.has(name));
    const offsets = [...names].map((name) => parseOffsetName(name, SNAPSHOT_SUFFIX));
    return offsets.flatMap((offset) => (offset < 0 ? [] : this.copySnapshot(offset)));
  }

  private copySnapshot(offset: number): string[] {
    if (this.stamps.has(offsetName(offset) + SNAPSHOT_SUFFIX)) return [];
    return [WINDOWS_SUFFIX, SNAPSHOT_SUFFIX].flatMap((suffix) => this.copy(offsetName(offset) + suffix, ""));
  }

  private copy(name: string, stamp: string): string[] {
    if (this.stamps.get(name) === stamp) return [];
    const { log } = this;
    let bytes: Uint8Array | null = null;
    if (!log.guard(() => (bytes = readBytes(log.context.ports.disk, `${log.directory}/${name}`)))) throw log.failure;
    if (bytes !== null) {
      this.stamps.set(name, stamp);
      return [this.write(name, bytes)];
    }
    if (this.stamps.delete(name)) removeFile(log.context.ports.disk, `${this.folder}/${name}`, "future-copy");
    return [];
  }

  write(name: string, bytes: Uint8Array): string {
    const file = this.log.context.ports.disk.open(`${this.folder}/${name}`, true);
    try {
      file.writeSync(bytes, 0);
      if (file.size() > bytes.length) file.truncate(bytes.length);
    } finally {
      file.close();
    }
    return file.path;
  }

  /** Removes the files that describe records from `baseOffset` on. */
  removeFrom(baseOffset: number): void {
    const prefix = offsetName(baseOffset);
    this.removeWhere((name) => name > prefix);
  }

  removeBelow(baseOffset: number): void {
    const prefix = offsetName(baseOffset);
    this.removeWhere((name) => name < prefix);
  }

  private removeWhere(mustRemove: (name: string) => boolean): void {
    for (const name of this.stamps.keys()) {
      if (!mustRemove(name)) continue;
      this.stamps.delete(name);
      removeFile(this.log.context.ports.disk, `${this.folder}/${name}`, "future-copy");
    }
  }
}
