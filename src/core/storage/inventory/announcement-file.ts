import { readInt64, readUint32, writeInt32, writeInt64 } from "../../base/bytes.ts";
import type { Uuid } from "../../base/uuid.ts";
import type { Disk, DiskCompletion, DiskError, DiskFile } from "../../ports/index.ts";
import { CRC_AT } from "../../protocol/records/batch.ts";
import { readBytes } from "../directories/meta-properties.ts";
import { asciiBytes } from "../files/checkpoint-file.ts";
import { checksum } from "../files/checksum.ts";
import { OWN_FILES } from "../files/own-files.ts";

export const ANNOUNCEMENTS_FILE: string = OWN_FILES.announcements.name;

/** A batch with which a log begins a segment or a leader epoch. */
export interface Announcement {
  /** Base offset of the batch; −1 announces the log itself. */
  readonly offset: number;
  /** End of the log before the batch. */
  readonly previousEnd: number;
  /** See `headerChecksum`. */
  readonly header: number;
}

/** Returns a checksum of a batch's offset, length, leader epoch and CRC. */
export function headerChecksum(bytes: Uint8Array, at: number): number {
  return checksum(bytes, at, at + CRC_AT + 4);
}

/** Returns the number by which the file knows a log. */
export function logKeyOf(topicId: Uuid, partition: number): number {
  const name = asciiBytes(`${topicId} ${partition}`);
  return checksum(name) * 2 ** 20 + (checksum(name.reverse()) >>> 12);
}

/** A slot has a checksum, the header's checksum, the log's key and the two offsets. */
const SLOT_BYTES = 32;
/** Number of released slots that are not reused yet, because a copy may pair this file with an older inventory. */
const SPARE_SLOTS = 1024;

interface Slot extends Announcement {
  readonly position: number;
  /** Number of announcements before this one in the current run. */
  readonly serial: number;
}

/**
 * The file in which a log directory announces what no CRC covers, until the inventory lists it. An announcement stays
 * harmless after a truncation, because it describes a batch that the log really had. So none is ever withdrawn.
 */
export class AnnouncementFile implements DiskCompletion {
  /** Number of announcements so far. */
  count = 0;
  private readonly disk: Disk;
  private readonly directory: string;
  private readonly path: string;
  private readonly onSyncFailed: (error: DiskError) => void;
  /** The slots that are still needed, by the log's key. */
  private readonly slots = new Map<number, Slot[]>();
  /** The positions of the other slots, the oldest first. */
  private readonly released = new Set<number>();
  private size = 0;
  /** The file is open only until it is synced, so that the next announcement replaces a file that was lost. */
  private file: DiskFile | null = null;
  private isNameDirty = false;
  /** The callbacks that wait for the running sync, and for the one that must follow it; null if there is no such sync. */
  private syncing: (() => void)[] | null = null;
  private nextSync: (() => void)[] | null = null;

  constructor(disk: Disk, directory: string, onSyncFailed: (error: DiskError) => void) {
    this.disk = disk;
    this.directory = directory;
    this.path = `${directory}/${ANNOUNCEMENTS_FILE}`;
    this.onSyncFailed = onSyncFailed;
  }

  /** Reads the announcements of earlier runs. Throws DiskError. */
  load(): void {
    const bytes = readBytes(this.disk, this.path) ?? new Uint8Array(0);
    this.size = bytes.length - (bytes.length % SLOT_BYTES);
    for (let at = 0; at < this.size; at += SLOT_BYTES) {
      if (readUint32(bytes, at) !== checksum(bytes, at + 4, at + SLOT_BYTES)) this.released.add(at);
      else {
        const [key, offset, previousEnd] = [8, 16, 24].map((field) => readInt64(bytes, at + field));
        this.keep(key, { offset, previousEnd, header: readUint32(bytes, at + 4) }, at);
      }
    }
  }

  /** Makes the announcements of a run that has crashed durable, even if their sync failed. Throws DiskError. */
  rewrite(): void {
    const bytes = this.slots.size === 0 ? null : readBytes(this.disk, this.path);
    if (bytes === null) return;
    const file = this.disk.open(this.path, false);
    try {
      file.writeSync(bytes, 0);
      file.syncSync();
    } finally {
      file.close();
    }
  }

  /** Returns the announcements of a log that no inventory is known to have replaced. */
  of(key: number): readonly Announcement[] {
    return this.slots.get(key) ?? [];
  }

  /** Writes announcements at once, and calls `done` when they are durable, unless the disk fails. Throws DiskError. */
  add(key: number, announcements: readonly Announcement[], done: () => void): void {
    if (this.file === null) {
      this.isNameDirty ||= !this.disk.exists(this.path);
      this.file = this.disk.open(this.path, true);
    }
    for (const announcement of announcements) {
      const position = this.takePosition();
      this.file.writeSync(encodeSlot(key, announcement), position);
      this.keep(key, announcement, position);
    }
    this.nextSync ??= [];
    this.nextSync.push(done);
    if (this.syncing === null) this.startSync();
  }

  /**
   * Releases the slots that a durable inventory has replaced. That inventory was begun after `count` announcements, and
   * has these recovery points, by the log's key.
   */
  release(count: number, recoveryPoints: ReadonlyMap<number, number>): void {
    for (const [key, slots] of this.slots) {
      const point = recoveryPoints.get(key) ?? Number.POSITIVE_INFINITY;
      const isNeeded = ({ serial, offset }: Slot): boolean => serial >= count || offset >= point;
      for (const slot of slots) if (!isNeeded(slot)) this.released.add(slot.position);
      const needed = slots.filter(isNeeded);
      if (needed.length === 0) this.slots.delete(key);
      else this.slots.set(key, needed);
    }
  }

  private takePosition(): number {
    if (this.released.size <= SPARE_SLOTS) {
      this.size += SLOT_BYTES;
      return this.size - SLOT_BYTES;
    }
    const [oldest] = this.released;
    this.released.delete(oldest);
    return oldest;
  }

  private keep(key: number, announcement: Announcement, position: number): void {
    const slots = this.slots.get(key) ?? [];
    slots.push({ ...announcement, position, serial: this.count++ });
    this.slots.set(key, slots);
  }

  private startSync(): void {
    this.syncing = this.nextSync;
    this.nextSync = null;
    if (this.syncing === null) this.close();
    else this.file?.sync(this);
  }

  onDiskDone(error: DiskError | null): void {
    if (this.file === null) return;
    if (error !== null) this.onSyncFailed(error);
    else if (this.isNameDirty) {
      this.isNameDirty = false;
      this.disk.syncDirectory(this.directory, this);
    } else {
      for (const done of this.syncing ?? []) done();
      this.startSync();
    }
  }

  close(): void {
    this.file?.close();
    this.file = null;
  }
}

function encodeSlot(key: number, { offset, previousEnd, header }: Announcement): Uint8Array {
  const bytes = new Uint8Array(SLOT_BYTES);
  writeInt32(bytes, 4, header);
  writeInt64(bytes, 8, key);
  writeInt64(bytes, 16, offset);
  writeInt64(bytes, 24, previousEnd);
  writeInt32(bytes, 0, checksum(bytes, 4));
  return bytes;
}
